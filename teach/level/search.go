package level

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Hint is the way to a win. All its fields are zero if no attack is known.
type Hint struct {
	// Undo is the number of moves to take back first. It is 0 if a win was found from here.
	Undo int `json:"undo"`
	// Moves win from there.
	Moves []string `json:"moves,omitempty"`
	// Reason, if Undo is not 0, may say what stands in the way.
	Reason string `json:"reason,omitempty"`
}

// wideBudget limits the search with all moves, in Game.rests.
const wideBudget = 250

// hint looks for a short win with any moves, and then for a longer one that resembles the level's attack. Failing that,
// it takes moves back until the attack itself wins.
func (g *Game) hint(moves []move) *Hint {
	attack, _ := g.parseMoves(g.level.Attack) // New has checked it
	if len(attack) == 0 {
		return &Hint{}
	}

	p := g.after(moves)
	win := g.search(p, anyMoves, maxMoves, wideBudget, g.wins)
	for _, steps := range widerPatterns(attack) {
		if win == nil {
			win = g.imitate(p, steps)
		}
	}
	if win != nil {
		return &Hint{Moves: formatMoves(win)}
	}

	for undo := 1; undo <= len(moves); undo++ {
		earlier := g.after(moves[:len(moves)-undo])
		if win = g.imitate(earlier, strictPattern(attack)); win != nil {
			hint := &Hint{Undo: undo, Moves: formatMoves(win)}
			// The state of the write can be the obstacle only if the undone moves have changed it.
			if reason := p.describeWrite(); reason != earlier.describeWrite() {
				hint.Reason = reason
			}
			return hint
		}
	}
	return &Hint{}
}

// describeWrite says how far the level's first write has got, which every attack depends on. It returns "" if no member
// has it.
func (p *position) describeWrite() string {
	c := p.game.level.Clients[0]
	if len(c.Writes) == 0 {
		return ""
	}

	w := c.Writes[0]
	ids := p.members(func(id raft.ID) bool { return state.HasLogged(p.world, id, w.Key, w.Value) })
	holders := lists.Map(ids, raft.Name)
	if len(holders) == 0 {
		return ""
	}

	text := fmt.Sprintf("%s %s stored %s", english.List(holders), english.Plural(len(holders), "has", "have"), w.Value)
	if !p.isAcknowledged(w.Value) {
		text += ", but " + c.Name + " hasn’t received an OK for it"
	}
	return text + "."
}

func (g *Game) wins(p *position) bool { return g.win(p) != nil }

// search returns the shortest way from start to a goal that fits a pattern and has up to depth moves. It returns nil if
// it finds none within the budget.
func (g *Game) search(start *position, steps pattern, depth, budget int, isGoal func(*position) bool) []move {
	type node struct {
		position *position
		rest     pattern
	}
	limit := g.rests + budget
	// maxRest has, for each position's key, the longest rest of the pattern with which that position was queued. Any
	// element may be skipped, so a longer rest allows all that a shorter one does. A position is therefore queued again
	// only with a longer rest.
	maxRest := map[string]int{start.key(): len(steps)}

	for queue := []node{{start, steps}}; len(queue) > 0 && g.rests < limit; queue = queue[1:] {
		n := queue[0]
		queue[0] = node{} // a world is large
		isLast := len(n.position.moves)+1 == len(start.moves)+depth

		for _, m := range n.position.offers() {
			rest, fits := n.rest.after(n.position, m)
			if !fits || (isLast && !m.isRequest()) { // only a request can win
				continue
			}

			next := n.position.clone()
			next.play(m)
			if isGoal(next) {
				return next.moves[len(start.moves):]
			}
			if key := next.key(); !isLast && len(rest) > maxRest[key] {
				maxRest[key] = len(rest)
				queue = append(queue, node{next, rest})
			}
		}
	}
	return nil
}

// key is equal for positions in which the same moves are expected to have the same effects.
func (p *position) key() string {
	b := fmt.Append(nil, p.isPaused)
	for _, id := range p.world.MemberIDs() {
		m := p.world.Member(id)
		b = append(b, '|', byte(m.Role), byte(m.Term), byte(m.Vote), byte(m.Commit), byte(m.Leader))
		hasUnsynced := byte(min(m.UnsyncedBytes, 1))
		cutMark := byte(min(slices.Index(p.cut, id), 0)) // the same for any place in p.cut, whose order does not matter
		b = append(b, hasUnsynced, cutMark)
		if m.Up {
			value, _ := state.Value(p.world.Store(id), raftplay.LunchKey)
			b = append(append(b, '='), value...)
		}
		for _, f := range m.Followers {
			b = append(b, byte(f.Match), byte(f.Next))
		}
		for _, e := range state.Log(p.world, id) {
			b = append(append(b, byte(e.Term)), raftplay.FormatEntry(&e)...)
		}
	}

	// Of the history, only the writes can matter, and the reads that return another value than the read before them.
	// If a repeated read changed the key, the search would never run out of new positions.
	var lastRead string
	for i := range p.world.Record().NumOps() {
		op := p.world.Record().Op(i)
		if put, ok := op.Request.(kv.PutRequest); ok && op.Err == nil {
			b = fmt.Append(b, put.Value, op.Ended, raftplay.HasSucceeded(&op))
		} else if r, ok := op.Response.(kv.RangeResponse); ok && len(r.KVs) > 0 && r.KVs[0].Value != lastRead {
			lastRead = r.KVs[0].Value
			b = append(b, lastRead...)
		}
	}
	return string(b)
}
