package raftsim

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Most tests are external, because package simtestutil imports this one. These are the internals that they need.

const (
	MaxQueuedRequests = maxQueuedRequests
	MinBackoff        = minBackoff
)

var Backoff = backoff

func (w *World) Safety() *safety.Checker { return &w.safety }

func (w *World) Storage(id raft.ID) *storage.Storage { return &w.host(id).storage }

func (w *World) Workload(client int) Workload { return w.clients[client].workload }

func (w *World) IsBlocked(from, to raft.ID) bool { return w.network.IsBlocked(from, to) }

func (w *World) IsAbandoned(id raft.ID) bool { return w.isAbandoned(w.host(id)) }

// MinResponseDeadline returns the time after which a request is overdue in a cluster without a backlog.
func (c *Config) MinResponseDeadline() unit.Time { return maxResponseRounds * c.responseRound() }

// QueuedClientTimers counts the turns and the timeouts of clients in the event queue.
func (w *World) QueuedClientTimers() (turns, timeouts int) {
	for _, k := range w.queue.heap {
		switch w.queue.arena[k.slot()].kind {
		case doTurn:
			turns++
		case doTimeout:
			timeouts++
		default:
		}
	}
	return turns, timeouts
}
