package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

const (
	// maxPositions bounds the search after each move. The tests check that no lesson comes near it.
	maxPositions = 600
	// maxExactTerm is the highest term that the search tells apart from all higher ones. A goal may ask for it.
	maxExactTerm = 5
)

// node is a position of the search, with the moves that lead to it and the keys of the positions on the way.
type node struct {
	position
	moves, keys []string
}

// searchResult is the furthest position that a search has found.
type searchResult struct {
	best node
	// exhausted is set if the search has seen every position that can be reached, and none completes the lesson.
	exhausted bool
}

// search looks for moves that reach all goals up to the next one with free moves, whose search space is not finite.
// It continues from the positions with the most goals reached, breadth first. It also ends at a position in solvable,
// to which it adds those on the way.
func (p position) search(solvable map[string]bool) searchResult {
	start := p.key()
	result := searchResult{best: node{position: p, keys: []string{start}}}
	queues := make([][]node, len(p.goals))
	queues[p.goal] = []node{result.best}
	seen := map[string]bool{start: true}
	if solvable[start] {
		return result
	}

	// queues[level] holds the positions that have reached that many goals.
	for level := p.goal; level >= 0; {
		if len(queues[level]) == 0 {
			level--
			continue
		}
		from := queues[level][0]
		queues[level] = queues[level][1:]
		for _, o := range from.offers() {
			after := from.after(&o)
			key := after.key()
			if seen[key] {
				continue
			}
			seen[key] = true

			next := node{after, append(slices.Clip(from.moves), o.Move), append(slices.Clip(from.keys), key)}
			if next.goal > result.best.goal {
				result.best = next
			}
			reachesFreeGoal := next.isFree() && next.goal > p.goal
			if next.isDone() || reachesFreeGoal || solvable[key] {
				for _, key := range next.keys {
					solvable[key] = true
				}
				return result
			}
			if len(seen) > maxPositions {
				return result
			}
			queues[next.goal] = append(queues[next.goal], next)
			level = max(level, next.goal)
		}
	}
	result.exhausted = true
	return result
}

// key identifies the positions that the search treats as equal.
func (p *position) key() string {
	key := []byte(summarize(p.world, true))
	for _, g := range p.lesson.GoalsAt(p.world) {
		key = fmt.Appendln(key, g.Progress)
	}
	for i, c := range p.world.Config().Clients { // a goal may ask for a client's last response
		if op, ok := p.world.LastOp(i); ok && c.Manual {
			key = fmt.Appendln(key, i, op.Outcome, op.Stale)
		}
	}
	return string(fmt.Appendln(key, p.spent))
}

// summarize encodes the members and the network of w, without timers. If byRank is set, high terms are replaced by
// their rank among the terms in use.
func summarize(w *raftsim.World, byRank bool) string {
	ids := w.MemberIDs()
	var terms []raft.Term
	members := make([]raftsim.MemberView, len(ids))
	logs := make([][]raft.Entry, len(ids))
	for i, id := range ids {
		members[i] = w.Member(id)
		logs[i] = state.Log(w, id)
		terms = append(terms, members[i].Term)
		for _, e := range logs[i] {
			terms = append(terms, e.Term)
		}
	}

	slices.Sort(terms)
	terms = slices.Compact(terms)
	term := func(t raft.Term) int {
		if byRank && t > maxExactTerm {
			// Ranks are negative, so that they can't be mistaken for exact terms.
			return -1 - slices.Index(terms, t)
		}
		return int(t)
	}

	var text []byte
	for i := range members {
		m := &members[i]
		text = fmt.Appendln(text, m.Up, m.Paused, m.Role, term(m.Term), m.Vote, m.Commit, m.Snapshot,
			m.Disk.NextSyncLost, m.Disk.Differing > 0, m.MembersAt, unreachable(w, m.ID))
		for _, e := range logs[i] {
			text = fmt.Appendln(text, term(e.Term), label(&e))
		}
	}
	return string(text)
}

// Solve plays a lesson with the moves that a bounded search finds, and returns the run. If the lesson can't be
// completed, or not within the bound, the run reaches fewer goals.
func Solve(lesson *scenario.Scenario) (*Run, error) {
	r, err := Start(lesson, view.Setup{})
	// A search ends at the next goal with free moves, so several may be needed.
	for err == nil && !r.isDone() && r.deadEnd == "" {
		moves := r.search(map[string]bool{}).best.moves
		if len(moves) == 0 {
			break
		}
		for i := 0; i < len(moves) && err == nil && r.deadEnd == ""; i++ {
			r, err = r.Play(moves[i])
		}
	}
	return r, err
}
