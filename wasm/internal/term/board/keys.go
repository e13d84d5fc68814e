package board

import (
	"context"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// The size of the figure of the keys.
const (
	maxRows    = 8
	maxColumns = 10
)

// extent is all that the figure of the keys depends on.
type extent struct {
	// oldest and current bound the revisions that can be read.
	oldest, current kv.Revision
	// pinned is a key that gets a row in preference to all others, or "".
	pinned string
}

// first returns the revision of the first column. Revision 1 has no keys, so it only appears in an empty store.
func (e extent) first() kv.Revision { return min(e.current, max(2, e.current-maxColumns+1)) }

// keysFigure is the figure of the keys, without what changes while the revision stays the same.
type keysFigure struct {
	extent
	// rows holds each key's versions, oldest first. Their values are clipped for display.
	rows map[string][]kv.Event
	// more is the number of existing keys without a row.
	more int64
}

// readKeys reads the rows: the pinned key, the keys that changed last, and then others in order.
func (b *Board) readKeys(ctx context.Context, e extent) (keysFigure, error) {
	base := max(e.first(), e.oldest)
	changes := map[string][]kv.Event{}
	var recent []string // the keys of changes, the last changed one first
	// Revision 1 is the empty store, which has no event to wait for.
	if base > 1 {
		err := b.readEvents(ctx, base, e.current, func(event kv.Event) {
			key := event.KV.Key
			changes[key] = append(changes[key], clipValue(event))
			recent = slices.DeleteFunc(recent, func(k string) bool { return k == key })
			recent = slices.Insert(lists.First(recent, maxRows-1), 0, key)
		})
		if err != nil {
			return keysFigure{}, err
		}
	}

	all, err := b.call[kv.RangeResponse](ctx,
		kv.RangeRequest{Span: kv.Prefix(""), Revision: e.current, Limit: maxRows, KeysOnly: true})
	if err != nil {
		return keysFigure{}, err
	}
	candidates := append([]string{e.pinned}, recent...)
	for _, pair := range all.KVs {
		candidates = append(candidates, pair.Key)
	}

	f := keysFigure{extent: e, rows: map[string][]kv.Event{}, more: all.Count}
	for _, key := range candidates {
		if key == "" || f.rows[key] != nil || len(f.rows) == maxRows {
			continue
		}
		versions, err := b.completeRow(ctx, key, base, changes[key])
		if err != nil {
			return keysFigure{}, err
		}
		if len(versions) == 0 {
			continue
		}
		f.rows[key] = versions
		// more began as the number of existing keys, which excludes deleted ones.
		if versions[len(versions)-1].Kind == kv.EventPut {
			f.more--
		}
	}
	return f, nil
}

// readEvents calls visit with the events of the revisions from first to last. Every revision after 1 has an event,
// and a response has whole revisions, so the end is recognizable.
func (b *Board) readEvents(ctx context.Context, first, last kv.Revision, visit func(kv.Event)) error {
	complete := false
	err := b.node.Watch(ctx, watch.CreateRequest{Span: kv.Prefix(""), Start: first}, func(r watch.Response) bool {
		for _, event := range r.Events {
			if event.KV.ModRevision <= last {
				visit(event)
			}
			complete = event.KV.ModRevision >= last
		}
		// A store with a lower revision has been erased meanwhile, and may never reach last.
		return !complete && r.Revision >= last
	})
	if err == nil && !complete {
		return kv.ErrCompacted
	}
	return err
}

// completeRow adds the version that a key had at the revision base to its changes since then.
func (b *Board) completeRow(ctx context.Context, key string, base kv.Revision, changes []kv.Event) ([]kv.Event, error) {
	if len(changes) > 0 && changes[0].KV.ModRevision == base {
		return changes, nil
	}
	old, err := b.call[kv.RangeResponse](ctx, kv.RangeRequest{Key: key, Revision: base})
	if err != nil || len(old.KVs) == 0 {
		return changes, err
	}
	return slices.Insert(changes, 0, clipValue(kv.Event{KV: old.KVs[0]})), nil
}

func clipValue(event kv.Event) kv.Event {
	event.KV.Value = display(event.KV.Value, maxText) // a copy, so that a large value can be freed
	return event
}

// leases returns the leases of the existing keys that have a row.
func (f keysFigure) leases() (ids []kv.LeaseID) {
	for _, versions := range f.rows {
		if id := versions[len(versions)-1].KV.Lease; id != 0 {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// draw returns the figure, with the time that leases have left and the revisions that a failed compare was about.
func (f keysFigure) draw(gauges map[kv.LeaseID]*figure.Lease, failure *Failure) figure.Revisions {
	out := figure.Revisions{First: int64(f.first()), Current: int64(f.current)}
	if f.oldest > 1 {
		out.Compacted = int64(f.oldest)
	}

	var expected kv.Revision
	// actual is 0, and so before the first column, unless the compare tested a revision for equality.
	if failure != nil && failure.actual >= f.first() {
		expected = failure.expected
		if expected > 0 && expected <= f.current {
			out.Markers = []figure.Marker{{Revision: int64(expected), Label: "expected", Tone: figure.Stale}}
		}
		out.Markers = append(out.Markers, figure.Marker{Revision: int64(failure.actual), Label: "actual"})
	}

	for _, key := range slices.Sorted(maps.Keys(f.rows)) {
		events := f.rows[key]
		row := figure.KeyVersions{Key: display(key, maxRowKey)}
		// The key existed from its create revision on, so the versions before the oldest readable one were discarded.
		if oldest := events[0].KV; oldest.Version > 1 && oldest.ModRevision <= f.oldest {
			row.Versions = []figure.Version{{Revision: int64(oldest.CreateRevision), Discarded: true}}
		}
		for i, event := range events {
			v := newVersion(event)
			if key == f.pinned && event.KV.ModRevision == expected {
				v.Tone = figure.Stale
			}
			if i == len(events)-1 {
				v.Lease = gauges[event.KV.Lease]
			}
			row.Versions = append(row.Versions, v)
		}
		out.Keys = append(out.Keys, row)
	}
	return out
}

func newVersion(event kv.Event) figure.Version {
	pair := event.KV
	if event.Kind == kv.EventDelete {
		return figure.Version{Revision: int64(pair.ModRevision), Deleted: true}
	}
	v := figure.Version{
		Revision: int64(pair.ModRevision), Value: pair.Value, Create: int64(pair.CreateRevision), Count: pair.Version,
	}
	if pair.Lease != 0 {
		v.LeaseID = ctl.FormatLease(pair.Lease)
	}
	return v
}
