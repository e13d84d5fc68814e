package scenario

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// String returns a summary of the run in a few lines. The last two are the verdict and the hash.
func (r *Result) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "elections: %d won\n", r.Elections)
	for _, c := range r.Counters {
		fmt.Fprintf(&text, "%v\n", c)
	}
	for _, a := range r.World.Inspector().PendingTriggers() {
		fmt.Fprintf(&text, "%v: this never happened\n", a)
	}
	if r.overflows > 0 {
		fmt.Fprintf(&text, "overloaded links have dropped %s\n", english.Count(r.overflows, "message"))
	}
	if r.unsettled != "" && r.World.Violation() == nil {
		fmt.Fprintf(&text, "liveness is not checked: %s\n", r.unsettled)
	}
	for _, g := range r.Goals {
		fmt.Fprintf(&text, "%v\n", g)
	}
	if r.World.HasEnded() && len(r.Expectations) > 0 {
		text.WriteString("the violation has ended the run, so the expectations don't cover what would have followed\n")
	}
	for _, e := range r.Expectations {
		fmt.Fprintf(&text, "%v\n", e)
	}

	fmt.Fprintf(&text, "checkers: %v\n", r.CrossCheck)
	if name := r.ViolatedProperty(); check.Meaning(name) != "" {
		fmt.Fprintf(&text, "%s means: %s\n", name, check.Meaning(name))
	}
	fmt.Fprintf(&text, "verdict: %s\nhash: %s\n", r.formatVerdict(), r.Hash())
	return text.String()
}

func (r *Result) formatVerdict() string {
	words := fmt.Sprintf("%s (%s)", r.VerdictName(), english.Count(r.Verdict.Operations, "operation"))
	if reason := r.Reason(); reason != "" {
		words += ": " + reason
	}
	if r.VerdictName() == verdictExcused && r.World.Violation() == nil { // a Violation already names the fault
		words += " (excused, because this is beyond the fault model: " + r.World.Excuse() + ")"
	}
	return words
}

// Reason explains in one sentence which property the run violated, or why its verdict is undecided.
func (r *Result) Reason() string {
	if violation := r.World.Violation(); violation != nil {
		return violation.Error()
	}
	// A linearizability violation takes precedence over the other guarantees.
	if p := linearize.FirstViolated(r.Guarantees); p != nil && !r.violatesLinearizability() {
		return p.String()
	}
	if r.CrossCheck.Agreement() == crosscheck.Disagreed {
		return "the checkers disagree, which is a bug in Castaway"
	}
	return r.Verdict.Reason
}

// violatesLinearizability reports whether the history has a violation that porcupine does not dispute.
func (r *Result) violatesLinearizability() bool {
	return r.Verdict.Result == linearize.Violation && r.CrossCheck.Agreement() != crosscheck.Disagreed
}

// ViolatedProperty returns the name of a property that the run violated, or "" if there is none.
func (r *Result) ViolatedProperty() string {
	if violation := r.World.Violation(); violation != nil {
		return violation.Property
	}
	if r.violatesLinearizability() {
		return linearizability
	}
	if p := linearize.FirstViolated(r.Guarantees); p != nil {
		return string(p.Name)
	}
	return ""
}

// String formats the counter's key, final value and increment tallies on one line.
func (c Counter) String() string {
	return fmt.Sprintf(
		"%s is %s at the end; increments: %d acknowledged, %d unknown of which %d took effect; %d lost races",
		kv.Quote(c.Key), cmp.Or(c.Final, "0"), c.Acknowledged, c.Unknown, c.TookEffect, c.LostRaces)
}

// String returns the goal and when it was reached.
func (g GoalResult) String() string {
	if !g.Reached {
		return fmt.Sprintf("goal %s: not reached", kv.Quote(g.Text))
	}
	return fmt.Sprintf("goal %s: reached at %v", kv.Quote(g.Text), g.At)
}

// String returns the `expect` line, whether it holds, and the actual outcome.
func (e Expectation) String() string {
	holds := "holds"
	if !e.Holds {
		holds = "FAILS"
	}
	return fmt.Sprintf("%s: %s: %s", e.Text, holds, e.Found)
}

// FormatEvent formats e as a timestamped trace line without a newline, or returns false if traces omit e.
func FormatEvent(e *trace.Event) (string, bool) {
	sentence, ok := e.Sentence()
	if !ok {
		return "", false
	}
	return FormatTraceLine(e.Time, sentence), true
}

// FormatTraceLine prefixes an event's description with its time, right-aligned: "1.163083 s  S5 leads term 2".
func FormatTraceLine(at unit.Time, text string) string {
	return fmt.Sprintf("%5d.%06d s  %s", int64(at/unit.Second), int64(at%unit.Second/unit.Microsecond), text)
}
