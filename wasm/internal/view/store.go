package view

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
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

	// Show the current revision if the selected one can't be read.
	read := kv.RangeRequest{Span: kv.Prefix(""), Revision: kv.Revision(b.options.Revision), Limit: maxKeys}
	found, err := from.Range(read)
	if err != nil {
		read.Revision = 0
		found, _ = from.Range(read)
	}

	out.At, out.Count = cmp.Or(int64(read.Revision), out.Revision), found.Count
	for _, p := range found.KVs {
		out.Keys = append(out.Keys, toProtocolKey(&p))
	}
	return out
}

// busiestKey returns the one of the first maxKeys keys that was written most often, or "" if there is none. In a
// tie it returns the oldest, so that a new key does not displace the one that the members show.
func busiestKey(w *raftsim.World) string {
	found, _ := w.CommittedStore().Range(kv.RangeRequest{Span: kv.Prefix(""), Limit: maxKeys})
	var busiest kv.KeyValue
	for _, k := range found.KVs {
		isOlder := k.CreateRevision < busiest.CreateRevision
		if k.Version > busiest.Version || (k.Version == busiest.Version && isOlder) {
			busiest = k
		}
	}
	return busiest.Key
}

// toProtocolKey converts p to the UI's representation, truncating a long key or value.
func toProtocolKey(p *kv.KeyValue) protocol.Key {
	k := protocol.Key{
		Key: display.Clip(p.Key), Value: display.Clip(p.Value),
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
		return w.Inspector().Leases(leader)
	}
	for _, id := range w.MemberIDs() {
		// Only a running member has a store.
		if w.Store(id) != nil {
			return w.Inspector().Leases(id)
		}
	}
	return nil
}

// listLeases returns up to maxLeases leases of member, or of Lessor(w) if that is 0. Their remaining time is measured
// by the leader's clock.
func listLeases(w *raftsim.World, member raft.ID) (list []protocol.Lease) {
	lessor := Lessor(w)
	if member != 0 {
		lessor = w.Inspector().Leases(member)
	}
	if lessor == nil {
		return list
	}

	for id, ttl := range lessor.All() {
		if len(list) == maxLeases {
			break
		}
		l := protocol.Lease{
			ID: id.String(), TTL: int64(ttl) * int64(unit.Second), Remaining: w.Inspector().LeaseRemaining(id),
		}
		for key := range lessor.Keys(id) {
			if len(l.Keys) == maxLeaseKeys {
				break
			}
			l.Keys = append(l.Keys, display.Clip(key))
		}
		list = append(list, l)
	}
	return list
}

// watchers describes up to maxWatchers watches at timeline position pos, each with its most recent events.
func (b *Builder) watchers(pos playhead) (list []protocol.Watcher) {
	marks := b.updateIndex(pos).watchDeliveries
	newest := pos.world.CommittedStore().Revision()
	for _, v := range pos.world.Inspector().Watchers() {
		if len(list) == maxWatchers {
			break
		}
		list = append(list, protocol.Watcher{
			Client:   v.Name,
			Member:   int(v.Member),
			Span:     display.Clip(fmt.Sprint(v.Span)),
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
				list = append(list, display.Clip(trace.FormatChange(&e)))
			}
		}
	}
	slices.Reverse(list)
	return list
}
