package linearize

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// slot is an operation's rank in revision order: 2r if it created revision r, and 2r+1 if it returned revision r
// without changing a key.
type slot uint64

func slotOf(op *Operation) slot {
	s := slot(op.Response.At()) << 1
	if !Wrote(op.Response) {
		s |= 1
	}
	return s
}

func (s slot) revision() kv.Revision { return kv.Revision(s >> 1) }
func (s slot) reads() bool           { return s&1 == 1 }

// plan is a history sorted by slot, ready to be replayed.
type plan struct {
	history History
	// order holds the indices of the operations with a response, sorted by slot and then by call time.
	order []int32
	slots []slot // parallel to order
	// writers holds the operations with an unknown outcome that may have created a revision, sorted by call time.
	writers []int32
	// gaps holds, in ascending order, the revisions that no acknowledged write created, up to the highest revision in
	// any response.
	gaps []kv.Revision
	// firstReturn[k] is the earliest return time in order[k:]. It is nil unless there are gaps, compactions or lease
	// requests.
	firstReturn []int64
	// numbers maps indices in history to those in the whole history, if the plan covers a window of a Stream.
	numbers []int
	past bool // some request reads at an explicit revision
quiet bool // some compaction or lease request has a response
grants bool // some lease grant has an unknown outcome
}

// finding explains why a history is not linearizable.
type finding struct {
	rule Rule
	// conflict holds the indices of the operations involved.
	conflict []int
	// reason may be empty, in which case formatReason derives it.
	reason string
}

// makePlan sorts a valid history, and counts its operations in v.
func makePlan(h History, v *Verdict) *plan {
	p := &plan{history: h, order: make([]int32, 0, len(h))}
	for i := range h {
		op := &h[i]
		if op.Outcome == Refused {
			v.Refused++
			continue
		}
		c := classify(op.Request)
		switch {
		case c.serializable:
			v.Serializable++
			continue
		case op.Outcome == Answered:
			v.Answered++
			p.order = append(p.order, int32(i))
			p.past = p.past || c.past
			p.quiet = p.quiet || c.quiet
		case mayWrite(op.Request):
			p.writers = append(p.writers, int32(i))
			p.past = p.past || readsPast(op.Request)
		default:
			_, grant := op.Request.(kv.LeaseGrantRequest)
			p.grants = p.grants || grant
		}
		v.Operations++
	}
	p.sort()
	byCall := func(a, b int32) int { return cmp.Compare(h[a].Call, h[b].Call) }
	if !slices.IsSortedFunc(p.writers, byCall) {
		slices.SortStableFunc(p.writers, byCall)
	}
	return p
}

// class holds the properties of a request that a plan depends on.
type class struct{ serializable, past, quiet bool }

func classify(r kv.Request) class {
	switch r := r.(type) {
	case kv.RangeRequest:
		return class{r.Serializable, r.Revision > 0, false}
	case kv.PutRequest, kv.DeleteRangeRequest:
		return class{}
	case kv.TxnRequest:
		return class{serializable(r), readsPast(r), false}
	}
	return class{quiet: silent(r)}
}

// sort sorts order and fills in slots. It uses a counting sort if slots are dense and the history is in call order,
// as most are.
func (p *plan) sort() {
	n := len(p.order)
	p.slots = make([]slot, n)
	highest, byCall := slot(0), true
	for k, i := range p.order {
		s := slotOf(&p.history[i])
		p.slots[k] = s
		highest = max(highest, s)
		byCall = byCall && (k == 0 || p.history[p.order[k-1]].Call <= p.history[i].Call)
	}
	if !byCall || highest > slot(8*n+64) {
		p.sortByComparing()
		return
	}
	places := make([]int32, highest+2)
	for _, s := range p.slots {
		places[s+1]++
	}
	for s := 1; s < len(places); s++ {
		places[s] += places[s-1]
	}
	order, slots := make([]int32, n), make([]slot, n)
	for k, i := range p.order {
		s := p.slots[k]
		order[places[s]], slots[places[s]] = i, s
		places[s]++
	}
	p.order, p.slots = order, slots
}

func (p *plan) sortByComparing() {
	slices.SortStableFunc(p.order, func(a, b int32) int {
		x, y := &p.history[a], &p.history[b]
		return cmp.Or(cmp.Compare(slotOf(x), slotOf(y)), cmp.Compare(x.Call, y.Call))
	})
	for k, i := range p.order {
		p.slots[k] = slotOf(&p.history[i])
	}
}

// end returns the end of the run of equal slots that begins at k.
func (p *plan) end(k int) int {
	to := k + 1
	for to < len(p.order) && p.slots[to] == p.slots[k] {
		to++
	}
	return to
}

// contradiction looks for violations that show in the revisions alone: a revision below the
// first, one made twice, or one that contradicts real time.
func (p *plan) contradiction() *finding {
	latest := -1 // the operation called last among those in lower slots
	for from := 0; from < len(p.order); {
		to := p.end(from)
		s := p.slots[from]
		switch {
		case s.revision() < 1 || !s.reads() && s.revision() < 2:
			return &finding{rule: RuleEveryRevision, conflict: []int{int(p.order[from])}}
		case !s.reads() && to-from > 1:
			return &finding{rule: RuleOneWriter, conflict: []int{int(p.order[from]), int(p.order[from+1])}}
		}
		last := latest
		for _, i := range p.order[from:to] {
			op := &p.history[i]
			if latest >= 0 && p.history[latest].Call > op.Return {
				return &finding{rule: RuleRealTime, conflict: []int{latest, int(i)}}
			}
			if last < 0 || op.Call > p.history[last].Call {
				last = int(i)
			}
		}
		latest, from = last, to
	}
	return nil
}

// findGaps lists the gaps. It fails if there are more than the number of operations that
// could fill them, including expiring leases.
func (p *plan) findGaps(expiries int) *finding {
	return p.gapsFrom(2, len(p.writers)+expiries)
}

// gapsFrom lists the gaps from revision next on. It fails if there are more than maxGaps.
func (p *plan) gapsFrom(next kv.Revision, most int) *finding {
	for k, s := range p.slots {
		end := s.revision()
		if s.reads() && end < math.MaxInt64 {
			end++
		}
		for ; next < end; next++ {
			if len(p.gaps) == most {
				return &finding{rule: RuleEveryRevision, conflict: []int{int(p.order[k])}, reason: p.unmade(int(p.order[k]), next, most)}
			}
			p.gaps = append(p.gaps, next)
		}
		if !s.reads() && s.revision() == next && next < math.MaxInt64 {
			next++
		}
	}
	if len(p.gaps) > 0 || p.quiet || p.grants {
		p.firstReturn = make([]int64, len(p.order)+1)
		p.firstReturn[len(p.order)] = math.MaxInt64
		for k := len(p.order) - 1; k >= 0; k-- {
			p.firstReturn[k] = min(p.firstReturn[k+1], p.history[p.order[k]].Return)
		}
	}
	return nil
}
