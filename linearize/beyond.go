package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// Record is the input of Check: everything that was recorded about a run. A guarantee is reported as NotChecked if
// the fields that it needs are missing. A simulated run fills in all but Compactions and Hashes.
type Record struct {
	// History holds the operations of all clients.
	History History
	// Applied is the complete log that the members applied, as it is at the end; nil if
	// unknown.
	Applied []Applied
	// Served names, for each operation of the history, the process that responded; nil if unknown.
	Served []Served
	// Watches are the event streams that clients had open.
	Watches []Watch
	// Compactions lists what members compacted, in order for each member. Hashes are the
	// hashes that members reported of their contents.
	Compactions []Compaction
	Hashes      []MemberHash
	// Poll, if not nil, is called from time to time, so that the caller can do other work.
	Poll func()
}

// Served identifies a member between one start and the next.
type Served struct {
	// Member is the member's ID. Incarnation changes with every restart.
	Member, Life uint64
}

// PropertyName is the name of a property of a history or a run, in CamelCase.
type PropertyName string

// PropertyLinearizability is the property that a Verdict is about.
const PropertyLinearizability PropertyName = "Linearizability"

// PropertyResult says whether a property holds.
type PropertyResult uint8

const (
	// NotChecked: there was nothing to check, or data was missing. It is not a pass.
	NotChecked PropertyResult = iota
	// Holds: everything that was checked is correct.
	Holds
	// Broken: the check found a counterexample.
	Broken
)

// String returns the result in lower case.
func (r PropertyResult) String() string {
	switch r {
	case NotChecked:
		return "not checked"
	case Holds:
		return "holds"
	case Broken:
		return "broken"
	}
	return fmt.Sprintf("property result %d", uint8(r))
}

// Property is the outcome of checking a guarantee or an invariant other than linearizability.
type Property struct {
	Name   PropertyName   `json:"name"`
	Result PropertyResult `json:"result"`
	// Checked counts the operations, watches or log entries that were checked.
	Checked int `json:"checked"`
	// Reason is one sentence that describes the violation, or says why nothing was checked.
	Reason string `json:"reason,omitempty"`
	// Operations holds the indices in the history of the operations involved in the violation.
	Operations []int `json:"operations,omitempty"`
	// Revision is the revision at which the violation occurred, or 0.
	Revision kv.Revision `json:"revision,omitempty"`
}

// MarshalText encodes the result as its String.
func (r PropertyResult) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// String returns the property on one line.
func (p Property) String() string {
	words := fmt.Sprintf("%s: %v (%d checked)", p.Name, p.Result, p.Checked)
	if p.Reason != "" {
		words += ": " + p.Reason
	}
	return words
}

// violatef records a violation. Only the first one is kept.
func (p *Property) violatef(operations []int, revision kv.Revision, format string, args ...any) {
	if p.Result == Broken {
		return
	}
	p.Result, p.Operations, p.Revision, p.Reason = Broken, operations, revision, fmt.Sprintf(format, args...)
}

// finish ends a check and returns its outcome. missing names the input that it lacked, if any.
func (p *Property) finish(missing string) Property {
	switch {
	case p.Result == Broken:
	case missing != "":
		p.Reason = "it needs " + missing
	case p.Checked > 0:
		p.Result = Holds
	default:
		p.Reason = "there was nothing to check"
	}
	return *p
}

// CheckRecord checks all guarantees, and returns one result for each.
func CheckRecord(r *Record) []Property {
	t := newReplayedLog(r.Applied, r.Poll)
	return []Property{
		t.checkAppliedLog(),
		checkSerializableReads(r, t), checkExplicitRevisions(r, t), checkWatches(r, t),
		checkCompaction(r), checkDurability(r, t), checkHonesty(r),
	}
}

// PropertyNames returns the names of all guarantees, in the order of Check's results.
func PropertyNames() (names []PropertyName) {
	for _, p := range CheckRecord(&Record{}) {
		names = append(names, p.Name)
	}
	return names
}

// FirstBroken returns the first violated property in the list, or nil.
func FirstBroken(list []Property) *Property {
	for i := range list {
		if list[i].Result == Broken {
			return &list[i]
		}
	}
	return nil
}

// replayedLog holds the revisions and events that the specification derives from the applied log.
type replayedLog struct {
	applied []Applied
	// entryOfRevision holds, for each revision from 2 on, the position in applied of the entry that created it.
	entryOfRevision []int
	// events holds the events of each revision from firstRevision on. Incremental drops old ones.
	firstRevision kv.Revision
	events        [][]kv.Event
	// compactions lists the compactions that succeeded.
	compactions []appliedCompaction
	mismatch    *Property // the first entry that disagrees with the specification, or nil
	// indexed is set once the fields above have been filled in by the first replay.
	indexed bool
	poll    func()
}

type appliedCompaction struct {
	entry    int
	revision kv.Revision
}

func newReplayedLog(applied []Applied, poll func()) *replayedLog {
	t := &replayedLog{applied: applied, firstRevision: 2, poll: poll}
	t.replay(func(int, *Store) {})
	return t
}

// replay applies the log to a new store. It calls visit after each entry.
func (t *replayedLog) replay(visit func(record int, s *Store)) {
	s := newStore()
	s.keepPast, s.journaling = true, true
	s.grantDeadline = int64(^uint64(0) >> 1)
	first := !t.indexed
	t.indexed = true
	for k := range t.applied {
		if t.poll != nil && k%yieldSteps == yieldSteps-1 {
			t.poll()
		}
		a := &t.applied[k]
		before := s.revision
		s.journal = s.journal[:0]
		err := carryOut(s, a.Request)
		if first {
			t.indexEntry(k, s, before, err)
		}
		visit(k, s)
	}
}

// carryOut applies one entry of the applied log. The log includes expiries, so unlike ApplyLease it never assumes
// that a lease has expired unobserved.
func carryOut(s *Store, r kv.Request) error {
	if !IsLeaseRequest(r) {
		return s.Apply(r)
	}
	grant, grants := r.(kv.LeaseGrantRequest)
	if l := s.leases[grant.ID]; grants && l != nil && l.state == leaseAlive {
		return kv.ErrLeaseExists
	}
	if !s.ApplyLease(r, nil) {
		return kv.ErrLeaseNotFound
	}
	if grants {
		s.leases[grant.ID].ttl = 0 // members may have granted a longer TTL than was requested
	}
	return nil
}

func (t *replayedLog) indexEntry(k int, s *Store, before kv.Revision, err error) {
	a := &t.applied[k]
	changed := s.revision != before
	if changed {
		t.entryOfRevision = append(t.entryOfRevision, k)
		t.events = append(t.events, s.EventsSince(0))
	}
	if c, ok := a.Request.(kv.CompactRequest); ok && err == nil {
		t.compactions = append(t.compactions, appliedCompaction{k, c.Revision})
	}
	if t.mismatch == nil && (a.Changed != changed || changed && a.Revision != 0 && a.Revision != s.revision) {
		t.mismatch = &Property{}
		t.mismatch.violatef(a.ops(), s.revision, "the record at index %d (%s) claims to have made revision %d, but by the specification it makes %s",
			a.Index, shorten(a.Request.String()), a.Revision, formatNewRevision(changed, s.revision))
	}
}

func formatNewRevision(changed bool, r kv.Revision) string {
	if changed {
		return fmt.Sprintf("revision %d", r)
	}
	return "none"
}

func (a *Applied) ops() []int {
	if a.Op < 0 {
		return nil
	}
	return []int{a.Op}
}

// PropertyAppliedLog is the property that each record of the log has the effect that the
// specification gives it.
const PropertyAppliedLog PropertyName = "applied log"

// checkAppliedLog reports whether the applied log agrees with the specification.
func (t *replayedLog) checkAppliedLog() Property {
	p := Property{Name: PropertyAppliedLog, Checked: len(t.applied)}
	if t.mismatch != nil {
		p.Result, p.Operations, p.Revision, p.Reason = Broken, t.mismatch.Operations, t.mismatch.Revision, t.mismatch.Reason
	}
	return p.finish(t.missingInput())
}

func (t *replayedLog) missingInput() string {
	if t.applied == nil {
		return "the applied log"
	}
	return ""
}

// lastRevision returns the last revision.
func (t *replayedLog) lastRevision() kv.Revision {
	return t.firstRevision + kv.Revision(len(t.events)) - 1
}

// EventsSince returns the watch events of the last request, which began at the given journal mark.
func (s *Store) EventsSince(mark int) []kv.Event {
	var events []kv.Event
	for k := mark; k < len(s.journal); k++ {
		c := s.journal[k].key
		if c == nil {
			continue
		}
		before, after := s.pairAtMark(c, mark), keyVersion{c.pair, c.live}
		for j := k + 1; j < len(s.journal); j++ {
			if s.journal[j].key == c {
				after = s.journal[j].keyVersion
				break
			}
		}
		e := kv.Event{Kind: kv.EventPut, KV: after.pair, Prev: before}
		if !after.live {
			e.Kind = kv.EventDelete
			e.KV = kv.KeyValue{Key: c.pair.Key, ModRevision: after.pair.ModRevision}
		}
		events = append(events, e)
	}
	return events
}

// pairAtMark returns the key-value pair that a key had at a journal mark, or nil if the key did not exist.
func (s *Store) pairAtMark(c *KeyState, mark int) *kv.KeyValue {
	for k := mark; k < len(s.journal); k++ {
		if s.journal[k].key == c {
			if !s.journal[k].live {
				return nil
			}
			p := s.journal[k].pair
			return &p
		}
	}
	return nil
}
