package audit

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
)

// maxExpiriesPerSecond is the rate at which leases may expire after an election.
const maxExpiriesPerSecond = 750

// checkDeadlines compares the deadlines of the leases with the model's.
func (x *machineReplay) checkDeadlines() {
	for _, id := range x.model.leaseIDs(deadlineOf) {
		deadline, ok := x.machine.Leases().Deadline(id)
		if ok != x.model.isPrimary || deadline != x.model.leases[id].deadline {
			x.failf("lease %v has the deadline %v (%t), want %v", id, deadline, ok, x.model.leases[id].deadline)
		}
	}
}

// checkLessorHash checks that the lessor's hash depends on which key is attached to which lease.
func (x *machineReplay) checkLessorHash() {
	ids := x.model.leaseIDs(deadlineOf)
	if len(ids) == 0 {
		return
	}

	// Attach a key in both clones. At random, the key or the lease differs.
	a, b := x.machine.Leases().Clone(), x.machine.Leases().Clone()
	a.Attach(padding[:1000], ids[0])
	b.Attach(padding[:1000+x.choose(2)], ids[x.choose(len(ids))])
	isSame := !slices.ContainsFunc(ids, func(id kv.LeaseID) bool {
		return !slices.Equal(slices.Collect(a.Keys(id)), slices.Collect(b.Keys(id)))
	})
	x.equal("that two lessors have the same hash", a.Hash() == b.Hash(), isSame)
}

// checkMassExpiry adds many leases to a clone of the lessor, and checks that a promotion postpones only as many of
// them as the limit on the rate requires.
func (x *machineReplay) checkMassExpiry() {
	l := x.machine.Leases().Clone()
	for id := range kv.LeaseID(maxExpiriesPerSecond + x.choose(maxExpiriesPerSecond)) {
		_, _ = l.Grant(0, id, kv.TTL(1+x.choose(2))) // it may exist
	}
	l.Promote(0, 0)

	var deadlines []time.Duration
	for i, id := range l.List() {
		want := time.Duration(l.TTL(id)) * time.Second
		if i >= maxExpiriesPerSecond {
			want = max(want, deadlines[i-maxExpiriesPerSecond]+time.Second)
		}
		deadline, _ := l.Deadline(id)
		deadlines = append(deadlines, deadline)
		if deadline != want {
			x.failf("after a promotion, lease %d of %d expires at %v, want %v", i+1, l.Len(), deadline, want)
		}
	}
}

// checkQueue lets the owners of the leases join and leave the queue of a lock, on a clone of the store. They must get
// their turns in the order of their arrival.
func (x *machineReplay) checkQueue() {
	const name = "queue"
	ids := x.model.leaseIDs(deadlineOf)
	s := x.machine.Store().Clone()
	execute := func(r kv.Request) kv.Response {
		response, err := s.Execute(r, x.machine.Leases())
		x.noError("a request of a lock", err)
		return response
	}

	// firstKey returns "" for an empty range. It joins the keys, so that a second one would fail the check.
	firstKey := func(r kv.RangeRequest) (key string) {
		for _, pair := range execute(r).(kv.RangeResponse).KVs {
			key += pair.Key
		}
		return key
	}

	execute(kv.DeleteRangeRequest{Span: kv.Prefix(name)})
	line := []string{""} // nobody is ahead of the first
	for range min(8, 3*len(ids)) {
		w := queue.NewWaiter(name, ids[x.choose(len(ids))])
		existing := w.Joined(execute(w.Join("value")).(kv.TxnResponse))
		wasQueued := slices.Contains(line, w.Key)
		if !wasQueued {
			line = append(line, w.Key)
		}

		i := slices.Index(line, w.Key)
		knowsPlace := (existing != nil) == wasQueued && w.First == (i == 1) && w.Enqueued == s.Revision()
		findsOthers := firstKey(w.Predecessor()) == line[i-1] && firstKey(queue.Head(name)) == line[1]
		if !knowsPlace || !findsOthers {
			x.failf("the waiter %+v has the wrong place in the queue %q", w, line[1:])
		}

		if x.oneIn(3) {
			line = slices.Delete(line, i, i+1)
			// Only the first attempt to leave succeeds.
			for _, want := range [...]bool{true, false} {
				x.equal("that a waiter can leave", execute(w.Leave()).(kv.TxnResponse).Succeeded, want)
			}
		}
	}
}
