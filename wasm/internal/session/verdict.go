package session

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// linearizability is the name of the main check.
const linearizability = string(linearize.PropertyLinearizability)

// safetyProperties are the properties of the whole cluster, which are checked after every
// event.
var safetyProperties = []string{
	"ElectionSafety", "LogMatching", "LeaderCompleteness", "StateMachineSafety", "LeaderAppendOnly",
	"CommittedLogAppendOnly", "CommittedIsDurable", "ToleranceIsKept", "SyncedIsKept", "MonotonicTerm",
}

// buildVerdict converts the result of a full check for a frame. b, if not nil, is a violation that is already visible
// at the playhead, but may have been found by a check with a later horizon.
func (j *Checker) buildVerdict(w *raftsim.World, logicalTime int64, v *check.Verdict, b *violation) protocol.Verdict {
	if b != nil && !clientChecksFailed(v) {
		v = &b.verdict
	}
	names, checked := listedGuarantees, j.coverage.exercised(w, logicalTime)
	for _, x := range j.incremental.Invariants() {
		names = append(names, x.Name)
		checked[x.Name] = x.Checked > 0 && x.CheckedSince <= logicalTime
	}
	out := protocol.Verdict{Operations: j.coverage.numOps(logicalTime), ExcusedBy: Clip(w.Excuse()), Checks: listChecks(w, v, names, checked)}
	switch {
	case w.Violation() != nil || clientChecksFailed(v):
		out.Result, out.Cause = protocol.ResultViolation, explainViolation(w, v)
		out.Reason = Clip(violationReason(w, v))
	case passedOrSkipped(v):
		out.Result = protocol.ResultLinearizable
	default:
		out.Result, out.Reason = protocol.ResultUndecided, Clip(v.Store.Reason)
	}
	return out
}

// passedOrSkipped reports whether a history passed the full check, or did not need one.
func passedOrSkipped(v *check.Verdict) bool {
	return clientChecksPassed(v) || v.Result == linearize.Linearizable && v.Guarantees == nil
}

func violationReason(w *raftsim.World, v *check.Verdict) string {
	if x := w.Violation(); x != nil {
		return x.Error()
	}
	return v.Reason()
}

// unrecordedGuarantees are the guarantees for which a simulated run records no data.
var unrecordedGuarantees = []linearize.PropertyName{guarantee.Compaction}

// listedGuarantees are the guarantees that a verdict lists after linearizability and before the workloads'
// invariants.
var listedGuarantees = func() (names []linearize.PropertyName) {
	for _, name := range guarantee.Names() {
		if !slices.Contains(unrecordedGuarantees, name) {
			names = append(names, name)
		}
	}
	return slices.Clip(names)
}()

// listChecks returns the results for the safety properties, linearizability, the guarantees in names, and any other
// property that is violated.
func listChecks(w *raftsim.World, v *check.Verdict, names []linearize.PropertyName, checked map[linearize.PropertyName]bool) []protocol.Check {
	list := []protocol.Check{}
	violated := w.Violation()
	for _, name := range safetyProperties {
		c := protocol.Check{Name: name, Result: protocol.ResultLinearizable}
		if violated != nil && violated.Property == name {
			c.Result, c.Reason = protocol.ResultViolation, Clip(violated.Detail)
			violated = nil
		}
		list = append(list, c)
	}
	if violated != nil {
		list = append(list, protocol.Check{Name: violated.Property, Result: protocol.ResultViolation, Reason: Clip(violated.Detail)})
	}
	c := protocol.Check{Name: linearizability, Result: protocol.ResultLinearizable}
	if v.Store.Result == linearize.Violation {
		c.Result, c.Reason = protocol.ResultViolation, Clip(v.Store.Reason)
	} else if !passedOrSkipped(v) && !clientChecksFailed(v) {
		c.Result, c.Reason = protocol.ResultUndecided, Clip(v.Store.Reason)
	}
	list = append(list, c)
	for _, name := range names {
		list = append(list, guaranteeCheck(name, v, checked[name]))
	}
	for i := range v.Guarantees {
		if p := &v.Guarantees[i]; p.Result == linearize.Violated && !slices.Contains(names, p.Name) {
			list = append(list, guaranteeCheck(p.Name, v, true))
		}
	}
	return list
}

func guaranteeCheck(name linearize.PropertyName, v *check.Verdict, checked bool) protocol.Check {
	for i := range v.Guarantees {
		if p := &v.Guarantees[i]; p.Name == name && p.Result == linearize.Violated {
			return protocol.Check{Name: string(name), Result: protocol.ResultViolation, Reason: Clip(p.Reason)}
		}
	}
	if checked {
		return protocol.Check{Name: string(name), Result: protocol.ResultLinearizable}
	}
	return protocol.Check{Name: string(name), Result: protocol.ResultUndecided, Reason: "there was nothing to check"}
}

// explainViolation explains a violation as far as possible.
func explainViolation(w *raftsim.World, v *check.Verdict) *protocol.Cause {
	if x := w.Violation(); x != nil {
		c := &protocol.Cause{Time: int64(x.Time), Property: x.Property, Text: []string{Sentence(w, x.Detail)}, Ops: []int{}, Members: memberNumbers(x.Members)}
		if x.Excuse != "" {
			c.Text = append(c.Text, Sentence(w, "this is excused, because no replicated system survives it: "+x.Excuse))
		}
		return c
	}
	c := &protocol.Cause{Property: linearizability, Text: []string{}, Ops: slices.Sorted(slices.Values(conflictingOps(v))), Members: []int{}}
	c.Time = int64(newViolation(w, w.Record().LogicalTime(), v).time)
	p := linearize.FirstViolated(v.Guarantees)
	switch {
	case v.Store.Result == linearize.Violation:
		c.Text = append(c.Text, Sentence(w, v.Store.Reason))
		if rule := v.Store.Rule.String(); rule != "" {
			c.Text = append(c.Text, Sentence(w, "the violated rule: "+rule))
		}
	case p != nil:
		c.Property = string(p.Name)
		c.Text = append(c.Text, Sentence(w, p.Reason))
	}
	for _, i := range c.Ops {
		op := w.Op(i)
		c.Text = append(c.Text, Sentence(w, formatOp(&op, i)))
		if id := int(op.Member); id > 0 && !slices.Contains(c.Members, id) {
			c.Members = append(c.Members, id)
		}
	}
	return c
}

// Sentence capitalizes and punctuates a text, and replaces the numbers of clients by their names.
func Sentence(w *raftsim.World, text string) string {
	text = strings.TrimSpace(text)
	clients := w.Config().Clients
	for i := len(clients) - 1; i >= 0; i-- { // replace "client 12" before "client 1"
		text = strings.ReplaceAll(text, fmt.Sprintf("client %d", i), clients[i].Name)
	}
	text = Clip(text)
	if r, size := utf8.DecodeRuneInString(text); size > 0 && !startsWithClientName(text, clients) {
		text = string(unicode.ToUpper(r)) + text[size:]
	}
	if !strings.HasSuffix(text, ".") && !strings.HasSuffix(text, "…") {
		text += "."
	}
	return text
}

// startsWithClientName reports whether a text begins with the name of a client, which must not be
// capitalised.
func startsWithClientName(text string, clients []raftsim.Client) bool {
	first, _, _ := strings.Cut(text, " ")
	return slices.ContainsFunc(clients, func(c raftsim.Client) bool { return c.Name == first })
}

// formatOp describes an operation.
func formatOp(op *record.Op, i int) string {
	result := "there is no response yet"
	if op.Ended {
		_, answer := OpResult(op)
		result = fmt.Sprintf("the result at %s is: %s", formatTime(op.Returned), answer)
	}
	return Clip(fmt.Sprintf("operation %d: at %s, %s sends to %s: %v; %s", i, formatTime(op.Called), op.Name, raft.Name(op.Member), op.Request, result))
}

func formatTime(t unit.Time) string {
	return fmt.Sprintf("%d.%03d s", t/unit.Second, t%unit.Second/unit.Millisecond)
}

// showViolation moves the playhead to the branch's first violation before its head.
func (s *Session) showViolation() error {
	p := s.currentBranch()
	s.updateIndex(s.playhead())
	at := s.violation(p)
	if at < 0 { // the head may not have been checked yet
		now := s.timeline.World().Now()
		s.timeline.Seek(s.timeline.Head(), maxEvents)
		p.checker.Verdict(s.timeline.World(), false)
		if at = s.violation(p); at < 0 {
			s.timeline.Seek(now, maxEvents)
			return errors.New("there is no violation in the run so far")
		}
	}
	s.timeline.Seek(unit.Time(at), maxEvents)
	return nil
}
