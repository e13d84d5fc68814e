package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Limits of a configuration. Package action defines those that also apply to actions.
const (
	// MaxClients limits the clients that run a workload or a watch. Any number can be manual.
	MaxClients = 1000
	// MaxBatch is the upper limit of Config.Batch, the number of log entries per AppendEntries message.
	MaxBatch = 1024
	// minHeartbeat is the shortest valid heartbeat interval. It keeps heartbeats from swamping a run.
	minHeartbeat = unit.Millisecond
)

// never is the deadline of a timer that is not set. It is later than any moment of a run.
const never = unit.Time(1<<63 - 1)

// Config describes a simulation run: the cluster, network, disks, clients, and faults. Equal Configs produce identical
// runs. The zero value is not valid, so start from [DefaultConfig].
type Config struct {
	// Members is the initial size of the cluster, from 1 to action.MaxMembers. The members are called S1, S2, …
	Members int
	// Seed determines all random choices, such as latencies and election timeouts. Change it to get a different run.
	Seed uint64
	// Choices fixes the outcomes of individual random choices, such as one message's latency. Keys must be unique.
	Choices []random.Choice
	// Benign turns randomness off: every delay is as short as possible, and no message is lost at random. Choices and
	// Choose still apply.
	Benign bool
	// Choose, if set, decides the random choices that Choices does not fix, for example from a fuzzer's input. It
	// returns a value below n for the choice that k identifies, or false to keep the default. It must always return the
	// same value for the same k, even in clones of the simulation.
	Choose func(k random.Key, n uint64) (value uint64, ok bool)
	// OnChoice, if set, is called for each random choice whose value is not 0 (the harmless default). It can be
	// called more than once for the same choice.
	OnChoice func(random.Choice)
	// Options selects the optional parts of Raft. Start from raft.EtcdOptions() or raft.PaperOptions().
	Options raft.Options
	Rules   Rules
	// Bug names the bug that [Config.Inject] has injected, if any, so that a saved run can reproduce it. Setting it
	// yourself is an error. To inject a known bug by name, use simtest.Bug or a scenario's `bug` statement.
	Bug string
	// Batch is the maximum number of entries in one message, from 1 to MaxBatch.
	Batch int
	// RaftLimits sets the other limits of the Raft core.
	RaftLimits RaftLimits
	// Monitor, if set, checks each step of each member, as the fuzzer does. It does not change the run.
	Monitor replica.MonitorFunc
	// Core replaces the members' Raft implementation; nil means package raft. Scenario files can't express it, and a
	// World with another implementation can't be cloned.
	Core   replica.RestoreFunc
	Timing Timing
	Clocks Clocks
	// Network sets the default latency, loss and bandwidth between any two members.
	Network   action.Link
	Disk      Disk
	Snapshots Snapshots
	// Quota limits the store of each member, in bytes. 0 means machine.DefaultQuota.
	Quota int64
	// StepBudget limits a member's work in one step, counted in keys, versions or watchers visited. 0 means
	// [machine.DefaultBudget].
	StepBudget int
	// MaxSteps, if positive, limits the number of simulation steps per second of virtual time in order to detect
	// endless message loops. A run that exceeds the limit ends with a Progress violation.
	MaxSteps int
	// CorruptCheckTime is the interval at which members' stores are compared with the leader's; 0 disables that. A
	// comparison that takes longer than the interval is abandoned, so leave time for two round trips.
	CorruptCheckTime unit.Time
	// Machine is an optional state machine that you provide. The cluster replicates it alongside the store, and clients
	// access it with kv.CommandRequest.
	Machine machine.StateMachine
	// Clients lists the simulated clients.
	Clients []Client
	// Schedule lists the faults and other actions, each with the virtual time at which it happens.
	Schedule []action.Scheduled
	// BeyondModel permits faults that Raft is not designed to survive, such as a disk that silently loses synced
	// data. Violations after such a fault are still reported, but are marked as not indicating a bug.
	BeyondModel bool
	// ContinueAfterViolation keeps the simulation running after a violation, to show the consequences for clients.
	// [World.Violation] still returns the first violation. Exceeding MaxSteps still ends the run.
	ContinueAfterViolation bool
	// SkipInvariants disables each Raft node's internal assertions, so that a run with an injected bug continues
	// until the bug causes real damage, such as data loss. Cluster-wide safety properties are still checked.
	SkipInvariants bool
	// RulesMayPanic reports a panic during a step as a StateIsPossible violation. Set it if Rules contains a bug that
	// can lead to states that neither Raft nor the simulator is prepared for.
	RulesMayPanic bool
}

// Rules holds the safety-critical logic of members and clients, such as whether a write may be retried, as replaceable
// functions. To inject a bug, start with StandardRules and replace one function.
type Rules struct {
	Raft    raft.Rules
	Replica replica.Rules
	Wal     wal.Rules
	Lease   lease.Rules
	Watch   watch.Rules
	Client  ClientRules
	Host    HostRules

	// bug is the name that was passed to Config.Inject. It's kept here so that replacing the rules also removes it.
	bug string
}

// Inject calls breakRules, which should replace one of c.Rules, and sets c.Bug to name.
func (c *Config) Inject(name string, breakRules func(*Config)) {
	breakRules(c)
	c.Bug, c.Rules.bug = name, name
}

// StandardRules returns the correct implementation of every function in Rules, with no bug injected.
func StandardRules() Rules {
	return Rules{
		Raft:    raft.StandardRules(),
		Replica: replica.StandardRules(),
		Wal:     wal.StandardRules(),
		Lease:   lease.StandardRules(),
		Watch:   watch.StandardRules(),
		Client:  ClientRules{mayRetry, mustRead},
		Host:    standardHostRules(),
	}
}

// RaftLimits limits the size of Raft's messages and buffers. [raft.Config] documents the fields, which have the same
// names there. 0 means the default.
type RaftLimits struct {
	MaxMessageBytes, MaxInflight, MaxInflightBytes, MaxUncommittedBytes, MaxKeepEntries int
}

// applyTo sets the limits in c.
// A limit of 0 keeps c's value, except that the simulator has its own default for MaxInflight.
func (l RaftLimits) applyTo(c *raft.Config) {
	c.MaxMessageBytes = cmp.Or(l.MaxMessageBytes, c.MaxMessageBytes)
	c.MaxInflight = cmp.Or(l.MaxInflight, 64)
	c.MaxInflightBytes = cmp.Or(l.MaxInflightBytes, c.MaxInflightBytes)
	c.MaxUncommittedBytes = cmp.Or(l.MaxUncommittedBytes, c.MaxUncommittedBytes)
	c.MaxKeepEntries = cmp.Or(l.MaxKeepEntries, c.MaxKeepEntries)
}

// Timing holds the members' Raft election timeout and heartbeat interval.
type Timing struct {
	// Election is the range from which each randomized election timeout is chosen.
	Election unit.Range
	// Heartbeat is the time between two heartbeats of a leader.
	Heartbeat unit.Time
	// MinTTL is the shortest time to live that members grant a lease, in seconds. If it is not positive, the minimum is
	// 1.5 × Election.Max, rounded up to whole seconds.
	MinTTL kv.TTL
}

// Clocks bounds the offset and drift between the members' simulated clocks.
type Clocks struct {
	// Offset is the maximum initial difference between two clocks.
	Offset unit.Time
	// Drift is the maximum difference between the rates of two clocks, in parts per million. Lease reads rely on it.
	// Each clock gets a random rate between −Drift/2 and +Drift/2.
	Drift int64
}

// Disk holds the latency ranges of each member's simulated disk.
type Disk struct {
	// Write is how long a write to the page cache takes, and Sync is how long an fsync takes.
	Write, Sync unit.Range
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

// defaultBatch is the default of Config.Batch.
const defaultBatch = 64

// DefaultConfig returns the configuration of a cluster with the given number of members, without clients or faults. The
// members use etcd's Raft options, the election timeout of the Raft paper (150 to 300 ms, §9.3), and a heartbeat
// interval of 50 ms. Messages take 1 to 5 ms and arrive in order, and an fsync takes 0.5 to 2 ms.
func DefaultConfig(members int) Config {
	return Config{
		Members: members,
		Options: raft.EtcdOptions(),
		Rules:   StandardRules(),
		Batch:   defaultBatch,
		Timing: Timing{
			Election:  unit.Range{Min: 150 * unit.Millisecond, Max: 300 * unit.Millisecond},
			Heartbeat: 50 * unit.Millisecond,
		},
		Network: action.Link{
			Latency: action.Latency{Min: 1 * unit.Millisecond, Max: 5 * unit.Millisecond},
		},
		Disk: Disk{
			Write: unit.Range{Min: 10 * unit.Microsecond, Max: 50 * unit.Microsecond},
			Sync:  unit.Range{Min: 500 * unit.Microsecond, Max: 2 * unit.Millisecond},
		},
		Snapshots: Snapshots{Every: 1000, Keep: 100, Chunk: 64 << 10},
	}
}

// Validate returns an error that names the first invalid field.
func (c *Config) Validate() error {
	timing, snapshots := &c.Timing, &c.Snapshots
	err := cmp.Or(
		validate.That(c.Bug == "" || c.Bug == c.Rules.bug,
			"setting Config.Bug to %q injects nothing: use simtest.Bug or a scenario's bug line", c.Bug),
		validate.Between("members", c.Members, 1, action.MaxMembers),
		validate.Between("batch", c.Batch, 1, MaxBatch),
		validate.That(minHeartbeat <= timing.Heartbeat && timing.Heartbeat < timing.Election.Min,
			"timing: the heartbeat interval must be at least 1ms and less than the shortest election timeout"),
		validate.Duration("clocks offset", c.Clocks.Offset),
		validate.That(0 <= c.Clocks.Drift && c.Clocks.Drift <= unit.MaxDrift,
			"clocks drift: %d millionths are not between 0 and %d", c.Clocks.Drift, unit.MaxDrift),
		validate.That(snapshots.Every >= 0 && snapshots.Keep >= 0 && snapshots.Chunk >= 1,
			"snapshots: every %d, keep %d, chunk %d: they must be at least 0, 0, and 1",
			snapshots.Every, snapshots.Keep, snapshots.Chunk),
		validate.Duration("corrupt-check-time", c.CorruptCheckTime),
		validate.That(c.Quota >= 0 && c.StepBudget >= 0,
			"quota %d, step-budget %d: neither may be negative", c.Quota, c.StepBudget),
		validate.Field("timing election", timing.Election.Validate()),
		validate.Field("disk write", c.Disk.Write.Validate()),
		validate.Field("disk sync", c.Disk.Sync.Validate()),
	)
	if err != nil {
		return err
	}

	if err := c.Network.Validate(); err != nil {
		return fmt.Errorf("network %w", err)
	}
	if err := c.validateClients(); err != nil {
		return err
	}
	return c.validateSchedule()
}

// ScheduleError reports an invalid action in a schedule.
type ScheduleError struct {
	// Index of the action in Config.Schedule.
	Index int
	Err   error
}

func (e *ScheduleError) Error() string { return "schedule: " + e.Err.Error() }

func (e *ScheduleError) Unwrap() error { return e.Err }

func (c *Config) validateSchedule() error {
	scope := c.Scope()
	for i, s := range c.Schedule {
		if err := s.Validate(scope); err != nil {
			return &ScheduleError{i, err}
		}
	}
	return nil
}

// Scope returns the members, clients and events that actions may refer to in a run of c.
func (c *Config) Scope() action.Scope { return &configScope{config: c} }

// configScope implements action.Scope. It indexes the configuration on demand, so that validating one action
// usually does not depend on the length of the schedule.
type configScope struct {
	config  *Config
	clients map[string]int
	joining []action.Target
}

func (s *configScope) InitialMembers() int { return s.config.Members }

// Joins reports whether a scheduled membership change adds member to the cluster.
func (s *configScope) Joins(member action.Target) bool {
	if s.joining == nil {
		s.joining = append([]action.Target{}, action.NewMembers(s.config.Schedule)...) // not nil, even if empty
	}
	return slices.Contains(s.joining, member)
}

func (s *configScope) HasClient(name string) bool {
	if s.clients == nil {
		s.clients = indexClients(s.config.Clients)
	}
	_, ok := s.clients[name]
	return ok
}

// IsManual reports whether the named client exists and is driven only by scheduled actions.
func (s *configScope) IsManual(name string) bool {
	return s.HasClient(name) && s.config.Clients[s.clients[name]].Manual
}

// EventNames lists the trace events that an action can wait for, such as "becomes-leader".
func (*configScope) EventNames() []string { return trace.EventNames() }
