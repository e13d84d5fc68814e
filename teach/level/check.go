package level

import (
	"slices"
	"sync"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Win says how an attack has succeeded.
type Win struct {
	// Text quotes what the clients have observed.
	Text string `json:"text"`
	// Unserved names the client that is not served. It is empty if one is harmed instead.
	Unserved string `json:"unserved,omitempty"`
}

// check decides whether an attack has won in p. withRemedy returns the position after the same attack with the remedy.
// That may need a replay, so it is called at most once, and only if a client has suffered in p.
func check(p *position, withRemedy func() *position) *Win {
	control := sync.OnceValue(withRemedy)
	if harm := raftplay.FindHarm(p.world); harm != nil && raftplay.FindHarm(control().world) == nil {
		return &Win{Text: harm.Text}
	}

	if p.isUnservedForLackOfRule(control) {
		client := p.failed.Client
		return &Win{Text: client + " isn’t served, even though a majority is connected.", Unserved: client}
	}
	return nil
}

// isUnservedForLackOfRule reports whether the request p.failed fails although a majority is connected, and is served in
// the control.
func (p *position) isUnservedForLackOfRule(control func() *position) bool {
	if p.failed == nil || p.majority() == nil || p.world.HasEnded() || p.later.isFinal {
		return false
	}

	if p.game.has(NoRetry) {
		// No rule helps a client that has picked a member outside of the majority.
		wentToMajority := slices.Contains(p.majority(), raft.ID(p.failed.Member))
		return wentToMajority && control().failed == nil
	}
	return !p.wouldServeRetry(*p.failed) && control().wouldServeRetry(*p.failed)
}

// wouldServeRetry reports whether a fair retry of a request would succeed. It does not change p.
func (p *position) wouldServeRetry(request action.Invoke) bool {
	trial := p.clone()
	trial.rest(false)
	return trial.resend(request)
}

// win checks a position that moves have led to.
func (g *Game) win(p *position) *Win {
	return check(p, func() *position { return g.remedy().replay(p.moves) })
}
