package wal

import (
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/raft"
)

// Encoded is a serialized WAL record. Data is immutable and can be kept.
type Encoded struct {
	// Number is the record's sequence number.
	Number uint64
	Data   []byte
	// Base is set for a checkpoint record, which starts a new segment. Once it is durable, older segments are
	// obsolete.
	Base bool
	// Split is set for the record from Writer.Split, which also starts a new segment.
	Split bool
	// CRC is the record's checksum. It covers PreviousCRC, which is that of the record before.
	CRC, PreviousCRC uint32
}

// Writer encodes WAL records in order. The zero Writer starts a new log. In a new log, and after synced records were
// lost, the first call to Append must pass a checkpoint (raft.Base).
type Writer struct {
	// number and crc are the sequence number and checksum of the last record, to which the next record is chained.
	number uint64
	crc    uint32
	// hasBase is set once the log has a checkpoint record (raft.Base) for further records to build on.
	hasBase bool
	// synced is the highest record number known to be synced. Each header stores it, so that recovery can detect
	// loss.
	synced uint64
	state  memberState
}

// NewWriter starts a new log whose first record has seed as its PreviousCRC. Logs with different seeds have different
// checksums, even if their contents are equal.
func NewWriter(seed uint32) Writer { return Writer{crc: seed} }

// Number returns the number of the last record.
func (w *Writer) Number() uint64 { return w.number }

// Last returns the index of the last entry of the Raft log.
func (w *Writer) Last() raft.Index { return w.state.last.Index }

// Synced tells the writer that all records up to recordNumber are durable. Later record headers carry that number.
func (w *Writer) Synced(recordNumber uint64) { w.synced = max(w.synced, recordNumber) }

// AppendStart encodes the record that marks a start of the member. incarnation is its restart count.
func (w *Writer) AppendStart(incarnation raft.Incarnation) Encoded {
	w.state.incarnation = incarnation
	return w.finish(kindStart, w.begin(kindStart, 0))
}

// Append encodes r as the next WAL record. It panics if the log has no checkpoint (raft.Base) and r is not one.
func (w *Writer) Append(r raft.Record) Encoded {
	if _, isBase := r.(raft.Base); !w.hasBase && !isBase {
		panic(say.Sprintf("wal: a %T with no Base before it", r))
	}

	// The header repeats w.state, so TermVote, Truncate and Loss need no payload.
	switch r := r.(type) {
	case raft.Base:
		w.hasBase = true
		w.state = baseState(r, w.state.incarnation)
		b := w.begin(kindBase, 64+estimateSize(r.Entries))
		return w.finish(kindBase, appendBase(b, r))
	case raft.TermVote:
		w.state.term = r.Term
		w.state.vote = r.Vote
		return w.finish(kindTermVote, w.begin(kindTermVote, 0))
	case *raft.Append:
		w.state.last = r.Entries[len(r.Entries)-1].Position()
		b := w.begin(kindAppend, estimateSize(r.Entries))
		return w.finish(kindAppend, raft.EncodeEntries(b, r.Entries))
	case raft.Truncate:
		w.state.last = r.Last
		return w.finish(kindTruncate, w.begin(kindTruncate, 0))
	case raft.Loss:
		w.state.lost = r.Last
		return w.finish(kindLoss, w.begin(kindLoss, 0))
	}
	panic(say.Sprintf("wal: unknown record %T", r))
}

// begin assigns the next record number, and returns that record's encoded header with capacity for payloadSize more
// bytes.
func (w *Writer) begin(kind uint16, payloadSize int) []byte {
	w.number++
	h := header{kind: kind, number: w.number, synced: w.synced, memberState: w.state, previousCRC: w.crc}
	return appendHeader(make([]byte, 0, headerSize+payloadSize), &h)
}

// finish fills in the length, mask and CRC of a record that w.begin started, once its payload has been appended.
func (w *Writer) finish(kind uint16, record []byte) Encoded {
	e := Encoded{Number: w.number, Data: record, Base: kind == kindBase, CRC: seal(record), PreviousCRC: w.crc}
	w.crc = e.CRC
	return e
}

// baseState returns the header state (term, vote, last position) for the checkpoint record r.
func baseState(r raft.Base, incarnation raft.Incarnation) memberState {
	s := memberState{incarnation: incarnation, term: r.Term, vote: r.Vote, last: r.Snapshot.Last, lost: r.Lost}
	if n := len(r.Entries); n > 0 {
		s.last = r.Entries[n-1].Position()
	}
	return s
}
