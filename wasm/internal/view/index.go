package view

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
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
func (b *Builder) playhead() playhead { return playhead{b.timeline.Branch(), b.timeline.World()} }

// updateIndex brings the runIndex of a playhead's branch up to date, and returns it.
func (b *Builder) updateIndex(at playhead) *runIndex {
	c := b.cache(at.branch)
	marks := b.timeline.NumLandmarksOf(at.branch)
	if c.index.numLandmarks > marks {
		c.index = newRunIndex()
	}
	idx := c.index
	idx.addClients(at.world)
	for ; idx.numLandmarks < marks; idx.numLandmarks++ {
		mark := b.timeline.LandmarkOf(at.branch, idx.numLandmarks)
		idx.addLandmark(&mark)
	}
	idx.addEffects(at.world)
	return idx
}

func newRunIndex() *runIndex {
	return &runIndex{
		flapSpans:         map[string]int{},
		cachedOps:         map[int]protocol.Op{},
		lineCache:         map[int32]protocol.TraceLine{},
		watchDeliveries:   map[string][]int32{},
		roleSpan:          make([]int, action.MaxIDs+1),
		downSpan:          make([]int, action.MaxIDs+1),
		pauseSpan:         make([]int, action.MaxIDs+1),
		safetyViolationAt: -1,
	}
}

// addClients adds the clients that have joined since the last call.
func (idx *runIndex) addClients(w *raftsim.World) {
	config := w.Config()
	for _, c := range config.Clients[len(idx.clients):] {
		idx.clients = append(idx.clients, c.Name)
		if c.Manual {
			idx.manualClients = append(idx.manualClients, c.Name)
		}
	}
}

// addEffects records the operations that have been applied since the last call.
func (idx *runIndex) addEffects(w *raftsim.World) {
	for ; idx.numEffects < w.Record().NumEffects(); idx.numEffects++ {
		i := w.Record().OpOfEffect(idx.numEffects)
		e, x := w.Op(i).Effect, idx.ops.At(i)
		x.effect, x.revision, x.effectEvent = int64(e.At), int64(e.Revision), e.Step
		idx.ops.Set(i, x)
		delete(idx.cachedOps, i)
	}
}

// afterAllEvents is greater than the number of any event.
const afterAllEvents = 1 << 62

// opAt returns operation i in its state after the given number of events.
func (b *Builder) opAt(id timeline.BranchID, idx *runIndex, i int, count int64) protocol.Op {
	x := idx.ops.At(i)
	o, ok := idx.cachedOps[i]
	if ok && count == afterAllEvents {
		return o
	}
	called := b.timeline.LandmarkOf(id, int(x.called-1))
	if !ok {
		o = protocol.Op{
			ID:           i,
			Client:       called.Client,
			Member:       int(called.Member),
			Call:         int64(called.Time),
			Request:      describe.Request(called.Request),
			Outcome:      protocol.OpPending,
			Serializable: describe.IsSerializable(called.Request),
			Effect:       x.effect,
			Revision:     x.revision,
		}
		if slices.Contains(idx.manualClients, called.Client) {
			o.Command = describe.TxnCommand(called.Request)
		}
		if x.ended > 0 {
			end := b.timeline.LandmarkOf(id, int(x.ended-1))
			o.Member, o.Return = int(end.Member), int64(end.Time)
			o.Outcome, o.Response = describe.EventResult(&end.Event)
		}
		idx.cachedOps[i] = o
		idx.evictCachedOps(i)
	}
	if x.effectEvent > count {
		o.Effect, o.Revision = 0, 0
	}
	if x.ended > 0 && b.timeline.LandmarkOf(id, int(x.ended-1)).Count > count {
		o.Member, o.Return, o.Outcome, o.Response = int(called.Member), 0, protocol.OpPending, ""
	}
	return o
}

// evictCachedOps limits the number of operations in cachedOps, so that they do not grow with the run.
func (idx *runIndex) evictCachedOps(newest int) {
	if len(idx.cachedOps) <= 4*maxTrackOps {
		return
	}
	for i := range idx.cachedOps {
		if i < newest-2*maxTrackOps {
			delete(idx.cachedOps, i)
		}
	}
	if len(idx.cachedOps) > 4*maxTrackOps {
		clear(idx.cachedOps)
	}
}

func (idx *runIndex) addLandmark(m *timeline.Landmark) {
	switch m.Kind {
	case trace.OpInvoked:
	case trace.OpCompleted, trace.OpRefused:
		idx.lines[0].Append(int32(idx.numLandmarks))
	case trace.WatchDelivered:
		switch {
		case len(m.WatchResponse.Events) > 0:
			idx.lines[0].Append(int32(idx.numLandmarks))
			idx.watchDeliveries[m.Client] = append(idx.watchDeliveries[m.Client], int32(idx.numLandmarks))
		case m.WatchResponse.Reason != "":
			idx.lines[1].Append(int32(idx.numLandmarks))
		}
	default:
		idx.lines[1].Append(int32(idx.numLandmarks))
	}
	switch m.Kind {
	case trace.MemberStarted:
		idx.addRole(m, protocol.RoleFollower)
		idx.closeFault(&idx.downSpan[m.Member], m)
	case trace.RoleChanged:
		idx.addRole(m, roleOf(m.Role))
	case trace.MemberCrashed, trace.MemberRemoved, trace.DiskFailed:
		idx.addRole(m, protocol.RoleDown)
		idx.closeFault(&idx.pauseSpan[m.Member], m)
		idx.openFault(&idx.downSpan[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case trace.PropertyViolated:
		idx.safetyViolationAt = m.Time
	case trace.LinkFlapped:
		idx.addFlap(m)
	case trace.ActionDone:
		idx.addAction(m)
	case trace.OpInvoked:
		if m.Client == consoleClient {
			idx.console = append(idx.console, idx.ops.Len())
		}
		idx.ops.Append(indexedOp{called: int32(idx.numLandmarks + 1)})
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		x := idx.ops.At(m.Op)
		x.ended = int32(idx.numLandmarks + 1)
		idx.ops.Set(m.Op, x)
		delete(idx.cachedOps, m.Op)
	default:
		// Other events neither open nor close a span.
	}
}

// openFault opens a fault span and stores its 1-based index in *span, unless that span is already open.
func (idx *runIndex) openFault(span *int, m *timeline.Landmark, label string, members ...int) {
	if *span == 0 {
		idx.faults = append(idx.faults, protocol.FaultSpan{
			From:    int64(m.Time),
			Members: members,
			Label:   describe.Clip(label),
		})
		*span = len(idx.faults)
	}
}

// closeFault closes the fault span that *span refers to, if it is open.
func (idx *runIndex) closeFault(span *int, m *timeline.Landmark) {
	if *span > 0 {
		idx.faults[*span-1].Until = int64(m.Time)
		*span = 0
	}
}

// addRole closes a member's current role span and opens the next one.
func (idx *runIndex) addRole(m *timeline.Landmark, r protocol.Role) {
	if k := idx.roleSpan[m.Member]; k > 0 {
		idx.roles[k-1].Until = int64(m.Time)
	}
	idx.roles = append(idx.roles, protocol.RoleSpan{
		Member: int(m.Member),
		From:   int64(m.Time),
		Role:   r,
		Term:   uint64(m.Term),
	})
	idx.roleSpan[m.Member] = len(idx.roles)
}

// addAction opens a span for an injected fault, or closes the spans of the faults that the action ends.
func (idx *runIndex) addAction(m *timeline.Landmark) {
	targets := affectedMembers(m.Action)
	if len(targets) == 1 {
		m.Member = raft.ID(targets[0])
	}
	switch a := m.Action.(type) {
	case action.Partition:
		idx.addPartition(m, targets, pairsBetween(a.A, a.B), a.String())
	case action.Heal:
		idx.heal(m, a)
	case action.Settle:
		idx.healAll(m)
	case action.Ring:
		idx.addPartition(m, nil, []memberPair{{}}, "ring")
	case action.Kill:
		idx.addRole(m, protocol.RoleDown)
		idx.openFault(&idx.downSpan[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case action.Pause:
		idx.openFault(&idx.pauseSpan[m.Member], m, raft.Name(m.Member)+" paused", int(m.Member))
	case action.Resume:
		idx.closeFault(&idx.pauseSpan[m.Member], m)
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

func (idx *runIndex) addPartition(m *timeline.Landmark, side []action.Target, apart []memberPair, label string) {
	span := protocol.FaultSpan{From: int64(m.Time), Label: describe.Clip(label)}
	for _, t := range side {
		span.Members = append(span.Members, int(t))
	}
	idx.partitions = append(idx.partitions, activePartition{len(idx.faults), apart})
	idx.faults = append(idx.faults, span)
}

// addFlap opens or closes a span of a flapping partition.
func (idx *runIndex) addFlap(m *timeline.Landmark) {
	label := fmt.Sprint(m.Action)
	span := idx.flapSpans[label]
	if m.N == 1 {
		idx.openFault(&span, m, label)
	} else {
		idx.closeFault(&span, m)
	}
	idx.flapSpans[label] = span
}

// heal closes the spans of the partitions whose links have all been healed.
func (idx *runIndex) heal(m *timeline.Landmark, a action.Heal) {
	if slices.Equal(a.A, a.B) {
		idx.healAll(m)
		return
	}
	healed := pairsBetween(a.A, a.B)
	idx.partitions = slices.DeleteFunc(idx.partitions, func(c activePartition) bool {
		for _, p := range c.pairs {
			if !slices.Contains(healed, p) {
				return false
			}
		}
		idx.faults[c.fault].Until = int64(m.Time)
		return true
	})
}

func (idx *runIndex) healAll(m *timeline.Landmark) {
	for _, c := range idx.partitions {
		idx.faults[c.fault].Until = int64(m.Time)
	}
	idx.partitions = nil
	for label, span := range idx.flapSpans {
		idx.closeFault(&span, m)
		idx.flapSpans[label] = span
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
