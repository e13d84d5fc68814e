package check

import (
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// WriteHistory writes the clients' operations and the applied log to out as JSON lines, the input format of `castaway
// check`. It fails on a write error, or if the run has requests to a custom state machine, which the format can't
// express.
func WriteHistory(w *raftsim.World, out io.Writer) error {
	file := history.NewWriter(out)
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		details := history.Details{
			Command: kv.Command(op.Request), Member: raft.Name(op.Member), Called: int64(op.Called),
			Returned: int64(op.Returned), Cause: op.Cause.Name(), Index: uint64(op.Effect.Index),
		}
		if err := file.Write(&history.Entry{Operation: op.Operation, Name: op.Name, Details: &details}); err != nil {
			return err
		}
	}

	for a := range w.Record().SurvivingEntries() {
		if err := file.WriteApplied(&a); err != nil {
			return err
		}
	}
	return nil
}
