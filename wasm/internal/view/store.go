package view

import (
	"fmt"
	"iter"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits on how much of a store a frame shows.
const (
	maxLeases       = 50
	maxLeaseKeys    = 20
	maxWatchers     = 50
	maxWatchChanges = 3
)

// store returns the store of the selected member. Without a selection, it is the leader's, or
// the newest one.
func (b *Builder) store(at playhead) protocol.Store {
	w := at.world
	id := existingMember(w, b.options.Member)
	if id == 0 {
		id = w.Leader()
	}
	from := w.CommittedStore()
	if id != 0 && w.Store(id) != nil {
		from = w.Store(id)
	} else {
		id = 0
	}
	out := protocol.Store{
		Member: int(id), Revision: int64(from.Revision()), Compacted: max(0, int64(from.Compacted())),
		Leases: listLeases(w, id), Watchers: b.watchers(at),
	}
	out.At, out.Keys, out.Count = keysAt(from, b.options.Revision)
	return out
}

// keysAt returns the keys of a store at a revision. If the revision is 0 or not available, it
// returns the newest keys.
func keysAt(from *mvcc.Store, at int64) (revision int64, keys []protocol.Key, count int64) {
	revision, all := int64(from.Revision()), from.All()
	if at > 0 && at < revision {
		r, err := from.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: kv.Revision(at), Limit: maxKeys})
		if err == nil {
			return at, keysOf(slices.Values(r.KVs)), r.Count
		}
	}
	for p := range all {
		if count++; count <= maxKeys {
			keys = append(keys, keyOf(&p))
		}
	}
	return revision, keys, count
}

func keysOf(all iter.Seq[kv.KeyValue]) []protocol.Key {
	var keys []protocol.Key
	for p := range all {
		keys = append(keys, keyOf(&p))
	}
	return keys
}

func keyOf(p *kv.KeyValue) protocol.Key {
	k := protocol.Key{
		Key: describe.Clip(p.Key), Value: describe.Clip(p.Value),
		CreateRevision: int64(p.CreateRevision), ModRevision: int64(p.ModRevision), Version: p.Version,
	}
	if p.Lease != 0 {
		k.Lease = p.Lease.String()
	}
	return k
}

// Lessor returns the leases of the leader, or else of the first running member. It returns nil if all are down.
func Lessor(w *raftsim.World) *lease.Lessor {
	if leader := w.Leader(); leader != 0 {
		return w.Leases(leader)
	}
	for _, id := range w.MemberIDs() {
		if w.Store(id) != nil {
			return w.Leases(id)
		}
	}
	return nil
}

// listLeases returns the leases of a member. Their remaining time is measured by the leader's
// clock.
func listLeases(w *raftsim.World, id raft.ID) []protocol.Lease {
	var list []protocol.Lease
	lessor := Lessor(w)
	if id != 0 {
		lessor = w.Leases(id)
	}
	if lessor == nil {
		return list
	}
	for x, ttl := range lessor.All() {
		if len(list) == maxLeases {
			break
		}
		l := protocol.Lease{ID: x.String(), TTL: int64(ttl) * int64(unit.Second), Remaining: w.LeaseRemaining(x)}
		for key := range lessor.Keys(x) {
			if len(l.Keys) == maxLeaseKeys {
				break
			}
			l.Keys = append(l.Keys, describe.Clip(key))
		}
		list = append(list, l)
	}
	return list
}

// watchers returns the watching clients.
func (b *Builder) watchers(at playhead) []protocol.Watcher {
	var list []protocol.Watcher
	marks := b.updateIndex(at).watchDeliveries
	newest := at.world.CommittedStore().Revision()
	for _, v := range at.world.Watchers() {
		if len(list) == maxWatchers {
			break
		}
		list = append(list, protocol.Watcher{
			Client:   v.Name,
			Member:   int(v.Member),
			Span:     describe.Clip(fmt.Sprint(v.Span)),
			Next:     int64(v.Next),
			Received: v.Received,
			Lagging:  v.Next > 0 && v.Next <= newest,
			Changes:  b.recentChanges(at, marks[v.Name]),
		})
	}
	return list
}

// recentChanges describes the last changes that a client's watch has received. marks are the landmarks of all
// deliveries to that client.
func (b *Builder) recentChanges(at playhead, marks []int32) []string {
	mark := func(i int) timeline.Landmark { return b.timeline.LandmarkOf(at.branch, int(marks[i])) }
	n := sort.Search(len(marks), func(i int) bool { return mark(i).Count > at.world.Steps() })
	var list []string
	for ; n > 0 && len(list) < maxWatchChanges; n-- {
		for _, e := range slices.Backward(mark(n - 1).WatchResponse.Events) {
			if len(list) < maxWatchChanges {
				list = append(list, describe.Clip(trace.FormatChange(&e)))
			}
		}
	}
	slices.Reverse(list)
	return list
}
