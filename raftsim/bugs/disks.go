package bugs

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// diskBugs returns the injectable bugs in which a member makes a wrong assumption about its disk.
func diskBugs() []Bug {
	return []Bug{
		{
			Name:     "ack-before-fsync",
			Rule:     "Raft.LeaderMatch",
			Violates: "CommittedIsDurable",
			Summary: "A leader counts its own copy of an entry before the entry is on its disk, and responds to the " +
				"client.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.LeaderMatch = func(_, last raft.Index) raft.Index { return last }
			},
		},
		{
			Name:     "log-before-term",
			Rule:     "Replica.TermFirst",
			Violates: "SyncedIsKept",
			Summary:  "An entry reaches the disk before the term that it belongs to, and a crash happens in between.",
			Note: "Recovery finds an entry with a later term than the member's own and refuses to start, so the " +
				"member never returns.",
			apply: func(c *raftsim.Config) { c.Rules.Replica.TermFirst = never },
		},
		{
			Name:        "lying-fsync",
			Rule:        "BeyondModel",
			Violates:    "LeaderCompleteness",
			BeyondModel: true,
			Summary: "A disk reports a successful sync that did not happen. After a power failure, the member " +
				"leads without committed entries.",
			Note: "A fault, not a rule. A single member can't notice it, so inside the fault model it happens " +
				"only if the other members survive it.",
			apply: func(c *raftsim.Config) { c.BeyondModel = true },
		},
		{
			Name:     "fsync-retry",
			Rule:     "Host.TrustsDisk",
			Violates: "LeaderCompleteness",
			Summary: "A failed fsync is repeated and succeeds, although the operating system has already dropped " +
				"the data.",
			Note: "The scenario shows a member that leads without the lost entries. Another consequence is " +
				"entries that are committed on too few disks (CommittedIsDurable).",
			apply: func(c *raftsim.Config) {
				c.Rules.Host.TrustsDisk = func(error) bool { return true }
			},
		},
		{
			Name:     "torn-tail-rejected",
			Rule:     "Wal.MayTruncateTail",
			Violates: "Liveness",
			Summary: "A member refuses to start because a crash has torn its last record, although that was never " +
				"acknowledged.",
			apply: func(c *raftsim.Config) { c.Rules.Wal.MayTruncateTail = never },
		},
		{
			Name:     "torn-middle-accepted",
			Rule:     "Wal.ProvesLoss",
			Violates: "LeaderCompleteness",
			Summary: "Damage in the middle of the log is mistaken for a torn tail, and acknowledged records after " +
				"it are removed.",
			Note: "CommittedIsDurable is checked only once, when an entry is committed, and the damage happens " +
				"later. So the bug shows when a member leads without the entry.",
			apply: func(c *raftsim.Config) {
				c.Rules.Wal.ProvesLoss = func(_, _ uint64) bool { return false }
			},
		},
		{
			Name:     "applied-index-first",
			Rule:     "Replica.HasState",
			Violates: "StateMachineSafety",
			Summary:  "The applied index is saved separately from the data, and trusted even if the data is missing.",
			Note: "Here the applied index is in the log's Base record, and the data is in a snapshot file that " +
				"is written first. So the file must be damaged to get the same effect as a wrong order.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.HasState = func(error) bool { return true }
			},
		},
	}
}
