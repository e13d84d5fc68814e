package raft

import (
	"errors"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
)

// Config configures one member. Except for ID and the timeouts, all members of a cluster should use the same values.
type Config struct {
	ID ID
	// ElectionTimeout returns how long a member waits for a leader before it starts an election. Its arguments are the
	// member, the term, and the number of earlier attempts in that term. Timeouts should differ between members (§5.2).
	// It must be a pure function, and shorter values are raised to MinElectionTimeout. If it is nil, timeouts are
	// spread from MinElectionTimeout to twice that.
	ElectionTimeout func(ID, Term, int) time.Duration
	// MinElectionTimeout is the lower bound of all election timeouts.
	MinElectionTimeout time.Duration
	// HeartbeatInterval is the longest time between two messages of a leader. It should be about ten times shorter than
	// the election timeout and ten times longer than a round trip (§5.6).
	HeartbeatInterval time.Duration
	// MaxEntries is the largest number of entries in one message.
	MaxEntries int
	// MaxMessageBytes bounds the data in one message. A single entry may be larger.
	MaxMessageBytes int
	// MaxInflight and MaxInflightBytes bound the number and payload of unacknowledged messages per follower.
	MaxInflight, MaxInflightBytes int
	// MaxUncommittedBytes bounds the data in a leader's uncommitted entries. Above it, proposals are refused.
	MaxUncommittedBytes int
	// MaxChunk is the largest number of snapshot bytes in one message.
	MaxChunk int
	// KeepEntries is how many entries before a snapshot's end stay in the log, for followers that are slightly behind.
	KeepEntries int
	// MaxKeepEntries replaces KeepEntries as the limit while a follower is receiving an older snapshot, and will need
	// the entries after that snapshot. If the follower falls further behind, it is sent a newer snapshot.
	MaxKeepEntries int
	// ClockDrift is the largest assumed difference between the rates of two members' clocks, in
	// millionths. Lease reads are linearizable only if this assumption holds.
	ClockDrift int64
	Options    Options
	Rules      Rules
	// CheckInvariants makes every Step verify the node's internal consistency, and report failures in
	// Output.Violation.
	CheckInvariants bool
}

// Options enables the parts of Raft that the thesis makes optional.
type Options struct {
	// PreVote: a candidate checks whether it would win before it increases its term (thesis §9.6).
	PreVote bool
	// CheckQuorum: a leader steps down if no majority responds within an election timeout (thesis §6.2).
	CheckQuorum bool
	// Stickiness: a member that has recently heard from a leader grants no votes (thesis §4.2.3).
	Stickiness bool
	// FastBacktrack: after a rejection, the leader skips all entries of a conflicting term at once (§5.3).
	FastBacktrack bool
	// LeaseRead: a leader serves reads without a round of heartbeats if a majority has responded
	// within an election timeout (thesis §6.4.1). It requires CheckQuorum and Stickiness.
	LeaseRead bool
	// Forward: followers pass proposals and reads on to the leader. Without it, they refuse
	// them and name the leader, as in the paper (§8).
	Forward bool
	// EmptyHeartbeat: heartbeats and the first message of a new leader carry no entries, as in Figure 2 (Rules for
	// Servers, Leaders). Missing entries follow once a reply shows where the logs agree. Without this option,
	// heartbeats carry entries if the follower may receive some.
	EmptyHeartbeat bool
	// StopAndWait: nextIndex advances only when the follower has acknowledged, as in Figure 2, and new entries wait
	// for that. Without this option, the leader sends them at once (pipelining, thesis §10.2.2).
	StopAndWait bool
	// NoOp makes a leader begin its term with an empty entry, to commit the entries of earlier terms (§8). Without
	// this option, those entries stay uncommitted until a client sends a request.
	NoOp bool
	// BlockingSync makes a member do nothing else while it syncs its log, as in etcd. Otherwise a leader keeps
	// replicating during the sync (thesis §10.2.1). The caller of Step, not Node, implements this option.
	BlockingSync bool
}

// PaperOptions returns the options for basic Raft as in Figure 2 of the paper, with every extension disabled.
func PaperOptions() Options { return Options{} }

// EtcdOptions returns the options that etcd uses in production.
func EtcdOptions() Options {
	return Options{
		PreVote: true, CheckQuorum: true, Stickiness: true, FastBacktrack: true,
		Forward: true, NoOp: true, BlockingSync: true,
	}
}

// DefaultConfig returns a configuration for a member with etcd's options and timeouts: a leader sends
// heartbeats every 100 ms, and an election starts after one to two seconds without any.
func DefaultConfig(id ID) Config {
	return Config{
		ID:      id,
		Options: EtcdOptions(),
		Rules:   StandardRules(),

		MinElectionTimeout: 1000 * time.Millisecond,
		HeartbeatInterval:  100 * time.Millisecond,

		MaxEntries:          1024,
		MaxMessageBytes:     1 << 20,
		MaxInflight:         256,
		MaxInflightBytes:    16 << 20,
		MaxUncommittedBytes: 1 << 30,
		MaxChunk:            1 << 20,
		KeepEntries:         5000,
		MaxKeepEntries:      100_000,
	}
}

// defaultElectionTimeout returns the default for Config.ElectionTimeout. Its timeouts are pseudo-random in
// [minTimeout, 2×minTimeout), so that members rarely start an election at the same time (§5.2).
func defaultElectionTimeout(minTimeout time.Duration) func(ID, Term, int) time.Duration {
	return func(id ID, term Term, attempt int) time.Duration {
		var h mix.Hash
		h.Word(uint64(id))
		h.Word(uint64(term))
		h.Word(uint64(attempt))
		return minTimeout + time.Duration(h.Sum()%uint64(minTimeout))
	}
}

// validate returns an error that names the first missing or invalid setting.
func (c *Config) validate() error {
	switch {
	case c.ID == 0:
		return errors.New("raft: Config.ID is 0, which means no member")
	case c.MinElectionTimeout <= 0:
		return errors.New("raft: Config.MinElectionTimeout must be set; see DefaultConfig")
	case c.HeartbeatInterval <= 0 || c.HeartbeatInterval >= c.MinElectionTimeout:
		return errors.New("raft: Config.HeartbeatInterval must lie between 0 and MinElectionTimeout")
	case min(c.MaxEntries, c.MaxInflight, c.MaxMessageBytes, c.MaxInflightBytes, c.MaxUncommittedBytes, c.MaxChunk) < 1,
		min(c.KeepEntries, c.MaxKeepEntries) < 0:
		return errors.New("raft: the bounds in Config must be at least 1 (KeepEntries and MaxKeepEntries 0); " +
			"see DefaultConfig")
	case c.ClockDrift < 0 || c.ClockDrift >= million:
		return errors.New("raft: Config.ClockDrift must lie between 0 and a million millionths")
	case c.Options.LeaseRead && (!c.Options.CheckQuorum || !c.Options.Stickiness):
		return errors.New("raft: Options.LeaseRead needs CheckQuorum and Stickiness")
	case !c.Rules.allSet():
		return errors.New("raft: Config.Rules must be set; see StandardRules")
	}
	return nil
}

// million is the denominator of Config.ClockDrift, which is in parts per million.
const million = 1_000_000
