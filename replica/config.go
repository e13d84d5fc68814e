package replica

import (
	"errors"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Config configures one member. Start from DefaultConfig.
type Config struct {
	Raft raft.Config
	// Core constructs the Raft implementation that the member runs. Nil means raft.Restore.
	Core RestoreFunc
	// Monitor, if set, adds checks to those of raft.Config.CheckInvariants. It is ignored if Core is set.
	Monitor MonitorFunc
	// Members is the initial configuration of the cluster, without members that were added later.
	Members raft.Configuration
	// FirstStart means that this member has never been started before. Any other member must not start
	// with an empty disk, because it would not remember its votes and acknowledged entries.
	FirstStart bool
	// LogSeed is passed to wal.NewWriter if the disk has no log yet.
	LogSeed uint32
	Machine machine.Config
	Wal     wal.Rules
	Rules   Rules
	// DeferReads keeps long reads out of Step. The caller must then pass the responses in Effects.Replies and
	// Effects.Applied to mvcc.Finisher.Finish before it uses them, at any time and on any goroutine.
	DeferReads bool
	// Standalone declares that the member will never have peers, nor be cloned. A keep-alive then needs no read index,
	// so it does not wait for committed entries that take long to apply. And the log takes little memory:
	// entries are discarded soon after they are applied. Snapshots come with a SnapshotJob.Checkpoint.
	Standalone bool
	// NewLeaseID proposes a positive ID for a new lease. If it is nil, an ID consists of the member's ID, the number of
	// its starts and a counter. Those are deterministic, but repeat in another cluster, or in a copy of the disk.
	NewLeaseID func() kv.LeaseID
	// SnapshotEvery is how many entries are applied between snapshots. 0 means no snapshots.
	SnapshotEvery int
	// CorruptCheckTime is how often this member compares its store's hash with the leader's. A mismatch raises the
	// kv.Corrupt alarm. The check requires raft.Options.Forward. 0 disables it.
	CorruptCheckTime time.Duration
}

// DefaultConfig returns a configuration for a member of a cluster that began with these voters. It has the defaults of
// raft and machine, and a snapshot after every 10,000 entries. The caller must set FirstStart for the first start.
func DefaultConfig(id raft.ID, voters ...raft.ID) Config {
	return Config{
		Raft: raft.DefaultConfig(id), Members: raft.Configuration{Voters: voters},
		Machine: machine.DefaultConfig(uint64(id)), Wal: wal.StandardRules(), Rules: StandardRules(),
		SnapshotEvery: 10_000,
	}
}

// validate returns an error if c.Rules or c.Machine has not been initialized, or if fields contradict each other.
func (c *Config) validate() error {
	switch {
	case !c.Rules.allSet():
		return errors.New("replica: Config.Rules must be set; see DefaultConfig")
	case c.Standalone && (len(c.Members.Voters)+len(c.Members.Learners) > 1 || c.Core != nil || c.Raft.CheckInvariants):
		return errors.New("replica: Config.Standalone excludes peers, Core, and CheckInvariants, which need the log")
	case c.Machine.Lease.Rules.Expired == nil || c.Machine.Watch.Rules.MayReportProgress == nil:
		return errors.New("replica: Config.Machine must be set; see DefaultConfig")
	}
	return nil
}
