package raftsim

import (
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/history"
)

// WriteHistory writes the clients' operations and the applied log as JSON lines, which package
// history and castaway check read. It returns the errors of out, and an error for a request to
// Config.Machine, which the format can't express.
func (w *World) WriteHistory(out io.Writer) error {
	file := history.NewWriter(out)
	for i, operation := range w.History() {
		op := w.ops.At(i)
		details := history.Details{
			Command: kv.Command(op.Request), Member: Name(op.Member), Called: int64(op.Called),
			Returned: int64(op.Returned), Cause: op.Cause.Name(), Index: uint64(op.Effect.Index),
		}
		if err := file.Write(&history.Entry{Operation: operation, Name: op.Name, Details: &details}); err != nil {
			return err
		}
	}
	for _, a := range w.AppliedLog() {
		if err := file.WriteApplied(&a); err != nil {
			return err
		}
	}
	return nil
}

// Name returns the name of the cause in JSON, which never changes.
func (c Cause) Name() string { return causeNames[c] }

var causeNames = [...]string{
	NoCause:          "",
	CauseCut:         "cut",
	CauseLoss:        "loss",
	CauseDown:        "down",
	CauseUp:          "up",
	CauseNoLeader:    "no-leader",
	CauseTimeout:     "timeout",
	CauseConnection:  "connection",
	CauseBusy:        "busy",
	CauseDuplicate:   "doubled",
	CauseHand:        "hand",
	CauseNotInFlight: "not-in-flight",
	CauseAbsent:      "absent",
	CauseExists:      "exists",
	CauseTooMany:     "too-many",
	CauseRefused:     "refused",
	CausePaused:      "paused",
	CauseDead:        "dead",
	CauseEmpty:       "empty",
	CauseNoClient:    "no-client",
	CauseCompacted:   "compacted",
	CauseCanceled:    "canceled",
	CauseReplaced:    "replaced",
	CauseRemoved:     "removed",
	CauseGivenUp:     "given-up",
	CauseLearner:     "learner",
	CauseNotMember:   "not-member",
	CauseLeads:       "leads",
	CauseDiskHangs:   "disk-hangs",
	CauseNoCopy:      "no-copy",
	CauseCluster:     "cluster",
	CauseNoBackup:    "no-backup",
	CauseFounded:     "founded",
	CauseNoWatch:     "no-watch",
	CauseStopped:     "stopped",
	CauseModel:       "model",
}
