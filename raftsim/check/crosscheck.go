package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
)

// MaxCrossCheckOps is the length of the longest history that is unpacked for porcupine, whose
// memory grows with the square of the length.
const MaxCrossCheckOps = 10_000

// CrossCheck runs porcupine on the store requests up to a logical time, and compares its result with main. main is
// the main checker's result for the same requests: Verdict.Store.Result, not Verdict.Result.
func CrossCheck(w *raftsim.World, logicalTime int64, main linearize.Result) crosscheck.Report {
	if w.NumOps() > MaxCrossCheckOps && w.Op(MaxCrossCheckOps).Call <= logicalTime {
		reason := fmt.Sprintf("porcupine ran out of budget: the history has more than %d operations", MaxCrossCheckOps)
		return crosscheck.Report{Main: main, Porcupine: linearize.Verdict{Reason: reason}}
	}
	store, _ := storeHistory(w.Record().HistoryUntil(logicalTime))
	return crosscheck.Run(store, main)
}
