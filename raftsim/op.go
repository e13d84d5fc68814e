package raftsim

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Op is a client's operation: what the client observed, and what really happened.
type Op struct {
	linearize.Operation
	// Name of the client. Member is the last member that received the request, and Incarnation
	// that member's incarnation when it answered, or 0.
	Name        string
	Member      raft.ID
	Incarnation uint64
	// Called and Returned are the times of the start and the end. Ended reports whether there
	// is an end.
	Called, Returned unit.Time
	Ended            bool
	// Retries is the number of repeated requests.
	Retries int
	// Cause of an unknown outcome.
	Cause trace.Cause
	// Effect of the operation in the log.
	Effect Effect
}

// Effect is the real effect of an operation, which its client may not know.
type Effect struct {
	// Applied reports whether the operation was applied, at Index of the log.
	Applied bool
	Index   raft.Index
	// Response from the store, or nil after an error.
	Response kv.Response
	// At and Count are the time and the number of the event in which the first member applied
	// the operation. Revision is the store's revision after it.
	At       unit.Time
	Count    int64
	Revision kv.Revision
	// Lost reports that a new cluster does not have the entry.
	Lost bool
	// Again is the index at which a retry took effect a second time, or 0.
	Again raft.Index
}

// Op returns operation i of the history.
func (w *World) Op(i int) Op { return w.ops.At(i) }

// Ops returns the number of operations in the history.
func (w *World) Ops() int { return w.ops.Len() }

// Effects returns the number of effects of operations so far. An operation that failed can have
// more than one, if it was retried.
func (w *World) Effects() int { return w.effects.Len() }

// OpOfEffect returns the index of the operation that had effect i, in the order of the log.
func (w *World) OpOfEffect(i int) int { return int(w.effects.At(i)) }

// attempt identifies one attempt of an operation: the lower half is the operation's number, the
// upper half the number of previous attempts. Its ticket is one higher, because 0 means no
// ticket.
type attempt uint64

func newAttempt(op, retries int) attempt { return attempt(uint64(retries)<<32 | uint64(op)) }

func (a attempt) op() int        { return int(uint32(a)) }
func (a attempt) retries() int   { return int(a >> 32) }
func (a attempt) ticket() uint64 { return uint64(a) + 1 }

// noteEffect records the effect of an applied entry on the client's operation.
func (w *World) noteEffect(a *replica.AppliedEntry) {
	if a.Ticket == 0 || a.Ticket >= operatorTicket {
		return
	}
	number := attempt(a.Ticket - 1).op()
	op := w.ops.At(number)
	switch {
	case op.Effect.Lost: // members that were left behind had it, and became a new cluster
		op.Effect.Lost = false
	case op.Effect.Response == nil:
		op.Effect = Effect{
			Applied: true, Index: a.Position.Index, Response: a.Response, At: w.now, Count: w.count, Revision: a.Revision,
		}
		w.effects.Append(int32(number))
	case a.Err == nil:
		op.Effect.Again = a.Position.Index
	}
	w.ops.Set(number, op)
}
