package bugs

import (
	"time"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// readBugs returns the bugs that cause stale reads.
func readBugs() []Bug {
	return []Bug{
		{
			Name:     "local-leader-read",
			Rule:     "Raft.ReadConfirmed",
			Violates: property.Linearizability,
			Summary:  "A leader serves reads without checking that it is still the leader.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.ReadConfirmed = func(_, _ uint64) bool { return true }
			},
		},
		{
			Name:     "readindex-too-early",
			Rule:     "Raft.MayRead",
			Violates: property.Linearizability,
			Summary: "A new leader serves reads before committing an entry in its own term, so its commit index " +
				"may be out of date.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.MayRead = func(_, _ raft.Term) bool { return true }
			},
		},
		{
			Name:     "readindex-id-reuse",
			Rule:     "Replica.ReadIncarnation",
			Violates: property.Linearizability,
			Summary: "A member reuses read IDs after a restart, so a late response to an old read unblocks a new " +
				"one.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.ReadIncarnation = func(raft.Incarnation) raft.Incarnation { return 1 }
			},
		},
		{
			Name:     "lease-read-transfer",
			Rule:     "Raft.TransferEndsLease",
			Violates: property.Linearizability,
			Summary: "A leader still trusts its lease after starting a leadership transfer, even though its " +
				"successor may already have taken over.",
			apply: func(c *raftsim.Config) {
				enableLeaseReads(&c.Options)
				c.Rules.Raft.TransferEndsLease = never
			},
		},
		{
			Name:     "lease-read-drift",
			Rule:     "Raft.LeaseHolds",
			Violates: property.Linearizability,
			Summary: "A leader lease doesn't allow for clock drift, so a leader with a slow clock trusts it for " +
				"too long.",
			apply: func(c *raftsim.Config) {
				enableLeaseReads(&c.Options)
				c.Rules.Raft.LeaseHolds = func(leaseStart, now, electionTimeout time.Duration, _ int64) bool {
					return now < leaseStart+electionTimeout
				}
			},
		},
	}
}

// enableLeaseReads turns on lease reads and the options that they rely on.
func enableLeaseReads(o *raft.Options) {
	o.PreVote = true
	o.CheckQuorum = true
	o.Stickiness = true
	o.LeaseRead = true
}
