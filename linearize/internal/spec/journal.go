package spec

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// undoRecord holds what is needed to undo a change to a key, a change to a lease, or the start of a request.
type undoRecord struct {
	// key is the key to restore, or nil if this record is not about a key. pair is its old state.
	key       *KeyState
	pair      kv.KeyValue
	addedPast bool // the change appended to the key's past versions
	// lease is the lease to restore, or nil if this record is not about a lease. The next two fields hold its old
	// values.
	lease *lease
	state leaseState
	ttl   kv.TTL
	// grant is the timed-out grant that the change to the lease has used up, or nil.
	grant *unknownGrant
	// revision and compacted are the store's current and compaction revisions to restore. They are set only in a
	// record that marks the start of a request.
	revision, compacted kv.Revision
	digest              Digest
}

// SetJournaling turns the recording of changes for Undo on or off, and returns the previous setting.
func (s *Store) SetJournaling(on bool) (previous bool) {
	previous = s.journaling
	s.journaling = on
	return previous
}

// Mark returns the current position in the undo journal. Passing it to Undo restores the current state.
func (s *Store) Mark() int { return len(s.journal) }

// journalStart saves the store's revisions and digest for Undo, once per request, before the request's first change.
func (s *Store) journalStart() {
	if s.journaling && !s.startJournaled {
		s.startJournaled = true
		s.journal = append(s.journal, undoRecord{revision: s.revision, compacted: s.compacted, digest: s.digest})
	}
}

// Undo reverts all changes made since Mark returned mark.
func (s *Store) Undo(mark int) {
	for len(s.journal) > mark {
		last := &s.journal[len(s.journal)-1]
		switch {
		case last.key != nil:
			s.detachFromLease(last.key)
			last.key.Pair = last.pair
			s.attachToLease(last.key)
			if last.addedPast {
				last.key.past = last.key.past[:len(last.key.past)-1]
			}
		case last.lease != nil:
			s.assignLease(last.lease, last.state, last.ttl)
			if last.grant != nil {
				last.grant.used = false
			}
		default:
			// This record marks the start of a request.
			s.revision, s.compacted = last.revision, last.compacted
			s.digest = last.digest
		}
		s.journal = s.journal[:len(s.journal)-1]
	}
	s.changed = false
}

// ClearJournal discards the undo journal. Positions that Mark has returned become invalid.
func (s *Store) ClearJournal() { s.journal = s.journal[:0] }

// TrimJournal discards the undo records before journalPos, a result of Mark. The caller must subtract journalPos from
// the later positions that it holds.
func (s *Store) TrimJournal(journalPos int) { s.journal = slices.Delete(s.journal, 0, journalPos) }

// ChangedKeys returns the keys that the last request changed. The slice is valid until the next request.
func (s *Store) ChangedKeys() []*KeyState { return s.touched }

// EventsSince returns the watch events of the last request. mark is the result of Mark just before that request.
func (s *Store) EventsSince(mark int) []kv.Event {
	var events []kv.Event
	type change struct {
		event  int
		before *kv.KeyValue
	}
	latest := map[*KeyState]change{} // a transaction can change a key more than once
	for k := mark; k < len(s.journal); k++ {
		u := &s.journal[k]
		if u.key == nil {
			continue
		}

		// The key's current state is the result of its last change. That of an earlier one is in the next undo record.
		c, again := latest[u.key]
		if again {
			events[c.event] = eventOf(u.pair, c.before)
		} else if u.pair.Version > 0 {
			c.before = new(u.pair)
		}
		latest[u.key] = change{len(events), c.before}
		events = append(events, eventOf(u.key.Pair, c.before))
	}
	return events
}

// eventOf returns the put or deletion that has created pair. before is the key's pair in the previous revision. As in
// etcd, a put that creates the key omits it, even if the same transaction has just deleted the key.
func eventOf(pair kv.KeyValue, before *kv.KeyValue) kv.Event {
	if pair.Version == 0 {
		return kv.Event{Kind: kv.EventDelete, KV: pair, Prev: before}
	}
	if pair.CreateRevision == pair.ModRevision {
		before = nil
	}
	return kv.Event{Kind: kv.EventPut, KV: pair, Prev: before}
}
