package kvcheck

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Stream checks a history while it is being read. Its memory grows with the number of keys, of operations in flight,
// and of operations with an unknown outcome, but not with the history's length. Operations must arrive in call order.
//
// An operation is checked once no later call can precede it in the linearization. Unacknowledged revisions are
// attributed only to writes buffered at that time, and such a choice is never revised. So Stream may end undecided
// where Check reaches a verdict, but it never reports a false violation.
type Stream struct {
	opts   linearize.Options
	budget budget.Budget
	store  *spec.Store
	// pending buffers the operations that have been added but not checked yet.
	pending linearize.History
	// historyIndices[i] is the index of pending[i] in the whole history.
	historyIndices []int
	// clients maps each client ID to the return time and revision of that client's latest operation.
	clients  map[int]clientState
	count    int
	lastCall int64
	// completeBelow is a low watermark in revision order. In a correct history, all operations that sort below it
	// have already arrived, so they can be checked.
	completeBelow slot
	// lastChecked is the operation with the latest call time among those already checked.
	lastChecked      *linearize.Operation
	lastCheckedIndex int
	// threshold is how many operations to buffer before checking the next batch.
	threshold int
	// ambiguous is set once the stream has committed to one of several possible linearizations. A later mismatch may
	// be due to that guess, so it makes the result undecided rather than a violation.
	ambiguous bool
	verdict   linearize.Verdict
	done      bool
}

// clientState holds the return time of a client's latest operation, and the revision that it created or observed.
type clientState struct {
	returned    int64
	slot        slot
	hasReturned bool
}

const (
	streamThreshold = 1 << 15
	// maxStreamGaps bounds the memory for revisions that no buffered response explains.
	maxStreamGaps = 1 << 22
	// maxPastVersions is the number of earlier versions of keys that are kept for reads at
	// explicit revisions.
	maxPastVersions = 1 << 20
)

// NewStream returns a checker for one history. It ignores opts.Applied.
func NewStream(opts linearize.Options) *Stream {
	s := &Stream{
		opts:      opts,
		store:     spec.New(spec.Options{KeepPast: true}),
		clients:   map[int]clientState{},
		threshold: streamThreshold,
		lastCall:  math.MinInt64,
	}

	s.verdict.Algorithm = linearize.RevisionOrder
	s.verdict.Rationale = "each response contains a revision, which shows the order of writes; " +
		"the history was checked while it was read"
	s.budget.Limit, s.budget.Poll = opts.Steps, opts.Poll
	if opts.Steps <= 0 {
		// The default budget depends on the history's length, which is not known yet.
		s.budget.Limit = math.MaxInt64
	}
	return s
}

// Add checks op, the next operation in call order, and reports whether further operations can still change the verdict.
// It returns an error if op is malformed (see [linearize.History.Validate]) or out of order
// ([linearize.ErrNotInCallOrder]).
func (s *Stream) Add(op linearize.Operation) (more bool, err error) {
	if s.done {
		return false, nil
	}
	if err := op.Validate(); err != nil {
		return false, fmt.Errorf("linearize: operation %d of client %d: %w", s.count, op.Client, err)
	}
	if op.Call < s.lastCall {
		return false, fmt.Errorf("linearize: operation %d of client %d: %w",
			s.count, op.Client, linearize.ErrNotInCallOrder)
	}
	s.lastCall = op.Call

	if before, ok := s.clients[op.Client]; ok && before.hasReturned {
		if before.returned > op.Call {
			return false, fmt.Errorf("linearize: operation %d of client %d is called at %d, "+
				"while another of the same client lasts until %d: "+
				"give concurrent operations different clients", s.count, op.Client, op.Call, before.returned)
		}
		if before.returned < op.Call {
			// All further operations are called after that one returned, so none may sort below it by revision.
			s.completeBelow = max(s.completeBelow, before.slot)
		}
	}

	s.enqueue(op)
	if len(s.pending) >= s.threshold {
		s.checkBelow(s.completeBelow)
	}
	return !s.done, nil
}

// enqueue counts op in the verdict and buffers it for checking. It does not buffer refused operations, serializable
// reads, or timed-out requests that can't write.
func (s *Stream) enqueue(op linearize.Operation) {
	number := s.count
	s.count++

	// Refused and serializable operations get the sort key 0, because they don't bound the revisions of later ones.
	switch {
	case op.Outcome == linearize.Refused:
		s.verdict.Refused++
		s.clients[op.Client] = clientState{op.Return, 0, true}
		return
	case spec.IsSerializable(op.Request):
		s.verdict.Serializable++
		s.clients[op.Client] = clientState{op.Return, 0, op.Outcome == linearize.Completed}
		return
	case op.Outcome == linearize.Completed:
		s.clients[op.Client] = clientState{op.Return, slotOf(&op), true}
		s.verdict.Completed++
	default:
		// The outcome is unknown, so the client's next operation may overlap this one.
		delete(s.clients, op.Client)
		addIfUnknownGrant(s.store, &op)
		if !spec.MayWrite(op.Request) {
			s.verdict.Operations++
			return
		}
	}

	s.verdict.Operations++
	s.pending = append(s.pending, op)
	s.historyIndices = append(s.historyIndices, number)
}

// Finish checks the remaining operations and returns the verdict, which includes no linearization (Verdict.Order).
func (s *Stream) Finish() linearize.Verdict {
	if !s.done {
		// The maximum bound includes all buffered operations.
		s.checkBelow(math.MaxUint64)
	}
	if !s.done {
		s.verdict.Result = linearize.Linearizable
		s.done = true
	}
	s.verdict.Steps = s.budget.Steps
	return s.verdict
}

// checkBelow sorts the buffered operations by revision, then checks and drops those that sort before upperBound.
func (s *Stream) checkBelow(upperBound slot) {
	var counts linearize.Verdict
	p := newReplayPlan(s.pending, &counts)
	p.historyIndices = s.historyIndices
	p.readsPast = true
	p.clientName = s.opts.ClientName
	end, _ := slices.BinarySearch(p.slots, upperBound)
	if found := s.checkRevisions(p); found != nil {
		s.reportViolation(p, found)
		return
	}

	// An upperBound of MaxUint64 means the end of the history.
	if end == 0 && upperBound != math.MaxUint64 {
		s.threshold *= 2 // an operation has been in flight for a long time
		return
	}
	if upperBound != math.MaxUint64 {
		// Responses that return after the latest call may show writes that the stream has not received yet. Ignore
		// these responses for now, or their values would be attributed to the wrong writes.
		n := len(p.order)
		for n > end && p.history[p.order[n-1]].Return >= s.lastCall {
			n--
		}
		p.order, p.slots = p.order[:n], p.slots[:n]
	}
	if p.findGapsFrom(s.store.Revision()+1, maxStreamGaps) != nil {
		s.reportUndecided("a response has a revision far ahead of the writes read so far: check the history as a whole")
		return
	}

	rp := &replayer{replayPlan: p, Budget: &s.budget, store: s.store, earlyRevokes: map[int32]bool{}}
	rp.useSearchFiller(s.opts.WatchEvents)
	if f, ok := rp.filler.(*searchFiller); ok && upperBound != math.MaxUint64 {
		f.mayDelete = func(string) bool { return true } // later operations may delete any key
	}
	ok := rp.runTo(end)

	switch {
	case s.budget.Exhausted:
		s.reportUndecided(fmt.Sprintf("the budget of %d steps ran out after %d operations: give more steps or time",
			s.budget.Steps, s.count))
	case ok:
		s.dropChecked(rp, end)
	case errors.Is(rp.err, spec.ErrForgotten):
		s.reportUndecided("a read needs an old revision that was dropped to save memory: check the history as a whole")
	case s.ambiguous || rp.ambiguousLeases:
		s.reportUndecided("a response contradicts the operations chosen for earlier unacknowledged revisions: " +
			"check the history as a whole")
	default:
		s.reportViolation(p, rp.violation())
	}
}

// checkRevisions returns a violation if the header revisions in p contradict each other or the operations that were
// already checked, and nil otherwise.
func (s *Stream) checkRevisions(p *replayPlan) *violation {
	if found := p.checkRevisions(); found != nil {
		return found
	}

	for _, i := range p.order {
		op := &p.history[i]
		returnedTooEarly := s.lastChecked != nil && s.lastChecked.Call > op.Return
		if returnedTooEarly || slotOf(op).revision() < s.store.Revision() {
			return &violation{rule: linearize.RuleRealTime, conflict: []int{int(i)}, reason: fmt.Sprintf(
				"%s was called after operation %d, or returned before operation %d was called, "+
					"but its revision contradicts that", p.describe(int(i)), s.lastCheckedIndex, s.lastCheckedIndex)}
		}
	}
	return nil
}

// dropChecked removes from s.pending the operations in rp.order[:end], and the unacknowledged writes that rp used.
func (s *Stream) dropChecked(rp *replayer, end int) {
	s.ambiguous = s.ambiguous || rp.ambiguousLeases
	checked := make([]bool, len(s.pending))
	for _, i := range rp.order[:end] {
		checked[i] = true
		if op := &s.pending[i]; s.lastChecked == nil || op.Call > s.lastChecked.Call {
			last := *op
			s.lastChecked, s.lastCheckedIndex = &last, s.historyIndices[i]
		}
	}

	if f, ok := rp.filler.(*searchFiller); ok {
		for k := range f.frames {
			fr := &f.frames[k]
			// The write of an unacknowledged revision was a guess, unless a client saw a put that only it matches.
			s.ambiguous = s.ambiguous || !fr.hasRequiredPut || len(fr.choices) > 1
		}
		for k := range f.candidates {
			if f.candidates[k].used {
				checked[f.candidates[k].op] = true
			}
		}
	}

	kept := 0
	for i := range s.pending {
		if !checked[i] {
			s.pending[kept] = s.pending[i]
			s.historyIndices[kept] = s.historyIndices[i]
			kept++
		}
	}
	clear(s.pending[kept:])
	s.pending = s.pending[:kept]
	s.historyIndices = s.historyIndices[:kept]
	// Let the buffer double before the next batch, so that the kept operations are not sorted too often.
	s.threshold = max(streamThreshold, 2*kept)

	s.store.ClearJournal()
	s.store.SetJournaling(false)
	s.store.LimitPast(maxPastVersions)
}

// reportUndecided ends the check without deciding linearizability, and stores reason in the verdict.
func (s *Stream) reportUndecided(reason string) {
	s.done = true
	s.verdict.Reason = reason
}

// reportViolation ends the check with violation f, whose operation indices refer to p.history.
func (s *Stream) reportViolation(p *replayPlan, f *violation) {
	s.done = true
	for k, i := range f.conflict {
		f.conflict[k] = p.historyIndices[i]
	}
	slices.Sort(f.conflict)
	f.report(&s.verdict)
}
