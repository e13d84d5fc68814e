package level

import (
	"math"

	"github.com/castaway-kv/castaway/teach/raftplay"
)

// ShortestWin searches all games of up to depth moves.
func (g *Game) ShortestWin(depth int) []string {
	return formatMoves(g.search(g.path[0], anyMoves, depth, math.MaxInt32, g.wins))
}

// FindHarmful is like ShortestWin, but needs no control, and so also applies to the remedy.
func (g *Game) FindHarmful(depth int) []string {
	isHarmed := func(p *position) bool { return raftplay.FindHarm(p.world) != nil }
	return formatMoves(g.search(g.path[0], anyMoves, depth, math.MaxInt32, isHarmed))
}
