package core

import (
	"cmp"
	"errors"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// client is what the store's clients remember. It outlives the store, as they do.
type client struct {
	highest kv.Revision
	// states has a hash of the keys at each revision that was read.
	states map[kv.Revision]uint64
	// pairs are the keys as they were read. Those from the index sinceRestore on were read after the last restore.
	pairs        []kv.KeyValue
	sinceRestore int

	// mirror is a watcher's copy of the keys at the revision mirrored. stream is nil while the watcher is away.
	mirror     map[string]modelKey
	mirrored   kv.Revision
	stream     *watch.Stream
	mustRelist bool
}

func newClient() client { return client{states: map[kv.Revision]uint64{}, mustRelist: true} }

var hashSeed = maphash.MakeSeed()

func hashPairs(pairs []kv.KeyValue) uint64 {
	var h maphash.Hash
	h.SetSeed(hashSeed)
	for _, pair := range pairs {
		maphash.WriteComparable(&h, pair)
	}
	return h.Sum64()
}

// check verifies every promise that concerns the store's current state.
func (l *life) check() {
	l.pass(tick)
	if !l.IsOpen() {
		l.t.Fatalf("shortage: the store has stopped: %v", l.Err())
	}

	l.checkContents()
	l.checkRevisions()
	l.checkHistory()
	l.checkWatch()
	l.wasShort = l.shortage != ""
}

// checkContents reads the store, and keeps the models that agree with it.
func (l *life) checkContents() {
	found := map[string]kv.RangeResponse{}
	for _, key := range keys {
		if response, isServed := l.read(kv.Get(key)); isServed {
			found[key] = response.(kv.RangeResponse)
		}
	}
	_, isListed := l.read(kv.RangeRequest{Span: kv.Prefix("")})
	_, areLeasesListed := l.read(kv.LeaseListRequest{})

	store := modelOf(l.machine)
	if !l.log.needsCutBack {
		l.garbage[l.Status().Revision] += l.unsureGrowth
		l.limbo, l.unsureGrowth = nil, 0
	}
	var mismatch error
	var kept []model
	for _, m := range l.models {
		m.noteTime(l.moment())
		err := m.follow(store)
		mismatch = cmp.Or(mismatch, err)
		if err == nil && !slices.ContainsFunc(kept, func(other model) bool { return maps.Equal(m.leases, other.leases) }) {
			kept = append(kept, m)
		}
	}
	l.models = kept
	if len(kept) == 0 {
		l.t.Fatalf("%v", mismatch)
	}
	if err := machine.CheckInvariants(l.machine); err != nil {
		l.t.Fatalf("contents: %v", err)
	}

	// A read fails if and only if it would show something that has expired.
	expect := func(what string, isServed bool, leases ...kv.LeaseID) {
		if !l.isPossible(func(m model) bool {
			mayEnd, mustEnd := false, false
			for _, id := range leases {
				lease, exists := m.leases[id]
				mayEnd, mustEnd = mayEnd || lease.mayEnd, mustEnd || (exists && lease.mustEnd(l.moment()))
			}
			return (isServed && !mustEnd) || (!isServed && mayEnd)
		}) {
			l.t.Fatalf("expiry: served is %t for a read of %s, at %v with the leases %+v",
				isServed, what, l.moment(), l.models[0].leases)
		}
	}
	for _, key := range keys {
		response, isServed := found[key]
		expect(key, isServed, store.keys[key].lease)
		if want, exists := store.keys[key]; isServed && (response.Count == 1) != exists {
			l.t.Fatalf("contents: a get of %s returns %d keys, and the store has %.8q", key, response.Count, want.value)
		}
		l.client.pairs = append(l.client.pairs, response.KVs...)
	}
	expect("all keys", isListed, lists.Map(slices.Collect(maps.Values(store.keys)), func(k modelKey) kv.LeaseID {
		return k.lease
	})...)
	expect("the leases", areLeasesListed, slices.Collect(maps.Keys(store.leases))...)

	l.garbage[l.Status().Revision] += l.checked.historyUntil(store)
	l.checked = store
}

// read returns false if a shortage has made the request fail.
func (l *life) read(request kv.Request) (kv.Response, bool) {
	response, err := l.await(func(id uint64) { l.Submit(id, FullAccess, request) })
	if err != nil && (!errors.Is(err, kv.ErrNoSpace) || l.shortage == "") {
		l.t.Fatalf("errors: %v returns %v", request, err)
	}
	return response, err == nil
}

func (l *life) isPossible(holds func(model) bool) bool { return slices.ContainsFunc(l.models, holds) }

// stateAt returns the keys at a revision, without asking a client's way, because that would protect the revision.
func (l *life) stateAt(revision kv.Revision) ([]kv.KeyValue, error) {
	response, err := l.machine.Store().Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: revision})
	return response.KVs, err
}

// checkRevisions verifies that the revision never falls, and that each one reads the same forever or is gone.
func (l *life) checkRevisions() {
	c, revision := &l.client, l.Status().Revision
	if revision < c.highest {
		l.t.Fatalf("revisions: %d follows %d", revision, c.highest)
	}
	c.highest = revision

	for _, past := range slices.Sorted(maps.Keys(c.states)) {
		switch pairs, err := l.stateAt(past); {
		case errors.Is(err, kv.ErrCompacted):
		case err != nil || hashPairs(pairs) != c.states[past]:
			l.t.Fatalf("revisions: %d reads differently now (%v)", past, err)
		}
	}
	pairs, _ := l.stateAt(revision)
	c.states[revision] = hashPairs(pairs)
}

// checkHistory verifies that the store has the right history setting, and the history that this promises.
func (l *life) checkHistory() {
	status := l.Status()
	setting := cmp.Or(l.setting.Compaction, l.hostDefault())
	if !l.isSettingUnknown && l.history.Compaction != setting {
		l.t.Fatalf("history: the setting is %+v instead of %+v", l.history.Compaction, setting)
	}

	if !l.history.KeepAll {
		l.oldestPromised = max(l.oldestPromised, status.Revision-kv.Revision(l.history.Revisions))
	}
	if status.Compacted > max(1, l.oldestPromised) {
		l.t.Fatalf("history: it begins at revision %d instead of %d", status.Compacted, l.oldestPromised)
	}
}

// neededSize returns the size of the current keys and of the history that the setting promises.
func (l *life) neededSize() int64 {
	oldest := l.Status().Compacted
	if !l.history.KeepAll {
		oldest = max(oldest, l.Status().Revision-kv.Revision(l.history.Revisions))
	}

	size := l.checked.size()
	for revision, bytes := range l.garbage {
		if revision > oldest {
			size += bytes
		}
	}
	return size
}

// checkWatch verifies that an open watch has reached the current keys.
func (l *life) checkWatch() {
	c := &l.client
	if c.stream == nil {
		return
	}

	if c.mustRelist {
		c.stream.Close()
		l.resumeWatch()
	}
	if !maps.Equal(c.mirror, l.checked.keys) {
		l.t.Fatalf("revisions: a watch has reached %s instead of %s", model{keys: c.mirror}, l.checked)
	}
}

// resumeWatch watches all keys from where the client has left off.
func (l *life) resumeWatch() {
	c := &l.client
	if c.mustRelist {
		c.mirror, c.mirrored, c.mustRelist = modelOf(l.machine).keys, l.Status().Revision, false
	}

	c.stream = l.Watches().Open()
	c.stream.Create(watch.CreateRequest{Span: kv.Prefix(""), Start: c.mirrored + 1})
	c.stream.Grant(1 << 30)
	l.drain()
}

func (l *life) receive(r watch.Response) {
	c := &l.client
	if r.Canceled && r.CompactRevision <= c.mirrored+1 {
		l.t.Fatalf("revisions: a watch at revision %d ends with %+v", c.mirrored, r)
	}
	c.mustRelist = c.mustRelist || r.Canceled

	for _, e := range r.Events {
		if step := e.KV.ModRevision - c.mirrored; step != 0 && step != 1 {
			l.t.Fatalf("revisions: a watch goes from revision %d to %d", c.mirrored, e.KV.ModRevision)
		}
		c.mirrored = e.KV.ModRevision
		c.mirror[e.KV.Key] = modelKey{e.KV.Value, e.KV.Lease}
		if e.Kind == kv.EventDelete {
			delete(c.mirror, e.KV.Key)
		}
	}
}
