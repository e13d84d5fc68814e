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
	// HasTitles is set if the page names each action with [Clause], so that no sentence has to repeat it.
	HasTitles bool
	// DoubtsRules is set if the reader is looking for a wrong rule. The recorder then does not say who has a quorum
	// or why nobody wins, and reports what a leader was told instead of what its followers have.
	DoubtsRules bool

	// These options shorten the narration.

	// SummarizesElections omits ordinary votes, and the requests and refusals that change nothing; see findMoot.
	SummarizesElections bool
	// SummarizesReplication omits the followers that keep up with their leader, and reports only that a lagging one
	// catches up. Without it, every visible change to a member gets a sentence.
	SummarizesReplication bool
	// OmitsFallbacks omits the general sentences for events that have none of their own, such as a change of the
	// network. The page describes those itself, with [Recorder.Say].
	OmitsFallbacks bool

	// These options add to the narration, or to the pictures.

	// ExplainsSettings says where PreVote or another of etcd's settings makes a difference.
	ExplainsSettings bool
	// ExplainsSafety points out violated properties and stale reads, and says whether an erased write matters.
	ExplainsSafety bool
	// TracksRequests reports each stage of a request, in a sentence that the next stage replaces. It also says what a
	// client can know if the request fails.
	TracksRequests bool
	// TracksStore follows any keys, leases and locks. Without it, the narrator expects only the lessons' puts and gets.
	TracksStore bool
}

// LabOptions returns the options of the lab, whose runs are long and may have any requests. follows selects the clients
// whose requests are narrated.
func LabOptions(follows func(client string) bool) Options {
	return Options{
		Topics:  []Topic{Leaders, Logs, Commits, Elections, Terms, Timers, LastEntry, PreviousEntry, NoOps, Reads},
		Follows: follows,

		IsLive:    true,
		HasTitles: true,

		SummarizesElections:   true,
		SummarizesReplication: true,

		ExplainsSettings: true,
		ExplainsSafety:   true,
		TracksRequests:   true,
		TracksStore:      true,
	}
}

// LevelOptions returns the options of a level, in which the learner looks for the order of events that breaks a wrong
// rule. Every move needs a visible result there, and no sentence may give the solution away.
func LevelOptions(topics []Topic) Options {
	// The lessons on voting draw the votes.
	knowsVoting := slices.Contains(topics, Terms) && !slices.Contains(topics, Votes)
	return Options{Topics: topics, DoubtsRules: true, SummarizesElections: knowsVoting, OmitsFallbacks: true}
}
