package raftplay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// offer is a move that can be made now.
type offer struct {
	view.Offer
	// action is nil for Wait.
	action action.Action
	// bit identifies a suggested move in position.spent. It is 0 for other moves.
	bit uint32
}

// isFree reports whether the current goal suggests no moves, and leaves the learner to choose among all.
func (p *position) isFree() bool { return !p.isDone() && len(p.goals[p.goal].Offers) == 0 }

// offers returns the moves that would have an effect now.
func (p *position) offers() (list []offer) {
	if p.isDone() || p.world.HasEnded() {
		return nil
	}

	if p.isFree() {
		list = freeMoves(p.world)
	}
	for i, o := range p.goals[p.goal].Offers {
		// An offer is spent, and withdrawn, once the cluster has accepted its write.
		if bit := uint32(1) << i; p.spent&bit == 0 {
			button := view.Offer{Text: o.Text, Move: o.ActionText}
			button.Member, button.Client = target(p.world, o.Action)
			list = append(list, offer{button, o.Action, bit})
		}
	}

	now := summarize(p.world, false)
	list = slices.DeleteFunc(list, func(o offer) bool { return !hasEffect(p.world, now, o.action) })
	// The order must not give the solution away.
	slices.SortStableFunc(list, func(a, b offer) int { return strings.Compare(a.Text, b.Text) })

	// Waiting is offered only if it changes something.
	wait := offer{Offer: view.Offer{Text: "Wait", Move: Wait}}
	later := p.after(&wait)
	if later.goal != p.goal || summarize(later.world, false) != now {
		list = append(list, wait)
	}
	return list
}

// target returns the first member that a concerns, and the client that performs it, if any.
func target(w *raftsim.World, a action.Action) (member int, client string) {
	targets := action.Targets(a)
	if request, ok := a.(action.Invoke); ok {
		client = request.Client
	}

	switch {
	// An action on several members, or on none, yields member 0.
	case len(targets) != 1:
		return 0, client
	case targets[0] == action.Leader:
		return int(w.Leader()), client
	}
	return int(targets[0]), client
}

// hasEffect reports whether a would send a request or change the cluster at once. For example, isolating an isolated
// member would not. summary is that of w.
func hasEffect(w *raftsim.World, summary string, a action.Action) bool {
	after := w.Clone()
	if after.Schedule(action.Scheduled{At: w.Now() + 1, Action: a}) != nil {
		return false
	}
	after.Step()
	if slices.ContainsFunc(after.Events(), func(e trace.Event) bool { return e.Kind == trace.ActionSkipped }) {
		return false
	}

	switch a := a.(type) {
	case action.Invoke:
		// A request to "the leader" can be sent only if there is one.
		return a.Member != action.Leader || w.Leader() != 0
	case action.Reconfigure: // the operator needs a moment to begin
		after.Run(100 * unit.Millisecond)
	}
	return summarize(after, false) != summary
}

// isAcceptedWrite reports whether operation i is a write that no member has refused.
func isAcceptedWrite(w *raftsim.World, i int) bool {
	op := w.Op(i)
	return !kv.ReadOnly(op.Request) && op.Outcome != linearize.Refused
}

// freeMoves returns, for each member, all faults and a write. The write is sent by the lesson's first client.
func freeMoves(w *raftsim.World) (list []offer) {
	ids := w.MemberIDs()
	clients := w.Config().Clients
	writer := slices.IndexFunc(clients, func(c raftsim.Client) bool { return c.Name != scenario.ConsoleClient })
	for _, id := range ids {
		add := func(label, format string, args ...any) {
			move := fmt.Sprintf(format, args...)
			if a, err := scenario.ParseAction(move, len(ids)); err == nil {
				list = append(list, offer{Offer: view.Offer{Text: label, Move: move, Member: int(id)}, action: a})
			}
		}
		name := raft.Name(id)
		add("Crash", "crash %s", name)
		add("Restart", "restart %s", name)
		add("Time out", "timeout %s", name)
		add("Isolate", "isolate %s", name)
		add("Reconnect", "heal %s", name)
		// Each write gets a value that no earlier one has used.
		value := w.NumOps() + 1
		if writer >= 0 && w.IsResponsive(id) {
			add(fmt.Sprint("Write x = ", value), "client %s@%s put x %d", clients[writer].Name, name, value)
		}
	}
	return list
}
