package check

import (
	"cmp"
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
	mistake Mistake
	hint    bool
	// paused is set if the member had a paused goroutine, so that its messages may not show its current state.
	paused bool
}

// Paused records that a goroutine of member is delayed until the given time.
func (c *Checker) Paused(member int, until time.Duration) {
	c.members[member].pausedUntil = max(c.members[member].pausedUntil, until)
}

// isPaused reports whether the current event happens during a pause of its member, or at the end of one.
func (c *Checker) isPaused() bool {
	until := c.members[c.now.member].pausedUntil
	return until > 0 && c.now.at <= until
}

// deviate records that a member has broken a rule of Figure 2, and blames mistake m. If the evidence is a delayed
// reply, it is only a hint.
func (c *Checker) deviate(m Mistake, s scope, summary string, steps ...trace.Step) {
	f := trace.Finding{Property: "Figure 2", DeviationOnly: true, Summary: summary, Steps: steps}
	m.Explain(&f)
	c.deviations = append(c.deviations, deviation{f, s, c.now, m, c.replyDelayed, c.isPaused()})
	if !c.replyDelayed && c.OnDeviation != nil {
		c.OnDeviation(c.now.member)
	}
}

// hint records suspicious behavior that points to mistake m, but that a correct Raft may show too.
func (c *Checker) hint(m Mistake, s scope, summary string, steps ...trace.Step) {
	f := trace.Finding{Summary: summary, Steps: steps}
	m.Explain(&f)
	c.deviations = append(c.deviations, deviation{f, s, c.now, m, true, c.isPaused()})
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
		if unsaved && len(d.Steps) == 1 && c.members[d.member].restart.at < d.at {
			return false // without a restart, nothing was lost
		}
		return d.elections.overlaps(s.elections) || d.terms.overlaps(s.terms) || d.entries.overlaps(s.entries)
	})
}

// explain makes the best of the connected deviations the cause of f. If there is none, no mistake is named.
func (c *Checker) explain(f *trace.Finding, connected func(*deviation) bool) {
	if cause := c.best(func(d *deviation) bool { return !d.paused && connected(d) }); cause != nil {
		f.AddCause(&cause.Finding)
	} else {
		c.AddEvidence(f)
	}
}

// AddEvidence mentions the run's first deviation in f, without claiming that it is the cause.
func (c *Checker) AddEvidence(f *trace.Finding) {
	if d := c.best(func(d *deviation) bool { return !d.hint }); d != nil {
		f.Notes = append(f.Notes, fmt.Sprintf("This may be unrelated (member %d, at %.4f s): %s",
			d.member, d.at.Seconds(), d.Summary))
	}
}

// best returns the first deviation that matches, since later ones may be its consequences, or else the first hint, or
// nil. Of several with that mistake, it prefers the one with the most steps.
func (c *Checker) best(matches func(*deviation) bool) (best *deviation) {
	for i := range c.deviations {
		d := &c.deviations[i]
		if matches(d) && (best == nil || best.hint && !d.hint ||
			best.hint == d.hint && best.mistake == d.mistake && len(d.Steps) > len(best.Steps)) {
			best = d
		}
	}
	return best
}

// Deviation returns the first breach of the rules in Figure 2, or nil if there is none.
func (c *Checker) Deviation() *trace.Finding {
	if d := c.best(func(d *deviation) bool { return !d.hint }); d != nil {
		return &d.Finding
	}
	return nil
}

// HasDeviation reports whether a deviation or a hint has been attributed to mistake m.
func (c *Checker) HasDeviation(m Mistake) bool {
	return slices.ContainsFunc(c.deviations, func(d deviation) bool { return d.mistake == m })
}

// ExplainNoProgress adds to f what the messages say about a cluster that has been stuck since the given time.
func (c *Checker) ExplainNoProgress(f *trace.Finding, since time.Duration) {
	m := slices.MaxFunc(c.members, func(a, b *memberModel) int {
		return cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.campaignTerm, b.campaignTerm))
	})
	if _, led := c.leaders[m.term]; !led && m.term > 0 && m.campaignTerm == m.term && c.lastRequest < since {
		NoSecondElection.Explain(f)
		f.Steps = append(f.Steps,
			m.campaign.step("becomes a candidate in term %d, does not win, and starts no other election", m.term))
		return
	}
	c.explain(f, func(d *deviation) bool { return d.terms.overlaps(between(m.term, m.term)) })
}
