package fuzz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/fuzz/monitor"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Case is a test case: all inputs that determine a simulated run.
type Case struct {
	Config raftsim.Config
	// Length is the maximum simulated duration of the run. If the schedule has an action.Settle, the run ends as soon
	// as the cluster has recovered from its faults.
	Length unit.Time
	// Bug is the name of the bug that is injected into the run, "" for none.
	Bug string
	// Check, if set, replaces the default checks at the end of the run. It returns the name of the violated property
	// ("" for none) and a description, and must depend only on its argument.
	Check func(*raftsim.World) (property, detail string)
	// CrossCheck, if set, double-checks the client history with the porcupine library. The run fails if porcupine
	// contradicts our own linearizability checker.
	CrossCheck bool
	// Clones, if set, also checks ClonesAreIndependent, which takes several times as long as the run.
	Clones bool
	// Audit, if set, also checks the run with package audit, as `castaway run` does.
	Audit bool
}

// Text formats the case as a scenario that Parse accepts. It returns an error if the case contains something
// that a scenario can't express, such as a custom workload.
func (c *Case) Text() (string, error) {
	if c.Check != nil {
		return "", errors.New("fuzz: a scenario can't express a custom check")
	}
	return scenario.Write(&c.Config, c.Length, c.Bug)
}

// String formats c as a scenario. It prints Go type names for the parts that a scenario can't express.
func (c *Case) String() string { return scenario.Describe(&c.Config, c.Length, c.Bug) }

// digestLength is the number of hex digits in a result of Case.Digest.
const digestLength = 16

// Digest returns a hexadecimal hash of the case's scenario text, which identifies the case.
func (c *Case) Digest() string {
	var h mix.Hash
	h.String(c.String())
	return fmt.Sprintf("%0*x", digestLength, h.Sum())
}

// Parse parses text in the scenario format (see package scenario) into a test case.
func Parse(text string) (Case, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return Case{}, err
	}
	return Case{Config: s.WithoutBug().Config(), Length: s.Length(), Bug: s.Bug(), Audit: true}, nil
}

// WithBugApplied returns a copy of c whose Config contains the injected bug that c.Bug names, if any, and the
// monitor, which is active only without a bug.
func (c *Case) WithBugApplied() Case {
	p := *c
	p.Config = c.Clone().Config
	p.Config.Monitor = monitor.New
	if b, ok := bugs.Find(c.Bug); ok {
		b.Apply(&p.Config)
	}
	return p
}

// Clone returns a deep copy of the case.
func (c *Case) Clone() Case {
	x := *c
	x.Config.Choices = slices.Clone(c.Config.Choices)
	x.Config.Schedule = slices.Clone(c.Config.Schedule)
	x.Config.Clients = slices.Clone(c.Config.Clients)
	for i := range x.Config.Clients {
		client := &x.Config.Clients[i]
		if client.Workload != nil {
			client.Workload = client.Workload.Clone()
		}
		if client.Watch != nil {
			watch := *client.Watch
			client.Watch = &watch
		}
	}
	return x
}

// IsFair reports whether a correct cluster can be expected to pass the case. Without leader stickiness, a case is
// unfair if it can leave a member outside the cluster that takes itself for a voter, because that member may disrupt
// the cluster forever (Raft paper, §6). A removal can do that. So can adding a voter in one step, if the new member
// receives the configuration and a later leader overwrites it.
func (c *Case) IsFair() bool {
	return c.Config.Options.Stickiness || !slices.ContainsFunc(c.Config.Schedule, func(x action.Scheduled) bool {
		r, ok := x.Action.(action.Reconfigure)
		return ok && len(r.Remove)+len(r.AddVoter) > 0
	})
}

// SortByTime sorts a schedule by time. Simultaneous actions keep their order.
func SortByTime(schedule []action.Scheduled) {
	slices.SortStableFunc(schedule, func(a, b action.Scheduled) int { return cmp.Compare(a.At, b.At) })
}

// IsDigest reports whether s has the format of a result of Case.Digest.
func IsDigest(s string) bool {
	return len(s) == digestLength && strings.Trim(s, "0123456789abcdef") == ""
}

// Core describes another Raft implementation, such as etcd's, to fuzz in place of package raft. A nil *Core selects
// package raft.
type Core struct {
	Restore replica.RestoreFunc
	// Restrict turns off the options that this Raft implementation does not support.
	Restrict func(*raftsim.Config)
	// Tolerates reports whether an action is within the fault model of this Raft implementation.
	Tolerates func(action.Action) bool
}

// Apply makes the members of x run this Raft implementation, and removes the options and actions that the
// implementation does not support. It does nothing if k is nil.
func (k *Core) Apply(x *Case) {
	if k == nil {
		return
	}
	k.Restrict(&x.Config)
	x.Config.Core = k.Restore
	x.Config.Schedule = slices.DeleteFunc(slices.Clone(x.Config.Schedule), func(s action.Scheduled) bool {
		return !k.Tolerates(s.Action)
	})
}

// Allows reports whether this Raft implementation is designed to tolerate act. A nil Core allows every action.
func (k *Core) Allows(act action.Action) bool { return k == nil || k.Tolerates(act) }
