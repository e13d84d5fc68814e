package watch

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// dispatch finds the watchers of one revision's events, and selects the events for each. It walks through the events in
// key order and through the watchers in span order, so it visits a watcher once, however many events match it. It can
// be suspended at any point, and copied by value, because it never modifies an array that it has filled.
type dispatch struct {
	// events are the revision's events in the order of the changes. It is nil if no revision is being dispatched.
	events []kv.Event
	// byKey lists the indexes of events in key order. It is nil if they are in key order already, as those of a
	// single put or delete are.
	byKey []int
	// position counts the events, in key order, whose watchers have all been visited.
	position int
	// last is the watcher that was visited last, or nil.
	last *watcher
	// selections holds the latest selection for each combination of options, for the next watcher to share.
	selections [numOptions]selection
	// views holds all events without and with previous pairs. Each is built when a large selection first needs it.
	views [2][]kv.Event
}

// options is a set of the options that decide which form of which events a watcher receives.
type options uint8

const (
	prevKV options = 1 << iota
	noPut
	noDelete
	numOptions = 1 << iota
)

// selection is the part of a revision that a watcher receives.
type selection struct {
	// from and to delimit the events in the watcher's span, in key order.
	from, to int
	events   []kv.Event
	// size is the estimated size of events, in bytes.
	size int
}

// maxPinnedRatio limits how much larger than a selection the array may be that it shares, and so keeps in memory.
const maxPinnedRatio = 16

// start begins to dispatch the events of a revision.
func (d *dispatch) start(events []kv.Event) {
	*d = dispatch{events: events}
	for i := 1; i < len(events); i++ {
		if events[i-1].KV.Key > events[i].KV.Key {
			d.sortByKey()
			return
		}
	}
}

// sortByKey fills byKey.
func (d *dispatch) sortByKey() {
	d.byKey = make([]int, len(d.events))
	for i := range d.byKey {
		d.byKey[i] = i
	}
	slices.SortFunc(d.byKey, func(i, j int) int {
		return cmp.Or(strings.Compare(d.events[i].KV.Key, d.events[j].KV.Key), i-j)
	})
}

// active reports whether a revision is being dispatched.
func (d *dispatch) active() bool { return d.events != nil }

// revision returns the revision that is being dispatched.
func (d *dispatch) revision() kv.Revision { return d.events[0].KV.ModRevision }

// index returns the index in events of the i-th event in key order.
func (d *dispatch) index(i int) int {
	if d.byKey == nil {
		return i
	}
	return d.byKey[i]
}

// key returns the i-th lowest key of the events.
func (d *dispatch) key(i int) string { return d.events[d.index(i)].KV.Key }

// next returns the next watcher in index that accepts this revision and whose span contains one of its keys. It returns
// nil if the budget is used up or there is no such watcher. In the second case, the dispatch is no longer active.
func (d *dispatch) next(index *tree, b *budget) *watcher {
	for d.position < len(d.events) && index.len() > 0 {
		if !b.available() {
			return nil
		}
		// The watchers up to last that contain this key also contain an earlier one, so they have been visited.
		w := index.root.match(d.key(d.position), d.last)
		if w == nil {
			b.spend(1)
			d.position++
			continue
		}

		b.spend(w.weight())
		d.last = w
		if w.next <= d.revision() {
			return w
		}
	}

	*d = dispatch{}
	return nil
}

// selectFor returns the events that w receives, possibly none. The caller must not modify them.
func (d *dispatch) selectFor(w *watcher, b *budget) selection {
	from := sort.Search(len(d.events), func(i int) bool { return d.key(i) >= w.span.Key })
	to := sort.Search(len(d.events), func(i int) bool { return !reaches(w.span, d.key(i)) })
	s := &d.selections[w.options]
	if s.from == from && s.to == to {
		return *s // an earlier watcher with these options got the same events
	}

	// A large, contiguous part of the revision shares one array. Anything else is copied.
	*s = selection{from: from, to: to}
	isContiguous := d.byKey == nil && w.options&(noPut|noDelete) == 0
	if isContiguous && (to-from)*maxPinnedRatio >= len(d.events) {
		s.events = d.view(w.options, b)[from:to:to]
	} else {
		s.events = d.copyEvents(from, to, w.options, b)
	}

	b.spendOnEvents(len(s.events))
	s.size = eventsSize(s.events)
	return *s
}

// view returns all events, with their previous pairs if o has prevKV. o must have no filters.
func (d *dispatch) view(o options, b *budget) []kv.Event {
	// Without filters, o is 0 or prevKV, which is 1.
	if d.views[o] == nil {
		d.views[o] = d.copyEvents(0, len(d.events), o, b)
	}
	return d.views[o]
}

// copyEvents returns the events between two positions in key order that pass the filters of o, in the order of the
// changes. As in etcd, a newly created key has no previous pair, even if the same revision deleted it first.
func (d *dispatch) copyEvents(from, to int, o options, b *budget) []kv.Event {
	b.spendOnEvents(to - from)

	// indexes stays nil if key order is also the order of the changes.
	var indexes []int
	if d.byKey != nil {
		indexes = slices.Clone(d.byKey[from:to])
		slices.Sort(indexes)
	}

	events := make([]kv.Event, 0, to-from)
	for i := range to - from {
		e := d.events[from+i]
		if indexes != nil {
			e = d.events[indexes[i]]
		}

		isPut := e.Kind == kv.EventPut
		isUnwantedPut := isPut && o&noPut != 0
		isUnwantedDelete := !isPut && o&noDelete != 0
		if isUnwantedPut || isUnwantedDelete {
			continue
		}
		createsKey := isPut && e.KV.CreateRevision == e.KV.ModRevision
		if o&prevKV == 0 || createsKey {
			e.Prev = nil
		}
		events = append(events, e)
	}

	if len(events) < cap(events) {
		events = append([]kv.Event(nil), events...) // release the room for the events that were filtered out
	}
	return slices.Clip(events)
}
