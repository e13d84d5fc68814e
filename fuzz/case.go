package fuzz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Case is a test case: all inputs that determine a simulated run.
type Case struct {
	Config raftsim.Config
	// Length is the simulated time of the run. After a Settle, the run ends earlier if the
	// cluster has settled.
	Length unit.Time
	// Bug is the name of the bug that is planted in the run, "" for none.
	Bug string
	// Check optionally replaces the default checks. It returns the violated property, "" for none, and a
	// description. It must be a pure function of the world.
	Check func(*raftsim.World) (property, detail string)
	// CrossCheck also passes the history to porcupine: see CheckersAgree.
	CrossCheck bool
}

// Text formats the case as a scenario that Parse accepts. It returns an error if the case contains something
// that a scenario can't express, such as a custom workload.
func (c *Case) Text() (string, error) {
	if c.Check != nil {
		return "", errors.New("fuzz: a scenario can't express a custom check")
	}
	return scenario.Write(&c.Config, c.Length, c.Bug)
}

// String is like Text, but never fails: it prints Go type names for the parts that a scenario can't express.
func (c *Case) String() string { return scenario.Describe(&c.Config, c.Length, c.Bug) }

// digestLength is the number of hex digits in a digest.
const digestLength = 16

// Digest returns a hexadecimal hash of String.
func (c *Case) Digest() string {
	var h mix.Hash
	h.String(c.String())
	return fmt.Sprintf("%0*x", digestLength, h.Sum())
}

// Parse returns the case that a scenario describes.
func Parse(text string) (Case, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return Case{}, err
	}
	return Case{Config: s.WithoutBug().Config(), Length: s.Length(), Bug: s.Bug()}, nil
}

// WithBugApplied returns a copy of the case with its bug applied to the configuration.
func (c *Case) WithBugApplied() Case {
	p := *c
	p.Config = c.Clone().Config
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

// IsFair reports whether a correct cluster must survive the case. Without leader stickiness no
// member may be removed: one that does not know of its removal disturbs the others forever
// (§6).
func (c *Case) IsFair() bool {
	return c.Config.Options.Stickiness || !slices.ContainsFunc(c.Config.Schedule, func(x action.Scheduled) bool {
		r, ok := x.Action.(action.Reconfigure)
		return ok && len(r.Remove) > 0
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

// Core replaces our consensus core in a campaign's runs. A nil Core means our own.
type Core struct {
	Restore replica.RestoreFunc
	// Restrict turns off the options that the core does not offer.
	Restrict func(*raftsim.Config)
	// Tolerates reports whether the core must stay correct under that action.
	Tolerates func(action.Action) bool
}

// Apply makes the members of a case run this core, and removes the actions that it does not
// tolerate.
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

// Allows reports whether an adversary may schedule the action.
func (k *Core) Allows(a action.Action) bool { return k == nil || k.Tolerates(a) }
