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

// you is the name of the client that sends the page's requests.
const you = "you"

// Bounds of the lists in tracks. The newest elements are sent.
const (
	maxRoles  = 1000
	maxFaults = 300
	maxOps    = 500
)

// history contains the run up to the head as periods and operations, computed from the
// timeline's landmarks.
type history struct {
	// marks is the number of processed landmarks.
	marks  int
	roles  []protocol.RoleSpan
	faults []protocol.FaultSpan
	ops    cow.Vector[tracedOp]
	// lines are the landmarks of the story: answers to clients, and all others.
	lines [2]cow.Vector[int32]
	// sentences caches some of them as text.
	sentences map[int32]protocol.TraceLine
	// console contains the numbers of the page's own operations.
	console []int
	// clients are the names of all clients, manual those that only send what a person tells them
	// to.
	clients, manual []string
	// changes contains, for each client, the landmarks of the changes that it has received by a
	// watch.
	changes map[string][]int32
	// role, down and paused contain, for each member, the index of its current period plus one.
	role, down, paused []int
	// cuts are the current cuts. flaps contains the periods of flapping cuts.
	cuts  []activeCut
	flaps map[string]int
	// effects is the number of processed effects of operations.
	effects int
	// cachedOps caches operations for the page.
	cachedOps map[int]protocol.Op
	// property is the time at which a property of the cluster was violated, or −1.
	property unit.Time
}

// tracedOp is an operation: the indexes of its first and last landmark, plus one, and its
// effect.
type tracedOp struct {
	called, ended int32
	effect        int64
	revision      int64
	// count is the number of the event in which the operation took effect.
	count int64
}

// activeCut is a cut that has not healed completely.
type activeCut struct {
	fault int
	pairs []pair
}

// pair is a pair of separated members, the lower one first.
type pair struct{ a, b action.Target }

// playhead is a branch and its world at some time. The two stay together, because operations have
// the same numbers in all branches, but not the same effects.
type playhead struct {
	branch timeline.BranchID
	world  *raftsim.World
}

// playhead returns the playhead of the timeline.
func (s *Session) playhead() playhead { return playhead{s.timeline.Branch(), s.timeline.World()} }

// tracks returns the history of the playhead's branch up to its head, after adding what is new.
func (s *Session) tracks(at playhead) *history {
	p := s.paths[at.branch]
	marks := s.timeline.NumLandmarksOf(at.branch)
	if p.history == nil || p.history.marks > marks {
		p.history = newHistory()
	}
	h := p.history
	h.noteClients(at.world)
	for ; h.marks < marks; h.marks++ {
		mark := s.timeline.LandmarkOf(at.branch, h.marks)
		h.add(&mark)
	}
	h.noteEffects(at.world)
	return h
}

func newHistory() *history {
	h := &history{flaps: map[string]int{}, cachedOps: map[int]protocol.Op{}, sentences: map[int32]protocol.TraceLine{}, changes: map[string][]int32{}, property: -1}
	h.role, h.down, h.paused = make([]int, action.MaxIDs+1), make([]int, action.MaxIDs+1), make([]int, action.MaxIDs+1)
	return h
}

// noteClients adds the clients that are new.
func (h *history) noteClients(w *raftsim.World) {
	config := w.Config()
	for _, c := range config.Clients[len(h.clients):] {
		h.clients = append(h.clients, c.Name)
		if c.Manual {
			h.manual = append(h.manual, c.Name)
		}
	}
}

// noteEffects records the effects of operations that are new.
func (h *history) noteEffects(w *raftsim.World) {
	for ; h.effects < w.Effects(); h.effects++ {
		i := w.OpOfEffect(h.effects)
		e, x := w.Op(i).Effect, h.ops.At(i)
		x.effect, x.revision, x.count = int64(e.At), int64(e.Revision), e.Count
		h.ops.Set(i, x)
		delete(h.cachedOps, i)
	}
}

// atHead is greater than the number of any event.
const atHead = 1 << 62

// op returns an operation as it was after an event.
func (s *Session) op(id timeline.BranchID, h *history, i int, count int64) protocol.Op {
	x := h.ops.At(i)
	o, ok := h.cachedOps[i]
	if ok && count == atHead {
		return o
	}
	called := s.timeline.LandmarkOf(id, int(x.called-1))
	if !ok {
		o = protocol.Op{
			ID: i, Client: called.Client, Member: int(called.Member), Call: int64(called.Time), Request: linesOf(called.Request),
			Outcome: protocol.OpPending, Serializable: serializable(called.Request), Effect: x.effect, Revision: x.revision,
		}
		if slices.Contains(h.manual, called.Client) {
			o.Command = commandOf(called.Request)
		}
		if x.ended > 0 {
			end := s.timeline.LandmarkOf(id, int(x.ended-1))
			o.Member, o.Return = int(end.Member), int64(end.Time)
			o.Outcome, o.Response = answerOf(&end.Event)
		}
		h.cachedOps[i] = o
		h.dropOld(i)
	}
	if x.count > count {
		o.Effect, o.Revision = 0, 0
	}
	if x.ended > 0 && s.timeline.LandmarkOf(id, int(x.ended-1)).Count > count {
		o.Member, o.Return, o.Outcome, o.Response = int(called.Member), 0, protocol.OpPending, ""
	}
	return o
}

// dropOld limits the number of operations in cachedOps, so that they do not grow with the run.
func (h *history) dropOld(newest int) {
	if len(h.cachedOps) <= 4*maxOps {
		return
	}
	for i := range h.cachedOps {
		if i < newest-2*maxOps {
			delete(h.cachedOps, i)
		}
	}
	if len(h.cachedOps) > 4*maxOps {
		clear(h.cachedOps)
	}
}

// wholeLanes returns the complete tracks of a branch.
func (s *Session) wholeLanes(id timeline.BranchID, h *history) *protocol.Tracks {
	roles, faults, ops := s.countUntil(id, h, s.look.Until)
	out := &protocol.Tracks{
		Roles: newest(h.roles[:roles], maxRoles), Faults: newest(h.faults[:faults], maxFaults), Ops: []protocol.Op{}, Clients: h.clients,
		Marks: marksOf(s.paths[id].scenario), Violation: s.violation(s.paths[id]),
	}
	for i := max(0, ops-maxOps); i < ops; i++ {
		out.Ops = append(out.Ops, s.op(id, h, i, atHead))
	}
	return out
}

// newest returns a copy of the last n elements of a list.
func newest[T any](list []T, n int) []T { return slices.Clone(list[max(0, len(list)-n):]) }

func (h *history) add(m *timeline.Landmark) {
	switch m.Kind {
	case trace.OpInvoked:
	case trace.OpCompleted, trace.OpRefused:
		h.lines[0].Append(int32(h.marks))
	case trace.WatchDelivered:
		switch {
		case len(m.WatchResponse.Events) > 0:
			h.lines[0].Append(int32(h.marks))
			h.changes[m.Client] = append(h.changes[m.Client], int32(h.marks))
		case m.WatchResponse.Reason != "":
			h.lines[1].Append(int32(h.marks))
		}
	default:
		h.lines[1].Append(int32(h.marks))
	}
	switch m.Kind {
	case trace.MemberStarted:
		h.addRole(m, protocol.RoleFollower)
		h.end(&h.down[m.Member], m)
	case trace.RoleChanged:
		h.addRole(m, role(m.Role))
	case trace.MemberCrashed, trace.MemberRemoved, trace.DiskFailed:
		h.addRole(m, protocol.RoleDown)
		h.end(&h.paused[m.Member], m)
		h.begin(&h.down[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case trace.PropertyViolated:
		h.property = m.Time
	case trace.LinkFlapped:
		h.addFlap(m)
	case trace.ActionDone:
		h.addAction(m)
	case trace.OpInvoked:
		if m.Client == you {
			h.console = append(h.console, h.ops.Len())
		}
		h.ops.Append(tracedOp{called: int32(h.marks + 1)})
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		x := h.ops.At(m.Op)
		x.ended = int32(h.marks + 1)
		h.ops.Set(m.Op, x)
		delete(h.cachedOps, m.Op)
	default:
		// All others have no period.
	}
}

// begin starts the period of a fault, unless it has already started.
func (h *history) begin(span *int, m *timeline.Landmark, label string, members ...int) {
	if *span == 0 {
		h.faults = append(h.faults, protocol.FaultSpan{From: int64(m.Time), Members: members, Label: clip(label)})
		*span = len(h.faults)
	}
}

// end ends the period of a fault, if there is one.
func (h *history) end(span *int, m *timeline.Landmark) {
	if *span > 0 {
		h.faults[*span-1].Until = int64(m.Time)
		*span = 0
	}
}

// addRole ends a member's current period and starts the next one.
func (h *history) addRole(m *timeline.Landmark, r protocol.Role) {
	if k := h.role[m.Member]; k > 0 {
		h.roles[k-1].Until = int64(m.Time)
	}
	h.roles = append(h.roles, protocol.RoleSpan{Member: int(m.Member), From: int64(m.Time), Role: r, Term: uint64(m.Term)})
	h.role[m.Member] = len(h.roles)
}

// addAction starts the period of a fault, or ends the periods of repaired ones.
func (h *history) addAction(m *timeline.Landmark) {
	about := actedOn(m.Action)
	if len(about) == 1 {
		m.Member = raft.ID(about[0])
	}
	switch a := m.Action.(type) {
	case action.Cut:
		h.addCut(m, about, pairs(a.A, a.B), a.String())
	case action.Heal:
		h.heal(m, a)
	case action.Settle:
		h.healAll(m)
	case action.Ring:
		h.addCut(m, nil, []pair{{}}, "ring")
	case action.Kill:
		h.addRole(m, protocol.RoleDown)
		h.begin(&h.down[m.Member], m, raft.Name(m.Member)+" down", int(m.Member))
	case action.Pause:
		h.begin(&h.paused[m.Member], m, raft.Name(m.Member)+" paused", int(m.Member))
	case action.Resume:
		h.end(&h.paused[m.Member], m)
	}
}

// actedOn returns the members that an action affects. If it has two sides, it returns the
// smaller one.
func actedOn(a action.Action) []action.Target {
	switch a := a.(type) {
	case action.Invoke, action.StartWatch:
		return nil // it affects only a client
	case action.Cut:
		return smaller(a.A, a.B)
	case action.Heal:
		return smaller(a.A, a.B)
	case action.SetLink:
		return smaller(a.A, a.B)
	}
	var list []action.Target
	action.Retarget(a, func(t action.Target) action.Target {
		list = append(list, t)
		return t
	})
	return list
}

func smaller(a, b []action.Target) []action.Target {
	if len(b) < len(a) {
		return b
	}
	return a
}

func (h *history) addCut(m *timeline.Landmark, side []action.Target, apart []pair, label string) {
	span := protocol.FaultSpan{From: int64(m.Time), Members: []int{}, Label: clip(label)}
	for _, t := range side {
		span.Members = append(span.Members, int(t))
	}
	h.cuts = append(h.cuts, activeCut{len(h.faults), apart})
	h.faults = append(h.faults, span)
}

// addFlap starts or ends a period of a flapping cut.
func (h *history) addFlap(m *timeline.Landmark) {
	label := fmt.Sprint(m.Action)
	span := h.flaps[label]
	if m.N == 1 {
		h.begin(&span, m, label)
	} else {
		h.end(&span, m)
	}
	h.flaps[label] = span
}

// heal ends the cuts whose pairs have all been healed.
func (h *history) heal(m *timeline.Landmark, a action.Heal) {
	if slices.Equal(a.A, a.B) {
		h.healAll(m)
		return
	}
	healed := pairs(a.A, a.B)
	h.cuts = slices.DeleteFunc(h.cuts, func(c activeCut) bool {
		for _, p := range c.pairs {
			if !slices.Contains(healed, p) {
				return false
			}
		}
		h.faults[c.fault].Until = int64(m.Time)
		return true
	})
}

func (h *history) healAll(m *timeline.Landmark) {
	for _, c := range h.cuts {
		h.faults[c.fault].Until = int64(m.Time)
	}
	h.cuts = nil
	for label, span := range h.flaps {
		h.end(&span, m)
		h.flaps[label] = span
	}
}

func pairs(a, b []action.Target) []pair {
	var list []pair
	for _, x := range a {
		for _, y := range b {
			list = append(list, pair{min(x, y), max(x, y)})
		}
	}
	return list
}

// answerOf returns the outcome of an operation and its description.
func answerOf(e *trace.Event) (protocol.OpOutcome, string) {
	switch e.Kind {
	case trace.OpCompleted:
		outcome := protocol.OpSucceeded
		if txn, ok := e.Response.(kv.TxnResponse); ok && !txn.Succeeded {
			outcome = protocol.OpFailed
		}
		if e.JSON {
			return outcome, clip(kv.JSON(e.Response))
		}
		return outcome, fmt.Sprintf("%s (revision %d)", clip(fmt.Sprint(e.Response)), e.Response.At())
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

// serializable reports whether the answer to a request may be old.
func serializable(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Serializable
	case kv.TxnRequest:
		ops := slices.Concat(r.Success, r.Failure)
		return len(ops) > 0 && !slices.ContainsFunc(ops, func(op kv.Request) bool { return !serializable(op) })
	}
	return false
}

// readKind returns the kind of a read-only request, or "".
func readKind(r kv.Request) protocol.ReadKind {
	switch {
	case r == nil || !kv.ReadOnly(r):
		return ""
	case serializable(r):
		return protocol.ReadSerializable
	}
	return protocol.ReadLinearizable
}
