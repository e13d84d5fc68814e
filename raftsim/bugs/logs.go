package bugs

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// replicationBugs returns bugs in replicating and committing entries.
func replicationBugs() []Bug {
	return []Bug{
		{
			Name:      "commit-old-term",
			Rule:      "Raft.MayCommit",
			Violates:  property.LeaderCompleteness,
			Summary:   "An entry from an earlier term counts as committed once a majority has it.",
			Statement: "rule leader-commit true",
		},
		{
			Name:     "heartbeat-truncates",
			Rule:     "Raft.TruncatesAfterAppend",
			Violates: property.CommittedIsDurable,
			Summary:  "A late heartbeat deletes all entries after the one it refers to.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.TruncatesAfterAppend = func(entries int) bool { return entries == 0 }
			},
		},
		{
			Name:     "truncate-without-conflict",
			Rule:     "Raft.MustTruncate",
			Violates: property.CommittedIsDurable,
			Summary: "Every append removes all entries after it, so a late duplicate of an old message deletes " +
				"newer entries.",
			Statement: "rule truncate true",
		},
		{
			Name:      "prev-term-unchecked",
			Rule:      "Raft.PrevMatches",
			Violates:  property.LogMatching,
			Summary:   "A follower accepts entries if it has any entry at prevLogIndex, regardless of its term.",
			Statement: "rule consistent true",
		},
		{
			Name:     "conflict-tail-kept",
			Rule:     "Raft.ConflictRemovesTail",
			Violates: property.LogMatching,
			Summary:  "A conflicting entry is replaced, but the entries after it are kept.",
			apply:    func(c *raftsim.Config) { c.Rules.Raft.ConflictRemovesTail = never },
		},
		{
			Name:     "commit-past-verified",
			Rule:     "Raft.CommitBound",
			Violates: property.StateMachineSafety,
			Summary: "A follower commits as many entries as its leader, including some it never checked against " +
				"the leader's log.",
			Statement: "rule follower-commit leaderCommit",
		},
		{
			Name:      "quorum-miscounted",
			Rule:      "Raft.IsQuorum",
			Violates:  property.CommittedIsDurable,
			Summary:   "Half of the voters count as a majority.",
			Statement: "rule quorum votes >= members / 2",
		},
		{
			Name:      "ack-own-tail",
			Rule:      "Raft.AckIndex",
			Violates:  property.CommittedIsDurable,
			Summary:   "A follower acknowledges its entire log, including entries the leader never sent.",
			Statement: "rule acknowledge my.lastIndex",
		},
		{
			Name:     "rollback-on-follow",
			Rule:     "Raft.TruncatesOnNewTerm",
			Violates: property.CommittedIsDurable,
			Summary: "A member that learns of a later term removes its uncommitted entries, even though it has " +
				"acknowledged them.",
			apply: func(c *raftsim.Config) { c.Rules.Raft.TruncatesOnNewTerm = always },
		},
		{
			Name:     "deposed-appends",
			Rule:     "Raft.FollowerAppends",
			Violates: property.LogMatching,
			Summary:  "A deposed leader that doesn't know its successor appends a client's request in the new term.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.FollowerAppends = func(leader raft.ID) bool { return leader == 0 }
			},
		},
		{
			Name:     "snapshot-truncates-newer",
			Rule:     "Raft.SnapshotIsRedundant",
			Violates: property.CommittedIsDurable,
			Summary:  "A late snapshot removes entries that are newer than the snapshot.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.SnapshotIsRedundant = func(bool) bool { return false }
			},
		},
		{
			Name:     "snapshot-keeps-conflict",
			Rule:     "Raft.InstallKeepsLog",
			Violates: property.Liveness,
			Summary: "When installing a snapshot, a follower keeps a longer log that conflicts with it. Later " +
				"entries never match.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.InstallKeepsLog = func(last, snapshot raft.Index) bool { return last >= snapshot }
			},
		},
	}
}
