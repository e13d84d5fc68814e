package linearize

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// formatReason returns the reason for a violation that does not have one yet.
func (p *replayPlan) formatReason(f *violation) string {
	h := p.history
	a := p.describe(f.conflict[0])
	switch f.rule {
	case RuleRealTime:
		return p.formatRealTimeViolation(f.conflict[0], f.conflict[1])
	case RuleOneWriter:
		return fmt.Sprintf("%s and %s both made revision %d", a, p.describe(f.conflict[1]), h[f.conflict[0]].Response.At())
	case RuleEveryRevision:
		return fmt.Sprintf("%s has an impossible revision: an empty store is at 1, and the first change makes 2", a)
	case NoRule, RuleAnswer, RuleNoOrder:
	}
	return a + " fits no order"
}

// formatRealTimeViolation says that an operation was called after its successor in revision order had returned.
func (p *replayPlan) formatRealTimeViolation(before, successor int) string {
	h := p.history
	if h[before].Response.At() == h[successor].Response.At() {
		return fmt.Sprintf("%s was answered before %s was called, although that made the revision", p.describe(successor), p.describe(before))
	}
	return fmt.Sprintf("%s was called after %s had been answered, but has an older revision", p.describe(before), p.describe(successor))
}

// formatTooFewWrites says that there are too few writes to reach the revision that operation i observed.
func (p *replayPlan) formatTooFewWrites(i int, gap kv.Revision, maxGaps int) string {
	a := p.describe(i)
	if maxGaps == 0 {
		return fmt.Sprintf("%s saw revision %d, but no operation can have made revision %d", a, p.history[i].Response.At(), gap)
	}
	return fmt.Sprintf("%s saw revision %d, but there are too few operations to make all revisions up to it, even with the %d without an answer",
		a, p.history[i].Response.At(), maxGaps)
}

// violation describes the furthest mismatch of a failed replay.
func (w *replayer) violation() *violation {
	s := w.mismatch
	f := &violation{rule: RuleAnswer, conflict: []int{s.op}}
	a := w.describe(s.op)
	op := &w.history[s.op]
	switch {
	case s.gap != 0:
		f.rule = RuleEveryRevision
		f.reason = fmt.Sprintf("%s saw revision %d, but no operation without an answer can have made revision %d in a way that fits the reads",
			a, op.Response.At(), s.gap)
	case s.want == nil && s.err == nil:
		f.reason = fmt.Sprintf("%s can't have this answer at revision %d", a, s.revision)
	default:
		f.reason = fmt.Sprintf("%s: at revision %d the %s", a, op.Response.At(), formatExpected(op, s))
	}
	if len(w.gaps) > 0 && s.gap == 0 {
		f.reason += ", whichever operations made the revisions that appear in no answer"
	}
	return f
}

// formatExpected says what the answer would have been according to the specification.
func formatExpected(op *Operation, s *replayMismatch) string {
	if s.err != nil {
		return fmt.Sprintf("store would refuse it (%v)", s.err)
	}
	words := responseWords(s.want)
	if words == responseWords(op.Response) {
		return "answer would differ in " + formatDifference(op, s.want)
	}
	return "answer would be " + words
}

// formatDifference names the first key-value pair that differs between two responses that print the same.
func formatDifference(op *Operation, want kv.Response) string {
	var saw, right []kv.KeyValue
	EachPair(op.Request, op.Response, func(p *kv.KeyValue, _ kv.Revision) { saw = append(saw, *p) })
	EachPair(op.Request, want, func(p *kv.KeyValue, _ kv.Revision) { right = append(right, *p) })
	for i := range min(len(saw), len(right)) {
		if saw[i] != right[i] {
			return fmt.Sprintf("%s, not %s", pairWords(right[i]), pairWords(saw[i]))
		}
	}
	return "its counts, or the revisions or pairs inside"
}

func pairWords(p kv.KeyValue) string {
	return fmt.Sprintf("%s (created at %d, modified at %d, version %d)", shorten(p.String()), p.CreateRevision, p.ModRevision, p.Version)
}

// describe formats operation i of the plan, with its index in the whole history.
func (p *replayPlan) describe(i int) string {
	number := i
	if p.historyIndices != nil {
		number = p.historyIndices[i]
	}
	return fmt.Sprintf("operation %d (client %d: %s)", number, p.history[i].Client, p.history[i].Describe())
}

// Describe formats operation i with its index, client, request and response.
func (h History) Describe(i int) string {
	return fmt.Sprintf("operation %d (client %d: %s)", i, h[i].Client, h[i].Describe())
}

// Describe formats the operation's request and response.
func (op *Operation) Describe() string {
	answer := "no answer"
	switch op.Outcome {
	case Answered:
		answer = responseWords(op.Response)
	case Refused:
		answer = "refused"
	case Unknown:
	}
	return shorten(op.Request.String()) + ": " + answer
}

func responseWords(resp kv.Response) string {
	if resp.At() == 0 {
		return shorten(resp.String())
	}
	return fmt.Sprintf("%s at revision %d", shorten(resp.String()), resp.At())
}

// shorten limits the length of a sentence, whatever a client wrote.
func shorten(s string) string {
	const most = 100
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "…"
}
