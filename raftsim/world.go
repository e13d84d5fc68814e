package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/internal/deep"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/tracehash"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// World is a cluster with its network, disks, and clients at one moment of virtual time.
//
//   - To let time pass, use [World.Run], [World.RunUntil], or [World.RunWhile], or [World.Step] for a single event.
//   - To send a request, use [World.Send]. To inject a fault such as [action.Crash], use [World.Do] or
//     [World.Schedule].
//   - To inspect the state, use [World.Now], [World.Leader], [World.Member], [World.Store], and [World.Machine], or
//     [Inspector.Entry] for a log.
//   - To get the results, use [World.Violation], [World.History], [World.Skips], [World.Record], and [World.Hash].
//   - To copy the simulation, use [World.Clone].
//
// [Inspector] and [Driver] provide more for tools built on the simulator.
type World struct {
	config Config
	rng    *random.Source
	now    unit.Time
	// steps counts the events that the simulator has taken from its queue and run.
	steps       int64
	actionsDone int
	queue       queue
	// stepsThisSecond counts the steps in the latest whole second of virtual time that had any.
	second          unit.Time
	stepsThisSecond int
	// actionTimer expires when the next action of Config.Schedule is due.
	actionTimer timer

	hosts []host
	// cluster identifies the current cluster. It starts at 0, and each disaster recovery increments it.
	cluster          int
	clusterCreatedAt unit.Time
	// inheritedIndexes holds, for each disaster recovery, the last log index that the new cluster kept.
	inheritedIndexes []raft.Index
	// backups holds the saved snapshots by name.
	backups cow.Map[string, *backup]

	network  network.Network
	operator operator
	// triggers lists every action that was set to run after some trace event, including those that have already run.
	triggers []trigger
	// firstArmed is an index in triggers before which all are disarmed.
	firstArmed int
	// triggeringSender is the sender of the trigger whose action is being executed, and otherwise "".
	triggeringSender string
	clients          []client
	// clientIndexes maps the name of each client to its index in clients and config.Clients.
	clientIndexes map[string]int
	record        record.Log
	safety        safety.Checker
	responses     responseCheck
	settle        settleCheck
	probesSent    uint64
	// drainAt is when the workloads stop, or 0 for never; see action.Settle.DrainAfter.
	drainAt unit.Time
	// lastStepped is the member whose replica ran last. A panic in the user's state machine is attributed to it.
	lastStepped raft.ID
	excuses     []Excuse
	corruptions []corruption
	skips       []Skip
	// running is the action that is being executed. statements counts the entries of the schedule that have been due,
	// including those that Driver.ForgetActions has removed.
	running    origin
	statements int

	// ownsSchedule is set if no clone of this World shares config.Schedule, so that it can be modified in place.
	ownsSchedule bool
	// ownsClients is the same for config.Clients and clientIndexes.
	ownsClients bool
	// lastSnapshot is the most recently saved snapshot file, kept so that identical snapshots share memory.
	lastSnapshot string
	events       []trace.Event
	hash         mix.Hash
	violation    *trace.Violation
	// halted is set if the run can't continue, even with Config.ContinueAfterViolation.
	halted bool
	// derive is an optional callback that updates w.derived, a caller-defined value, after each simulation step.
	derive  func(*World, any) any
	derived any
}

// New returns a simulation at time 0, in which nothing has happened yet. It returns an error if c is not valid; see
// [Config.Validate].
func New(c Config) (*World, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("raftsim: %w", err)
	}

	rng := random.New(random.Options{
		Pinned: c.Choices, Override: c.Choose, Benign: c.Benign, Seed: c.Seed, OnChoice: c.OnChoice,
	})
	w := &World{
		config:        c,
		rng:           rng,
		network:       network.New(rng, c.Network),
		record:        record.NewLog(),
		safety:        safety.New(c.Members),
		backups:       cow.NewMap[string, *backup](cmp.Less[string]),
		actionTimer:   stoppedTimer,
		clientIndexes: indexClients(c.Clients),
	}

	// Responsiveness is not checked if the configuration alone can lose or hold up a request.
	w.responses.disabled = c.Network.Drop > 0 || c.Network.PacketLoss > 0 || c.Network.Bandwidth > 0 ||
		c.RaftLimits.MaxUncommittedBytes > 0 // the leader may drop forwarded proposals

	for i := range c.Members {
		w.addHost(raft.ID(i + 1))
		w.queue.add(0, scheduledEvent{kind: doStart, member: raft.ID(i + 1)})
	}
	w.Driver().Reschedule(deep.Copy(c.Schedule))
	for i := range c.Clients {
		w.clients = append(w.clients, w.newClient(i))
	}

	// Report now what only a replica validates, rather than as a failed start.
	if _, _, err := replica.Open(w.replicaConfig(w.host(1)), replica.DiskContents{}); err != nil {
		return nil, fmt.Errorf("raftsim: %w", err)
	}
	return w, nil
}

// Now returns the current virtual time.
func (w *World) Now() unit.Time { return w.now }

// Steps returns the number of steps so far. Each step runs one scheduled event.
func (w *World) Steps() int64 { return w.steps }

// Hash returns a hash of all trace events so far, for checking that two runs are identical.
func (w *World) Hash() uint64 { return w.hash.Sum() }

// Config returns the configuration that reproduces this run, including actions added by World.Do or World.Schedule.
func (w *World) Config() Config {
	c := w.config
	c.Schedule, c.Clients = slices.Clip(c.Schedule), slices.Clip(c.Clients) // Do and AddClient can append to them
	return c
}

// Violation returns the first violation of a property, or nil if there was none.
func (w *World) Violation() *trace.Violation { return w.violation }

// Events returns the trace events that the last Step emitted. The slice is valid until the next Step.
func (w *World) Events() []trace.Event { return w.events }

// NextStepTime returns the time of the next event, or false if there is none or the run has ended with a violation.
func (w *World) NextStepTime() (unit.Time, bool) {
	if w.HasEnded() {
		return 0, false
	}
	return w.queue.nextTime()
}

// HasStepBy reports whether the next event is due at or before time t.
func (w *World) HasStepBy(t unit.Time) bool {
	next, ok := w.NextStepTime()
	return ok && next <= t
}

// HasEnded reports whether a violation has ended the run.
func (w *World) HasEnded() bool {
	return w.halted || (w.violation != nil && !w.config.ContinueAfterViolation)
}

// RunUntil runs all events up to and including time t and advances the clock to t.
func (w *World) RunUntil(t unit.Time) {
	for w.HasStepBy(t) {
		w.Step()
	}

	if !w.HasEnded() {
		w.now = max(w.now, t)
	}
}

// Step runs the next event, if there is one.
func (w *World) Step() {
	w.events = w.events[:0]
	if _, ok := w.NextStepTime(); !ok {
		return
	}

	at, x := w.queue.pop()
	w.now = at
	if at/unit.Second != w.second {
		w.second = at / unit.Second
		w.stepsThisSecond = 0
	}
	w.steps++

	if w.config.Machine != nil || w.config.RulesMayPanic {
		defer w.recoverUserPanic()
	}
	w.handleEvent(x)

	w.stepsThisSecond++
	if w.config.MaxSteps > 0 && w.stepsThisSecond > w.config.MaxSteps {
		w.halted = true
		w.violate(property.Progress, nil, "one simulated second takes more than %d steps", w.config.MaxSteps)
	}
	w.checkResponses()
	w.skipEarlyTimers()
	if w.derive != nil {
		w.derived = w.derive(w, w.derived)
	}
}

// handleEvent dispatches x, which was just popped from the event queue, to the handler for x.kind.
func (w *World) handleEvent(x scheduledEvent) {
	switch x.kind {
	case doAction:
		w.runNextAction()
	case doTrigger:
		if t := &w.triggers[x.number]; !t.canceled {
			w.triggeringSender = t.sender
			w.runAction(t.Action, t.origin.statement, 0)
			w.triggeringSender = ""
		}
	case doStart:
		w.startMember(w.host(x.member))
	case doMemberTimer:
		w.fireMemberTimer(w.host(x.member))
	case doDeliver:
		w.deliverMessage(x)
	case doLogSynced:
		w.onLogSynced(x)
	case doSnapshotSaved:
		w.onSnapshotSaved(x)
	case doSnapshotReceived:
		w.onSnapshotReceived(x)
	case doFlap:
		w.toggleFlap(x.number)
	case doOperatorStep:
		w.stepOperator()
	case doSettleCheck:
		w.settle.poll(w, x.number)
	case doProbe:
		w.settle.probeIfDue(w, w.host(x.member))
	case doConnect:
		w.connectRemovedMember(x)
	case doRequest:
		w.deliverRequest(x)
	case doWatchCreate, doWatchCredit, doWatchProgress, doWatchClose:
		w.deliverToStream(x)
	default:
		w.handleClientEvent(x)
	}
}

// emit timestamps e, adds it to the trace and the run's hash, and fires any action.When that waits for it.
func (w *World) emit(e trace.Event) {
	e.Time = w.now
	if e.Kind.AffectsHash() {
		tracehash.Event(&w.hash, &e)
	}
	w.events = append(w.events, e)
	if len(w.triggers) > 0 {
		w.fireTriggers(&w.events[len(w.events)-1])
	}
}

// Clone returns an independent copy of the simulation. It returns nil if Config.Core is set, because a custom Raft
// implementation can't be cloned.
func (w *World) Clone() *World {
	if w.config.Core != nil {
		return nil
	}

	// Both worlds now share the schedule and the clients' configuration, and must copy them before a change.
	w.ownsSchedule, w.ownsClients = false, false
	c := *w

	c.queue = w.queue.clone()
	c.network = w.network.Clone()
	c.operator = w.operator.clone()
	c.backups = w.backups.Clone()
	c.triggers = slices.Clone(w.triggers)
	c.skips = slices.Clip(w.skips)
	c.hosts = slices.Clone(w.hosts)
	for i := range c.hosts {
		c.hosts[i] = w.hosts[i].clone()
	}
	c.clients = slices.Clone(w.clients)
	for i := range c.clients {
		c.clients[i] = w.clients[i].clone()
	}

	c.record = w.record.Clone()
	c.safety = w.safety.Clone()
	c.responses.pending = slices.Clone(w.responses.pending)
	c.events = nil
	return &c
}

// host returns the simulated machine of member id.
func (w *World) host(id raft.ID) *host { return &w.hosts[id-1] }

// Leader returns the running leader with the highest term, or 0 if there is none. The result can be an isolated member
// that still considers itself the leader.
func (w *World) Leader() raft.ID {
	var leader raft.ID
	var term raft.Term
	for i := range w.hosts {
		h := &w.hosts[i]
		if h.replica == nil || h.paused || w.isAbandoned(h) {
			continue
		}
		if n := h.replica.Node(); n.Role() == raft.Leader && n.Term() > term {
			leader = h.id
			term = n.Term()
		}
	}
	return leader
}

// Replica returns a member's replica, or nil if the member is down. The caller must not change it.
func (w *World) Replica(id raft.ID) *replica.Replica { return w.host(id).replica }

// Store returns the store of a member, or nil if it is down. The caller must not change it.
func (w *World) Store(id raft.ID) *mvcc.Store {
	if r := w.host(id).replica; r != nil {
		return r.Store()
	}
	return nil
}

// CommittedStore returns the store of the member that has applied the most entries. It is empty
// if all members are down.
func (w *World) CommittedStore() *mvcc.Store {
	best := mvcc.New()
	applied := raft.Index(0)
	for i := range w.hosts {
		if r := w.hosts[i].replica; r != nil && r.Applied() > applied && !w.isAbandoned(&w.hosts[i]) {
			best = r.Store()
			applied = r.Applied()
		}
	}
	return best
}

// History returns a copy of all client operations so far. One that has no response yet has the outcome Unknown.
func (w *World) History() linearize.History {
	history := w.record.HistoryUntil(w.record.LogicalTime())
	for i, op := range history {
		history[i].Request, history[i].Response = deep.Copy(op.Request), deep.Copy(op.Response)
	}
	return history
}

// Record returns the record of what clients have observed and members have applied. The caller must not change it.
func (w *World) Record() *record.Log { return &w.record }
