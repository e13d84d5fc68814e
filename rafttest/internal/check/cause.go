package check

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

// deviation is behavior that contradicts Figure 2 of the Raft paper. If hint is set, it is uncertain or harmless by
// itself, and is reported only as the likely cause of a later violation.
type deviation struct {
	trace.Finding
	scope
	event
	mistake *trace.Mistake
	hint    bool
	// paused is set if the member had a paused goroutine, so that its messages may not show its current state.
	paused bool
}

func isCertain(d *deviation) bool { return !d.hint }

// Paused records that a goroutine of member is delayed until the given time.
func (c *Checker) Paused(member int, until time.Duration) {
	c.members[member].pausedUntil = max(c.members[member].pausedUntil, until)
}

// isPaused reports whether the current event may look like mistake m only because its member has a paused goroutine.
func (c *Checker) isPaused(m *trace.Mistake) bool {
	// These show in the messages, no matter how late they are sent.
	certain := []*trace.Mistake{
		NotElected, TooFewVotes, VotesTwice, CommitBeyondMatch, EntriesNotCopied, WrongSnapshotTerm,
	}
	until := c.members[c.now.member].pausedUntil
	return until > 0 && c.now.at <= until && !slices.Contains(certain, m)
}

// deviate records that a member has broken a rule of Figure 2, and blames mistake m. If the model is uncertain,
// it is only a hint.
func (c *Checker) deviate(m *trace.Mistake, s scope, summary string, steps ...trace.Step) {
	f := trace.Finding{Property: "Figure 2", DeviationOnly: true, Summary: summary}
	m.Explain(&f, steps...)
	c.deviations = append(c.deviations, deviation{f, s, c.now, m, c.uncertain, c.isPaused(m)})
	if !c.uncertain && c.OnDeviation != nil {
		c.OnDeviation(c.now.member)
	}
}

// hint records suspicious behavior that points to mistake m, but that a correct Raft may show too.
func (c *Checker) hint(m *trace.Mistake, s scope, summary string, steps ...trace.Step) {
	f := trace.Finding{Summary: summary}
	m.Explain(&f, steps...)
	c.deviations = append(c.deviations, deviation{f, s, c.now, m, true, c.isPaused(m)})
}

// violate records a violation of property, unless the run already has one. Its evidence must be what members have
// sent, returned or applied, never the model of their state.
func (c *Checker) violate(property string, s scope, summary string, steps ...trace.Step) {
	if c.violation != nil {
		return
	}
	c.violation = &trace.Finding{Property: property, Summary: summary, Steps: steps}
	if e := c.lastCommitted; e.term != 0 && e.index != e.applyIndex {
		c.violation.Notes = []string{fmt.Sprintf(
			"Entry %d for Propose and Apply is entry %d in messages.", e.applyIndex, e.index)}
	}

	c.explain(c.violation, func(d *deviation) bool {
		unsaved := d.mistake == VoteNotSaved || d.mistake == LogNotSaved
		// With a single step, the deviation shows only a missing write to disk, and no loss yet.
		if unsaved && len(d.Steps) == 1 && c.members[d.member].restart.at < d.at {
			return false // without a restart, nothing was lost
		}
		return d.elections.overlaps(s.elections) || d.terms.overlaps(s.terms) || d.entries.overlaps(s.entries)
	})
}

// violateBy is like violate, for a violation that shows its own cause.
func (c *Checker) violateBy(m *trace.Mistake, property, summary string, steps ...trace.Step) {
	if c.violation == nil {
		c.violation = &trace.Finding{Property: property, Summary: summary}
		m.Explain(c.violation, steps...)
	}
}

// explain makes the best of the connected deviations the cause of f, and reports whether there is one.
func (c *Checker) explain(f *trace.Finding, connected func(*deviation) bool) bool {
	cause := c.best(func(d *deviation) bool { return !d.paused && connected(d) })
	if cause != nil {
		f.AddCause(&cause.Finding)
	} else {
		c.AddEvidence(f)
	}
	return cause != nil
}

// AddEvidence mentions the run's first deviation in f, without claiming that it is the cause.
func (c *Checker) AddEvidence(f *trace.Finding) {
	if d := c.best(isCertain); d != nil {
		f.Notes = append(f.Notes, fmt.Sprintf("This may be unrelated (member %d, at %.4f s): %s",
			d.member, d.at.Seconds(), d.Summary))
	}
}

// best returns the first deviation that matches, since later ones may be its consequences, or else the first hint, or
// nil. Of several with that mistake, it prefers the one with the most steps.
func (c *Checker) best(matches func(*deviation) bool) (best *deviation) {
	for i := range c.deviations {
		d := &c.deviations[i]
		switch {
		case !matches(d):
		case best == nil, best.hint && !d.hint:
			best = d
		case best.hint == d.hint && best.mistake == d.mistake && len(d.Steps) > len(best.Steps):
			best = d
		}
	}
	return best
}

// Deviation returns the first breach of the rules in Figure 2, or nil if there is none.
func (c *Checker) Deviation() *trace.Finding {
	if d := c.best(isCertain); d != nil {
		return &d.Finding
	}
	return nil
}

// HasDeviation reports whether a deviation or a hint has been attributed to mistake m.
func (c *Checker) HasDeviation(m *trace.Mistake) bool {
	return slices.ContainsFunc(c.deviations, func(d deviation) bool { return d.mistake == m })
}
