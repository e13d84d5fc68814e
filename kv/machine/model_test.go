package machine_test

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// model is a naive reference implementation of the replicated state.
type model struct {
	keys   map[string]leasedValue
	leases map[kv.LeaseID]kv.TTL
}

type leasedValue struct {
	value string
	lease kv.LeaseID
}

func (m *model) clone() *model {
	return &model{maps.Clone(m.keys), maps.Clone(m.leases)}
}

// apply executes a request and returns only its error.
func (m *model) apply(r kv.Request) error {
	switch r := r.(type) {
	case kv.PutRequest:
		if _, ok := m.leases[r.Lease]; !ok && r.Lease != 0 {
			return kv.ErrLeaseNotFound
		}
		m.keys[r.Key] = leasedValue{r.Value, r.Lease}
	case kv.DeleteRangeRequest:
		maps.DeleteFunc(m.keys, func(key string, _ leasedValue) bool { return r.Contains(key) })
	case kv.TxnRequest:
		after := m.clone()
		for _, op := range r.Success {
			if err := after.apply(op); err != nil {
				return err
			}
		}
		*m = *after
	case kv.LeaseGrantRequest:
		if _, ok := m.leases[r.ID]; ok {
			return kv.ErrLeaseExists
		}
		m.leases[r.ID] = max(r.TTL, 2)
	case kv.LeaseRevokeRequest:
		if _, ok := m.leases[r.ID]; !ok {
			return kv.ErrLeaseNotFound
		}
		delete(m.leases, r.ID)
		maps.DeleteFunc(m.keys, func(_ string, l leasedValue) bool { return l.lease == r.ID })
	}
	return nil
}

// member is a machine with a clock of its own and one client that mirrors the store
// by watching it.
type member struct {
	m           *machine.Machine
	clockOffset time.Duration // offset of the member's clock from true time
	stream      watch.StreamID
	mirror      map[string]string
}

func newMember(ahead time.Duration) *member {
	x := &member{m: machine.New(testConfig()), clockOffset: ahead}
	x.listAndWatch()
	return x
}

// listAndWatch lists the store and watches from the next revision, as a client does at startup or after a compaction.
func (x *member) listAndWatch() {
	x.mirror = map[string]string{}
	for pair := range x.m.Store().All() {
		x.mirror[pair.Key] = pair.Value
	}
	s := x.m.Watches().Open()
	s.Create(watch.CreateRequest{Span: kv.Prefix(""), Start: x.m.Store().Revision() + 1})
	x.stream = s.ID()
}

// read applies all pending watch responses to the mirror.
func (x *member) read() {
	s := x.m.Watches().Stream(x.stream)
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		if r.CompactRevision != 0 {
			s.Close()
			x.listAndWatch()
			return
		}
		for _, e := range r.Events {
			if e.Kind == kv.EventDelete {
				delete(x.mirror, e.KV.Key)
			} else {
				x.mirror[e.KV.Key] = e.KV.Value
			}
		}
	}
}

// world is a leader, a follower and a model. validUntil holds the guaranteed lifetime of each lease, in true time.
type world struct {
	now              time.Duration
	leader, follower *member
	model            *model
	validUntil       map[kv.LeaseID]time.Duration
}

func newWorld() *world {
	w := &world{
		leader: newMember(0), follower: newMember(1e15),
		model:      &model{map[string]leasedValue{}, map[kv.LeaseID]kv.TTL{}},
		validUntil: map[kv.LeaseID]time.Duration{},
	}
	w.leader.m.Promote(0, 0)
	return w
}

var (
	someKey   = rapid.SampledFrom([]string{"a", "b", "ba", "c", "\xff"})
	someLease = rapid.Custom(func(t *rapid.T) kv.LeaseID { return kv.LeaseID(rapid.Int64Range(-1, 4).Draw(t, "lease")) })
)

func somePut(t *rapid.T) kv.Request {
	r := kv.PutRequest{Key: someKey.Draw(t, "key"), Value: rapid.SampledFrom([]string{"1", "2"}).Draw(t, "value")}
	if rapid.Bool().Draw(t, "leased") {
		r.Lease = someLease.Draw(t, "lease")
	}
	return r
}

func someDelete(t *rapid.T) kv.Request {
	return kv.DeleteRangeRequest{Span: kv.Span{Key: someKey.Draw(t, "key"), End: rapid.SampledFrom([]string{"", "c"}).Draw(t, "end")}}
}

func (w *world) step(t *rapid.T) {
	switch rapid.IntRange(0, 14).Draw(t, "step") {
	case 0, 1, 2:
		w.apply(t, somePut(t))
	case 3:
		w.apply(t, someDelete(t))
	case 4:
		// Deletions come first, so that they don't remove the put.
		w.apply(t, kv.TxnRequest{Success: []kv.Request{
			kv.TxnRequest{Success: []kv.Request{someDelete(t)}},
			kv.TxnRequest{Success: []kv.Request{kv.DeleteRangeRequest{Span: kv.Span{Key: "\xff", End: "\x00"}}}},
			kv.PutRequest{Key: "z", Value: "1", Lease: someLease.Draw(t, "lease")},
		}})
	case 5, 6:
		ttl := rapid.SampledFrom([]kv.TTL{0, 5, 20}).Draw(t, "ttl")
		w.apply(t, kv.LeaseGrantRequest{ID: 1 + someLease.Draw(t, "lease")*2, TTL: ttl})
	case 7:
		w.apply(t, kv.LeaseRevokeRequest{ID: someLease.Draw(t, "lease")})
	case 8, 9:
		w.keepAlive(t, someLease.Draw(t, "lease"))
	case 10:
		at := rapid.Int64Range(1, int64(w.leader.m.Store().Revision())).Draw(t, "compact")
		w.apply(t, kv.CompactRequest{Revision: kv.Revision(at)})
	case 11:
		w.swapLeader()
	case 12:
		w.install(t)
	case 13:
		w.leader.read()
		w.follower.read()
	case 14:
		w.leader.m, w.follower.m = w.leader.m.Clone(), w.follower.m.Clone()
	}
	w.advanceTime(t)
}

// apply applies a request to both members, each at its own local time.
func (w *world) apply(t *rapid.T, r kv.Request) {
	got, err := w.leader.m.Apply(w.now+w.leader.clockOffset, r)
	same, sameErr := w.follower.m.Apply(w.now+w.follower.clockOffset, r)
	if !reflect.DeepEqual(got, same) || !errors.Is(err, sameErr) {
		t.Fatalf("%v\nleader   %v (%v)\nfollower %v (%v)", r, got, err, same, sameErr)
	}
	if want := w.model.apply(r); !errors.Is(err, want) && !errors.Is(err, kv.ErrCompacted) {
		t.Fatalf("%v: %v, want %v", r, err, want)
	}
	if granted, ok := got.(kv.LeaseGrantResponse); ok {
		w.recordRenewal(granted.ID, granted.TTL)
	}
}

func (w *world) recordRenewal(id kv.LeaseID, ttl kv.TTL) {
	w.validUntil[id] = w.now + time.Duration(ttl)*time.Second
}

func (w *world) keepAlive(t *rapid.T, id kv.LeaseID) {
	if _, err := w.follower.m.Apply(w.now+w.follower.clockOffset, kv.LeaseKeepAliveRequest{ID: id}); !errors.Is(err, kv.ErrNotLeader) {
		t.Fatalf("a follower keeps a lease alive: %v", err)
	}
	got, err := w.leader.m.Apply(w.now+w.leader.clockOffset, kv.LeaseKeepAliveRequest{ID: id})
	ttl, granted := w.model.leases[id]
	switch {
	case errors.Is(err, lease.ErrExpired) && granted:
	case err != nil || got.(kv.LeaseKeepAliveResponse).TTL != ttl:
		t.Fatalf("keep-alive of %v: %v (%v), want %d", id, got, err, ttl)
	case granted:
		w.recordRenewal(id, ttl)
	}
}

// swapLeader makes the follower the leader.
func (w *world) swapLeader() {
	w.leader.m.Demote()
	w.leader, w.follower = w.follower, w.leader
	w.leader.m.Promote(w.now+w.leader.clockOffset, time.Second)
}

// install gives the follower the leader's state as a snapshot.
func (w *world) install(t *rapid.T) {
	var snapshot bytes.Buffer
	if err := w.leader.m.Save(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := w.follower.m.Restore(&snapshot); err != nil || snapshot.Len() > 0 {
		t.Fatalf("%v, %d bytes left", err, snapshot.Len())
	}
}

// advanceTime advances the clock and applies most of the leader's proposals.
func (w *world) advanceTime(t *rapid.T) {
	w.now += time.Duration(rapid.Int64Range(0, 4).Draw(t, "pass")) * time.Second
	now := w.now + w.leader.clockOffset
	for range w.follower.m.DueProposals(w.now + w.follower.clockOffset) {
		t.Fatal("a follower has something to propose")
	}
	for r := range w.leader.m.DueProposals(now) {
		id := r.(kv.LeaseRevokeRequest).ID
		if w.now < w.validUntil[id] {
			t.Fatalf("lease %v expires %d ns early", id, w.validUntil[id]-w.now)
		}
		if rapid.IntRange(0, 3).Draw(t, "lost") > 0 {
			w.apply(t, r)
		}
	}
	if wake := w.leader.m.Wake(); wake <= now {
		t.Fatalf("nothing more is due, but it wakes at %d, now is %d", wake, now)
	}
}

func (w *world) check(t *rapid.T) {
	if a, b := w.leader.m.Hash(), w.follower.m.Hash(); a != b {
		t.Fatalf("hashes: %x and %x", a, b)
	}
	for _, x := range []*member{w.leader, w.follower} {
		found, values := map[string]leasedValue{}, map[string]string{}
		for pair := range x.m.Store().All() {
			found[pair.Key], values[pair.Key] = leasedValue{pair.Value, pair.Lease}, pair.Value
		}
		if !maps.Equal(found, w.model.keys) || !maps.Equal(maps.Collect(x.m.Leases().All()), w.model.leases) {
			t.Fatalf("%v, want %v, leases %v", found, w.model.keys, w.model.leases)
		}
		x.checkLeases(t, found)
		if x.read(); !maps.Equal(x.mirror, values) {
			t.Fatalf("the client has %v, the store %v", x.mirror, values)
		}
	}
}

// checkLeases checks that leases and store agree about which key has which lease.
func (x *member) checkLeases(t *rapid.T, found map[string]leasedValue) {
	for id := range x.m.Leases().All() {
		var want []string
		for key, l := range found {
			if l.lease == id {
				want = append(want, key)
			}
		}
		slices.Sort(want)
		if got := slices.Collect(x.m.Leases().Keys(id)); !slices.Equal(got, want) {
			t.Fatalf("lease %v has %q, the store says %q", id, got, want)
		}
	}
}

// Members with different clocks agree if they apply the same requests. Leases never expire early, and a watching
// client mirrors the store.
func TestMachinesAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		for range rapid.IntRange(20, 60).Draw(t, "steps") {
			w.step(t)
		}
		w.check(t)
	})
}

// A clone and its original are independent.
func TestClonesAreIsolated(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		for range 15 {
			w.step(t)
		}
		kept, hash := w.leader.m.Clone(), w.leader.m.Hash()
		revision, stream := kept.Store().Revision(), w.leader.stream
		for range 15 {
			w.step(t)
		}
		if kept.Hash() != hash || kept.Store().Revision() != revision {
			t.Fatal("the clone has changed")
		}
		// The clone and its watchers keep working.
		if _, err := kept.Apply(w.now, kv.PutRequest{Key: "k", Value: "v"}); err != nil {
			t.Fatal(err)
		}
		s := kept.Watches().Stream(stream)
		for _, ok := s.Next(); ok; _, ok = s.Next() {
			continue
		}
		w.check(t)
	})
}
