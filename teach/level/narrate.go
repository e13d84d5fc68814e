package level

import (
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// narrator records a game, and describes its events in order. It finds the reason for a decision by applying the
// cluster's own rules to the state before it, so a sentence is true under a wrong rule too.
type narrator struct {
	world    *raftsim.World
	recorder *raftplay.Recorder
	rules    *raft.Rules
	// story has the earlier moves, and turn the pictures of the last of them.
	story []Step
	turn  raftplay.Turn

	// members and logs are the state before the step that is being described.
	members map[raft.ID]raft.State
	logs    map[raft.ID][]raft.Entry
	// lostVotes holds the vote that each member had when it crashed.
	lostVotes map[raft.ID]raft.ID
	// repeated holds the sentences that every heartbeat would cause again.
	repeated map[string]bool

	thisMove
}

// thisMove is what the narrator has gathered since the last move.
type thisMove struct {
	sentences []sentence
	// candidates have asked for votes, and heard lists those whose request has reached anybody.
	candidates, heard []raft.ID
	// hasWriteNews is set if a waiting write has been sent, or has got another copy.
	hasWriteNews bool
}

// sentence is a Note whose subjects are still being collected. Its Text is the predicate for a single one.
type sentence struct {
	Note
	subjects []string
	plural   string
}

func newNarrator(w *raftsim.World, r *raftplay.Recorder) *narrator {
	rules := w.Config().Rules.Raft
	n := &narrator{
		world: w, recorder: r, rules: &rules, members: map[raft.ID]raft.State{}, logs: map[raft.ID][]raft.Entry{},
		lostVotes: map[raft.ID]raft.ID{}, repeated: map[string]bool{},
	}
	for _, id := range w.MemberIDs() {
		n.members[id], n.logs[id] = w.Member(id).State, state.Log(w, id)
	}
	return n
}

func (n *narrator) clone(w *raftsim.World) *narrator {
	c := *n
	c.world, c.recorder, c.story = w, n.recorder.Clone(w), slices.Clip(n.story)
	c.members, c.logs = maps.Clone(n.members), maps.Clone(n.logs)
	c.lostVotes, c.repeated = maps.Clone(n.lostVotes), maps.Clone(n.repeated)
	return &c
}

func (n *narrator) shows(t raftplay.Topic) bool { return n.recorder.Shows(t) }

// add appends a whole sentence. The result is valid until the next one is added.
func (n *narrator) add(text string) *sentence {
	n.sentences = append(n.sentences, sentence{Note: Note{Text: text, Beat: n.recorder.Beat()}})
	return &n.sentences[len(n.sentences)-1]
}

// addAbout says something about a member, in the same sentence as about others in this move.
func (n *narrator) addAbout(id raft.ID, singular, plural string) *sentence {
	i := slices.IndexFunc(n.sentences, func(s sentence) bool { return s.Text == singular })
	if i < 0 {
		i = len(n.sentences)
		n.add(singular).plural = plural
	}
	s := &n.sentences[i]
	s.subjects = slices.Compact(slices.Sorted(slices.Values(append(s.subjects, raft.Name(id)))))
	return s
}

// addReply reports a decision of member id, which the figure shows in the next beat, when its reply arrives.
func (n *narrator) addReply(id raft.ID, singular, plural string) {
	s := n.addAbout(id, singular, plural)
	s.Beat, s.isDecision = n.recorder.Beat()+1, true
}

// isNews reports whether this game has had no sentence yet for the given facts.
func (n *narrator) isNews(facts ...any) bool {
	key := fmt.Sprint(facts...)
	defer func() { n.repeated[key] = true }()
	return !n.repeated[key]
}

// step records and describes the world's next step.
func (n *narrator) step() {
	n.recorder.Step()
	events := n.world.Events()
	// A leader steps down before it handles the message that has made it do so, but that event comes later.
	for i := range events {
		if events[i].Kind == trace.RoleChanged && events[i].Before == raft.Leader {
			n.describeStepDown(&events[i])
		}
	}
	for i := range events {
		n.describe(&events[i])
	}

	for _, e := range events {
		if e.Kind == trace.DiskWritten || e.Kind == trace.MemberCrashed {
			log := state.Log(n.world, e.Member)
			n.describeLog(e.Member, log)
			n.logs[e.Member] = log
		}
	}
	for id := range n.members {
		n.members[id] = n.world.Member(id).State
	}
}

func (n *narrator) describe(e *trace.Event) {
	switch e.Kind {
	case trace.MemberCrashed:
		n.lostVotes[e.Member] = n.members[e.Member].Vote
		n.add(raft.Name(e.Member) + " crashes.")
	case trace.MemberStarted:
		n.describeRestart(e.Member)
	case trace.RoleChanged:
		n.describeRole(e)
	case trace.MessageSent, trace.MessageDelivered, trace.MessageDropped:
		n.describeMessage(e)
	case trace.EntryApplied:
		n.describeApplied(e)
	case trace.OpInvoked, trace.OpArrived, trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		n.describeRequest(e)
	default:
	}
}

func (n *narrator) describeMessage(e *trace.Event) {
	switch m := e.Message.(type) {
	case *raft.RequestVote:
		if e.Kind == trace.MessageDelivered {
			n.describeVote(e.Peer, e.Member, m)
		}
	case *raft.RequestPreVote:
		n.describePreVote(e, m)
	case *raft.AppendEntries:
		switch e.Kind {
		case trace.MessageDelivered:
			n.describeAppend(e.Peer, e.Member, m)
		case trace.MessageDropped:
			n.describeLoss(e.Peer, e.Member, m)
		default:
		}
	}
}

// endMove adds what has failed to happen, and finishes the move's story and pictures.
func (n *narrator) endMove() {
	n.describeLostElections()
	n.describeWaitingWrites()
	if len(n.sentences) == 0 {
		n.add("Nothing changes.")
	}
	n.turn = n.recorder.EndTurn()
	n.turn.Narration = nil

	var notes []Note
	var lastSubjects []string
	beat := 0
	for _, s := range n.sentences {
		// Sentences appear in their order, and at the latest with the last beat.
		beat = min(max(beat, s.Beat), len(n.turn.Beats)-1)
		s.Beat = beat
		if len(s.subjects) > 2 && slices.Equal(s.subjects, lastSubjects) {
			s.Text = "They " + s.plural + "."
		} else if len(s.subjects) > 0 {
			s.Text = english.List(s.subjects) + " " + english.Plural(len(s.subjects), s.Text, s.plural) + "."
		}
		lastSubjects = s.subjects
		notes = append(notes, s.Note)
	}
	n.story, n.thisMove = append(n.story, Step{notes}), thisMove{}
}

// inTerm returns " in term 2", or "" if the lesson has no terms yet.
func (n *narrator) inTerm(term raft.Term) string {
	if !n.shows(raftplay.Terms) {
		return ""
	}
	return fmt.Sprint(" in term ", term)
}

// entry returns the entry that a member had at index i before this step.
func (n *narrator) entry(id raft.ID, i raft.Index) (raft.Entry, bool) {
	k := slices.IndexFunc(n.logs[id], func(e raft.Entry) bool { return e.Index == i })
	if k < 0 {
		return raft.Entry{}, false
	}
	return n.logs[id][k], true
}
