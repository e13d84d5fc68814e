package raftsim

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/clock"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// HostRules holds the safety-critical decisions of the server process that runs a replica, such as how it handles a
// disk error. A test can replace one function to inject a bug.
type HostRules struct {
	// TrustsDisk reports whether a member keeps running after an fsync returned err. The standard rule stops on any
	// error: a failed fsync can lose data even though the page cache still has it and the next fsync succeeds.
	TrustsDisk func(err error) bool
	// RestoresVote reports whether a member that starts reads its vote from its disk (Figure 2, persistent state).
	RestoresVote func() bool
	// ConfirmsReads reports whether a linearizable read goes through Raft (§8). Otherwise any member serves it from
	// its own store.
	ConfirmsReads func() bool
}

func standardHostRules() HostRules {
	always := func() bool { return true }
	succeeded := func(err error) bool { return err == nil }
	return HostRules{TrustsDisk: succeeded, RestoresVote: always, ConfirmsReads: always}
}

// restoreWithoutVote is the replica.RestoreFunc of a member that keeps its vote only in memory.
func restoreWithoutVote(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
	base.Vote = 0
	tail = slices.Clone(tail)
	for k, record := range tail {
		if saved, ok := record.(raft.TermVote); ok {
			tail[k] = raft.TermVote{Term: saved.Term}
		}
	}
	return raft.Restore(c, base, tail, i)
}

// host is the simulated machine of one member: its disk, its clock and, while the member is up, its replica.
type host struct {
	id raft.ID
	// cluster identifies the member's cluster: 0 for the original, n for the one created by the nth disaster recovery.
	cluster int
	// absent reports that the member does not exist yet.
	absent bool
	// replica is nil while the member is down.
	replica *replica.Replica
	storage storage.Storage
	clock   clock.Clock
	// mustRun is set from the end of the member's faults until its next stop, even if it fails to start.
	mustRun bool
	// hasClockFault is set from a change of the clock until its repair.
	hasClockFault bool
	probe         probe
	// paused reports that the process is suspended. Its events wait in inbox.
	paused bool
	// stalled is set while a slow WAL fsync blocks the member from handling messages and timers.
	stalled bool
	// isLongStall is set if the latest such fsync takes at least an election timeout.
	isLongStall bool
	inbox       []scheduledEvent
	// syncEnd is when the latest WAL fsync that holds back outputs ends, and syncStep is the step that began it.
	syncEnd  unit.Time
	syncStep int64
	// fatalErr is the reason why the member can never start again, or nil.
	fatalErr error
	// removedAt is the index of the entry that removed the member from the cluster, or 0.
	removedAt raft.Index
	// offlineCore is the Raft node as recovered from a stopped member's disk, or nil if recovery fails.
	offlineCore replica.Core
	// incarnation is the number of times that the member's process has started.
	incarnation int
	// startedAt is when the member's process last started.
	startedAt unit.Time
	// timer wakes the replica for its next timeout, such as an election or heartbeat timeout.
	timer timer
	// role and term are the member's most recently traced role and term, kept to detect changes.
	role raft.Role
	term raft.Term
	// transferTo is the target of the action.Transfer that the member is working on, or 0.
	transferTo raft.ID
	// wakeAt is the deadline of the replica's next timeout, on the member's own clock.
	wakeAt time.Duration
	// slowDisk is the fault that slows down the disk, if any.
	slowDisk action.SlowDisk
	// diskFault is the last action that may have destroyed data, and syncFault the last one that was aimed at a sync.
	diskFault, syncFault origin
	// logSyncs counts the WAL syncs since the member last started, so that each gets its own random latency.
	logSyncs uint64
	// syncingIndex is where the log ended when the latest WAL sync began. syncedIndex is the same for the latest one
	// that has finished, or for the member's start.
	syncingIndex, syncedIndex raft.Index
	// damageChoices counts the random file offsets drawn for injected disk corruption. The count seeds the next draw.
	damageChoices uint64
}

func (h *host) clone() host {
	c := *h
	c.storage = h.storage.Clone()
	c.inbox = slices.Clone(h.inbox)
	if h.replica != nil {
		c.replica = h.replica.Clone()
	}
	return c
}

// isResponsive reports whether the member is up, not paused, and not blocked on a slow fsync.
func (h *host) isResponsive() bool { return h.replica != nil && !h.paused && !h.stalled }

// unresponsiveCause returns why the member is not responsive, or NoCause if it is.
func (h *host) unresponsiveCause() trace.Cause {
	switch {
	case h.replica == nil:
		return trace.CauseDown
	case h.paused:
		return trace.CausePaused
	case h.stalled:
		return trace.CauseDiskStalled
	}
	return trace.NoCause
}

// postponeIfSuspended queues x for later if the member is paused or blocked on a sync, and reports whether it did.
func (h *host) postponeIfSuspended(x scheduledEvent) bool {
	if !h.paused && !h.stalled {
		return false
	}
	h.inbox = append(h.inbox, x)
	return true
}

// addHost creates the simulated machine of member id, with a random clock offset and drift, but does not start it.
func (w *World) addHost(id raft.ID) {
	// Hosts are indexed by ID, so any skipped IDs get absent placeholders.
	for len(w.hosts) < int(id) {
		w.network.AddMember()
		w.hosts = append(w.hosts, host{id: raft.ID(len(w.hosts) + 1), absent: true, timer: stoppedTimer})
	}
	w.safety.AddMember(id)

	h := w.host(id)
	h.absent = false
	h.cluster = w.cluster

	k := random.Key{Purpose: random.ClockOffset, From: uint16(id)}
	offset := unit.Time(w.rng.Choose(k, uint64(w.config.Clocks.Offset)+1))
	k.Purpose = random.ClockRate
	drift := w.config.Clocks.Drift
	rate := int64(w.rng.Choose(k, uint64(drift)+1)) - drift/2
	if w.config.Benign {
		// Benign makes every random choice 0, which here would select the slowest clock.
		rate = 0
	}
	h.clock = clock.New(offset, rate)
}

// replicaConfig derives the replica.Config of member h from the run's Config.
func (w *World) replicaConfig(h *host) replica.Config {
	c := &w.config
	var members raft.Configuration
	for i := range c.Members {
		members.Voters = append(members.Voters, raft.ID(i+1))
	}

	core := raft.DefaultConfig(h.id)
	core.Options = c.Options
	core.Rules = c.Rules.Raft
	core.CheckInvariants = !c.SkipInvariants
	core.ElectionTimeout = w.rng.ElectionTimeout(c.Timing.Election)
	core.MinElectionTimeout = time.Duration(c.Timing.Election.Min)
	core.HeartbeatInterval = time.Duration(c.Timing.Heartbeat)
	core.MaxEntries = c.Batch
	c.RaftLimits.applyTo(&core)
	core.KeepEntries = c.Snapshots.Keep
	core.MaxChunk = c.Snapshots.Chunk
	core.ClockDrift = c.Clocks.Drift

	state := machine.DefaultConfig(uint64(h.id))
	state.Quota = c.Quota
	state.Budget = c.StepBudget
	if c.StepBudget > 0 && c.StepBudget < machine.DefaultBudget { // so that watchers lag and their events are evicted
		state.Watch.Buffer = c.StepBudget * (watch.DefaultBuffer / machine.DefaultBudget)
		state.Watch.TotalBuffer = 2 * state.Watch.Buffer
	}
	state.Lease.MinTTL = cmp.Or(max(0, c.Timing.MinTTL), lease.MinTTL(time.Duration(c.Timing.Election.Max)))
	state.Lease.Rules = c.Rules.Lease
	state.Watch.Rules = c.Rules.Watch
	state.User = wrapUserMachine(c.Machine)

	restore := c.Core
	if !c.Rules.Host.RestoresVote() {
		restore = restoreWithoutVote
	}

	return replica.Config{
		Raft: core, Core: restore, Members: members, FirstStart: !w.safety.HasSynced(h.id), Machine: state,
		Wal: c.Rules.Wal, Rules: c.Rules.Replica, SnapshotEvery: c.Snapshots.Every,
		CorruptCheckTime: time.Duration(c.CorruptCheckTime), DeferReads: true, Monitor: c.Monitor,
	}
}

// startMember recovers member h from its disk and starts it. It does nothing if h is already up.
func (w *World) startMember(h *host) {
	if h.absent || h.replica != nil {
		return
	}

	r, report, err := w.openReplica(h)
	if !h.storage.HadFault() && !errors.Is(err, storage.ErrWrongRecovery) { // failStart reports that
		w.reportViolation(safety.CheckCleanRecovery(h.id, &report, err))
	}
	if err != nil {
		w.failStart(h, err)
		return
	}

	w.discardQueuedData() // it was sent while h was down
	h.storage.OpenLog(report.Torn, report.End)
	h.incarnation++
	h.startedAt = w.now
	h.replica = r
	h.offlineCore = nil
	h.paused = false
	h.syncedIndex = r.Node().Last().Index
	h.role = raft.Follower
	h.term = r.Node().Term()
	w.emit(trace.Event{
		Kind: trace.MemberStarted, Member: h.id, Term: h.term, Index: r.Node().Last().Index, N: uint64(h.incarnation),
	})

	lostData := report.Loss != nil || report.SnapshotErr != nil
	if lostData {
		w.emit(trace.Event{
			Kind:   trace.DataLossDetected,
			Member: h.id,
			Term:   report.Lost.Term,
			Index:  report.Lost.Index,
			Err:    report.SnapshotErr,
		})
	}

	w.reportViolation(w.safety.Started(h.id, r.Node(), lostData))
	w.stepMember(h, replica.Wake{})

	// If h was removed from the cluster, it learns that by connecting to its peers.
	w.connectLater(h)
}

// failStart traces that recovery of member h failed with err, and marks h as permanently dead if err is fatal.
func (w *World) failStart(h *host, err error) {
	if isFatal(err) {
		h.fatalErr = err
	}
	w.emit(trace.Event{Kind: trace.StartFailed, Member: h.id, Err: err})
	if errors.Is(err, storage.ErrWrongRecovery) {
		w.violate(property.SyncedIsKept, []raft.ID{h.id}, "%s restarts, and %v", raft.Name(h.id), err)
	}
}

// crashMember simulates a power failure of member h. If torn is set, unsynced sectors may be partially written.
func (w *World) crashMember(h *host, torn bool) {
	w.emit(trace.Event{Kind: trace.MemberCrashed, Member: h.id, Term: h.term, N: uint64(h.incarnation)})
	w.powerLoss(h, torn)
	w.stopMember(h)
}

// stopMember ends a member's process without changing its disk.
func (w *World) stopMember(h *host) {
	h.replica = nil
	h.mustRun = false
	h.inbox = nil
	h.paused, h.stalled = false, false
	h.timer.deadline = never
	h.logSyncs = 0
	h.syncEnd = 0
	h.transferTo = 0
	h.wakeAt = raft.Never
	w.safety.Stopped(h.id)
	h.storage.Close()

	h.offlineCore = w.readOfflineCore(h)
	w.breakConnections(h.id)
	w.breakStreams(h.id)
	w.discardQueuedData()
}

// fireMemberTimer wakes h's replica because its next timeout, such as an election or heartbeat timeout, is due.
func (w *World) fireMemberTimer(h *host) {
	h.timer = stoppedTimer
	w.emit(trace.Event{Kind: trace.TimerFired, Member: h.id})
	w.stepMember(h, replica.Wake{})
}

// resumeMember continues member h after a pause or a blocking sync. Its postponed events run now, in order.
func (w *World) resumeMember(h *host) {
	h.paused = false
	for _, x := range h.inbox {
		w.queue.add(w.now, x)
	}
	h.inbox = nil
	w.armMemberTimer(h)
}

// armMemberTimer schedules a wake-up for the next timeout of h's replica, unless h is down or suspended.
func (w *World) armMemberTimer(h *host) {
	if h.isResponsive() {
		w.setTimer(&h.timer, h.clock.TimeOfReading(h.wakeAt, w.now), scheduledEvent{kind: doMemberTimer, member: h.id})
	}
}

// stepMember feeds input to h's replica, performs the resulting disk writes, sends and replies, and checks safety.
func (w *World) stepMember(h *host, input replica.Input) {
	w.lastStepped = h.id
	e := h.replica.Step(h.clock.Read(w.now), input)
	w.persist(h, e)
	if h.replica == nil {
		return // the disk has failed
	}

	w.traceRoleChange(h)
	w.traceTransferEnd(h)
	if s := e.Installed; s != nil {
		w.emit(trace.Event{
			Kind: trace.SnapshotInstalled, Member: h.id, Term: s.Last.Term, Index: s.Last.Index, N: s.Size,
		})
		w.responses.excusePending()
		w.inheritCorruptions(h.id)
		w.reportViolation(w.safety.SnapshotInstalled(h.id, s.Last.Index))
	}
	w.checkDurable(h)
	w.reportViolation(w.safety.LogChanged(h.id, h.replica.Node(), e.Appended))

	unreadable := false
	// Copy this now: the nested step below reuses e.
	removed := e.Removed
	for i := range e.Sends {
		if !w.sendEnvelope(h, &e.Sends[i]) {
			unreadable = true
		}
	}
	for i := range e.Applied {
		w.traceApplied(h, &e.Applied[i])
	}
	for i := range e.Replies {
		w.sendReply(h.id, e.Replies[i])
	}
	w.sendWatchResponses(h, e.WatchResponses)

	h.wakeAt = e.Wake
	w.armMemberTimer(h)

	w.reportViolation(w.safety.AdvanceCommit(h.id, h.replica.Node(), w.now))
	if e.Violation != nil {
		w.violate(e.Violation.Name, []raft.ID{h.id}, "%v", e.Violation)
	}

	if unreadable && !w.HasEnded() {
		w.emit(trace.Event{Kind: trace.SnapshotDamaged, Member: h.id})
		w.stepMember(h, replica.SnapshotUnreadable{})
	}
	if removed {
		w.reportViolation(w.safety.StopsAsRemoved(h.id))
		w.stopRemovedMember(h, 0)
	}
}

// sendEnvelope sends Raft message s from member h. For a snapshot chunk, it first reads the chunk from h's disk, and
// returns false if that read fails.
func (w *World) sendEnvelope(h *host, s *replica.Envelope) bool {
	if chunk, ok := s.Message.(*raft.InstallSnapshot); ok {
		data, ok := h.storage.ReadChunk(chunk)
		if !ok {
			return false
		}
		s.Message = replica.WithData(chunk, data)
	}
	w.safety.Sent(h.id, s.To, s.Message)
	if s.IsHeartbeat {
		w.sendHeartbeat(h.id, s.To, s.Message)
	} else {
		w.sendMessage(h.id, s.To, s.Message)
	}
	return true
}

// traceRoleChange emits RoleChanged and runs the election safety checks, if member h's role or term has changed.
func (w *World) traceRoleChange(h *host) {
	n := h.replica.Node()
	if n.Role() == h.role && n.Term() == h.term {
		return
	}

	before := h.role
	termBefore := h.term
	w.reportViolation(w.safety.RoleChanged(h.id, n.Role(), n.Term()))
	h.role = n.Role()
	h.term = n.Term()
	w.responses.excusePending()

	e := trace.Event{
		Kind: trace.RoleChanged, Member: h.id, Term: h.term, Role: h.role, Before: before, Index: n.Last().Index,
	}
	if h.role == raft.Leader && !w.config.Options.NoOp {
		// Without a no-op entry, this many entries stay uncommitted until the next proposal.
		e.N = uint64(n.Last().Index - n.Commit())
	}
	if h.role == raft.Follower && before != raft.Follower {
		e.Reason = w.whyFollower(n.State(), before == raft.Leader, termBefore)
	}
	w.emit(e)

	switch {
	case h.role == raft.Candidate:
		w.settle.candidacies++
	case h.role != raft.Leader:
	case w.isAbandoned(h):
		w.reportSplitBrain(h)
	default:
		w.reportViolation(w.safety.Elected(h.id))
	}
}

// whyFollower returns the trace.Event.Reason for a leader or candidate of termBefore that is now in state s.
func (w *World) whyFollower(s raft.State, wasLeader bool, termBefore raft.Term) string {
	switch {
	case s.Leader != 0 && !wasLeader:
		return ""
	case s.Leader != 0:
		return "it has heard from the leader " + raft.Name(s.Leader)
	case s.Term > termBefore:
		return "it has learned of this newer term"
	case !wasLeader && s.Vote != 0 && s.Vote != s.ID:
		return "it has voted for " + raft.Name(s.Vote)
	case !wasLeader:
		return "it still has no leader"
	case !s.Members.IsVoter(s.ID) && s.MembersAt <= s.Commit:
		return "it is no longer a voter"
	case w.config.Options.CheckQuorum:
		return "it has not heard from a majority for an election timeout"
	}
	return ""
}

// traceApplied emits EntryApplied for entry a on member h, and checks that a agrees with what other members applied.
func (w *World) traceApplied(h *host, a *replica.AppliedEntry) {
	a.Response, a.Err = finishReads(a.Response, a.Err)
	first := a.Position.Index > w.safety.AppliedIndex() && !w.isAbandoned(h)
	w.emit(trace.Event{
		Kind: trace.EntryApplied, Member: h.id, Term: a.Position.Term, Index: a.Position.Index,
		N: a.Ticket, Request: a.Request, Response: a.Response, Err: a.Err, Caller: callerOrNil(a.Caller), First: first,
	})

	w.noteDivergence(h.id, a.Request)
	if v := w.safety.Applied(h.id, a); v != nil {
		// Prefer the more specific description that exists for a command of the user's state machine.
		v.Detail = cmp.Or(w.describeResultMismatch(h, a), v.Detail)
		w.reportViolation(v)
	}
	if first {
		w.recordFirstApply(h, a)
	}
}

// recordFirstApply records entry a, with any membership change or alarm, when h is the first member to apply it.
func (w *World) recordFirstApply(h *host, a *replica.AppliedEntry) {
	w.record.Apply(a, OpOfTicket(a.Ticket), w.now, w.steps)

	term := a.Position.Term
	index := a.Position.Index
	if a.Members != nil {
		w.markRemoved(w.safety.Config(), a)
		w.emit(trace.Event{Kind: trace.MembersChanged, Member: h.id, Term: term, Index: index, Members: a.Members})
		w.reportViolation(w.safety.ConfigCommitted(h.id, a.Members))
	}
	if r, ok := a.Request.(kv.AlarmRequest); ok && r.Action == kv.RaiseAlarm && a.Err == nil {
		w.emit(trace.Event{Kind: trace.AlarmRaised, Member: raft.ID(r.Member), Term: term, Index: index, Request: r})
		if r.Alarm == kv.Corrupt { // no lease can be revoked now, and the keep-alive of an expired one waits for that
			w.responses.disable()
			w.reportViolation(w.safety.CorruptionReported(raft.ID(r.Member), OpOfTicket(a.Ticket) >= 0))
		}
	}
}
