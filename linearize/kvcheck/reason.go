package kvcheck

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// formatRealTimeViolation explains that firstOp precedes secondOp in revision order, but was called after secondOp
// returned. Both are history indices.
func (p *replayPlan) formatRealTimeViolation(firstOp, secondOp int) string {
	h := p.history
	if h[firstOp].Response.At() == h[secondOp].Response.At() {
		return fmt.Sprintf("%s returned before %s was called, although the latter created that revision",
			p.describe(secondOp), p.describe(firstOp))
	}
	return fmt.Sprintf("%s was called after %s had returned, but has an older revision",
		p.describe(firstOp), p.describe(secondOp))
}

// formatTooFewWrites explains that there are too few writes to reach the revision that operation i observed. gap is
// the first revision left without a writer, and maxGaps the number of possible unacknowledged writes.
func (p *replayPlan) formatTooFewWrites(i int, gap kv.Revision, maxGaps int) string {
	subject := p.describe(i)
	if maxGaps == 0 {
		return fmt.Sprintf("%s saw revision %d, but no operation could have created revision %d",
			subject, p.history[i].Response.At(), gap)
	}
	return fmt.Sprintf("%s saw revision %d, but there are too few operations to create all revisions up to it, "+
		"even with the %d without a response",
		subject, p.history[i].Response.At(), maxGaps)
}

// violation explains why the replay failed. It blames the response at which the furthest-reaching attempt got stuck.
func (rp *replayer) violation() *violation {
	mismatch := rp.mismatch
	f := &violation{rule: linearize.RuleResponse, conflict: []int{mismatch.op}}
	subject := rp.describe(mismatch.op)
	op := &rp.history[mismatch.op]

	switch {
	case mismatch.gap != 0:
		f.rule = linearize.RuleEveryRevision
		f.reason = fmt.Sprintf("%s saw revision %d, "+
			"but no operation without a response could have created revision %d in a way that fits the reads",
			subject, op.Response.At(), mismatch.gap)
	case mismatch.want == nil && mismatch.err == nil:
		// No expected response was computed, as for a lease request.
		f.reason = fmt.Sprintf("%s can't have this response at revision %d", subject, mismatch.revision)
	default:
		f.reason = fmt.Sprintf("%s: at revision %d the %s", subject, op.Response.At(), formatExpected(op, mismatch))
	}

	if len(rp.gaps) > 0 && mismatch.gap == 0 {
		f.reason += ", whichever operations created the unacknowledged revisions"
	}
	return f
}

// formatExpected describes the response that op should have received, according to the mismatch s.
func formatExpected(op *linearize.Operation, s *replayMismatch) string {
	if s.err != nil {
		return fmt.Sprintf("store would refuse it (%v)", s.err)
	}
	desc := format.Response(s.want)
	if desc == format.Response(op.Response) {
		return "response would differ in " + formatDifference(op, s.want)
	}
	return "response would be " + desc
}

// formatDifference names the first key-value pair that differs between op's response and want. It is used if the
// short descriptions of the two responses are identical.
func formatDifference(op *linearize.Operation, want kv.Response) string {
	var saw, right []kv.KeyValue
	spec.EachPair(op.Request, op.Response, func(p *kv.KeyValue, _ kv.Revision) { saw = append(saw, *p) })
	spec.EachPair(op.Request, want, func(p *kv.KeyValue, _ kv.Revision) { right = append(right, *p) })

	for i := range min(len(saw), len(right)) {
		if saw[i] != right[i] {
			return fmt.Sprintf("%s, not %s", format.KeyValue(right[i]), format.KeyValue(saw[i]))
		}
	}
	return "its counts, or the revisions or pairs inside"
}

// describe formats p.history[i] for a verdict's reason, with its index.
func (p *replayPlan) describe(i int) string {
	op := &p.history[i]
	return format.Operation(i, format.Client(op.Client, p.clientName), op.Describe())
}
