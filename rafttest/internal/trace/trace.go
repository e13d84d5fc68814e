// Package trace defines the record of one run of the Raft under test, independently of that Raft's types.
package trace

import (
	"cmp"
	"slices"
	"time"
)

// Run is the trace of one seed: its events, its injected faults and its failure, if any.
type Run struct {
	// Test is the name of the Go test.
	Test string
	Seed uint64
	// Members is the size of the cluster. Member IDs start at 0.
	Members int
	// Length is the duration of the run in virtual time.
	Length time.Duration
	// Hash is a digest of the events. It is empty if the run crashed or stalled.
	Hash   string
	Events []*Event
	// Faults lists the injected faults in chronological order.
	Faults []Fault
	// Finding is the run's violation, or else its first deviation from Figure 2, or nil.
	Finding *Finding
	// Deviations are some of those before the violation.
	Deviations []*Finding `json:",omitempty"`
	// Unreadable says which messages could not be read. Unexported lists the fields of messages that gob omits.
	Unreadable, Unexported []string `json:",omitempty"`
	// Polling has the lines of the loops that were slowed down because they did not wait.
	Polling []string `json:",omitempty"`
	// HasEmptyDisks is set if members were restarted, but none has anything on its disk.
	HasEmptyDisks bool `json:",omitempty"`
	// Unrepeatable is set if the same seed and faults gave another run when they were tried again.
	Unrepeatable bool `json:",omitempty"`
	// PlannedFaults is the number of faults before shrinking, or 0 if the run was not shrunk.
	PlannedFaults int `json:",omitempty"`
	// ShrinkingStopped is set if not all attempts to remove faults were made.
	ShrinkingStopped bool `json:",omitempty"`
}

// Fault is an injected fault. To is 0 for a setting that applies to the whole run.
type Fault struct {
	Number   int
	From, To time.Duration
	// Text describes the fault: "member 1 is isolated".
	Text string
	// Crashed lists the members that the fault keeps down.
	Crashed []int `json:",omitempty"`
}

// ClipFaults replaces the planned end of each fault by the time until which its text was true. A fault ends early with
// the run, with all other faults, or when the end of another crash restarts one of its members.
func (r *Run) ClipFaults() {
	for i := range r.Faults {
		f := &r.Faults[i]
		f.To = min(f.To, cmp.Or(r.Length, f.To)) // the length is 0 if a panic has left no events
		for _, e := range r.Events {
			restarts := e.Kind == Started && slices.Contains(f.Crashed, e.Member)
			if e.At > f.From && (restarts || e.Kind == AllFaultsEnded) {
				f.To = min(f.To, e.At)
			}
		}
	}
}

// Finding is a property, and the recorded events that contradict it. It has no room for a diagnosis, which would be
// false exactly where the code under test does not work as expected.
type Finding struct {
	Property Property
	Events   []*Event
}

// NewFinding returns a finding with copies of the events that are not nil, in the order of the run.
func NewFinding(p Property, events ...*Event) *Finding {
	f := &Finding{Property: p}
	for _, e := range events {
		if e != nil {
			f.Events = append(f.Events, new(*e))
		}
	}
	slices.SortStableFunc(f.Events, func(a, b *Event) int { return a.Number - b.Number })
	return f
}

// IsViolation reports whether f fails a test. Otherwise it is nil, or a warning.
func (f *Finding) IsViolation() bool { return f != nil && !Properties[f.Property].IsRule }

// Last returns the event that completes the contradiction.
func (f *Finding) Last() *Event { return f.Events[len(f.Events)-1] }

// Result is the outcome of one call of rafttest.Run, as -castaway.json writes it. One with a Failure may be followed
// by those of further runs, which have only counts and coverage.
type Result struct {
	Test string
	// Runs is the number of seeds that were run.
	Runs int
	// Coverage says what these runs have exercised and checked.
	Coverage Coverage
	// Failure is the failed run that the test reported, without its events. It is nil if no run failed.
	Failure *Run
	// FailedRuns counts the runs with a violation.
	FailedRuns int `json:",omitempty"`
	// Warnings holds a run without events for each rule of Figure 2 with a deviation. It is empty if a run failed.
	Warnings []Run `json:",omitempty"`
	// Untestable says why the Raft could not be tested, although it may be correct. Failure is nil then.
	Untestable string
	// SetupError is set if the Raft can't be started at all.
	SetupError string
}
