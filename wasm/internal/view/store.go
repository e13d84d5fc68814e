package view

import (
	"cmp"
	"fmt"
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

// store returns the keys, leases and watchers of the member selected in the UI, as of pos. The default is the leader,
// or else the member with the most up-to-date store.
func (b *Builder) store(pos playhead) protocol.Store {
	w := pos.world
	id := cmp.Or(existingMember(w, b.options.Member), w.Leader())
	from := w.CommittedStore()
	if id != 0 && w.Store(id) != nil {
		from = w.Store(id)
	} else {
		id = 0
	}

	out := protocol.Store{
		Member: int(id), Revision: int64(from.Revision()), Compacted: max(0, int64(from.Compacted())),
		Leases: listLeases(w, id), Watchers: b.watchers(pos),
	}
	out.At, out.Keys, out.Count = keysAt(from, b.options.Revision)
	return out
}

// keysAt reads store at wantedRev, or at its current revision if wantedRev is 0 or unavailable. It returns the
// revision that it read, the first maxKeys keys, and the total number of keys.
func keysAt(store *mvcc.Store, wantedRev int64) (revision int64, keys []protocol.Key, count int64) {
	if wantedRev > 0 {
		r, err := store.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: kv.Revision(wantedRev), Limit: maxKeys})
		if err == nil {
			for _, p := range r.KVs {
				keys = append(keys, toProtocolKey(&p))
			}
			return wantedRev, keys, r.Count
		}
	}

	for p := range store.All() {
		if count++; count <= maxKeys {
			keys = append(keys, toProtocolKey(&p))
		}
	}
	return int64(store.Revision()), keys, count
}

// toProtocolKey converts p to the UI's representation, truncating a long key or value.
func toProtocolKey(p *kv.KeyValue) protocol.Key {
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
		// Only a running member has a store.
		if w.Store(id) != nil {
			return w.Leases(id)
		}
	}
	return nil
}

// listLeases returns up to maxLeases leases of member id, or of Lessor(w) if id is 0. Their remaining time is measured
// by the leader's clock.
func listLeases(w *raftsim.World, id raft.ID) (list []protocol.Lease) {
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

// watchers describes up to maxWatchers watches at timeline position pos, each with its most recent events.
func (b *Builder) watchers(pos playhead) (list []protocol.Watcher) {
	marks := b.updateIndex(pos).watchDeliveries
	newest := pos.world.CommittedStore().Revision()
	for _, v := range pos.world.Watchers() {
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
			Changes:  b.recentChanges(pos, marks[v.Name], int(min(v.Received, maxWatchChanges))),
		})
	}
	return list
}

// recentChanges formats the last count watch events that a client had received by pos, oldest first. deliveries holds
// the timeline indexes (see Timeline.LandmarkOf) of all watch responses to that client, also for its earlier watches.
func (b *Builder) recentChanges(pos playhead, deliveries []int32, count int) []string {
	mark := func(i int) timeline.Landmark { return b.timeline.LandmarkOf(pos.branch, int(deliveries[i])) }
	n := sort.Search(len(deliveries), func(i int) bool { return mark(i).Count > pos.world.Steps() })

	var list []string
	for ; n > 0 && len(list) < count; n-- {
		for _, e := range slices.Backward(mark(n - 1).WatchResponse.Events) {
			if len(list) < count {
				list = append(list, describe.Clip(trace.FormatChange(&e)))
			}
		}
	}
	slices.Reverse(list)
	return list
}
