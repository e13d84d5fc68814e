package verdict

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// conflictBars returns the operations that show v's violation of linearizability, in the order of their calls.
func conflictBars(w *raftsim.World, v *check.Verdict) (bars []protocol.Bar) {
	// The checker names the response that it could not explain first. It may name no other.
	blamed := v.Store.Conflict[0]
	related := -1
	if len(v.Store.Conflict) == 1 {
		related = relatedOp(v.History, &v.History[blamed])
	}

	for i := range min(len(v.History), w.Record().NumOps()) {
		if i != related && !slices.Contains(v.Store.Conflict, i) {
			continue
		}

		// The checked history can have a response that is still ahead of the playhead.
		op := w.Record().Op(i)
		op.Operation = v.History[i]
		op.Ended = true
		bar := BarOf(&op)
		bar.Blamed = i == blamed
		bars = append(bars, bar)
	}
	return bars
}

// BarOf returns the bar that shows op.
func BarOf(op *record.Op) protocol.Bar {
	bar := protocol.Bar{
		Client: raftplay.DisplayName(op.Name), Member: int(op.Member), Call: op.Call,
		Request: display.RequestLabels(op.Request)[0], Response: "no response",
	}
	counts := check.CoverageOf(op)
	bar.Uncounted = counts.Serializable > 0
	bar.Stale = counts.Stale > 0

	if op.Ended && op.Outcome == linearize.Completed {
		bar.Return = op.Return
		bar.Revision = int64(op.Response.At())
		// Only a failed compare can lack a label.
		bar.Response = append(display.ResponseLabels(op), "no")[0]
	} else if op.Ended && op.Outcome == linearize.Refused {
		bar.Return = op.Return
		bar.Response = "refused"
	}
	return bar
}

// relatedOp returns the index of an operation to compare blamed with, or -1. That is the last one that sent a value
// which blamed has read, or that read blamed's value at an earlier revision.
func relatedOp(h linearize.History, blamed *linearize.Operation) int {
	related := -1
	for i := range h {
		op := &h[i]
		if op == blamed || op.Call > blamed.Return || op.Outcome == linearize.Refused {
			continue
		}

		isEarlier := op.Response != nil && blamed.Response != nil && op.Response.At() < blamed.Response.At()
		if showsPut(blamed.Response, op.Request) || (isEarlier && showsPut(op.Response, blamed.Request)) {
			related = i
		}
	}
	return related
}

// showsPut reports whether response contains a key and value that request puts if it succeeds.
func showsPut(response kv.Response, request kv.Request) bool {
	if txn, ok := request.(kv.TxnRequest); ok {
		return slices.ContainsFunc(txn.Success, func(r kv.Request) bool { return showsPut(response, r) })
	}
	if txn, ok := response.(kv.TxnResponse); ok {
		return slices.ContainsFunc(txn.Responses, func(r kv.Response) bool { return showsPut(r, request) })
	}

	put, _ := request.(kv.PutRequest)
	read, _ := response.(kv.RangeResponse)
	matches := func(p kv.KeyValue) bool { return p.Key == put.Key && p.Value == put.Value }
	return put.Value != "" && slices.ContainsFunc(read.KVs, matches) // a read of only keys has empty values too
}

// formatConflict says what the clients in bars have observed that violates rule, or returns "" if the bars alone
// don't show it.
func formatConflict(rule linearize.Rule, bars []protocol.Bar) string {
	var blamed, other protocol.Bar
	for _, bar := range bars {
		if bar.Blamed {
			blamed = bar
		} else {
			other = bar
		}
	}

	switch revision := blamed.Revision; {
	case rule == linearize.RuleRealTime && revision == other.Revision:
		return fmt.Sprintf("%s saw revision %d before %s sent the write that created it.",
			other.Client, revision, blamed.Client)
	case rule == linearize.RuleRealTime:
		return fmt.Sprintf("%s asked after %s had seen revision %d but got the older revision %d.",
			blamed.Client, other.Client, other.Revision, revision)
	case rule == linearize.RuleOneWriter:
		return fmt.Sprintf("Two different writes both claim to have created revision %d.", revision)
	case rule == linearize.RuleEveryRevision:
		return fmt.Sprintf("%s saw revision %d, but the run's writes can't account for all revisions up to it.",
			blamed.Client, revision)
	}
	return ""
}
