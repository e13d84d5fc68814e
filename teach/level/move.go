package level

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/state"
)

// maxMoves limits a game, because moves can come from a link.
const maxMoves = 40

// The verbs of moves. The searches try only those in anyMoves.
const (
	cut, split, join       = "cut", "split", "join"
	crash, restart, reboot = "crash", "restart", "reboot"
	ask, write, read       = "ask", "write", "read"
	// wait lets the messages in flight arrive after time has stopped early.
	wait = "wait"
	// retry gives the unserved clients a fair retry. check does that by itself, so this move is never offered. It only
	// ends a replay; see View.NeedsRetry.
	retry = "retry"
)

type move struct {
	verb string
	// client and value are set for a write, and client for a read.
	client, value string
	member        raft.ID
}

// String returns a move such as "crash S1", "write Ann sushi S1", "read Bob S3" or "wait".
func (m move) String() string {
	words := []string{m.verb, m.client, m.value}
	if m.member != 0 {
		words = append(words, raft.Name(m.member))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ") // Fields drops the empty words
}

func (m move) isRequest() bool { return m.verb == write || m.verb == read }

func (m move) isFault() bool { return slices.Contains(faults, m.verb) }

func formatMoves(moves []move) []string { return lists.Map(moves, move.String) }

// memberVerbs returns the verbs of the level that apply to a member.
func (g *Game) memberVerbs() (verbs []string) {
	for _, f := range g.level.Features {
		verbs = append(verbs, map[Feature][]string{
			Cuts: {cut, join}, Splits: {split, join}, Crashes: {crash, restart}, Reboots: {reboot}, Asks: {ask},
		}[f]...)
	}
	return verbs
}

// parseMoves returns an error for a move that the level offers in no position.
func (g *Game) parseMoves(texts []string) (moves []move, err error) {
	// A replay may add the move "retry" to an attack of maxMoves.
	if len(texts) > maxMoves+1 {
		return nil, fmt.Errorf("a game has at most %d moves", maxMoves)
	}

	all := []move{{verb: wait}, {verb: retry}}
	for _, id := range g.path[0].world.MemberIDs() {
		for _, verb := range g.memberVerbs() {
			all = append(all, move{verb: verb, member: id})
		}
		for _, c := range g.level.Clients {
			for _, w := range c.Writes {
				all = append(all, move{write, c.Name, w.Value, id})
			}
			if c.Reads {
				all = append(all, move{read, c.Name, "", id})
			}
		}
	}

	names := formatMoves(all)
	for _, text := range texts {
		i := slices.Index(names, text)
		if i < 0 {
			return nil, fmt.Errorf("this lesson has no move %.40q", text)
		}
		moves = append(moves, all[i])
	}
	return moves, nil
}

// offers returns the moves that make sense now.
func (p *position) offers() (list []move) {
	if p.world.HasEnded() || p.later.isFinal || len(p.moves) >= maxMoves {
		return nil
	}

	verbs := p.game.memberVerbs()
	for _, id := range p.world.MemberIDs() {
		for _, verb := range verbs {
			if m := (move{verb: verb, member: id}); p.obstacle(m) == "" {
				list = append(list, m)
			}
		}
	}

	for _, c := range p.game.level.Clients {
		m, ok := p.nextRequest(c)
		if !ok {
			continue
		}
		for _, id := range p.servers(m.verb) {
			if id != p.awaitedMember(c.Name) {
				m.member = id
				list = append(list, m)
			}
		}
	}

	if p.isPaused {
		list = append(list, move{verb: wait})
	}
	return list
}

// obstacle says why a move on a member makes no sense, as in "is down", or returns "".
func (p *position) obstacle(m move) string {
	switch isUp, isCut := p.isUp(m.member), slices.Contains(p.cut, m.member); {
	case m.verb == restart && isUp:
		return "is already running"
	case m.verb != restart && !isUp:
		return "is down"
	case m.verb == ask && p.leads(m.member):
		return "is already the leader"
	case m.verb == join && !isCut:
		return "is already connected"
	case (m.verb == cut || m.verb == split) && isCut:
		return "is already cut off"
	}
	return ""
}

// nextRequest returns the request that c would send now, without its member.
func (p *position) nextRequest(c Client) (m move, ok bool) {
	for _, w := range c.Writes {
		if !p.isAcknowledged(w.Value) {
			return move{verb: write, client: c.Name, value: w.Value}, true
		}
	}
	return move{verb: read, client: c.Name}, c.Reads
}

// awaitedMember returns the member that may still say OK for a client's last write, or 0.
func (p *position) awaitedMember(client string) raft.ID {
	op, _ := p.lastRequest(client)
	put, isWrite := op.Request.(kv.PutRequest)
	if isWrite && !op.Ended && state.HasLogged(p.world, op.Member, put.Key, put.Value) {
		return op.Member
	}
	return 0
}

// servers returns the members that a request can be sent to. If no member would serve it, the result is a single member
// at which it will fail, so that the learner can still show an outage.
func (p *position) servers(verb string) []raft.ID {
	list := p.members(p.leads)
	if verb == read && p.game.has(ReadsAnywhere) {
		list = p.members(p.isUp)
	}
	if verb == read && !p.game.teachesReads() {
		list = slices.DeleteFunc(list, func(id raft.ID) bool { return !p.canConfirmRead(id) })
	}
	if len(list) > 0 {
		return list
	}

	byPreference := slices.Concat(p.majority(), p.members(p.leads), p.members(p.isUp), p.world.MemberIDs())
	return byPreference[:1]
}
