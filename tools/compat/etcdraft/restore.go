package etcdraft

import (
	"errors"
	"fmt"
	"io"
	"log"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// Options disable the adapter's safeguards, so that tests can show that each is needed. The zero value is safe.
type Options struct {
	// SendBeforeSync sends requests before the hard state and the entries of earlier Readys are durable, which etcd's
	// documentation allows with asynchronous writes.
	SendBeforeSync bool
	// AckBeforeSync acknowledges writes before they are durable.
	AckBeforeSync bool
	// OverlapChanges starts a membership change before all members have applied the previous one.
	OverlapChanges bool
	// LeaderRemovesItself lets a leader remove itself and step down immediately.
	LeaderRemovesItself bool
	// ReadBeforeCommit lets a single voter serve reads before it has committed an entry in its term.
	ReadBeforeCommit bool
	// LeaseReads allows lease reads (ReadOnlyLeaseBased), which do not account for clock drift.
	LeaseReads bool

	// Castaway lists the members that run package raft instead of etcd's Raft, to form a mixed cluster.
	Castaway []raft.ID
}

// errDataLoss is returned for a disk that has lost synced data, which etcd's Raft does not tolerate.
var errDataLoss = errors.New("etcdraft: the disk has lost synced data")

// Restore is a replica.RestoreFunc that starts a member's Raft from its WAL, which consists of a checkpoint (base) and
// the records written since (tail).
func (o Options) Restore(
	config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation,
) (replica.Core, error) {
	if o.runsCastaway(config.ID) {
		return raft.Restore(config, base, tail, incarnation)
	}
	if err := o.validate(&config); err != nil {
		return nil, err
	}

	c := &Core{config: config, options: o, incarnation: incarnation}
	c.followersApplied = map[raft.ID]raft.Index{}
	c.forwarded = map[raft.RequestID]bool{}
	c.jitter.config = &c.config
	if err := c.replay(base, tail); err != nil {
		return nil, err
	}

	defer c.activateJitter()()
	node, err := etcd.NewRawNode(c.etcdConfig())
	if err != nil {
		return nil, fmt.Errorf("etcdraft: %w", err)
	}
	c.node = node
	return c, nil
}

// validate returns an error if config has options or timeouts that the adapter does not support.
func (o Options) validate(config *raft.Config) error {
	switch options := config.Options; {
	case options.CheckQuorum != options.Stickiness:
		return errors.New("etcdraft: etcd's CheckQuorum includes stickiness: enable both or neither")
	case !options.NoOp:
		return errors.New("etcdraft: etcd's leaders always begin their term with an empty entry")
	case options.LeaseRead && !o.LeaseReads:
		return errors.New("etcdraft: etcd's lease reads do not account for clock drift")
	case config.HeartbeatInterval < tick || config.MinElectionTimeout < config.HeartbeatInterval+tick:
		return errors.New("etcdraft: the timeouts are too short for ticks of 10 ms")
	}
	return nil
}

// etcdConfig translates this member's configuration to the Config for etcd's RawNode.
func (c *Core) etcdConfig() *etcd.Config {
	options := c.config.Options
	config := &etcd.Config{
		ID: uint64(c.config.ID), Storage: c.storage, Applied: uint64(c.applied), AsyncStorageWrites: true,
		ElectionTick: int(c.config.MinElectionTimeout / tick), HeartbeatTick: int(c.config.HeartbeatInterval / tick),
		PreVote: options.PreVote, CheckQuorum: options.CheckQuorum,
		MaxCommittedSizePerReady: uint64(c.config.MaxMessageBytes), MaxInflightMsgs: c.config.MaxInflight,
		MaxUncommittedEntriesSize: uint64(c.config.MaxUncommittedBytes),
		DisableProposalForwarding: true, StepDownOnRemoval: c.options.LeaderRemovesItself, Logger: silentLogger,
	}

	if c.config.MaxEntries > 1 { // otherwise MaxSizePerMsg stays 0, which means one entry per message
		config.MaxSizePerMsg = uint64(c.config.MaxMessageBytes)
	}
	if options.LeaseRead {
		config.ReadOnlyOption = etcd.ReadOnlyLeaseBased
	}
	return config
}

// replay rebuilds the MemoryStorage and HardState from a WAL checkpoint (base) and the records written since (tail).
// It returns errDataLoss if synced data is missing.
func (c *Core) replay(base raft.Base, tail []raft.Record) error {
	if base.Lost != (raft.Position{}) {
		return errDataLoss
	}

	c.snapshot = base.Snapshot
	c.hard = toHardState(base.TermVote)
	c.resetStorage(base.Entries)
	for _, r := range tail {
		switch r := r.(type) {
		case raft.TermVote:
			c.hard = toHardState(r)
		case *raft.Append:
			must(c.storage.Append(fromEntries(r.Entries)))
		case raft.Truncate:
			c.resetStorage(c.entries(c.First(), r.Last.Index)) // a MemoryStorage can only overwrite entries
		default:
			return errDataLoss
		}
	}

	c.continueFromSnapshot()
	c.commit = c.hard.commit
	c.log.durable = c.Last().Index
	c.commits.durable = c.hard.commit
	if c.hard != (hardState{}) {
		must(c.storage.SetHardState(&pb.HardState{
			Term: new(uint64(c.hard.term)), Vote: new(uint64(c.hard.vote)), Commit: new(uint64(c.hard.commit)),
		}))
	}
	return nil
}

// continueFromSnapshot makes c.snapshot the applied state.
func (c *Core) continueFromSnapshot() {
	c.applied = c.snapshot.Last.Index
	// All that a snapshot covers is committed, even if the saved commit index is older.
	c.hard.commit = max(c.hard.commit, c.applied)
	c.configurations = []appliedConfiguration{{index: c.applied, Configuration: c.snapshot.Members}}
	c.committedBy = c.snapshot.Members
}

// resetStorage replaces the MemoryStorage by one with c.snapshot and entries.
func (c *Core) resetStorage(entries []raft.Entry) {
	c.storage = etcd.NewMemoryStorage()
	must(c.storage.ApplySnapshot(toSnapshot(&c.snapshot)))
	must(c.storage.Append(fromEntries(entries)))
}

// silentLogger discards the log output of etcd's Raft. Its Panic methods still panic.
var silentLogger = &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
