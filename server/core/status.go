package core

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// Status mirrors server.Status, which documents the fields.
type Status struct {
	Term                              raft.Term
	Leader                            uint64
	Learner                           bool
	LeaderChanges                     int
	PendingProposals, FailedProposals int
	Index, Applied                    raft.Index
	Revision                          kv.Revision
	Compacted                         kv.Revision
	Size                              int64
	Alarms                            []kv.MemberAlarm
	Auth                              auth.State
	DiskStalled                       bool
	DiskFull                          bool
}

// Status describes the node. Only the host can know Status.DiskStalled.
func (c *Core) Status() Status {
	store := c.machine.Store()
	return Status{
		Term: c.log.applied.Term, Leader: c.identity.Member, LeaderChanges: 1,
		PendingProposals: len(c.log.calls), Index: c.log.last(), Applied: c.log.applied.Index,
		Revision: store.Revision(), Compacted: store.Compacted(), Size: quotaSize(c.machine),
		Alarms: c.machine.Alarms(), Auth: c.machine.Auth(),
		DiskFull: c.disk.refusesGrowth || c.showsShortage(),
	}
}

// Sizes returns the size of the store with all that it keeps, and how much of it a compaction could free.
func (c *Core) Sizes() (total, obsolete int64) {
	return c.machine.Size(), c.machine.Store().ObsoleteBytes()
}

// IsIdle reports whether all writes have been applied, and no snapshot is in progress.
func (c *Core) IsIdle() bool { return len(c.log.calls) == 0 && c.snapshot.isIdle() }

// KeepsAllHistory reports whether the node never compacts by itself.
func (c *Core) KeepsAllHistory() bool { return c.history.KeepAll }

// noteIfSensitive tells the operator if an applied request has changed the alarms, or the users and roles.
func (c *Core) noteIfSensitive(in replica.Request, err error) {
	if err != nil {
		return
	}

	switch r := in.Request.(type) {
	case kv.AuthRequest:
		c.note(infoLevel, "changed users or roles", "request", r.String(), "by", in.Caller.User)
	case kv.AlarmRequest:
		c.note(warnLevel, "changed an alarm", "request", r.String(), "data-dir", c.config.Dir,
			"free-bytes", c.disk.free, "size", quotaSize(c.machine), "quota", c.config.Limits.Quota)
	}
}
