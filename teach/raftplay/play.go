package raftplay

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/view"
)

const (
	// maxMoves limits a run, which is replayed for each move.
	maxMoves = 40
	// maxLength limits its simulated time, and maxMoveBytes a move, because moves can come from a link.
	maxMoveBytes = 400
	maxLength    = 300 * unit.Second
)

// Position is a run after some of the learner's own moves.
type Position struct {
	// Turn is what the last move has led to. Before the first move, it only shows the cluster.
	Turn Turn `json:"turn"`
	// Offers are the moves that are possible now. There are none after maxMoves.
	Offers []view.Offer `json:"offers"`
	Goals  []view.Goal  `json:"goals"`
	// Harm describes the first wrong response of the run, or is "".
	Harm string `json:"harm"`
}

// Play continues s with moves, and returns the position after them, and the scenario that leads there.
//
// A move is a list of actions and waits, such as "crash S1; wait 100ms; timeout S3; wait 1s". Time passes only in its
// waits, so a run does not depend on how long the learner thinks. Play returns an error if a move is invalid.
func Play(s *scenario.Scenario, topics []Topic, moves []string) (*Position, *scenario.Scenario, error) {
	if len(moves) > maxMoves {
		return nil, nil, fmt.Errorf("a run has at most %d moves: take some back", maxMoves)
	}
	lastMove := s.Length()
	for _, move := range moves {
		lastMove = s.Length()
		var err error
		if s, err = withMove(s, move); err != nil {
			return nil, nil, fmt.Errorf("the move %.60q: %w", move, err)
		}
	}

	if slices.ContainsFunc(s.Config().Schedule, isOtherRequest) {
		return nil, nil, errors.New("a lesson's clients can only put and get: use the lab for other requests")
	}

	w, err := raftsim.New(s.Config())
	if err != nil {
		return nil, nil, err
	}
	s.TrackGoals(w)
	r := NewRecorder(w, topics)
	r.SkipBefore(lastMove)
	r.RunBefore(s.Length())

	p := &Position{Turn: r.EndTurn(), Goals: Goals(s, w)}
	if len(moves) < maxMoves {
		p.Offers = offers(w, r.shows(Leaders))
	}
	if r.harm != nil {
		p.Harm = r.harm.Text
	}
	return p, s, nil
}

// isOtherRequest reports whether s is a request that is neither a put nor a get, which FindHarm can't check.
func isOtherRequest(s action.Scheduled) bool {
	invoke, _ := action.Innermost(s.Action).(action.Invoke)
	switch invoke.Request.(type) {
	case nil, kv.PutRequest, kv.RangeRequest:
		return false
	}
	return true
}

// withMove returns s with a move at its end.
func withMove(s *scenario.Scenario, move string) (*scenario.Scenario, error) {
	if len(move) > maxMoveBytes {
		return nil, fmt.Errorf("a move has at most %d bytes", maxMoveBytes)
	}

	now := s.Length()
	for part := range strings.SplitSeq(move, "; ") {
		var wait unit.Time
		var err error
		if text, isWait := strings.CutPrefix(part, "wait "); isWait {
			wait, err = unit.ParseTime(text)
		} else {
			s, err = s.WithAction(now, part)
		}
		if err != nil {
			return nil, err
		}

		now += wait
		if now > maxLength {
			return nil, fmt.Errorf("a run lasts at most %v", maxLength)
		}
	}
	return s.WithLength(now)
}

// Goals returns the goals of s, as far as w has reached them. w must track them.
func Goals(s *scenario.Scenario, w *raftsim.World) (goals []view.Goal) {
	for i, result := range s.GoalsAt(w) {
		goals = append(goals, view.Goal{Text: result.Text, Reached: result.Reached, Hints: s.Goals()[i].Hints})
	}
	return goals
}

// dishes are the values of the learner's writes, which differ from the lessons' own.
var dishes = []string{"ramen", "curry", "salad", "pasta", "soup", "bagel", "stew", "rice"}

// offers returns the faults and the requests that are possible at each member. The first client writes, and the last
// one reads. A figure without leaders could not show what a fault does.
func offers(w *raftsim.World, withFaults bool) []view.Offer {
	isHidden := func(c raftsim.Client) bool { return !hasCard(c.Name) }
	clients := slices.DeleteFunc(slices.Clone(w.Config().Clients), isHidden)

	// A move lasts until every client has its response, or has given up.
	length := unit.Second
	for _, c := range clients {
		length = max(length, c.Timeout+100*unit.Millisecond)
	}
	wait := "wait " + length.String()

	var list []view.Offer
	for _, id := range w.MemberIDs() {
		m, name := w.Member(id), raft.Name(id)
		add := func(isPossible bool, text, move string) {
			if isPossible {
				list = append(list, view.Offer{Text: text, Move: move + "; " + wait, Member: int(id)})
			}
		}
		reachable := slices.DeleteFunc(w.MemberIDs(), func(peer raft.ID) bool {
			return w.Inspector().IsBlocked(id, peer) || w.Inspector().IsBlocked(peer, id)
		})

		if withFaults {
			add(m.Up, "Crash", "crash "+name)
			add(!m.Up && !m.Dead, "Restart", "restart "+name)
			add(m.Up && len(reachable) > 1, "Isolate", "isolate "+name)
			add(m.Up && len(reachable) < len(w.MemberIDs()), "Reconnect", "heal "+name)
			add(m.Up && m.Role != raft.Leader, "Ask for votes", "timeout "+name)
		}
		if len(clients) > 0 {
			writer, reader := clients[0].Name, clients[len(clients)-1].Name
			dish := dishes[w.Record().NumOps()%len(dishes)]
			add(m.Up, writer+" writes "+dish, fmt.Sprintf("client %s@%s put %s %s", writer, name, LunchKey, dish))
			add(m.Up, reader+" reads", fmt.Sprintf("client %s@%s get %s", reader, name, LunchKey))
		}
	}
	return append(list, view.Offer{Text: "Wait", Move: wait})
}
