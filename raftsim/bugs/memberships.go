package bugs

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// membershipBugs returns bugs in changing the members of the cluster.
func membershipBugs() []Bug {
	return []Bug{
		{
			Name:     "snapshot-phantom-config",
			Rule:     "Raft.SnapshotMembers",
			Violates: property.LeaderCompleteness,
			Summary:  "A snapshot contains the newest configuration in the log, which may never be committed.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.SnapshotMembers = func(_, newest raft.Configuration) raft.Configuration { return newest }
			},
		},
		{
			Name:     "single-change-2015",
			Rule:     "Raft.MayChange",
			Violates: property.LeaderCompleteness,
			Summary:  "A leader changes the membership before committing an entry in its own term.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MayChange = func(newest bool, _, _ raft.Term) bool { return newest }
			},
		},
		{
			Name:     "config-on-apply",
			Rule:     "Raft.ConfigurationCounts",
			Violates: property.LeaderCompleteness,
			Summary:  "A member keeps using the old configuration until it knows that the new one is committed.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.ConfigurationCounts = func(index, commit raft.Index) bool { return index <= commit }
			},
		},
		{
			Name:     "voters-removed-first",
			Rule:     "Raft.RemovalWaits",
			Violates: property.ToleranceIsKept,
			Summary:  "Outgoing voters are removed before their replacements have caught up and can vote.",
			apply:    func(c *raftsim.Config) { c.Rules.Raft.RemovalWaits = never },
		},
		{
			Name:     "learner-refuses-vote",
			Rule:     "Raft.MayVote",
			Violates: property.Liveness,
			Summary:  "A learner that doesn't know it has been promoted refuses to vote.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MayVote = func(voter bool) bool { return voter }
			},
		},
		{
			Name:     "removed-leader-stays",
			Rule:     "Raft.MustStepDown",
			Violates: property.Liveness,
			Summary:  "A leader keeps leading after its own removal is committed.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MustStepDown = func(bool) bool { return false }
			},
		},
		{
			Name:     "wiped-disk-same-id",
			Rule:     "Replica.MayStart",
			Violates: property.LeaderCompleteness,
			Summary:  "A member whose disk was wiped returns under its old ID and votes as if it had never voted.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.MayStart = func(_, _ bool) bool { return true }
			},
		},
	}
}
