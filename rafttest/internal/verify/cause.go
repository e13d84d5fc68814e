package verify

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// event identifies an event of the trace. Steps are made only from events, so they can't describe what never happened.
type event struct {
	at     time.Duration
	member int
	kind   trace.Kind
}

// step returns one line of an explanation, which says what the member did at e.
func (e event) step(format string, args ...any) trace.Step {
	return trace.Step{At: e.at, Member: e.member, Kind: e.kind, Text: fmt.Sprintf(format, args...)}
}

// span is the half-open interval [from, to).
type span struct{ from, to int }

// between returns the span from the smaller to the larger of a and b, inclusive.
func between(a, b int) span { return span{min(a, b), max(a, b) + 1} }

func (s span) overlaps(t span) bool { return max(s.from, t.from) < min(s.to, t.to) }

// ends returns the first and the last number of s, as far as there are any.
func (s span) ends() []int {
	if s.from >= s.to {
		return nil
	}
	return slices.Compact([]int{s.from, s.to - 1})
}

// scope is what a deviation endangers, or what a violation concerns. They are connected if their scopes overlap.
type scope struct {
	// elections are terms that may get two leaders, and terms are those whose leader may destroy committed entries.
	elections, terms span
	// entries are log indices.
	entries span
}

func electionScope(term int) scope     { return scope{elections: between(term, term)} }
func termScope(a, b int) scope         { return scope{elections: between(a, b), terms: between(a, b)} }
func entryScope(first, last int) scope { return scope{entries: between(first, last)} }

// subject returns the entries and the elections at the ends of s, whose history the report shows.
func (s scope) subject() trace.Subject {
	return trace.Subject{Indices: s.entries.ends(), Terms: s.elections.ends()}
}

// deviation is behavior that contradicts Figure 2 of the Raft paper.
type deviation struct {
	trace.Finding
	scope
	event
	// paused is set if the member had a paused goroutine, so that its messages may not show its current state.
	paused bool
}

// Paused records that a goroutine of member is delayed until the given time.
func (c *Checker) Paused(member int, until time.Duration) {
	c.members[member].pausedUntil = max(c.members[member].pausedUntil, until)
}

// isPaused reports whether the current event may look like mistake m only because its member has a paused goroutine.
func (c *Checker) isPaused(m *trace.Mistake) bool {
	// These show in the messages, no matter how late they are sent.
	certain := []*trace.Mistake{NotElected, VotesTwice, UnconfirmedApply, EntryOfLaterTerm, WrongSnapshotTerm}
	until := c.members[c.now.member].pausedUntil
	return until > 0 && c.now.at <= until && !slices.Contains(certain, m)
}

// deviate records that the steps show mistake m, unless the model may be wrong about the current event.
func (c *Checker) deviate(m *trace.Mistake, s scope, summary string, steps ...trace.Step) {
	if c.uncertain {
		return
	}

	f := trace.Finding{Property: "Figure 2", DeviationOnly: true, Summary: summary, Subject: s.subject()}
	m.Explain(&f, steps...)
	c.deviations = append(c.deviations, deviation{f, s, c.now, c.isPaused(m)})
	if c.OnDeviation != nil {
		c.OnDeviation(c.now.member)
	}
}

// violate records a violation of property, unless the run already has one. Its evidence must be what members have
// sent, returned or applied, never the model of their state.
func (c *Checker) violate(property string, s scope, summary string, steps ...trace.Step) {
	c.violateBy(nil, property, s, summary, steps...)
}

// violateBy is like violate, for a violation whose own steps show mistake m.
func (c *Checker) violateBy(m *trace.Mistake, property string, s scope, summary string, steps ...trace.Step) {
	if c.violation != nil {
		return
	}
	c.violation = &trace.Finding{Property: property, Summary: summary, Steps: steps, Subject: s.subject()}
	if e := c.lastCommitted; e.term != 0 && e.index != e.applyIndex {
		c.violation.Notes = []string{fmt.Sprintf(
			"Entry %d for Propose and Apply is entry %d in messages.", e.applyIndex, e.index)}
	}

	if m != nil {
		m.Explain(c.violation)
	} else {
		c.explain(c.violation, s)
	}
}

// explain adds to f the first deviation that concerns the terms or entries of s, since later ones may be its
// consequences. It reports whether there is one.
func (c *Checker) explain(f *trace.Finding, s scope) bool {
	for _, d := range c.deviations {
		connected := d.elections.overlaps(s.elections) || d.terms.overlaps(s.terms) || d.entries.overlaps(s.entries)
		if connected && !d.paused {
			f.AddCause(&d.Finding)
			return true
		}
	}
	c.MentionDeviation(f)
	return false
}

// MentionDeviation mentions the run's first deviation in f, without claiming that it is the cause.
func (c *Checker) MentionDeviation(f *trace.Finding) {
	for _, d := range c.deviations {
		if !d.paused {
			f.Notes = append(f.Notes, fmt.Sprintf("This may be unrelated (member %d, at %.4f s): %s",
				d.member, d.at.Seconds(), d.Summary))
			return
		}
	}
}

// Deviation returns the first breach of the rules in Figure 2, or nil if there is none.
func (c *Checker) Deviation() *trace.Finding {
	if len(c.deviations) == 0 {
		return nil
	}
	return &c.deviations[0].Finding
}
