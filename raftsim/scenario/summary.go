package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// String returns the run's notes and checks, one per line, followed by whether it passed.
func (r *Result) String() string {
	var text strings.Builder
	for _, note := range r.Notes() {
		fmt.Fprintln(&text, note)
	}
	checks := r.Checks()
	for _, c := range checks.Notable() {
		fmt.Fprintln(&text, c)
	}
	fmt.Fprintf(&text, "%v  %s\n", checks.Status(), cmp.Or(checks.Deciding().Conclusion(), "hash "+r.Hash()))
	return text.String()
}

// Notes returns the facts about the run that no check mentions, one sentence for each.
func (r *Result) Notes() (notes []string) {
	if bug := r.World.Config().Bug; bug != "" {
		notes = append(notes, "The scenario injects a bug into the cluster: "+bug+".")
	}
	if n := len(r.staleWrites(anyLock)); n > 0 {
		notes = append(notes, fmt.Sprintf("A lock failed to protect its resource from %s by a former holder.",
			english.Count(n, "write")))
	}
	for _, c := range r.Counters {
		isChecked := func(e Expectation) bool { return e.keyword == "increments" && e.argument == kv.Quote(c.Key) }
		hasFinalValue := r.World.Inspector().IsStoreCurrent()
		if hasFinalValue && !slices.ContainsFunc(r.Expectations, isChecked) {
			notes = append(notes, c.String()+".")
		}
	}
	if r.overflows > 0 {
		notes = append(notes, "Overloaded links dropped "+english.Count(r.overflows, "message")+".")
	}
	return notes
}

// Coverage returns which of the run's operations were checked for linearizability, and which were left out.
func (r *Result) Coverage() linearize.Coverage { return r.facts.Coverage }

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
		return r.judged.Deciding().Summary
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
		return check.Linearizability
	}
	if p := linearize.FirstViolated(r.Guarantees); p != nil {
		return string(p.Name)
	}
	return ""
}

// Highlights returns the operations that explain the run's result, keyed by history index. Each value is a remark that
// either gives the number by which a violation refers to the operation or marks it as a write by a former lock holder.
func (r *Result) Highlights() map[int]string {
	remarks := map[int]string{}
	for _, op := range r.staleWrites(anyLock) {
		remarks[op] = "by a former holder of the lock"
	}

	conflicting := slices.Clone(r.Verdict.Conflict)
	for _, p := range r.Guarantees {
		conflicting = append(conflicting, p.Operations...)
	}
	for _, op := range conflicting {
		remarks[op] = fmt.Sprint("operation ", op)
	}
	return remarks
}

// anyLock stands for the key of every lock.
const anyLock = ""

// staleWrites returns the history indexes of the writes that former holders of a lock have made. It asks the workload
// of every client of the lock, because each may protect another resource with it.
func (r *Result) staleWrites(lockKey string) (ops []int) {
	for _, c := range r.World.Config().Clients {
		if lock, ok := c.Workload.(*workload.Lock); ok && (lockKey == anyLock || lock.Key == lockKey) {
			ops = append(ops, lock.StaleWrites(r.World)...)
		}
	}
	slices.Sort(ops)
	return slices.Compact(ops) // several clients use the same lock
}

// String formats the counter's key, final value and increment tallies on one line.
func (c Counter) String() string {
	return fmt.Sprintf("%s is %s; %s lost a race", kv.Quote(c.Key), c.formatSum(),
		english.Count(int(c.LostRaces), "attempt"))
}

// formatSum returns the counter's final value and what it should consist of, such as
// "59 = 58 acknowledged + 1 of 2 unknown".
func (c Counter) formatSum() string {
	relation := "="
	if !c.addsUp() {
		relation = "≠"
	}

	text := fmt.Sprintf("%s %s %d acknowledged", cmp.Or(c.Final, "0"), relation, c.Acknowledged)
	if c.Unknown > 0 {
		text += fmt.Sprintf(" + %d of %d unknown", c.TookEffect, c.Unknown)
	}
	return text
}

// String returns the goal and when it was reached.
func (g GoalResult) String() string {
	if !g.Reached {
		return fmt.Sprintf("goal %s: not reached", kv.Quote(g.Text))
	}
	return fmt.Sprintf("goal %s: reached at %v", kv.Quote(g.Text), g.At)
}

// FormatEvent formats e as a timestamped trace line without a newline, or returns false if traces omit e.
func FormatEvent(e *trace.Event) (string, bool) {
	sentence, ok := e.Sentence()
	if !ok {
		return "", false
	}
	return fmt.Sprintf("%5d.%06d s  %s", e.Time/unit.Second, e.Time%unit.Second/unit.Microsecond, sentence), true
}
