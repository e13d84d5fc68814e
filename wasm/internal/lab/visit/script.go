package visit

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// kindOf returns the kind of the move l, or "" if the visitor didn't add l.
func kindOf(l scenario.Statement) protocol.MoveKind {
	switch {
	case l.IsInput():
		return protocol.MoveKind(l.Input.Kind)
	case !l.IsMove():
		return ""
	case l.TogglesTraffic():
		return protocol.MoveTraffic
	}
	return protocol.MoveAction
}

// addedMembers returns the members that l adds to the cluster.
func addedMembers(l scenario.Statement) []action.Target {
	change, _ := l.Action.(action.Reconfigure)
	return change.NewMembers()
}

// Script is a visit without what its shells send. It is immutable.
type Script struct {
	draft scenario.Draft
	// clients is shellLines.clients of the run that the script comes from. A new run keeps their order.
	clients []scenario.Statement
	// source is the text that the script was read from, until that is changed.
	source string
	// typography points out the typographic words of that text, which the draft has in quotes.
	typography check.List
}

// Draft returns the statements of the script.
func (s Script) Draft() scenario.Draft { return s.draft }

// shellLines are the statements of a visit that come from its shells.
type shellLines struct{ clients, requests []scenario.Statement }

// splitVisit splits sc into its script and the statements that its shells have sent.
func splitVisit(sc *scenario.Scenario) (Script, shellLines) {
	draft := sc.Draft()
	sent := draft.Without(func(l scenario.Statement) bool { return !l.IsFromShell() })
	s := Script{draft: draft.Without(scenario.Statement.IsFromShell), source: sc.String()}
	s.typography = sc.TypographyChecks()
	return s, shellLines{sent.Setup, sent.Timed}
}

// withoutShells returns the script of sc for a run that has no shells to send its requests again. Those requests become
// the scenario's own lines, and the visitor's inputs are dropped.
func withoutShells(sc *scenario.Scenario) Script {
	draft := sc.Draft().Without(scenario.Statement.IsInput).Edit(func(l scenario.Statement) scenario.Statement {
		if l.IsFromShell() {
			return l.WithComment("")
		}
		return l
	})
	return Script{draft: draft, typography: sc.TypographyChecks()}
}

// join is the inverse of splitVisit. The result runs at least until its last line.
func (s Script) join(sent shellLines) scenario.Draft {
	whole := s.draft.With(slices.Concat(sent.clients, sent.requests)...)
	whole.Length = max(whole.Length, whole.LastTime())
	return whole
}

// ForManySeeds returns the visit sc as the scenario of an experiment, which runs it with many seeds. It removes the
// expectations that hold for only one seed. If the visitor has added moves, which hasMoves says, it also makes the run
// one to two seconds longer.
func ForManySeeds(sc *scenario.Scenario, hasMoves bool) string {
	if sc.Has("variant") {
		return sc.String() // it is an experiment already
	}
	if sc.TypographyChecks() != nil {
		return sc.String() // formatting would hide the words from the experiment
	}

	draft := sc.Draft()
	holdsForOneSeed := func(l scenario.Statement) bool { return l.IsExpectation() && !l.ExpectsVerdict() }
	if !hasMoves && !slices.ContainsFunc(draft.Checks, holdsForOneSeed) {
		return sc.String()
	}

	// With another seed, the consequences of the last move may take longer.
	if hasMoves {
		draft.Length = roundUp(draft.Length-1, unit.Second) + unit.Second
	}
	return draft.Without(holdsForOneSeed).String()
}

// changedTo returns s with an edited draft. Any edit invalidates the source text and the expectations.
func (s Script) changedTo(draft scenario.Draft) Script {
	s.source = ""
	s.draft = draft.Without(scenario.Statement.IsExpectation)
	return s
}

// with returns s with more lines.
func (s Script) with(lines ...scenario.Statement) Script { return s.changedTo(s.draft.With(lines...)) }

// until returns s without the moves after the time t. The scenario's own lines stay. But if the answer to its question
// comes after t, the question and the answer are removed too.
func (s Script) until(t unit.Time) Script {
	if answer, ok := s.draft.Answer(); ok && answer.At > t {
		s = s.withoutQuestion()
	}
	return s.changedTo(s.draft.Without(func(l scenario.Statement) bool { return l.IsMove() && l.At > t }))
}

func (s Script) hasAnswer() bool {
	_, ok := s.draft.Answer()
	return ok
}

// withoutQuestion returns s without its question and the answer, for a change after which the run may contradict them.
func (s Script) withoutQuestion() Script {
	if !s.hasAnswer() {
		return s
	}
	draft := s.draft.Without(scenario.Statement.IsAnswer).Without(scenario.Statement.IsProof)
	draft.Heading = nil
	draft.Length = Opening // the run has lasted as long as the answer needed
	return s.changedTo(draft)
}

// lastMove returns the time of the visitor's last move, or -1.
func (s Script) lastMove() unit.Time {
	for _, l := range slices.Backward(s.draft.Timed) {
		if l.IsMove() {
			return l.At
		}
	}
	return -1
}

// sameUntil returns the last time up to which s and other give the same run. That is -1 if they differ from the start,
// and unit.MaxDuration if they never do.
func (s Script) sameUntil(other Script) unit.Time {
	// Expectations don't affect a run.
	untimed := func(d scenario.Draft) []scenario.Statement {
		return slices.DeleteFunc(slices.Concat(d.Setup, d.Checks), scenario.Statement.IsExpectation)
	}
	if !slices.EqualFunc(untimed(s.draft), untimed(other.draft), scenario.Statement.Equal) {
		return -1
	}

	// Skip the common lines. The runs are the same until just before the earliest line that remains.
	a, b := s.draft.Timed, other.draft.Timed
	for len(a) > 0 && len(b) > 0 && a[0].Equal(b[0]) {
		a, b = a[1:], b[1:]
	}
	last := unit.MaxDuration
	for _, rest := range [][]scenario.Statement{a, b} {
		if len(rest) > 0 {
			last = min(last, rest[0].At-1)
		}
	}
	return last
}
