package session

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// linearizability is the name of the judge's main check.
const linearizability = string(linearize.PropertyLinearizability)

// clusterProperties are the properties of the whole cluster, which are checked after every
// event.
var clusterProperties = []string{
	"ElectionSafety", "LogMatching", "LeaderCompleteness", "StateMachineSafety", "LeaderAppendOnly",
	"CommittedLogAppendOnly", "CommittedIsDurable", "ToleranceIsKept", "SyncedIsKept", "MonotonicTerm",
}

// frameVerdict returns a verdict as the page shows it. b is an earlier violation that was found
// later, or nil.
func (j *judge) frameVerdict(w *raftsim.World, stamp int64, v *check.Verdict, b *violation) protocol.Verdict {
	if b != nil && !broken(v) {
		v = &b.verdict
	}
	names, checked := beyondNames, j.counters.checked(w, stamp)
	for _, x := range j.follower.Invariants() {
		names = append(names, x.Name)
		checked[x.Name] = x.Checked > 0 && x.CheckedSince <= stamp
	}
	out := protocol.Verdict{Operations: j.counters.until(stamp), ExcusedBy: clip(w.Excuse()), Checks: checksOf(w, v, names, checked)}
	switch {
	case w.Violation() != nil || broken(v):
		out.Result, out.Cause = protocol.ResultViolation, causeOf(w, v)
		out.Reason = clip(reasonOf(w, v))
	case isWellOrSkipped(v):
		out.Result = protocol.ResultLinearizable
	default:
		out.Result, out.Reason = protocol.ResultUndecided, clip(v.Store.Reason)
	}
	return out
}

// isWellOrSkipped reports whether a history is correct, including one that needed no judgement.
func isWellOrSkipped(v *check.Verdict) bool {
	return isWell(v) || v.Result == linearize.Linearizable && v.Guarantees == nil
}

func reasonOf(w *raftsim.World, v *check.Verdict) string {
	if x := w.Violation(); x != nil {
		return x.Error()
	}
	return v.Reason()
}

// unrecorded are the checks for which a simulated run records no data.
var unrecorded = []linearize.PropertyName{linearize.PropertyCompaction}

// beyondNames are the checks beyond linearizability that the page lists. The workloads'
// invariants follow them.
var beyondNames = func() (names []linearize.PropertyName) {
	for _, name := range linearize.PropertyNames() {
		if !slices.Contains(unrecorded, name) {
			names = append(names, name)
		}
	}
	return slices.Clip(names)
}()

// checksOf returns all checks with their results. names are those beyond linearizability.
func checksOf(w *raftsim.World, v *check.Verdict, names []linearize.PropertyName, checked map[linearize.PropertyName]bool) []protocol.Check {
	list := []protocol.Check{}
	violated := w.Violation()
	for _, name := range clusterProperties {
		c := protocol.Check{Name: name, Result: protocol.ResultLinearizable}
		if violated != nil && violated.Property == name {
			c.Result, c.Reason = protocol.ResultViolation, clip(violated.Detail)
			violated = nil
		}
		list = append(list, c)
	}
	if violated != nil {
		list = append(list, protocol.Check{Name: violated.Property, Result: protocol.ResultViolation, Reason: clip(violated.Detail)})
	}
	c := protocol.Check{Name: linearizability, Result: protocol.ResultLinearizable}
	if v.Store.Result == linearize.Violation {
		c.Result, c.Reason = protocol.ResultViolation, clip(v.Store.Reason)
	} else if !isWellOrSkipped(v) && !broken(v) {
		c.Result, c.Reason = protocol.ResultUndecided, clip(v.Store.Reason)
	}
	list = append(list, c)
	for _, name := range names {
		list = append(list, beyondCheck(name, v, checked[name]))
	}
	for i := range v.Guarantees {
		if p := &v.Guarantees[i]; p.Result == linearize.Broken && !slices.Contains(names, p.Name) {
			list = append(list, beyondCheck(p.Name, v, true))
		}
	}
	return list
}

func beyondCheck(name linearize.PropertyName, v *check.Verdict, checked bool) protocol.Check {
	for i := range v.Guarantees {
		if p := &v.Guarantees[i]; p.Name == name && p.Result == linearize.Broken {
			return protocol.Check{Name: string(name), Result: protocol.ResultViolation, Reason: clip(p.Reason)}
		}
	}
	if checked {
		return protocol.Check{Name: string(name), Result: protocol.ResultLinearizable}
	}
	return protocol.Check{Name: string(name), Result: protocol.ResultUndecided, Reason: "there was nothing to check"}
}

// causeOf explains a violation as far as possible.
func causeOf(w *raftsim.World, v *check.Verdict) *protocol.Cause {
	if x := w.Violation(); x != nil {
		c := &protocol.Cause{Time: int64(x.Time), Property: x.Property, Text: []string{fullSentence(w, x.Detail)}, Ops: []int{}, Members: numbers(x.Members)}
		if x.Excuse != "" {
			c.Text = append(c.Text, fullSentence(w, "this is excused, because no replicated system survives it: "+x.Excuse))
		}
		return c
	}
	c := &protocol.Cause{Property: linearizability, Text: []string{}, Ops: slices.Sorted(slices.Values(conflict(v))), Members: []int{}}
	c.Time = int64(violationOf(w, w.Stamps(), v).time)
	p := linearize.FirstBroken(v.Guarantees)
	switch {
	case v.Store.Result == linearize.Violation:
		c.Text = append(c.Text, fullSentence(w, v.Store.Reason))
		if rule := v.Store.Rule.String(); rule != "" {
			c.Text = append(c.Text, fullSentence(w, "the broken rule: "+rule))
		}
	case p != nil:
		c.Property = string(p.Name)
		c.Text = append(c.Text, fullSentence(w, p.Reason))
	}
	for _, i := range c.Ops {
		op := w.Op(i)
		c.Text = append(c.Text, fullSentence(w, opSentence(&op, i)))
		if id := int(op.Member); id > 0 && !slices.Contains(c.Members, id) {
			c.Members = append(c.Members, id)
		}
	}
	return c
}

// fullSentence returns a text as a sentence, with the names of clients instead of their
// numbers.
func fullSentence(w *raftsim.World, text string) string {
	text = strings.TrimSpace(text)
	clients := w.Config().Clients
	for i := len(clients) - 1; i >= 0; i-- { // replace "client 12" before "client 1"
		text = strings.ReplaceAll(text, fmt.Sprintf("client %d", i), clients[i].Name)
	}
	text = clip(text)
	if r, size := utf8.DecodeRuneInString(text); size > 0 && !beginsWithName(text, clients) {
		text = string(unicode.ToUpper(r)) + text[size:]
	}
	if !strings.HasSuffix(text, ".") && !strings.HasSuffix(text, "…") {
		text += "."
	}
	return text
}

// beginsWithName reports whether a text begins with the name of a client, which must not be
// capitalised.
func beginsWithName(text string, clients []raftsim.Client) bool {
	first, _, _ := strings.Cut(text, " ")
	return slices.ContainsFunc(clients, func(c raftsim.Client) bool { return c.Name == first })
}

// opSentence describes an operation.
func opSentence(op *raftsim.Op, i int) string {
	result := "there is no answer yet"
	if op.Ended {
		_, answer := outcomeOf(op)
		result = fmt.Sprintf("the result at %s is: %s", momentWords(op.Returned), answer)
	}
	return clip(fmt.Sprintf("operation %d: at %s, %s sends to %s: %v; %s", i, momentWords(op.Called), op.Name, raft.Name(op.Member), op.Request, result))
}

func momentWords(t unit.Time) string {
	return fmt.Sprintf("%d.%03d s", t/unit.Second, t%unit.Second/unit.Millisecond)
}

// showViolation moves the playhead to the branch's first violation before its head.
func (s *Session) showViolation() error {
	p := s.current()
	s.tracks(s.playhead())
	at := s.violation(p)
	if at < 0 { // the head may not have been judged yet
		now := s.timeline.World().Now()
		s.timeline.Seek(s.timeline.Head(), maxEvents)
		p.judge.verdict(s.timeline.World(), false)
		if at = s.violation(p); at < 0 {
			s.timeline.Seek(now, maxEvents)
			return errors.New("there is no violation in the run so far")
		}
	}
	s.timeline.Seek(unit.Time(at), maxEvents)
	return nil
}
