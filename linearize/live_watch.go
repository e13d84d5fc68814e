package linearize

import "github.com/castaway-kv/castaway/kv"

// Watch records that a client opens a stream, identified by number. From must be known.
func (l *Live) Watch(number int, x Watch) {
	if len(l.watches) == 0 {
		l.watched.first, l.watched.events = l.store.revision+1, nil
	}
	needed := x.From
	if x.Next > 0 {
		needed = min(needed, x.Next)
	}
	if needed < l.watched.first {
		l.recall(max(2, needed))
	}
	w := newWatchCheck(&x, &l.watched, &l.broken)
	l.watches[number] = w
	if !w.begin() {
		l.doubts("%s", l.broken.Reason)
	}
}

// Hear checks a batch that a client received on a watch stream.
func (l *Live) Hear(number int, b *Batch) {
	w := l.watches[number]
	if w == nil {
		return
	}
	if !w.batch(b) {
		delete(l.watches, number)
	}
	if l.broken.Result == Broken {
		l.doubts("%s", l.broken.Reason)
	}
}

// Unwatch records that a client closes a stream.
func (l *Live) Unwatch(number int) { delete(l.watches, number) }

// publish keeps the events of the last revision as long as a watch may need them.
func (l *Live) publish(mark int) {
	t := &l.watched
	if len(l.watches) == 0 {
		t.first, t.events = l.store.revision+1, nil
		return
	}
	t.events = append(t.events, l.store.eventsSince(mark))
	if len(t.events)%recentRecords != 0 {
		return
	}
	needed := t.head() + 1
	//castaway:unordered a minimum
	for _, w := range l.watches {
		w.skip()
		needed = min(needed, w.next)
	}
	t.events = append([][]kv.Event(nil), t.events[needed-t.first:]...)
	t.first = needed
}

// recall rebuilds dropped events from the log, starting at a revision.
func (l *Live) recall(from kv.Revision) {
	s := newStore()
	s.journaling = true
	var events [][]kv.Event
	for k := 1; s.revision < l.watched.first-1; k++ {
		s.journal = s.journal[:0]
		before := s.revision
		carryOut(s, l.Log(k).Request) //nolint:errcheck // a replay has the same result as the first time
		if s.revision != before && s.revision >= from {
			events = append(events, s.eventsSince(0))
		}
	}
	l.watched.first, l.watched.events = from, append(events, l.watched.events...)
}
