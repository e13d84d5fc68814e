package session

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// consoleClient is the name of the client that sends the user's requests.
const consoleClient = "you"

// Bounds of the lists in tracks. The newest elements are sent.
const (
	maxRoleSpans  = 1000
	maxFaultSpans = 300
	maxTrackOps   = 500
)

// runIndex organizes the landmarks of a branch, up to its head, into spans of roles and faults, operations, and trace
// lines. It grows as more of the branch is simulated.
type runIndex struct {
	// numLandmarks is the number of processed landmarks.
	numLandmarks int
	roles        []protocol.RoleSpan
	faults       []protocol.FaultSpan
	ops          cow.Vector[indexedOp]
	// lines are the landmarks that the trace can show: responses to clients in lines[0], all others in lines[1].
	lines [2]cow.Vector[int32]
	// lineCache holds formatted trace lines by landmark.
	lineCache map[int32]protocol.TraceLine
	// console contains the indexes in ops of the user's own operations.
	console []int
	// clients are the names of all clients. manualClients are those without a workload.
	clients, manualClients []string
	// watchDeliveries lists, for each client, the landmarks at which it received watch events.
	watchDeliveries map[string][]int32
	// For each member, roleSpan is the 1-based index of its open span in roles, and downSpan and pauseSpan are those
	// in faults. 0 means that no span is open.
	roleSpan, downSpan, pauseSpan []int
	// partitions are the partitions in effect. flapSpans maps each flap action to its open span, like downSpan.
	partitions []activePartition
	flapSpans  map[string]int
	// numEffects is the number of processed effects of operations.
	numEffects int
	// cachedOps holds formatted operations by index, in their state at the head.
	cachedOps map[int]protocol.Op
	// safetyViolationAt is the time at which a safety property of the cluster was violated, or −1.
	safetyViolationAt unit.Time
}

// indexedOp locates an operation: called and ended are the 1-based indexes of its landmarks, and effect and revision
// say when it was applied. Zero means "not yet".
type indexedOp struct {
	called, ended int32
	effect        int64
	revision      int64
	// effectEvent is the number of the event in which the operation took effect.
	effectEvent int64
}

// activePartition is a partition that has not healed completely. fault is the index of its span.
type activePartition struct {
	fault int
	pairs []memberPair
}

// memberPair is a pair of separated members, the lower one first.
type memberPair struct{ a, b action.Target }

// playhead pairs a world with the branch that it belongs to. Operations have the same indexes in all branches but
// different effects, so a world must never update another branch's runIndex.
type playhead struct {
	branch timeline.BranchID
	world  *raftsim.World
}

// playhead returns the playhead of the timeline.
func (s *Session) playhead() playhead { return playhead{s.timeline.Branch(), s.timeline.World()} }

// updateIndex brings the runIndex of a playhead's branch up to date, and returns it.
func (s *Session) updateIndex(at playhead) *runIndex {
	p := s.branches[at.branch]
	marks := s.timeline.NumLandmarksOf(at.branch)
	if p.index == nil || p.index.numLandmarks > marks {
		p.index = newRunIndex()
	}
	h := p.index
	h.addClients(at.world)
	for ; h.numLandmarks < marks; h.numLandmarks++ {
		mark := s.timeline.LandmarkOf(at.branch, h.numLandmarks)
		h.addLandmark(&mark)
	}
	h.addEffects(at.world)
	return h
}

func newRunIndex() *runIndex {
	h := &runIndex{flapSpans: map[string]int{}, cachedOps: map[int]protocol.Op{}, lineCache: map[int32]protocol.TraceLine{}, watchDeliveries: map[string][]int32{}, safetyViolationAt: -1}
	h.roleSpan, h.downSpan, h.pauseSpan = make([]int, action.MaxIDs+1), make([]int, action.MaxIDs+1), make([]int, action.MaxIDs+1)
	return h
}

// addClients adds the clients that have joined since the last call.
func (h *runIndex) addClients(w *raftsim.World) {
	config := w.Config()
	for _, c := range config.Clients[len(h.clients):] {
		h.clients = append(h.clients, c.Name)
		if c.Manual {
			h.manualClients = append(h.manualClients, c.Name)
		}
	}
}

// addEffects records the operations that have been applied since the last call.
func (h *runIndex) addEffects(w *raftsim.World) {
	for ; h.numEffects < w.Record().NumEffects(); h.numEffects++ {
		i := w.Record().OpOfEffect(h.numEffects)
		e, x := w.Op(i).Effect, h.ops.At(i)
		x.effect, x.revision, x.effectEvent = int64(e.At), int64(e.Revision), e.Step
		h.ops.Set(i, x)
		delete(h.cachedOps, i)
	}
}

// afterAllEvents is greater than the number of any event.
const afterAllEvents = 1 << 62

// opAt returns operation i in its state after the given number of events.
func (s *Session) opAt(id timeline.BranchID, h *runIndex, i int, count int64) protocol.Op {
	x := h.ops.At(i)
	o, ok := h.cachedOps[i]
	if ok && count == afterAllEvents {
		return o
	}
	called := s.timeline.LandmarkOf(id, int(x.called-1))
	if !ok {
		o = protocol.Op{
			ID: i, Client: called.Client, Member: int(called.Member), Call: int64(called.Time), Request: Request(called.Request),
			Outcome: protocol.OpPending, Serializable: IsSerializable(called.Request), Effect: x.effect, Revision: x.revision,
		}
		if slices.Contains(h.manualClients, called.Client) {
			o.Command = TxnCommand(called.Request)
		}
		if x.ended > 0 {
			end := s.timeline.LandmarkOf(id, int(x.ended-1))
			o.Member, o.Return = int(end.Member), int64(end.Time)
			o.Outcome, o.Response = EventResult(&end.Event)
		}
		h.cachedOps[i] = o
		h.evictCachedOps(i)
	}
	if x.effectEvent > count {
		o.Effect, o.Revision = 0, 0
	}
	if x.ended > 0 && s.timeline.LandmarkOf(id, int(x.ended-1)).Count > count {
		o.Member, o.Return, o.Outcome, o.Response = int(called.Member), 0, protocol.OpPending, ""
	}
	return o
}

// evictCachedOps limits the number of operations in cachedOps, so that they do not grow with the run.
func (h *runIndex) evictCachedOps(newest int) {
	if len(h.cachedOps) <= 4*maxTrackOps {
		return
	}
	for i := range h.cachedOps {
		if i < newest-2*maxTrackOps {
			delete(h.cachedOps, i)
		}
	}
	if len(h.cachedOps) > 4*maxTrackOps {
		clear(h.cachedOps)
	}
}

// Tracks returns the complete tracks of a branch.
func (s *Session) Tracks(id timeline.BranchID, h *runIndex) *protocol.Tracks {
	roles, faults, ops := s.countUntil(id, h, s.options.Until)
	out := &protocol.Tracks{
		Roles: cloneTail(h.roles[:roles], maxRoleSpans), Faults: cloneTail(h.faults[:faults], maxFaultSpans), Ops: []protocol.Op{}, Clients: h.clients,
		Marks: Marks(s.branches[id].scenario), Violation: s.violation(s.branches[id]),
	}
	for i := max(0, ops-maxTrackOps); i < ops; i++ {
		out.Ops = append(out.Ops, s.opAt(id, h, i, afterAllEvents))
	}
	return out
}

// cloneTail returns a copy of the last n elements of a list.
func cloneTail[T any](list []T, n int) []T { return slices.Clone(list[max(0, len(list)-n):]) }

func (h *runIndex) addLandmark(m *timeline.Landmark) {
	switch m.Kind {
	case trace.OpInvoked:
	case trace.OpCompleted, trace.OpRefused:
		h.lines[0].Append(int32(h.numLandmarks))
	case trace.WatchDelivered:
		switch {
		case len(m.WatchResponse.Events) > 0:
			h.lines[0].Append(int32(h.numLandmarks))
			h.watchDeliveries[m.Client] = append(h.watchDeliveries[m.Client], int32(h.numLandmarks))
		case m.WatchResponse.Reason != "":
			h.lines[1].Append(int32(h.numLandmarks))
		}
	default:
		h.lines[1].Append(int32(h.numLandmarks))
	}
	switch m.Kind {
	case trace.MemberStarted:
		h.addRole(m, protocol.RoleFollower)
		h.closeFault(&h.downSpan[m.Member], m)
	case trace.RoleChanged:
		h.addRole(m, roleOf(m.Role))
	case trace.MemberCrashed, trace.MemberRemoved, trace.DiskFailed:
		h.addRole(m, protocol.RoleDown)
		h.closeFault(&h.pauseSpan[m.Member], m)
		h.openFault(&h.downSpan[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case trace.PropertyViolated:
		h.safetyViolationAt = m.Time
	case trace.LinkFlapped:
		h.addFlap(m)
	case trace.ActionDone:
		h.addAction(m)
	case trace.OpInvoked:
		if m.Client == consoleClient {
			h.console = append(h.console, h.ops.Len())
		}
		h.ops.Append(indexedOp{called: int32(h.numLandmarks + 1)})
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		x := h.ops.At(m.Op)
		x.ended = int32(h.numLandmarks + 1)
		h.ops.Set(m.Op, x)
		delete(h.cachedOps, m.Op)
	default:
		// Other events neither open nor close a span.
	}
}

// openFault opens a fault span and stores its 1-based index in *span, unless that span is already open.
func (h *runIndex) openFault(span *int, m *timeline.Landmark, label string, members ...int) {
	if *span == 0 {
		h.faults = append(h.faults, protocol.FaultSpan{From: int64(m.Time), Members: members, Label: Clip(label)})
		*span = len(h.faults)
	}
}

// closeFault closes the fault span that *span refers to, if it is open.
func (h *runIndex) closeFault(span *int, m *timeline.Landmark) {
	if *span > 0 {
		h.faults[*span-1].Until = int64(m.Time)
		*span = 0
	}
}

// addRole closes a member's current role span and opens the next one.
func (h *runIndex) addRole(m *timeline.Landmark, r protocol.Role) {
	if k := h.roleSpan[m.Member]; k > 0 {
		h.roles[k-1].Until = int64(m.Time)
	}
	h.roles = append(h.roles, protocol.RoleSpan{Member: int(m.Member), From: int64(m.Time), Role: r, Term: uint64(m.Term)})
	h.roleSpan[m.Member] = len(h.roles)
}

// addAction opens a span for an injected fault, or closes the spans of the faults that the action ends.
func (h *runIndex) addAction(m *timeline.Landmark) {
	targets := affectedMembers(m.Action)
	if len(targets) == 1 {
		m.Member = raft.ID(targets[0])
	}
	switch a := m.Action.(type) {
	case action.Partition:
		h.addPartition(m, targets, pairsBetween(a.A, a.B), a.String())
	case action.Heal:
		h.heal(m, a)
	case action.Settle:
		h.healAll(m)
	case action.Ring:
		h.addPartition(m, nil, []memberPair{{}}, "ring")
	case action.Kill:
		h.addRole(m, protocol.RoleDown)
		h.openFault(&h.downSpan[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case action.Pause:
		h.openFault(&h.pauseSpan[m.Member], m, raft.Name(m.Member)+" paused", int(m.Member))
	case action.Resume:
		h.closeFault(&h.pauseSpan[m.Member], m)
	}
}

// affectedMembers returns the members that an action affects. If it has two sides, it returns the
// smaller one.
func affectedMembers(a action.Action) []action.Target {
	switch a := a.(type) {
	case action.Invoke, action.StartWatch:
		return nil // it affects only a client
	case action.Partition:
		return smallerSide(a.A, a.B)
	case action.Heal:
		return smallerSide(a.A, a.B)
	case action.SetLink:
		return smallerSide(a.A, a.B)
	}
	var list []action.Target
	action.Retarget(a, func(t action.Target) action.Target {
		list = append(list, t)
		return t
	})
	return list
}

func smallerSide(a, b []action.Target) []action.Target {
	if len(b) < len(a) {
		return b
	}
	return a
}

func (h *runIndex) addPartition(m *timeline.Landmark, side []action.Target, apart []memberPair, label string) {
	span := protocol.FaultSpan{From: int64(m.Time), Members: []int{}, Label: Clip(label)}
	for _, t := range side {
		span.Members = append(span.Members, int(t))
	}
	h.partitions = append(h.partitions, activePartition{len(h.faults), apart})
	h.faults = append(h.faults, span)
}

// addFlap opens or closes a span of a flapping partition.
func (h *runIndex) addFlap(m *timeline.Landmark) {
	label := fmt.Sprint(m.Action)
	span := h.flapSpans[label]
	if m.N == 1 {
		h.openFault(&span, m, label)
	} else {
		h.closeFault(&span, m)
	}
	h.flapSpans[label] = span
}

// heal closes the spans of the partitions whose links have all been healed.
func (h *runIndex) heal(m *timeline.Landmark, a action.Heal) {
	if slices.Equal(a.A, a.B) {
		h.healAll(m)
		return
	}
	healed := pairsBetween(a.A, a.B)
	h.partitions = slices.DeleteFunc(h.partitions, func(c activePartition) bool {
		for _, p := range c.pairs {
			if !slices.Contains(healed, p) {
				return false
			}
		}
		h.faults[c.fault].Until = int64(m.Time)
		return true
	})
}

func (h *runIndex) healAll(m *timeline.Landmark) {
	for _, c := range h.partitions {
		h.faults[c.fault].Until = int64(m.Time)
	}
	h.partitions = nil
	for label, span := range h.flapSpans {
		h.closeFault(&span, m)
		h.flapSpans[label] = span
	}
}

func pairsBetween(a, b []action.Target) []memberPair {
	var list []memberPair
	for _, x := range a {
		for _, y := range b {
			list = append(list, memberPair{min(x, y), max(x, y)})
		}
	}
	return list
}

// EventResult is like OpResult, but takes the event that completed the operation.
func EventResult(e *trace.Event) (protocol.OpOutcome, string) {
	switch e.Kind {
	case trace.OpCompleted:
		outcome := protocol.OpSucceeded
		if txn, ok := e.Response.(kv.TxnResponse); ok && !txn.Succeeded {
			outcome = protocol.OpFailed
		}
		if e.JSON {
			return outcome, Clip(kv.JSON(e.Response))
		}
		return outcome, fmt.Sprintf("%s (revision %d)", Clip(fmt.Sprint(e.Response)), e.Response.At())
	case trace.OpRefused:
		return protocol.OpRefused, fmt.Sprintf("refused, it did not happen: %v", e.Err)
	case trace.OpUnknown:
		text := fmt.Sprintf("unknown: %s.", e.Cause.Describe(raft.Name(e.Member)))
		if !kv.ReadOnly(e.Request) {
			text += " It may have happened, or may still happen."
		}
		return protocol.OpUnknown, text
	default:
		panic(fmt.Sprintf("session: event %d ends no operation", e.Kind))
	}
}

// IsSerializable reports whether a request is served locally, so that its response may be stale.
func IsSerializable(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Serializable
	case kv.TxnRequest:
		ops := slices.Concat(r.Success, r.Failure)
		return len(ops) > 0 && !slices.ContainsFunc(ops, func(op kv.Request) bool { return !IsSerializable(op) })
	}
	return false
}

// readKind returns the kind of a read-only request, or "".
func readKind(r kv.Request) protocol.ReadKind {
	switch {
	case r == nil || !kv.ReadOnly(r):
		return ""
	case IsSerializable(r):
		return protocol.ReadSerializable
	}
	return protocol.ReadLinearizable
}
