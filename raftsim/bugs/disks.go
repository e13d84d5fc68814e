package bugs

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// diskBugs returns the injectable bugs in which a member makes a wrong assumption about its disk.
func diskBugs() []Bug {
	return []Bug{
		{
			Name:     "ack-before-fsync",
			Rule:     "Raft.LeaderMatch",
			Violates: property.CommittedIsDurable,
			Summary:  "A leader acknowledges a write after counting its own copy, which isn't on disk yet.",
			apply: func(c *raftsim.Config) {
				c.Rules.Raft.LeaderMatch = func(_, last raft.Index) raft.Index { return last }
			},
		},
		{
			Name:     "log-before-term",
			Rule:     "Replica.TermFirst",
			Violates: property.SyncedIsKept,
			Summary:  "An entry reaches the disk before its term does, and the member crashes in between.",
			Note: "Recovery finds an entry from a later term than the member's own and refuses to start, so " +
				"the member never comes back.",
			apply: func(c *raftsim.Config) { c.Rules.Replica.TermFirst = never },
		},
		{
			Name:        "lying-fsync",
			Rule:        "BeyondModel",
			Violates:    property.LeaderCompleteness,
			BeyondModel: true,
			Summary: "A disk reports a successful sync that never happened. After a power failure, the member " +
				"becomes leader without some committed entries.",
			Note: "This is a disk fault rather than a wrong rule. A single member can't detect it, so the " +
				"fault model allows it only when the other members can survive it.",
			apply: func(c *raftsim.Config) { c.BeyondModel = true },
		},
		{
			Name:     "fsync-retry",
			Rule:     "Host.TrustsDisk",
			Violates: property.LeaderCompleteness,
			Summary: "A member retries a failed fsync, which succeeds even though the operating system has " +
				"already dropped the data.",
			Note: "In the scenario, a member becomes leader without the lost entries. The bug can also cause " +
				"entries to be committed on too few disks (CommittedIsDurable).",
			apply: func(c *raftsim.Config) {
				c.Rules.Host.TrustsDisk = func(error) bool { return true }
			},
		},
		{
			Name:     "torn-tail-rejected",
			Rule:     "Wal.MayTruncateTail",
			Violates: property.Liveness,
			Summary: "A member refuses to start because a crash tore its last record, even though that record was " +
				"never acknowledged.",
			apply: func(c *raftsim.Config) { c.Rules.Wal.MayTruncateTail = never },
		},
		{
			Name:     "torn-middle-accepted",
			Rule:     "Wal.ProvesLoss",
			Violates: property.LeaderCompleteness,
			Summary: "Recovery mistakes damage in the middle of the log for a torn tail and removes the " +
				"acknowledged records after it.",
			Note: "CommittedIsDurable is checked only when an entry is committed, which is before the damage " +
				"occurs. The bug therefore shows up when a member becomes leader without the entry.",
			apply: func(c *raftsim.Config) {
				c.Rules.Wal.ProvesLoss = func(_, _ uint64) bool { return false }
			},
		},
		{
			Name:     "applied-index-first",
			Rule:     "Replica.HasState",
			Violates: property.StateMachineSafety,
			Summary: "The applied index is saved separately from the data and trusted even when the data is " +
				"missing.",
			Note: "Castaway keeps the applied index in the log's Base record and the data in a snapshot file, " +
				"which it writes first. Damaging that file has the same effect as writing them in the wrong order.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.HasState = func(error) bool { return true }
			},
		},
	}
}
