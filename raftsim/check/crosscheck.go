package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// MaxCrossCheckOps is the length of the longest history that is unpacked for porcupine, whose
// memory grows with the square of the length.
const MaxCrossCheckOps = 10_000

// CrossCheck passes the requests to the store up to a stamp, and their responses, to porcupine. main
// is the result of the main checker on them: that of Verdict.Store, not of the whole run.
func CrossCheck(w *raftsim.World, stamp int64, main linearize.Result) linearize.CrossCheck {
	if w.Ops() > MaxCrossCheckOps && w.Op(MaxCrossCheckOps).Call <= stamp {
		reason := fmt.Sprintf("porcupine ran out of budget: the history has more than %d operations", MaxCrossCheckOps)
		return linearize.CrossCheck{Main: main, Porcupine: linearize.Verdict{Reason: reason}}
	}
	store, _ := storeOnly(w.HistoryUntil(stamp))
	return linearize.NewCrossCheck(store, main)
}
