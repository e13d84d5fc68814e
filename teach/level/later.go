package level

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// A level runs the algorithm that the learner has built so far, so that they can predict it. Its scenario turns off the
// rules of lesson 6 (who may win an election) and lesson 8 (which entries may be committed) until those are reached.
// The rule of lesson 9 (confirming reads) stays on, because a stale read would otherwise be the quickest attack on
// every level. This file recognizes the moves that run into the problem of one of those three lessons.

// laterProblem is a problem of a later lesson that a move has run into. The zero value means that there is none.
type laterProblem struct {
	text string
	// isFinal is set if a client could now be harmed whatever this lesson's rule is, so the game does not go on.
	isFinal bool
}

func (g *Game) teachesReads() bool { return slices.Contains(g.level.Topics, raftplay.Reads) }

// canConfirmRead reports whether a linearizable read at the running member id can succeed (§8). The member must reach
// its leader, which may be itself, and that leader must reach a quorum.
func (p *position) canConfirmRead(id raft.ID) bool {
	leader := p.world.Replica(id).Node().State().Leader
	if !slices.Contains(p.reachable(id), leader) || !p.leads(leader) {
		return false
	}

	isDown := func(peer raft.ID) bool { return !p.isUp(peer) }
	return p.isQuorum(slices.DeleteFunc(p.reachable(leader), isDown))
}

// problemOfRead returns the problem that a read at member id is about to run into.
func (p *position) problemOfRead(id raft.ID) laterProblem {
	if p.game.teachesReads() || !p.leads(id) || p.canConfirmRead(id) {
		return laterProblem{}
	}

	const problem = "a leader that can’t reach enough members can’t tell whether its plan is out of date."
	return laterProblem{text: "You’ve run into a problem from lesson 9: " + problem}
}

// watchElection keeps p.committed up to date, and sets p.wrongWinner if e elects a member that lacks that entry.
func (p *position) watchElection(e *trace.Event) {
	switch {
	case e.Kind == trace.EntryApplied && e.Index > p.committed.Index:
		p.committed = raft.Position{Term: e.Term, Index: e.Index}
	case e.Kind == trace.RoleChanged && e.Role == raft.Leader:
		if own, _ := p.world.Inspector().Entry(e.Member, p.committed.Index); own.Position() != p.committed {
			p.wrongWinner = e.Member
		}
	}
}

// checkWinner ends the game if the last move has elected a wrong winner, and the remedy does not prevent that.
func (p *position) checkWinner() {
	if p.wrongWinner == 0 {
		return
	}

	// If the remedy prevents the wrong winner, it is this lesson's own problem, and the attack may continue.
	remedy := p.game.remedy()
	happensWithRemedy := p.game == remedy || remedy.replay(p.moves).later.isFinal
	if !happensWithRemedy {
		return
	}

	// If voters would accept even an empty log, the rule of lesson 6 is missing. Otherwise it is that of lesson 8.
	lesson := "8"
	if ignoresLogs := remedy.config.Rules.Raft.UpToDate(raft.Position{}, p.committed); ignoresLogs {
		lesson = "6"
	}
	text := "You’ve run into the problem from lesson " + lesson + ": " + raft.Name(p.wrongWinner) +
		" is the leader but is missing a committed write. This lesson is about something else."
	p.later = laterProblem{text: text, isFinal: true}
}
