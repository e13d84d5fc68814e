package guarantee

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// validRecord returns the record of a run in which nothing went wrong: writes through
// three members, of which two lag, serializable reads, reads of the past, watches
// and a compaction.
func validRecord(seed uint64) *Record {
	choose := kvtest.Seeded(seed)
	r := &Record{}
	s := spec.New(spec.Options{KeepPast: true, Journal: true})
	lag := [3]kv.Revision{1, 1, 1}
	now := int64(0)
	add := func(req kv.Request, served Process, outcome linearize.Outcome, resp kv.Response, err error) int {
		now += 2
		r.History = append(r.History, linearize.Operation{
			Client: 1, Call: now, Return: now + 1, Request: req, Outcome: outcome, Response: resp, Err: err,
		})
		r.ServedBy = append(r.ServedBy, served)
		return len(r.History) - 1
	}

	for n := range 60 {
		key := string(rune('a' + choose(3)))
		var req kv.Request
		switch choose(8) {
		case 0:
			req = kv.DeleteRangeRequest{Key: key}
		case 1:
			req = kv.TxnRequest{
				Compare: []kv.Compare{{Key: key, Target: kv.TargetVersion, Operator: kv.Greater, Number: 1}},
				Success: []kv.Request{kvtest.Put(key, fmt.Sprint(n)), kvtest.Put("z", fmt.Sprint(n))},
			}
		case 2: // a serializable read from a lagging member
			m := choose(3)
			lag[m] += kv.Revision(choose(int(s.Revision()-lag[m]) + 1))
			get := kv.RangeRequest{Key: key, Serializable: true}
			past := get
			past.Revision = lag[m]
			if s.Apply(past) != nil {
				continue
			}
			resp := s.Response(past).(kv.RangeResponse)
			resp.Revision = lag[m]
			add(get, Process{uint64(m + 1), 1}, linearize.Completed, resp, nil)
			continue
		case 3: // a read of a past or future revision
			get := kv.RangeRequest{Key: key, Revision: kv.Revision(1 + choose(int(s.Revision())+3))}
			if err := s.Apply(get); err != nil {
				add(get, Process{1, 1}, linearize.Refused, nil, err)
			} else {
				add(get, Process{1, 1}, linearize.Completed, s.Response(get), nil)
			}
			continue
		default:
			req = kvtest.Put(key, fmt.Sprint(n))
		}
		if n == 40 {
			req = kv.CompactRequest{Revision: 8}
		}

		before := s.Revision()
		if err := s.Apply(req); err != nil {
			continue
		}

		outcome := linearize.Completed
		resp := s.Response(req)
		if choose(8) == 0 {
			outcome = linearize.Unknown
			resp = nil
		}

		i := add(req, Process{1, 1}, outcome, resp, nil)
		r.Applied = append(r.Applied, linearize.AppliedEntry{
			Index: uint64(len(r.Applied) + 1), Revision: s.Revision(), Op: i, Request: req, Changed: s.Revision() != before,
		})
	}

	lagging := kv.RangeRequest{Key: "a", Revision: s.Revision(), Serializable: true}
	add(lagging, Process{3, 2}, linearize.Refused, nil, kv.ErrFutureRevision)
	add(kvtest.Put("", ""), Process{1, 1}, linearize.Refused, nil, kv.ErrEmptyKey)
	r.addWatch(Watch{Name: "all", Span: kv.Prefix(""), From: 2, PrevKV: true, Drained: true}, choose)
	r.addWatch(Watch{Name: "a", Span: kv.Span{Key: "a"}, From: 5, NoDelete: true, Drained: true}, choose)
	return r
}

// addWatch adds a watch that has received the correct events, in random batches.
func (r *Record) addWatch(w Watch, choose kvtest.Chooser) {
	t := newReplayedLog(r.Applied, nil)
	c := watchChecker{Watch: &w, replayedLog: t}
	var b Batch
	for rev := w.From; rev <= t.lastRevision(); rev++ {
		for _, e := range c.matchingEvents(rev) {
			if !w.PrevKV {
				e.Prev = nil
			}
			b.Events = append(b.Events, e)
		}
		if len(b.Events) > 0 && choose(2) == 0 {
			b.Revision = rev
			w.Batches = append(w.Batches, b, Batch{Revision: rev, Progress: true})
			b = Batch{}
		}
	}

	b.Revision = t.lastRevision()
	w.Batches = append(w.Batches, b)
	r.Watches = append(r.Watches, w)
}

func TestValidRecordHolds(t *testing.T) {
	checked := map[linearize.PropertyName]int{}
	for seed := range uint64(200) {
		r := validRecord(seed)
		for _, p := range Check(r) {
			checked[p.Name] += p.Checked
			if p.Result != linearize.Holds && p.Checked > 0 {
				t.Fatalf("seed %d: %v", seed, p)
			}
		}
	}

	for _, name := range Names() {
		if checked[name] == 0 {
			t.Errorf("nothing was checked: %s", name)
		}
	}
}

func TestEmptyRecordIsNotChecked(t *testing.T) {
	properties := Check(&Record{})
	if len(properties) != len(Names()) {
		t.Errorf("got %v, want a result for each of %v", properties, Names())
	}
	for _, p := range properties {
		if p.Result != linearize.NotChecked || p.Reason == "" {
			t.Errorf("%v", p)
		}
	}
	if new(linearize.Property).Result != linearize.NotChecked {
		t.Error("the zero result is a pass")
	}
}

// findOp returns the index of the first operation that satisfies a predicate, or −1.
func (r *Record) findOp(which func(*linearize.Operation) bool) int {
	return slices.IndexFunc(r.History, func(op linearize.Operation) bool { return which(&op) })
}

// corruption modifies a valid record. It names the guarantee that must then be violated, and a substring of the
// reason.
type corruption struct {
	name   string
	check  linearize.PropertyName
	reason string
	inject func(*Record) bool
}

var corruptions = []corruption{
	{"a log that says another revision", AppliedLog, "by the specification", func(r *Record) bool {
		r.Applied[len(r.Applied)-1].Revision += 5
		return r.Applied[len(r.Applied)-1].Changed
	}},
	{"a serializable read of a value that never was", SerializableReads, "not what the store held", func(r *Record) bool {
		return kvtest.CorruptRead(r.History, func(op *linearize.Operation) bool { return spec.IsSerializable(op.Request) })
	}},
	{"a serializable read from beyond the log", SerializableReads, "never reached", func(r *Record) bool {
		i := r.findOp(func(op *linearize.Operation) bool {
			return op.Outcome == linearize.Completed && spec.IsSerializable(op.Request)
		})
		if i < 0 {
			return false
		}
		r.History[i].Response = kv.RangeResponse{Revision: 10_000}
		return true
	}},
	{"a member that goes back", SerializableReads, "went back to an older revision without a restart", func(r *Record) bool {
		last := -1
		for i := range r.History {
			if !spec.IsSerializable(r.History[i].Request) || r.History[i].Outcome != linearize.Completed {
				continue
			}
			if last >= 0 && r.History[last].Response.At() > r.History[i].Response.At() {
				r.ServedBy[i] = r.ServedBy[last]
				return true
			}
			last = i
		}
		return false
	}},
	{"a wrong value at an old revision", ExplicitRevisions, "not what the store held at revision", func(r *Record) bool {
		return kvtest.CorruptRead(r.History, func(op *linearize.Operation) bool {
			get, ok := op.Request.(kv.RangeRequest)
			return ok && get.Revision > 0
		})
	}},
	{"a false ErrCompacted", ExplicitRevisions, "nothing above revision", func(r *Record) bool {
		r.History = append(r.History, linearize.Operation{
			Call: 1000, Return: 1001, Request: kv.RangeRequest{Span: kv.Span{Key: "a"}, Revision: 9}, Outcome: linearize.Refused, Err: kv.ErrCompacted,
		})
		return true
	}},
	{"a false ErrFutureRevision", ExplicitRevisions, "had returned before", func(r *Record) bool {
		r.History = append(r.History, linearize.Operation{
			Call: 1000, Return: 1001, Request: kv.RangeRequest{Span: kv.Span{Key: "a"}, Revision: 2}, Outcome: linearize.Refused, Err: kv.ErrFutureRevision,
		})
		return true
	}},
	{"an event lost", WatchIsComplete, "", func(r *Record) bool {
		b := r.findBatch(2)
		if b == nil {
			return false
		}
		b.Events = slices.Delete(b.Events, 0, 1)
		return b.Events[0].KV.ModRevision > 2
	}},
	{"an event twice", WatchIsComplete, "twice or too late", func(r *Record) bool {
		b := r.findBatch(1)
		b.Events = append(b.Events, b.Events[len(b.Events)-1])
		return true
	}},
	{"events out of order", WatchIsComplete, "", func(r *Record) bool {
		b := r.findBatch(2)
		if b == nil {
			return false
		}
		slices.Reverse(b.Events)
		return b.Events[0].KV.ModRevision != b.Events[len(b.Events)-1].KV.ModRevision
	}},
	{"another value", WatchIsComplete, "a wrong event", func(r *Record) bool {
		r.findBatch(1).Events[0].KV.Value += "?"
		return true
	}},
	{"a wrong previous pair", WatchIsComplete, "wrong previous pair", func(r *Record) bool {
		for _, b := range r.Watches[0].Batches {
			for k := range b.Events {
				if b.Events[k].Prev != nil {
					p := *b.Events[k].Prev
					p.Value += "?"
					b.Events[k].Prev = &p
					return true
				}
			}
		}
		return false
	}},
	{"half a revision", WatchIsComplete, "only part of revision", func(r *Record) bool {
		w := &r.Watches[0]
		for k := range w.Batches {
			events := w.Batches[k].Events
			for n := 1; n < len(events); n++ {
				if events[n].KV.ModRevision == events[n-1].KV.ModRevision {
					w.Batches = slices.Insert(w.Batches, k, Batch{Revision: w.Batches[k].Revision, Events: events[:n]})
					w.Batches[k+1].Events = events[n:]
					return true
				}
			}
		}
		return false
	}},
	{"progress that overtakes", WatchIsComplete, "before the events of", func(r *Record) bool {
		w := &r.Watches[0]
		w.Batches = slices.Insert(w.Batches, 0, Batch{Revision: 4, Progress: true})
		return true
	}},
	{"a watch that falls silent", WatchIsComplete, "never got revision", func(r *Record) bool {
		w := &r.Watches[0]
		w.Batches = w.Batches[:1]
		return len(w.Batches[0].Events) < 5
	}},
	{"a gap between two connections", WatchIsComplete, "never learns of revision", func(r *Record) bool {
		w := &r.Watches[1] // it starts with revision 5
		w.FirstUnseen = 2
		return newWatchChecker(w, newReplayedLog(r.Applied, nil), &result{}).checkStart() == false
	}},
	{"canceled without a compaction", WatchIsComplete, "although it only needed revisions from", func(r *Record) bool {
		w := &r.Watches[0]
		w.Batches = append(w.Batches, Batch{Compacted: 8})
		return true
	}},
	{"an acknowledged write is gone", Durability, "the log ends at", func(r *Record) bool {
		last := r.Applied[len(r.Applied)-1]
		r.Applied = r.Applied[:len(r.Applied)-1]
		return last.Changed && r.History[last.Op].Outcome == linearize.Completed
	}},
	{"an acknowledged write is another one", Durability, "was created by", func(r *Record) bool {
		for k := range r.Applied {
			a := &r.Applied[k]
			if p, ok := a.Request.(kv.PutRequest); ok && r.History[a.Op].Outcome == linearize.Completed {
				p.Value += "?"
				a.Request = p
				return true
			}
		}
		return false
	}},
	{"a refused write in the log", Honesty, "but the log has it", func(r *Record) bool {
		a := &r.Applied[len(r.Applied)-1]
		op := &r.History[a.Op]
		op.Outcome = linearize.Refused
		op.Response = nil
		op.Err = kv.ErrTimeout
		return a.Changed
	}},
}

// findBatch returns the first batch of the first watch with at least n events.
func (r *Record) findBatch(n int) *Batch {
	for k := range r.Watches[0].Batches {
		if b := &r.Watches[0].Batches[k]; len(b.Events) >= n {
			return b
		}
	}
	return nil
}

func TestCorruptionsAreDetected(t *testing.T) {
	for _, name := range Names() {
		if !slices.ContainsFunc(corruptions, func(e corruption) bool { return e.check == name }) {
			t.Errorf("no corruption violates %q: add one to corruptions", name)
		}
	}

	for _, e := range corruptions {
		t.Run(e.name, func(t *testing.T) {
			injected := 0
			for seed := range uint64(40) {
				r := validRecord(seed)
				if !e.inject(r) {
					continue
				}
				injected++
				found := slices.ContainsFunc(Check(r), func(p linearize.Property) bool {
					return p.Name == e.check && p.Result == linearize.Violated && strings.Contains(p.Reason, e.reason)
				})
				if !found {
					t.Fatalf("seed %d: %v; want that %s is violated: %q", seed, Check(r), e.check, e.reason)
				}
			}

			if injected == 0 {
				t.Error("the corruption never applied")
			}
		})
	}
}

// A watch may be canceled if its next revision is compacted, even if that revision had no matching event.
func TestWatchEndedByCompaction(t *testing.T) {
	put := func(index uint64, key string) linearize.AppliedEntry {
		return linearize.AppliedEntry{
			Index:    index,
			Revision: kv.Revision(index + 1),
			Op:       -1,
			Request:  kv.PutRequest{Key: key, Value: "v"},
			Changed:  true,
		}
	}

	applied := []linearize.AppliedEntry{
		put(1, "other"), put(2, "other"), put(3, "mine"),
		{Index: 4, Revision: 4, Op: -1, Request: kv.CompactRequest{Revision: 4}},
	}
	for _, test := range []struct {
		progress kv.Revision
		want     linearize.PropertyResult
	}{{1, linearize.Holds}, {2, linearize.Holds}, {3, linearize.Violated}} {
		watch := Watch{
			Name:    "w",
			Span:    kv.Span{Key: "mine"},
			From:    1,
			Batches: []Batch{{Revision: test.progress, Progress: true}, {Compacted: 4}},
		}
		properties := Check(&Record{Applied: applied, Watches: []Watch{watch}})
		if !slices.ContainsFunc(properties, func(p linearize.Property) bool { return p.Name == WatchIsComplete }) {
			t.Fatalf("%v lacks %s", properties, WatchIsComplete)
		}
		for _, p := range properties {
			if p.Name == WatchIsComplete && p.Result != test.want {
				t.Errorf("after a progress notification of %d: %v", test.progress, p)
			}
		}
	}
}

// watchResults reports whether Check, and an Incremental, accept w. If w is drained, the Incremental gets a progress
// notification instead.
func watchResults(applied []linearize.AppliedEntry, w Watch) (batch, incremental bool) {
	inc := NewIncremental()
	for _, a := range applied {
		a.Op = int(a.Index)
		inc.Call(a.Op, 0)
		inc.Apply(&a)
	}

	inc.Watch(1, w)
	for _, b := range w.Batches {
		inc.Receive(1, &b)
	}
	if w.Drained {
		inc.Receive(1, &Batch{Revision: inc.store.Revision(), Progress: true})
	}
	return linearize.FirstViolated(Check(&Record{Applied: applied, Watches: []Watch{w}})) == nil, inc.SuspectedViolation() == ""
}

// logOf returns the log of the requests, which names no operations.
func logOf(requests ...kv.Request) (log []linearize.AppliedEntry) {
	s := spec.New(spec.Options{})
	for k, r := range requests {
		before := s.Revision()
		_ = s.ApplyLogged(r) // a log also has the requests that failed
		log = append(log, linearize.AppliedEntry{
			Index: uint64(k + 1), Revision: s.Revision(), Op: -1, Request: r, Changed: s.Revision() != before,
		})
	}
	return log
}

// Of a revision that changes keys repeatedly, a watch gets all events or, if exactly that revision was compacted, the
// last one of each key. This tries every subset of the events, with every filter and several kinds of responses.
func TestWatchOfCompactedRevision(t *testing.T) {
	deleteAll := kvtest.Delete("a", "\x00")
	put := func(key string) kv.Request { return kvtest.Put(key, "") }
	for _, test := range []struct {
		txn kv.TxnRequest
		// kept has a bit for each event that a compaction keeps.
		kept int
	}{
		{kvtest.Txn(put("a"), deleteAll), 0b10},
		{kvtest.Txn(deleteAll, put("a")), 0b10},
		{kvtest.Txn(deleteAll, put("a"), deleteAll), 0b100},
		{kvtest.Txn(put("0"), deleteAll, put("a"), put("b")), 0b1101},
		{kvtest.Txn(put("a"), put("b"), deleteAll, put("1")), 0b11100},
	} {
		for variant := range 3 * 4 * 2 {
			filter := variant % 3
			compactions := [][]kv.Revision{nil, {3}, {3, 4}, {2, 4}}[variant/3%4]
			requests := []kv.Request{put("a"), test.txn, put("z"), kvtest.Delete("z", "")}
			for _, r := range compactions {
				requests = append(requests, kv.CompactRequest{Revision: r})
			}

			applied := logOf(requests...)
			w := Watch{Span: kv.Prefix(""), From: 3, PrevKV: true, NoPut: filter == 1, NoDelete: filter == 2, Drained: true}
			log := newReplayedLog(applied, nil)
			c := watchChecker{Watch: &w, replayedLog: log}
			later := slices.Concat(c.matchingEvents(4), c.matchingEvents(5))
			if variant >= 3*4 { // nothing follows
				applied = slices.Delete(applied, 2, 4)
				later = nil
			}

			subset := func(bits int) (events []kv.Event) {
				for i, e := range log.eventsOf(3) {
					if bits>>i&1 == 1 && c.matches(&e) {
						events = append(events, e)
					}
				}
				return events
			}

			for bits := range 1 << len(log.eventsOf(3)) {
				got := subset(bits)
				want := reflect.DeepEqual(got, subset(-1)) ||
					(slices.Contains(compactions, 3) && reflect.DeepEqual(got, subset(test.kept)))
				all := slices.Concat(got, later)
				var fragments []Batch
				for i := range all {
					fragments = append(fragments, Batch{Events: all[i : i+1], Fragment: i < len(all)-1})
				}

				for _, w.Batches = range [][]Batch{
					{{Events: all}},
					{{Events: got}, {Events: later}},
					fragments,
					{{Events: got}, {Revision: 3, Progress: true}, {Events: later}},
				} {
					if batch, incremental := watchResults(applied, w); batch != want || incremental != want {
						t.Fatalf("%v, compacted at %v: Check accepts %v, Incremental %v, want %v:\n%+v",
							test.txn, compactions, batch, incremental, want, w)
					}
				}
			}
		}
	}
}

// Each acknowledged grant, revoke and compaction needs an entry of its own, although it need not create a revision.
func TestDurabilityWithoutRevision(t *testing.T) {
	type requests = []kv.Request
	grant := kv.LeaseGrantRequest{ID: 7, TTL: 5}
	revoke := kv.LeaseRevokeRequest{ID: 7}
	compact := kv.CompactRequest{Revision: 1}
	anyID := kv.LeaseGrantRequest{TTL: 5}
	put := kvtest.Put("a", "")
	granted := kvtest.Granted(1, 1, 2, 7, 5)
	grantedAnyID := kvtest.Completed(1, 1, 2, anyID, granted.Response)
	revoked := func(at kv.Revision) linearize.Operation {
		return kvtest.Completed(1, 1, 2, revoke, kv.LeaseRevokeResponse{Header: kvtest.Header(at)})
	}

	compacted := kvtest.Completed(1, 1, 2, compact, kv.CompactResponse{Header: kvtest.Header(1)})
	for name, test := range map[string]struct {
		h   linearize.History
		log requests
		// ops has the operations of the first entries. The others name none.
		ops  []int
		want linearize.PropertyResult
	}{
		"all there":           {linearize.History{granted, revoked(1), compacted}, requests{grant, revoke, compact}, []int{0, 1, 2}, linearize.Holds},
		"no operations named": {linearize.History{granted, revoked(1), compacted}, requests{grant, revoke, compact}, nil, linearize.Holds},
		"ID chosen by member": {linearize.History{grantedAnyID}, requests{grant}, nil, linearize.Holds},
		"ID only in response": {linearize.History{grantedAnyID}, requests{anyID}, []int{0}, linearize.Holds},
		"TTL raised":          {linearize.History{granted}, requests{kv.LeaseGrantRequest{ID: 7, TTL: 6}}, []int{0}, linearize.Holds},
		"ID reused":           {linearize.History{revoked(2), revoked(1)}, requests{grant, revoke, put, grant, revoke}, nil, linearize.Holds},
		"keys revoked":        {linearize.History{revoked(3)}, requests{grant, kv.PutRequest{Key: "a", Lease: 7}, revoke}, nil, linearize.Holds},
		"timed out":           {linearize.History{kvtest.Unknown(1, 1, grant)}, requests{put}, nil, linearize.NotChecked},
		"grant lost":          {linearize.History{granted}, requests{put}, nil, linearize.Violated},
		"revoke lost":         {linearize.History{granted, revoked(1)}, requests{grant}, []int{0}, linearize.Violated},
		"compaction lost":     {linearize.History{compacted}, requests{put, kv.CompactRequest{Revision: 2}}, []int{-1, 0}, linearize.Violated},
		"another ID":          {linearize.History{grantedAnyID}, requests{kv.LeaseGrantRequest{ID: 8}}, []int{0}, linearize.Violated},
		"entry of another":    {linearize.History{granted, kvtest.Unknown(2, 1, grant)}, requests{grant}, []int{1}, linearize.Violated},
		"one entry for two":   {linearize.History{granted, granted}, requests{grant}, nil, linearize.Violated},
		"expired only later":  {linearize.History{revoked(1)}, requests{grant, put, revoke}, nil, linearize.Violated},
		"revoked only once":   {linearize.History{revoked(1), revoked(1)}, requests{grant, revoke, put, grant, revoke}, nil, linearize.Violated},
	} {
		r := &Record{History: test.h, Applied: logOf(test.log...)}
		for k, op := range test.ops {
			r.Applied[k].Op = op
		}
		if p := Check(r)[slices.Index(Names(), Durability)]; p.Result != test.want {
			t.Errorf("%s: %v, want %v", name, p, test.want)
		}
	}
}

// Package linearize can't import the constant, so this test keeps its copy of the name in sync.
func TestHonestyIsSpelledOut(t *testing.T) {
	if got, want := Honesty.Describe(), "“a refused request has no effect”"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
