package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
)

// MaxCrossCheckOps is the most operations that CrossCheck passes to porcupine, whose memory use grows quadratically
// with the length of the history.
const MaxCrossCheckOps = 10_000

// CrossCheck runs the porcupine linearizability checker on w's key-value operations up to logicalTime, and compares
// its result with ownResult. Pass Verdict.Store.Result, not Verdict.Result, which covers other checks too.
func CrossCheck(w *raftsim.World, logicalTime int64, ownResult linearize.Result) crosscheck.Report {
	if w.NumOps() > MaxCrossCheckOps && w.Op(MaxCrossCheckOps).Call <= logicalTime {
		reason := fmt.Sprintf("porcupine ran out of budget: the history has more than %d operations", MaxCrossCheckOps)
		return crosscheck.Report{Main: ownResult, Porcupine: linearize.Verdict{Reason: reason}}
	}
	store, _ := storeHistory(w.Record().HistoryUntil(logicalTime))
	return crosscheck.Run(store, ownResult)
}
