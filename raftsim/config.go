package raftsim

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Time is a moment in virtual time or a duration, in nanoseconds. A run starts at 0. The clocks
// of members run ahead or behind, so their readings have another type, [time.Duration].
type Time int64

// Units of virtual time.
const (
	Nanosecond  Time = 1
	Microsecond      = 1000 * Nanosecond
	Millisecond      = 1000 * Microsecond
	Second           = 1000 * Millisecond
)

// Limits of a configuration.
const (
	MaxMembers = 9
	MaxClients = 1000
	// MaxBatch limits the entries of one message.
	MaxBatch = 1024
	// MinLatency guarantees that virtual time advances.
	MinLatency = Microsecond
	// MinHeartbeat prevents a run that consists of nothing but heartbeats.
	MinHeartbeat = Millisecond
	// MaxIDs is the maximum number of members during a whole run, including removed ones.
	MaxIDs = 32
	// MaxDrift limits the rates of clocks, in millionths.
	MaxDrift = 900_000
	// MaxSpan limits every duration.
	MaxSpan = 3600 * Second
)

// never is later than any moment of a run.
const never = Time(1<<63 - 1)

// Config describes a run. It determines everything that happens in it.
type Config struct {
	// Members is the initial size of the cluster, from 1 to MaxMembers. The members are called
	// S1, S2, …
	Members int
	// Seed of all random choices.
	Seed uint64
	// Choices replace single choices of the seed, in any order, with each key at most once.
	Choices []Choice
	// Benign replaces the seed: every choice that is not in Choices is the benign one, 0.
	Benign bool
	// Choose, if set, makes the choices that are not in Choices, for example from a fuzzer's
	// input. It returns a number below n, or false to leave the choice to Seed and Benign. It
	// must always return the same value for the same key, also in clones of the world.
	Choose func(k Key, n uint64) (value uint64, ok bool)
	// Chosen, if set, is called for each choice that is not benign. It can be called more than
	// once for the same choice.
	Chosen func(Choice)
	// Options of the Raft core: raft.EtcdOptions() or raft.PaperOptions().
	Options raft.Options
	Rules   Rules
	// Batch is the maximum number of entries in one message, from 1 to MaxBatch.
	Batch int
	// Core replaces the consensus core of the members; nil means our own. Like the rules, it is
	// not part of a scenario's text. A world with another core can't be cloned.
	Core   replica.RestoreFunc
	Timing Timing
	Clocks Clocks
	// Network describes all links between members, except those that SetLink has changed.
	Network   Link
	Disk      Disk
	Snapshots Snapshots
	// Quota limits the store of each member, in bytes. 0 means machine.DefaultQuota.
	Quota int64
	// CorruptCheckTime is the time between two comparisons of each member's store with the leader's.
	// 0 means no comparisons.
	CorruptCheckTime Time
	// Machine is an optional state machine of the user's own. The cluster replicates it in
	// addition to the store, and clients access it with kv.CommandRequest.
	Machine  machine.StateMachine
	Clients  []Client
	Schedule []Scheduled
	// BeyondModel permits faults that no replication can survive, such as a disk that loses
	// synced data without leaving a trace. Violations after such a fault are excused, see
	// Violation.Excuse.
	BeyondModel bool
	// SkipInvariants disables the core's own invariants. They detect many a replaced rule long
	// before data is lost. Without them, the run continues to the failure that the rule
	// prevents. The properties of the whole cluster are always checked.
	SkipInvariants bool
}

// Rules are the decisions of all parts of a member, and of the clients. Start with
// StandardRules and replace one to see why it is needed.
type Rules struct {
	Raft    raft.Rules
	Replica replica.Rules
	Wal     wal.Rules
	Lease   lease.Rules
	Watch   watch.Rules
	Client  ClientRules
	Host    HostRules
}

// StandardRules returns the correct rules.
func StandardRules() Rules {
	return Rules{
		Raft: raft.StandardRules(), Replica: replica.StandardRules(), Wal: wal.StandardRules(),
		Lease: lease.StandardRules(), Watch: watch.StandardRules(), Client: ClientRules{mayRetry, mustRead}, Host: HostRules{trustsDisk},
	}
}

// Range is a range of durations, from Min to Max inclusive. Durations are drawn from it
// uniformly.
type Range struct{ Min, Max Time }

// PerMillion is a probability in millionths. Write 5*Percent for 5%.
type PerMillion uint32

// Probabilities to calculate with: 5*Percent, Always/2.
const (
	Percent PerMillion = 10_000
	Always  PerMillion = 1_000_000
)

// Timing configures the Raft cores.
type Timing struct {
	// Election is the range of election time-outs. Each attempt draws a new one.
	Election Range
	// Heartbeat is the time between two heartbeats of a leader.
	Heartbeat Time
}

// Clocks configures the clocks of the members.
type Clocks struct {
	// Offset is the maximum initial difference between two clocks.
	Offset Time
	// Drift is the maximum difference between the rates of two clocks, in millionths. Lease
	// reads rely on it. Each rate is drawn from −Drift/2 to +Drift/2.
	Drift int64
}

// Disk configures the disk of each member.
type Disk struct {
	// Write is the duration of a write to the page cache, Sync that of an fsync.
	Write, Sync Range
}

// Snapshots configures when members take snapshots and compact their logs.
type Snapshots struct {
	// Every is the number of applied entries between two snapshots; 0 disables snapshots.
	Every int
	// Keep is the number of entries before the snapshot that a member keeps for slow followers.
	Keep int
	// Chunk is the maximum number of snapshot bytes in one message.
	Chunk int
}

// Scheduled is an action with its time. It comes before all other events of the same time.
type Scheduled struct {
	At     Time
	Action Action
}

// Default returns a cluster of n members with the paper's time-outs (§9.3), and a network and
// disks as in a data center.
func Default(members int) Config {
	return Config{
		Members:   members,
		Options:   raft.EtcdOptions(),
		Rules:     StandardRules(),
		Batch:     64,
		Timing:    Timing{Election: Range{150 * Millisecond, 300 * Millisecond}, Heartbeat: 50 * Millisecond},
		Network:   Link{Latency: Latency{Range: Range{1 * Millisecond, 5 * Millisecond}}, Reorder: Always},
		Disk:      Disk{Write: Range{10 * Microsecond, 50 * Microsecond}, Sync: Range{500 * Microsecond, 2 * Millisecond}},
		Snapshots: Snapshots{Every: 1000, Keep: 100, Chunk: 64 << 10},
	}
}

// Validate returns an error that names the first invalid field.
func (c *Config) Validate() error {
	if c.Members < 1 || c.Members > MaxMembers {
		return fmt.Errorf("members: %d is not between 1 and %d", c.Members, MaxMembers)
	}
	if c.Batch < 1 || c.Batch > MaxBatch {
		return fmt.Errorf("batch: %d is not between 1 and %d", c.Batch, MaxBatch)
	}
	if c.Timing.Heartbeat < MinHeartbeat || c.Timing.Heartbeat >= c.Timing.Election.Min {
		return fmt.Errorf("timing: the heartbeat interval must be at least 1ms and less than the shortest election time-out")
	}
	if c.Clocks.Offset < 0 || c.Clocks.Offset > MaxSpan {
		return fmt.Errorf("clocks offset: %d ns is not between 0 and 1 h", c.Clocks.Offset)
	}
	if c.Clocks.Drift < 0 || c.Clocks.Drift > MaxDrift {
		return fmt.Errorf("clocks drift: %d millionths are not between 0 and %d", c.Clocks.Drift, MaxDrift)
	}
	if s := c.Snapshots; s.Every < 0 || s.Keep < 0 || s.Chunk < 1 {
		return fmt.Errorf("snapshots: every %d, keep %d, chunk %d: they must be at least 0, 0 and 1", s.Every, s.Keep, s.Chunk)
	}
	if c.CorruptCheckTime < 0 || c.CorruptCheckTime > MaxSpan {
		return fmt.Errorf("corrupt-check-time: %d ns is not between 0 and 1 h", c.CorruptCheckTime)
	}
	if c.Quota < 0 {
		return fmt.Errorf("quota: %d bytes are less than 0", c.Quota)
	}
	for _, s := range []struct {
		name   string
		spread Range
	}{
		{"timing election", c.Timing.Election},
		{"disk write", c.Disk.Write},
		{"disk sync", c.Disk.Sync},
	} {
		if err := s.spread.Validate(); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	if err := c.Network.validate(); err != nil {
		return fmt.Errorf("network %w", err)
	}
	if err := c.validateClients(); err != nil {
		return err
	}
	return c.validateSchedule()
}

// ScheduleError says what is wrong with one action of a schedule.
type ScheduleError struct {
	// Index of the action in Config.Schedule.
	Index int
	Err   error
}

func (e *ScheduleError) Error() string { return "schedule: " + e.Err.Error() }

func (e *ScheduleError) Unwrap() error { return e.Err }

func (c *Config) validateSchedule() error {
	for i, s := range c.Schedule {
		if err := s.validate(c); err != nil {
			return &ScheduleError{i, err}
		}
	}
	return nil
}

func (s *Scheduled) validate(c *Config) error {
	if s.At < 0 {
		return fmt.Errorf("the time %d ns is negative", s.At)
	}
	if s.Action == nil {
		return fmt.Errorf("the action at %d ns is missing", s.At)
	}
	return validateAction(c, s.Action)
}

// Validate returns an error unless 0 ≤ Min ≤ Max ≤ MaxSpan.
func (s Range) Validate() error {
	if s.Min < 0 || s.Max < s.Min || s.Max > MaxSpan {
		return fmt.Errorf("%d to %d ns is not a range between 0 and 1 h", s.Min, s.Max)
	}
	return nil
}

// ValidateAction returns an error if an action is not valid in a run with this configuration.
func (c *Config) ValidateAction(a Action) error { return validateAction(c, a) }
