package bugs

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// electionBugs returns the injectable bugs in Raft's leader election.
func electionBugs() []Bug {
	return []Bug{
		{
			Name:     "vote-not-persisted",
			Rule:     "Raft.SendAfter",
			Violates: property.ElectionSafety,
			Summary: "A member replies to a candidate before its vote is on disk. After a crash, it votes for a " +
				"different candidate.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.SendAfter = func(contents, _ uint64) uint64 { return contents }
			},
		},
		{
			Name:     "vote-cleared-in-term",
			Rule:     "Raft.ForgetsVote",
			Violates: property.ElectionSafety,
			Summary: "A member forgets its vote when it starts following a leader in the same term, so it can " +
				"vote again.",
			Statement: "rule forget-vote request.term >= my.term",
		},
		{
			Name:     "vote-two-writes",
			Rule:     "Raft.WritesVoteSeparately",
			Violates: property.ElectionSafety,
			Summary: "The vote and term are written separately, so a crash in between leaves a vote from a " +
				"different term.",
			apply: func(c *raftsim.Config) { c.Rules.Raft.WritesVoteSeparately = always },
		},
		{
			Name:      "duplicate-vote-counted",
			Rule:      "Raft.VoteCounts",
			Violates:  property.ElectionSafety,
			Summary:   "A candidate counts replies instead of voters, so a duplicated reply counts twice.",
			Statement: "rule count-vote reply.term == my.term",
		},
		{
			Name:      "stale-vote-counted",
			Rule:      "Raft.VoteCounts",
			Violates:  property.ElectionSafety,
			Summary:   "A candidate counts a vote from an earlier term.",
			Statement: "rule count-vote not alreadyCounted",
		},
		{
			Name:      "uptodate-by-length",
			Rule:      "Raft.UpToDate",
			Violates:  property.LeaderCompleteness,
			Summary:   "The member with the longer log wins an election even if its last entry has an older term.",
			Statement: "rule up-to-date candidate.lastIndex >= my.lastIndex",
		},
		{
			Name:     "prevote-deadlock",
			Rule:     "Raft.RepliesToStaleTerm",
			Violates: property.Liveness,
			Summary: "A leader never learns that a member has a later term. That member rejects the leader, but " +
				"its log is too short to win an election.",
			apply: func(c *raftsim.Config) { c.Rules.Raft.RepliesToStaleTerm = never },
		},
		{
			Name:     "partial-partition",
			Rule:     "Options.PreVote",
			Violates: property.Stability,
			Summary: "A member that the leader can't reach keeps starting elections and winning them, even though " +
				"the leader is healthy.",
			Note:  "Instead of replacing a rule, this bug switches from etcd's options to the paper's.",
			apply: func(c *raftsim.Config) { c.Options = raft.PaperOptions() },
		},
	}
}

// always returns true. A bug uses it to override one of the protocol's checks in raftsim.Rules.
func always() bool { return true }

// never returns false. A bug uses it to override one of the protocol's checks in raftsim.Rules.
func never() bool { return false }
