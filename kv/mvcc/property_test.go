package mvcc

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/naive"
)

// world is a store and its reference model.
type world struct {
	store *Store
	model *naive.Store
}

func newWorld() world { return world{New(), naive.New(someLeases...)} }

func (w world) clone() world { return world{w.store.Clone(), w.model.Clone()} }

// applyToModel applies r, which may be invalid, to the model only.
func (w world) applyToModel(r kv.Request) (kv.Response, error) {
	if err := kv.Validate(r); err != nil {
		return nil, err
	}
	return w.model.Apply(r)
}

// step applies one request to both and compares the responses.
func (w world) step(t rapid.TB, r kv.Request) {
	got, gotErr := w.store.Execute(r, someLeases)
	want, wantErr := w.applyToModel(r)
	if !errors.Is(gotErr, wantErr) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%v\ngot  %#v (%v)\nwant %#v (%v)", r, got, gotErr, want, wantErr)
	}
}

// remove deletes keys as the end of a lease does.
func (w world) remove(t *rapid.T, keys []string) {
	var txn kv.TxnRequest
	for _, key := range keys {
		txn.Success = append(txn.Success, kv.Delete(key))
	}
	before := w.model.Pairs(w.model.Revision())
	if _, err := w.model.Apply(txn); err != nil {
		t.Fatal(err)
	}

	want := int64(len(before) - len(w.model.Pairs(w.model.Revision())))
	if got := w.store.Delete(keys); got != want {
		t.Fatalf("%d of %q deleted, want %d", got, keys, want)
	}
}

// check compares everything that can be read.
func (w world) check(t *rapid.T) {
	if w.store.Revision() != w.model.Revision() || w.store.Compacted() != w.model.Compacted() {
		t.Fatalf("revision %d compacted at %d, want %d at %d", w.store.Revision(), w.store.Compacted(), w.model.Revision(), w.model.Compacted())
	}
	checkStore(t, w.store)
	checkRebuild(t, w.store, slices.Collect(w.store.Versions()))
	for r := range w.model.Revision() {
		w.checkState(t, r+1)
	}
	w.checkEvents(t)
}

func (w world) checkState(t *rapid.T, revision kv.Revision) {
	got, err := w.store.Range(at(all(), revision))
	hash, hashErr := w.store.HashAt(revision)
	if revision < w.model.Compacted() {
		if !errors.Is(err, kv.ErrCompacted) || !errors.Is(hashErr, kv.ErrCompacted) {
			t.Fatalf("at the compacted revision %d: %v and %v", revision, err, hashErr)
		}
		return
	}

	var want []kv.KeyValue
	state := w.model.Pairs(revision)
	for _, key := range slices.Sorted(maps.Keys(state)) {
		want = append(want, state[key])
	}
	if err != nil || hashErr != nil || !slices.Equal(got.KVs, want) {
		t.Fatalf("at revision %d: %v (%v, %v), want %v", revision, got.KVs, err, hashErr, want)
	}
	if revision == w.store.Revision() && (hash != w.store.Hash() || !slices.Equal(slices.Collect(w.store.All()), want)) {
		t.Fatalf("All: %v, want %v", slices.Collect(w.store.All()), want)
	}
}

func (w world) checkEvents(t *rapid.T) {
	if got, want := w.store.LatestEvents(), w.model.Events(w.model.Revision()); !reflect.DeepEqual(got, want) {
		t.Fatalf("events of the newest revision %d: %v, want %v", w.model.Revision(), got, want)
	}
	if _, err := w.store.Events(w.model.Compacted() - 1); !errors.Is(err, kv.ErrCompacted) {
		t.Fatalf("events before the compacted revision: %v", err)
	}

	for since := w.model.Compacted(); since <= w.model.Revision()+1; since++ {
		events, err := w.store.Events(since)
		if err != nil {
			t.Fatal(err)
		}

		next := max(since, 2)
		for revision, got := range events {
			for next < revision && len(w.model.Events(next)) == 0 {
				next++ // a compaction may leave nothing of a revision
			}
			if want := w.model.Events(next); revision != next || !reflect.DeepEqual(got, want) {
				t.Fatalf("events since %d: revision %d %v, want %d %v", since, revision, got, next, want)
			}
			next++
		}
		if next <= w.model.Revision() && len(w.model.Events(next)) > 0 {
			t.Fatalf("events since %d end before revision %d of %d", since, next, w.model.Revision())
		}
	}
}

// checkStore checks the store's invariants, and that a snapshot round trip preserves its history, size and hash.
func checkStore(t rapid.TB, s *Store) {
	t.Helper()
	reclaimed := s.Clone()
	reclaimed.Reclaim(math.MaxInt)
	if err := errors.Join(CheckInvariants(s), CheckInvariants(reclaimed)); err != nil {
		t.Fatalf("%v", err)
	}
	if !bytes.Equal(save(t, reclaimed), save(t, s)) {
		t.Fatalf("Reclaim has changed the snapshot")
	}
	if size := sizeOf(reclaimed); size != s.Size() {
		t.Fatalf("size %d, the versions make %d", s.Size(), size)
	}

	saved := save(t, s)
	restored, err := Restore(bytes.NewReader(saved))
	if err != nil {
		t.Fatalf("%v\n%x", err, saved)
	}
	checkIndex(t, &restored.index)
	if again := save(t, restored); !bytes.Equal(again, saved) {
		t.Fatalf("restored and saved again\ngot  %q\nwant %q", again, saved)
	}
	if restored.Hash() != s.Hash() || restored.Size() != s.Size() || restored.log.len() != reclaimed.log.len() {
		t.Fatalf("restored: hash %x, size %d, %d changes, want %x, %d, %d",
			restored.Hash(), restored.Size(), restored.log.len(), s.Hash(), s.Size(), reclaimed.log.len())
	}

	for newest := range s.index.scan(kv.Prefix("")) {
		if got, want := slices.Collect(restored.History(newest.key)), slices.Collect(s.History(newest.key)); !slices.Equal(got, want) {
			t.Fatalf("restored: %v, want %v", got, want)
		}
	}
}

func save(t rapid.TB, s *Store) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := s.Save(&out); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// reachable returns all versions that a store holds on to.
func reachable(s *Store) map[*version]bool {
	all := map[*version]bool{}
	hold := func(v *version) {
		for ; v != nil && !all[v]; v = v.older {
			all[v] = true
		}
	}

	for newest := range s.index.scan(kv.Prefix("")) {
		hold(newest)
	}
	for v := range s.log.from(0) {
		hold(v)
	}
	return all
}

func sizeOf(s *Store) (size int64) {
	for v := range reachable(s) {
		size += v.size()
	}
	return size
}

func TestStoreAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			if rarely.Draw(t, "lease ends") {
				w.remove(t, rapid.SliceOfN(someKey, 0, 3).Draw(t, "keys"))
				continue
			}
			w.step(t, someRequest(3).Draw(t, "request"))
		}
		w.check(t)
	})
}

// Follow keeps every readable state, under revisions that are new to whoever knows the replaced store.
func TestFollow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		for _, r := range rapid.SliceOfN(someRequest(2), 0, 20).Draw(t, "requests") {
			_, _ = s.Apply(r)
		}
		last := kv.Revision(rapid.IntRange(1, 30).Draw(t, "last"))
		raised, _ := Restore(bytes.NewReader(save(t, s)))
		raised.Follow(last)
		checkStore(t, raised)
		if _, err := raised.Events(last + 1); !errors.Is(err, kv.ErrCompacted) {
			t.Fatalf("a watcher at revision %d gets %v", last, err)
		}

		shift := raised.Revision() - s.Revision()
		if loaded, err := Restore(bytes.NewReader(save(t, raised))); err != nil || loaded.Hash() != raised.Hash() {
			t.Fatalf("the saved store is another one (%v)", err)
		}

		renumbered := map[kv.Revision]kv.Revision{}
		for revision := max(1, s.Compacted()); revision <= s.Revision(); revision++ {
			want, _ := s.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: revision})
			got, err := raised.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: revision + shift})
			renumbered[revision] = revision + shift
			for i := range min(len(want.KVs), len(got.KVs)) {
				pair := &want.KVs[i]
				pair.CreateRevision = cmp.Or(renumbered[pair.CreateRevision], got.KVs[i].CreateRevision)
				pair.ModRevision = cmp.Or(renumbered[pair.ModRevision], got.KVs[i].ModRevision)
				old, _ := s.Range(kv.RangeRequest{Key: pair.Key, Revision: revision})
				renumbered[old.KVs[0].CreateRevision] = pair.CreateRevision
				renumbered[old.KVs[0].ModRevision] = pair.ModRevision
			}
			if err != nil || got.Count != want.Count || !slices.Equal(got.KVs, want.KVs) {
				t.Fatalf("at revision %d: %v (%v), want %v", revision, got, err, want)
			}
		}

		// The revisions keep their order, and leave no gaps.
		for i, old := range slices.Sorted(maps.Keys(renumbered)) {
			if want := last + 2 + kv.Revision(i); renumbered[old] != want {
				t.Fatalf("revision %d becomes %d, want %d", old, renumbered[old], want)
			}
		}
	})
}

// History agrees with a read of the key at every revision.
func TestHistoryAgainstReads(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		for _, r := range rapid.SliceOfN(someRequest(2), 1, 20).Draw(t, "requests") {
			_, _ = s.Apply(r)
		}

		key := someKey.Draw(t, "key")
		history := slices.Collect(s.History(key))
		for revision := max(1, s.Compacted()); revision <= s.Revision(); revision++ {
			var want []kv.KeyValue
			for _, pair := range history {
				if pair.ModRevision <= revision {
					want = []kv.KeyValue{pair}
				}
			}
			if len(want) == 1 && want[0].Version == 0 {
				want = nil
			}
			if got, err := s.Range(at(get(key), revision)); err != nil || !slices.Equal(got.KVs, want) {
				t.Fatalf("at revision %d: %v (%v), want %v of %v", revision, got, err, want, history)
			}
		}
	})
}

// Clones, and clones of clones, never see each other's writes, compactions
// included.
func TestClonesAreIsolated(t *testing.T) {
	requests := someRequest(2)
	// Enough keys for several chunks, and changes for several segments.
	start := newWorld()
	for i := range 600 {
		start.step(t, kv.PutRequest{Key: string([]byte{'a' + byte(i%4), byte(i >> 8), byte(i)})})
	}
	rapid.Check(t, func(t *rapid.T) {
		worlds := []world{start.clone()}
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			w := worlds[rapid.IntRange(0, len(worlds)-1).Draw(t, "world")]
			if len(worlds) < 5 && rapid.IntRange(0, 3).Draw(t, "clone") == 0 {
				worlds = append(worlds, w.clone())
			}
			if rarely.Draw(t, "compact") {
				w.step(t, kv.CompactRequest{Revision: w.store.Revision() - kv.Revision(rapid.IntRange(0, 300).Draw(t, "back"))})
			}
			w.step(t, requests.Draw(t, "request"))
		}

		for _, w := range worlds {
			w.checkState(t, w.store.Revision())
			w.checkState(t, max(1, w.store.Compacted()))
			checkStore(t, w.store)
		}
	})
}

// Equal requests give equal hashes, regardless of clones. A compaction does not change the hash of any readable
// revision.
func TestHashDependsOnContentsAlone(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := New(), New()
		for _, r := range rapid.SliceOfN(someRequest(2), 1, 20).Draw(t, "requests") {
			_, _ = a.Apply(r)
			_, _ = b.Clone().Apply(kv.PutRequest{Key: "elsewhere"})
			_, _ = b.Apply(r)
			if a.Hash() != b.Hash() || a.Hash() != a.Clone().Hash() {
				t.Fatalf("after %v: %x and %x", r, a.Hash(), b.Hash())
			}
		}

		_, _ = b.Apply(kv.CompactRequest{Revision: kv.Revision(rapid.Int64Range(1, int64(b.Revision())).Draw(t, "compact"))})
		for revision := max(1, b.Compacted()); revision <= b.Revision(); revision++ {
			got, err := b.HashAt(revision)
			if want, wantErr := a.HashAt(revision); err != nil || wantErr != nil || got != want {
				t.Fatalf("at revision %d: %x (%v) and %x (%v)", revision, got, err, want, wantErr)
			}
		}
	})
}

// The other properties use so few keys that they fit into one chunk. Here, some chunks are empty, some have changed
// since the revision that is read, and some haven't.
func TestReadsAcrossChunks(t *testing.T) {
	const numKeys = 4 * chunkSize
	span := rapid.Custom(func(t *rapid.T) kv.Span {
		bound := rapid.Map(rapid.IntRange(0, 32), func(i int) string { return testKey(i * (numKeys/32 + 1)) })
		return kv.Span{Key: bound.Draw(t, "key"), End: rapid.OneOf(bound, rapid.Just("\x00")).Draw(t, "end")}
	})

	filled := newWorld()
	var puts kv.TxnRequest
	for i := range numKeys {
		puts.Success = append(puts.Success, kv.PutRequest{Key: testKey(i)})
	}
	filled.step(t, puts)

	rapid.Check(t, func(t *rapid.T) {
		w := filled.clone()
		for range 3 {
			w.step(t, kv.DeleteRangeRequest{Span: span.Draw(t, "deleted")})
			w.step(t, kv.PutRequest{Key: span.Draw(t, "put").Key + "/new"})
		}
		checkStore(t, w.store)

		for range 10 {
			r := someRange(t).(kv.RangeRequest)
			r.Span = span.Draw(t, "span")
			w.step(t, r)
		}
	})
}
