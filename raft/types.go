package raft

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/internal/wire"
)

// ID identifies a member. 0 means no member.
type ID uint64

// Term is an election term, the logical time of Raft (§5.1).
type Term uint64

// Index is a position in the log. The first entry has index 1.
type Index uint64

// Incarnation is a member's start count. Every restart increases it.
type Incarnation uint64

// Never is the deadline of a timer that is not set. It is later than any other time.
const Never = time.Duration(math.MaxInt64)

// Position identifies an entry by its index and term. If two logs contain the same position,
// they are identical up to it (§5.3).
type Position struct {
	Term  Term
	Index Index
}

func (p Position) String() string { return say.Sprintf("%d@%d", p.Index, p.Term) }

// RequestID identifies a proposal or a read by the member that received it from a client, the incarnation of that
// member, and a sequence number. A member never uses a sequence number twice in one incarnation.
type RequestID struct {
	Member      ID
	Incarnation Incarnation
	Sequence    uint64
}

// EntryKind distinguishes commands from the entries that Raft itself needs.
type EntryKind uint8

// The kinds of entries.
const (
	// Normal entries carry a command for the state machine.
	Normal EntryKind = iota
	// NoOp entries start a leader's term (§8).
	NoOp
	// ConfigChange entries carry a Configuration. It takes effect as soon as the entry is in
	// the log, even before it is committed (thesis §4.1).
	ConfigChange
)

// Entry is one entry of the log. Entries are immutable.
type Entry struct {
	Term  Term
	Index Index
	Kind  EntryKind
	// Request identifies the proposal that created the entry.
	Request RequestID
	// Data is the command. Raft does not interpret it.
	Data string
}

// Position returns the entry's index and term.
func (e *Entry) Position() Position { return Position{e.Term, e.Index} }

// canFollow reports whether e can be the entry after prev, in the log of a member whose term is current.
func (e *Entry) canFollow(prev Position, current Term) bool {
	return e.Index == prev.Index+1 && prev.Term <= e.Term && e.Term <= current
}

// ErrMalformed means that the input is not a valid encoding.
var ErrMalformed = errors.New("raft: malformed encoding")

// EncodeEntries appends the encoding of entries to dst, for logs on disk.
func EncodeEntries(dst []byte, entries []Entry) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(entries)))
	for i := range entries {
		e := &entries[i]
		for _, x := range [...]uint64{
			uint64(e.Term), uint64(e.Index), uint64(e.Kind),
			uint64(e.Request.Member), uint64(e.Request.Incarnation), e.Request.Sequence, uint64(len(e.Data)),
		} {
			dst = binary.AppendUvarint(dst, x)
		}
		dst = append(dst, e.Data...)
	}
	return dst
}

// DecodeEntries decodes the result of EncodeEntries. Its error wraps ErrMalformed.
func DecodeEntries(b []byte) ([]Entry, error) {
	r := wire.NewReader(b, ErrMalformed)
	entries := readEntries(&r)
	if err := r.End(); err != nil {
		return nil, err
	}
	return entries, nil
}

// readEntries decodes a count followed by that many log entries. It records errors in r.
func readEntries(r *wire.Reader) []Entry {
	n := r.Uvarint()
	if n == 0 {
		return nil
	}

	// An entry takes at least 7 bytes, which bounds the allocation for a corrupt count.
	entries := make([]Entry, 0, min(n, uint64(r.Remaining()/7)))
	for ; n > 0 && r.Err() == nil; n-- {
		e := Entry{Term: Term(r.Uvarint()), Index: Index(r.Uvarint())}
		kind := r.Uvarint()
		if kind > uint64(ConfigChange) {
			r.Fail("unknown kind of entry %d", kind)
		}
		e.Kind = EntryKind(kind)
		e.Request = RequestID{Member: ID(r.Uvarint()), Incarnation: Incarnation(r.Uvarint()), Sequence: r.Uvarint()}
		e.Data = r.Text(r.Uvarint())
		entries = append(entries, e)
	}
	return entries
}

// Role is a member's Raft state, such as follower, candidate or leader (§5.1, Figure 4).
type Role uint8

// The roles. A pre-candidate checks whether it would win before it raises its term (thesis §9.6).
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

func (r Role) String() string {
	return [...]string{"follower", "pre-candidate", "candidate", "leader"}[r]
}

// Hash returns a hash of seed and all fields of the entry. To hash a log, pass each result as the next seed.
func (e *Entry) Hash(seed uint64) uint64 {
	h := mix.Hash(seed)
	for _, x := range [...]uint64{
		uint64(e.Term), uint64(e.Index), uint64(e.Kind),
		uint64(e.Request.Member), uint64(e.Request.Incarnation), e.Request.Sequence,
	} {
		h.Word(x)
	}
	h.String(e.Data)
	return h.Sum()
}
