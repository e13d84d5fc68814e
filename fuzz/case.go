package fuzz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/fuzz/internal/monitor"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Case is a test case: all inputs that determine a simulated run.
type Case struct {
	Config raftsim.Config
	// Length is the maximum simulated duration of the run. If the schedule has an action.Settle, the run ends as soon
	// as that check does.
	Length unit.Time
	// Bug is the name of the bug that is injected into the run, "" for none.
	Bug string
	// Check, if set, replaces the default checks at the end of the run. It must depend only on its argument.
	Check func(*raftsim.World) check.Facts
	// CrossCheck, if set, double-checks the client history with the porcupine library. The run fails if porcupine
	// contradicts our own linearizability checker.
	CrossCheck bool
	// Clones, if set, also checks ClonesAreIndependent, which takes several times as long as the run.
	Clones bool
	// MaxCloneSteps, if positive, limits that check to the first steps of the run.
	MaxCloneSteps int64
	// Audit, if set, also checks the members' stores, and replays the requests against a model (StoreIsConsistent).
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
func (c *Case) String() string { return c.Draft().String() }

// Draft returns the statements that String consists of.
func (c *Case) Draft() scenario.Draft { return scenario.DraftOf(&c.Config, c.Length, c.Bug) }

// Digest returns a hash of the case's scenario text in 16 hexadecimal digits, which identifies the case.
func (c *Case) Digest() string {
	var h mix.Hash
	h.String(c.String())
	return fmt.Sprintf("%016x", h.Sum())
}

// Parse parses text in the scenario format (see package [scenario]) into a test case.
func Parse(text string) (Case, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return Case{}, err
	}
	return Case{Config: s.WithoutBug().Config(), Length: s.Length(), Bug: s.Bug(), Audit: true}, nil
}

// WithBugApplied returns a copy of c that is ready to simulate. Its Config contains the bug named by c.Bug, if any, and
// the fuzzer's per-step checks (raftsim.Config.Monitor), which are active only when there is no bug.
func (c *Case) WithBugApplied() Case {
	p := c.Clone()
	p.Config.Monitor = monitor.New
	p.Config.Bug = cmp.Or(c.Bug, c.Config.Bug) // an unknown name makes the configuration invalid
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
			client.Watch = new(*client.Watch)
		}
	}
	return x
}
