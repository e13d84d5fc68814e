// Package wal encodes the write-ahead log of one Raft member, and recovers it after a crash. It does no I/O: a program
// that drives a [raft.Node] stores the bytes from a [Writer], and passes them to [Recover] when it restarts.
//
// A log is a list of segments, oldest first. Every [raft.Base] record starts a new one. Once
// that Base is durable, older segments can be deleted:
//
//	segment   [ Base 1 | Start 2 | Append 3 | … ]   [ Base 9 | Append 10 | … ]
//
// A Base repeats the entries after its snapshot, including those that arrived while the snapshot was written. A member
// without peers avoids that copy with [Writer.Split]. It starts a segment when the snapshot begins, and inserts the
// Base when the snapshot ends. That Base has the number and crc of the last record before the split, so recovery sees
// an ordinary log:
//
//	during    [ Base 1 | … | Append 8 ]                [ TermVote 9 | Append 10 | … ]
//	after     [ Base 1 | … | Append 8 ]   [ Base 8 ]   [ TermVote 9 | Append 10 | … ]
//
// After a crash, a disk contains all synced sectors and any subset of the others.
// Therefore every record can be checked on its own and against the previous one:
//
//	 0  magic     "cast"                       ┐ the same in every
//	 4  length    of all after byte 16, uint32 │ version of the
//	 8  crc       CRC32C of all but magic, crc │ format
//	12  version   of the format, uint16        ┘
//	14  kind      uint16
//	16  number    of the record, counted from 1
//	24  synced     the highest number known synced when this was written
//	32  incarnation ┐
//	40  term        │
//	48  vote        │ of the member after this record: recovery checks them, and
//	56  last        │ uses them to describe what is lost if other records are
//	72  lost        ┘ missing (last and lost: term, index)
//	88  previous  crc of the previous record
//	92  mask      uint32
//	96  payload, masked
//
// All integers are little-endian. The payload is XORed repeatedly with the mask. The
// mask is chosen so that the payload never contains the magic. Recovery can therefore
// search for records at every byte, and never mistakes a value for a record.
//
// Recovery starts at the undamaged Base with the highest number and follows the chain (number, previous) up to the
// first record k that is damaged or missing. If a later undamaged record has synced ≥ k, then k was synced: this proves
// a loss. Otherwise everything from k on is a torn tail. Nothing depends on it yet, so it is truncated. Damage to the
// last synced records looks like a torn tail if no later record proves that they were synced. A single disk can't
// distinguish the two.
package wal
