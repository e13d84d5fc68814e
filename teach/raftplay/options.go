package raftplay

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// LevelLatency is the latency between the members of a level. It exceeds that to the clients plus a sync, so an OK
// overtakes the leader's other messages.
const LevelLatency = 8 * unit.Millisecond

// Options say what a Recorder records. With only Topics set, they suit a short run that the reader only watches, such
// as a figure in a lesson. [LabOptions] and [LevelOptions] return those of the two interactive pages.
type Options struct {
	Topics []Topic
	// Follows reports whether the requests of a client are narrated. The default is HasCard.
	Follows func(client string) bool

	// The caller may change the next two options during a run.

	// IsBusy omits ordinary replication, for a run in which other clients write all the time.
	IsBusy bool
	// SkipsHistory saves the time to label messages that nobody will see.
	SkipsHistory bool

	// These options describe how the page presents a run.

	// IsLive is set if the page draws the present moment while the run goes on. The recorder then keeps no beats; see
	// lab.go.
	IsLive bool
	// HasTitles is set if the page names each action with [Title], so that no sentence has to repeat it.
	HasTitles bool
	// HoldsMessages is set if a turn can end while messages are held up. A new leader's heartbeat is then drawn on its
	// way, because it explains why a follower does not know that leader yet.
	HoldsMessages bool
	// DoubtsRules is set if the reader is looking for a wrong rule. The recorder then does not say which side has a
	// quorum, and reports what a leader was told instead of what its followers have.
	DoubtsRules bool

	// These options shorten the narration.

	// ShortensLongTurns limits the sentences of a turn, and replaces those about many successful requests by a count.
	ShortensLongTurns bool
	// SummarizesElections reports only a candidate's first attempt and its result, and omits ordinary votes.
	SummarizesElections bool
	// SummarizesReplication omits followers that store entries as usual, and says of one that lags only that it
	// catches up.
	SummarizesReplication bool
	// OmitsRoutineReplication leaves the usual course of a write to the picture: that it is sent, stored, and then
	// heard to be committed. The sentences give its outcome, and whatever goes wrong on the way.
	OmitsRoutineReplication bool
	// OmitsRoutineVotes omits ordinary votes. If nobody objects to a candidate, it marks the candidacy as routine.
	OmitsRoutineVotes bool
	// ShortensRepeatedElections says of a candidate's further attempts only that it asks again, and whether it wins.
	ShortensRepeatedElections bool
	// OmitsRepairedMismatches does not say that a follower's log differs from its leader's if the turn also repairs it.
	OmitsRepairedMismatches bool
	// NamesOnlyWrites omits no-ops from the sentences about a follower's log, even if they are among the topics.
	NamesOnlyWrites bool
	// NarratesOnlyDirectWrites omits the progress of a request, unless it is a write that was sent to the leader.
	NarratesOnlyDirectWrites bool
	// OmitsFallbacks omits the general sentences for events that have none of their own, such as a change of the
	// network. The page describes those itself, with [Recorder.Say].
	OmitsFallbacks bool

	// These options add to the narration, or to the pictures.

	// ExplainsQuorum says after each fault whether the leader still reaches a quorum, and which copies don't count.
	ExplainsQuorum bool
	// ExplainsSettings says where PreVote or another of etcd's settings makes a difference.
	ExplainsSettings bool
	// ExplainsRestarts says which term and log a member finds on its disk.
	ExplainsRestarts bool
	// ExplainsSafety points out violated properties and stale reads, and says whether an erased write matters.
	ExplainsSafety bool
	// ExplainsReadIndex shows how a follower checks with its leader before it serves a read.
	ExplainsReadIndex bool
	// ExplainsSnapshots calls a snapshot by that name, and reports the first one even if no member needs it.
	ExplainsSnapshots bool
	// ExplainsEachMember gives the reason for whatever a member shows: why its value changes or stays, why it keeps an
	// old entry, and why it keeps its crown beside a newer leader.
	ExplainsEachMember bool
	// TracksRequests reports each stage of a request, in a sentence that the next stage replaces. It also says what a
	// client can know if the request fails.
	TracksRequests bool
	// TracksStore follows any keys, leases and locks. Without it, the narrator expects only the lessons' puts and gets.
	TracksStore bool
	// CountsVotes says how many votes a candidate has at the end of a turn, instead of how many it can still get.
	CountsVotes bool
	// RepeatsWaitingWrites says again why a write waits, in each turn that sends or copies a write.
	RepeatsWaitingWrites bool
	// KeepsEventOrder lets members share a sentence only if they have acted within LevelLatency of each other.
	KeepsEventOrder bool
	// DrawsEveryEntry draws a no-op at the end of a log even without the topic NoOps, since it can decide an election.
	DrawsEveryEntry bool
	// NarratesEveryTurn gives a sentence to a turn in which nothing but the arrival of messages has happened.
	NarratesEveryTurn bool
}

// LabOptions returns the options of the lab, whose runs are long and may have any requests. follows selects the clients
// whose requests are narrated.
func LabOptions(follows func(client string) bool) Options {
	return Options{
		Topics:  LabTopics,
		Follows: follows,

		IsLive:    true,
		HasTitles: true,

		ShortensLongTurns:     true,
		SummarizesElections:   true,
		SummarizesReplication: true,
		NamesOnlyWrites:       true,

		ExplainsQuorum:    true,
		ExplainsSettings:  true,
		ExplainsRestarts:  true,
		ExplainsSafety:    true,
		ExplainsReadIndex: true,
		ExplainsSnapshots: true,
		TracksRequests:    true,
		TracksStore:       true,
	}
}

// LevelOptions returns the options of a level, in which the learner looks for the order of events that breaks a wrong
// rule. Every move needs a visible result there, and no sentence may give the solution away.
func LevelOptions(topics []Topic) Options {
	// The lessons on replication come before the first that draws elections. Those on voting draw the votes.
	knowsReplication := slices.Contains(topics, Elections)
	knowsVoting := slices.Contains(topics, Terms) && !slices.Contains(topics, Votes)

	return Options{
		Topics: topics,

		HoldsMessages: true,
		DoubtsRules:   true,

		OmitsRoutineReplication:   knowsReplication,
		OmitsRoutineVotes:         knowsVoting,
		ShortensRepeatedElections: true,
		OmitsRepairedMismatches:   true,
		NamesOnlyWrites:           true,
		NarratesOnlyDirectWrites:  true,
		OmitsFallbacks:            true,

		ExplainsEachMember:   true,
		CountsVotes:          true,
		RepeatsWaitingWrites: true,
		KeepsEventOrder:      true,
		DrawsEveryEntry:      true,
		NarratesEveryTurn:    true,
	}
}
