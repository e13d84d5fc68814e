package bugs

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// membershipBugs returns bugs in changing the members of the cluster.
func membershipBugs() []Bug {
	return []Bug{
		{
			Name:     "snapshot-phantom-config",
			Rule:     "Raft.SnapshotMembers",
			Violates: "LeaderCompleteness",
			Summary:  "A snapshot contains the newest configuration in the log, which may never be committed.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.SnapshotMembers = func(_, newest raft.Configuration) raft.Configuration { return newest }
			},
		},
		{
			Name:     "single-change-2015",
			Rule:     "Raft.MayChange",
			Violates: "LeaderCompleteness",
			Summary:  "A leader changes the members before it has committed an entry in its own term.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MayChange = func(newest bool, _, _ raft.Term) bool { return newest }
			},
		},
		{
			Name:     "config-on-apply",
			Rule:     "Raft.ConfigurationCounts",
			Violates: "LeaderCompleteness",
			Summary: "A member uses a new configuration only when it knows that it is committed. Until then it " +
				"uses the old one.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.ConfigurationCounts = func(index, commit raft.Index) bool { return index <= commit }
			},
		},
		{
			Name:     "voters-removed-first",
			Rule:     "Raft.RemovalWaits",
			Violates: "ToleranceIsKept",
			Summary:  "Voters that are replaced lose their votes before the new members have caught up and get theirs.",
			apply:    func(c *raftsim.Config) { c.Rules.Raft.RemovalWaits = never },
		},
		{
			Name:     "learner-refuses-vote",
			Rule:     "Raft.MayVote",
			Violates: "Liveness",
			Summary:  "A member that has become a voter, but does not know it yet, refuses to vote.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MayVote = func(voter bool) bool { return voter }
			},
		},
		{
			Name:     "removed-leader-stays",
			Rule:     "Raft.MustStepDown",
			Violates: "Liveness",
			Summary:  "A leader continues to lead after its own removal is committed.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MustStepDown = func(bool) bool { return false }
			},
		},
		{
			Name:     "wiped-disk-same-id",
			Rule:     "Replica.MayStart",
			Violates: "LeaderCompleteness",
			Summary:  "A member whose disk was wiped returns under its old name, and votes as if it had never voted.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.MayStart = func(_, _ bool) bool { return true }
			},
		},
	}
}
