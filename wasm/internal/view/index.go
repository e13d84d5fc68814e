package view

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// The maximum numbers of role periods, fault periods and operations in the timeline panel. The newest are kept.
const (
	maxRoleSpans  = 1000
	maxFaultSpans = 300
	maxTrackOps   = 500
)

// maxCachedOps bounds runIndex.cachedOps.
const maxCachedOps = 4 * maxTrackOps

// runIndex organizes the notable events (landmarks) of one timeline branch for display: periods of roles and faults,
// client operations, and trace lines. It grows as more of the branch is simulated.
type runIndex struct {
	// numLandmarks is how many of the branch's notable events (timeline.Landmark) have been indexed.
	numLandmarks int
	roles        []protocol.RoleSpan
	faults       []protocol.FaultSpan
	ops          cow.Vector[indexedOp]
	// responseLines and otherLines hold the indexes of the landmarks that the trace panel can show: responses to
	// clients, and all other events.
	responseLines, otherLines cow.Vector[int32]
	// lineCache maps the index of a notable event (landmark) to its formatted trace line.
	lineCache map[int32]protocol.TraceLine
	// console lists the operations that the user typed into the playground's console, as indexes into runIndex.ops.
	console []int
	// clients holds the names of all clients. manualClients names those that send only typed or scheduled requests.
	clients, manualClients []string
	// watchDeliveries maps a client's name to the indexes of the events (landmarks) that delivered its watch events.
	watchDeliveries map[string][]int32
	// roleSpan maps a member ID to the 1-based index of its current role in runIndex.roles, or to 0 if it has had none.
	roleSpan [action.MaxIDs + 1]int
	// openBands lists the periods of faults that have not ended.
	openBands []openBand
	// numEffects counts the client operations whose apply time and store revision have been indexed so far.
	numEffects int
	// numEnds counts the completed client operations that have been checked for staleness so far.
	numEnds int
	// cachedOps maps history indexes to formatted operations, in their latest simulated state.
	cachedOps map[int]protocol.Op
	// safetyViolationAt is the time at which a safety property of the cluster was violated, or −1 if none was.
	safetyViolationAt unit.Time
}

// indexedOp is the compact record of a client operation. It holds the indexes of its call and return among the
// timeline's landmarks, and the time and store revision at which it was applied. Except in called, 0 means "not yet".
type indexedOp struct {
	called, ended int32
	effect        int64
	revision      int64
	// effectEvent is the sequence number of the simulation event that applied the operation.
	effectEvent int64
	isStale     bool
}

// playhead is a playback position: a simulator state, and the timeline branch that it belongs to. Passing them
// together prevents updating one branch's runIndex from another branch's state.
type playhead struct {
	branch timeline.BranchID
	world  *raftsim.World
}

// playhead returns the timeline's current branch and the simulator state being shown.
func (b *Builder) playhead() playhead { return playhead{b.timeline.Branch(), b.timeline.World()} }

// updateIndex indexes the newly simulated events of pos.branch for display, and returns that branch's index.
func (b *Builder) updateIndex(pos playhead) *runIndex {
	c := b.cache(pos.branch)
	marks := b.timeline.NumLandmarksOf(pos.branch)
	// The branch has lost events since it was indexed, so start over.
	if c.index.numLandmarks > marks {
		c.index = newRunIndex()
	}

	idx := c.index
	idx.addClients(pos.world)
	for ; idx.numLandmarks < marks; idx.numLandmarks++ {
		mark := b.timeline.LandmarkOf(pos.branch, idx.numLandmarks)
		idx.addLandmark(&mark)
	}
	idx.addEffects(pos.world)
	idx.markStaleReads(pos.world)
	return idx
}

// newRunIndex returns an empty index of a run's role changes, faults and client operations.
func newRunIndex() *runIndex {
	return &runIndex{
		cachedOps:         map[int]protocol.Op{},
		lineCache:         map[int32]protocol.TraceLine{},
		watchDeliveries:   map[string][]int32{},
		safetyViolationAt: -1,
	}
}

// addClients appends to idx.clients the names of the clients that w has gained since the last call.
func (idx *runIndex) addClients(w *raftsim.World) {
	for _, c := range w.Config().Clients[len(idx.clients):] {
		idx.clients = append(idx.clients, c.Name)
		if c.Manual {
			idx.manualClients = append(idx.manualClients, c.Name)
		}
	}
}

// addEffects records the apply time and revision of each operation that w has applied since the last call.
func (idx *runIndex) addEffects(w *raftsim.World) {
	for ; idx.numEffects < w.Record().NumEffects(); idx.numEffects++ {
		i := w.Record().OpOfEffect(idx.numEffects)
		e, x := w.Record().Op(i).Effect, idx.ops.At(i)
		x.effect = int64(e.At)
		x.revision = int64(e.Revision)
		x.effectEvent = e.Step
		idx.ops.Set(i, x)
		delete(idx.cachedOps, i)
	}
}

// markStaleReads marks the stale reads among the operations that w has completed since the last call.
func (idx *runIndex) markStaleReads(w *raftsim.World) {
	for ends := w.Record().Ends(); idx.numEnds < ends.Len(); idx.numEnds++ {
		i := int(ends.At(idx.numEnds).Op) // negative for a watch stream
		if i >= 0 && w.Record().Op(i).Stale {
			x := idx.ops.At(i)
			x.isStale = true
			idx.ops.Set(i, x)
			delete(idx.cachedOps, i)
		}
	}
}

// afterAllEvents is an event count beyond the end of any run. Passed to Builder.opAt, it selects the latest state.
const afterAllEvents = 1 << 62

// opAt formats operation i of branch id as it stood after numEvents events, when it may still have been pending. idx
// is that branch's index.
func (b *Builder) opAt(id timeline.BranchID, idx *runIndex, i int, numEvents int64) protocol.Op {
	x := idx.ops.At(i)
	o, ok := idx.cachedOps[i]
	if ok && numEvents == afterAllEvents {
		return o
	}

	called := b.timeline.LandmarkOf(id, int(x.called))
	if !ok {
		o = protocol.Op{
			ID:           i,
			Client:       called.Client,
			Member:       int(called.Member),
			Call:         int64(called.Time),
			Request:      display.Request(called.Request),
			Outcome:      display.OpPending,
			Serializable: display.IsSerializable(called.Request),
			Effect:       x.effect,
			Revision:     x.revision,
		}
		if slices.Contains(idx.manualClients, called.Client) {
			o.Command = display.TxnCommand(called.Request)
		}
		if x.ended > 0 {
			end := b.timeline.LandmarkOf(id, int(x.ended))
			o.Member = int(end.Member)
			o.Return = int64(end.Time)
			o.Outcome, o.Response = display.EventResult(&end.Event)
		}
		if x.isStale {
			o.Outcome = display.OpStale
		}
		if len(idx.cachedOps) >= maxCachedOps {
			clear(idx.cachedOps)
		}
		idx.cachedOps[i] = o
	}

	// Take back what had not happened yet.
	if x.effectEvent > numEvents {
		o.Effect, o.Revision = 0, 0
	}
	if x.ended > 0 && b.timeline.LandmarkOf(id, int(x.ended)).Count > numEvents {
		o.Member = int(called.Member)
		o.Return = 0
		o.Outcome, o.Response = display.OpPending, ""
	}
	return o
}

// addLandmark indexes m, a landmark: a notable simulation event, such as a crash or a client's response. It lists m
// for the UI's event log, and records any Raft role, fault or client operation that m starts or ends.
func (idx *runIndex) addLandmark(m *timeline.Landmark) {
	number := int32(idx.numLandmarks)
	switch m.Kind {
	case trace.OpInvoked:
	case trace.OpCompleted, trace.OpRefused:
		idx.responseLines.Append(number)
	case trace.WatchDelivered:
		switch {
		case len(m.WatchResponse.Events) > 0:
			idx.responseLines.Append(number)
			idx.watchDeliveries[m.Client] = append(idx.watchDeliveries[m.Client], number)
		case m.WatchResponse.Reason != "":
			idx.otherLines.Append(number)
		}
	default:
		idx.otherLines.Append(number)
	}

	switch m.Kind {
	case trace.MemberStarted:
		idx.addRole(m, m.Member, display.RoleFollower, uint64(m.Term))
	case trace.RoleChanged:
		idx.addRole(m, m.Member, display.Role(m.Role.String()), uint64(m.Term))
	case trace.PropertyViolated:
		idx.safetyViolationAt = m.Time
	case trace.OpInvoked:
		if m.Client == scenario.ConsoleClient {
			idx.console = append(idx.console, idx.ops.Len())
		}
		idx.ops.Append(indexedOp{called: number})
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		x := idx.ops.At(m.Op)
		x.ended = number
		idx.ops.Set(m.Op, x)
		delete(idx.cachedOps, m.Op)
	default:
		// Other events don't start or end an operation, or announce a role.
	}

	if m.Client == "" {
		idx.updateBands(m)
		idx.addDownRoles(m)
	}
}

// addRole records that member id takes role r at the time of event m, which ends its previous role.
func (idx *runIndex) addRole(m *timeline.Landmark, id raft.ID, r display.Role, term uint64) {
	if k := idx.roleSpan[id]; k > 0 {
		idx.roles[k-1].Until = endTime(m)
	}
	idx.roles = append(idx.roles, protocol.RoleSpan{Member: int(id), From: int64(m.Time), Role: r, Term: term})
	idx.roleSpan[id] = len(idx.roles)
}

// addDownRoles ends the roles of the members that are down at m.
func (idx *runIndex) addDownRoles(m *timeline.Landmark) {
	for _, f := range m.Faults {
		k := idx.roleSpan[f.Member]
		if f.Kind == timeline.MemberDown && k > 0 && idx.roles[k-1].Role != display.RoleDown {
			idx.addRole(m, raft.ID(f.Member), display.RoleDown, idx.roles[k-1].Term)
		}
	}
}

// affectedMembers returns the members that the action targets. For a network fault between two groups, it returns the
// smaller group.
func affectedMembers(a action.Action) []action.Target {
	switch a := a.(type) {
	case action.Invoke, action.StartWatch:
		return nil // client requests are not faults of the member that they name
	case action.Partition:
		return smallerSide(a.A, a.B)
	case action.Heal:
		return smallerSide(a.A, a.B)
	case action.SetLink:
		return smallerSide(a.A, a.B)
	}
	return action.Targets(a)
}

// smallerSide returns the smaller of the two member groups of a partition, or a if their sizes are equal.
func smallerSide(a, b []action.Target) []action.Target {
	if len(b) < len(a) {
		return b
	}
	return a
}
