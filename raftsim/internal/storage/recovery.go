package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/crc64"
	"io"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// A simulation tolerates or undoes a loss of data, and allows a cluster with damaged disks to stay without a leader. So
// a recovery that drops what the disk still holds, or invents damage, would excuse itself. This file therefore reads
// the WAL a second time, as the comment of package wal describes it, and with none of that package's code.

// ErrWrongRecovery means that a member has recovered something other than the bytes on its disk show.
var ErrWrongRecovery = errors.New("its recovery contradicts its disk")

// Open recovers a replica from the disk. It returns an error that wraps ErrWrongRecovery if the result is wrong, unless
// config has another core, or turns the invariants off, as an injected bug does.
func (s *Storage) Open(config replica.Config) (*replica.Replica, replica.OpenReport, error) {
	contents, examined, err := s.replayLog(config)
	if err != nil {
		return nil, replica.OpenReport{}, err
	}

	hasDamagedSnapshot := false
	contents.Snapshot = func(name raft.Snapshot) (io.Reader, error) {
		data, err := s.Read(SnapshotName(&name))
		// Not replica.IsSnapshotIntact, because that is part of the code under test.
		checksum := crc64.Checksum(data, crc64.MakeTable(crc64.ECMA))
		hasDamagedSnapshot = err != nil || uint64(len(data)) != name.Size || checksum != name.Checksum
		return bytes.NewReader(data), err
	}
	r, report, err := replica.Open(config, contents)
	if !config.Raft.CheckInvariants || config.Core != nil { // another core may store other things in the headers
		return r, report, err
	}

	e := examined.conclude()
	canStart := e.replayed.Number > 0 || (config.FirstStart && !e.provesLoss)
	var problem string
	switch {
	case err != nil && canStart:
		problem = fmt.Sprint("it has an intact checkpoint, but does not start: ", err)
	case err != nil:
	case !canStart:
		problem = "it starts without a checkpoint"
	case report.SnapshotErr != nil && !hasDamagedSnapshot:
		problem = fmt.Sprint("it can't read its snapshot, which is intact: ", report.SnapshotErr)
	case report.SnapshotErr == nil && hasDamagedSnapshot:
		problem = "it accepts a damaged snapshot"
	default:
		problem = e.contradict(r.Node().State(), &report)
	}

	if problem != "" {
		return nil, report, fmt.Errorf("%w: %s", ErrWrongRecovery, problem)
	}
	return r, report, err
}

// ShowsLoss reports whether the WAL is unreadable, or proves that synced records are missing.
func (s *Storage) ShowsLoss() bool {
	contents, err := s.Contents()
	return err != nil || examine(contents.Log).conclude().provesLoss
}

// header is the beginning of a WAL record. The fields from Incarnation to Lost describe the member after the record.
type header struct {
	Magic          [4]byte
	Length, CRC    uint32
	Version, Kind  uint16
	Number, Synced uint64
	Incarnation    raft.Incarnation
	raft.TermVote
	Last, Lost     raft.Position
	Previous, Mask uint32
}

// kindBase is the header.Kind of a checkpoint.
const kindBase = 2

// parseRecord returns the header and the size of the intact record at the start of b. If there is none, the size is 0.
func parseRecord(b []byte) (h header, size int) {
	if !bytes.HasPrefix(b, []byte("cast")) {
		return h, 0
	}
	if _, err := binary.Decode(b, binary.LittleEndian, &h); err != nil || int64(h.Length) > int64(len(b)-16) {
		return h, 0
	}

	size = 16 + int(h.Length)
	table := crc32.MakeTable(crc32.Castagnoli)
	if crc32.Update(crc32.Checksum(b[4:8], table), table, b[12:size]) != h.CRC {
		return h, 0
	}
	return h, size
}

// evidence is what the intact records of a WAL show.
type evidence struct {
	// replayed is the last record of the chain that begins with the newest checkpoint, and end is where it ends.
	replayed header
	end      wal.LogEnd
	// provesLoss is set if a record after replayed was synced. Otherwise any further bytes are a torn tail.
	provesLoss, isTorn bool
	// newest is the record with the highest number, except for those in a torn tail.
	newest      header
	incarnation raft.Incarnation
	// base is the number of the newest checkpoint, and synced the highest number that any record shows to be synced.
	base, synced uint64
}

// examine collects the evidence in a whole WAL.
func examine(segments [][]byte) (e evidence) {
	for i, data := range segments {
		e.read(wal.LogEnd{Segment: i}, data)
	}
	return e
}

// read adds the evidence in data, which begins at start.
func (e *evidence) read(start wal.LogEnd, data []byte) {
	for at := 0; at < len(data); {
		h, size := parseRecord(data[at:])
		at += max(size, 1)
		e.isTorn = true
		if size == 0 {
			continue
		}

		if h.Kind == kindBase {
			e.base = max(e.base, h.Number)
		}
		isSuccessor := e.base > 0 && h.Number == e.replayed.Number+1 && h.Previous == e.replayed.CRC
		if isSuccessor || (h.Kind == kindBase && h.Number == e.base) {
			e.replayed = h
			e.end = wal.LogEnd{Segment: start.Segment, Size: start.Size + int64(at)}
			e.isTorn = false
		}

		if h.Number > e.newest.Number {
			e.newest = h
		}
		e.synced = max(e.synced, h.Synced)
		e.incarnation = max(e.incarnation, h.Incarnation)
	}
}

// conclude returns the evidence once all records have been read, which decides between a loss and a torn tail.
func (e evidence) conclude() evidence {
	if e.provesLoss = e.synced > e.replayed.Number; e.provesLoss {
		e.isTorn = false
	} else {
		e.newest = e.replayed
	}
	return e
}

// contradict describes how the result of a recovery differs from e, or returns "" if it does not.
func (e *evidence) contradict(got raft.State, report *replica.OpenReport) string {
	// A member must not vote for a log that ends before reach. An earlier loss counts only while entries are missing.
	last := e.replayed.Last
	reach := later(last, later(e.newest.Last, e.newest.Lost))
	if reach != last {
		reach = later(reach, e.replayed.Lost)
	}
	if report.SnapshotErr != nil { // the entries are useless without their snapshot
		last = raft.Position{}
	}

	switch {
	case (report.Loss != nil) != e.provesLoss:
		return "it is wrong about whether synced records are missing"
	case got.Term != e.newest.Term || got.Vote != e.newest.Vote:
		return fmt.Sprintf("it is in term %d with a vote for S%d, but the disk has term %d and S%d (S0 means no vote)",
			got.Term, got.Vote, e.newest.Term, e.newest.Vote)
	case got.Last != last:
		return fmt.Sprintf("its log ends at %v instead of %v (index@term)", got.Last, last)
	case later(got.Last, got.Lost) != reach:
		return fmt.Sprintf("its log once reached %v (index@term), but it assumes %v", reach, later(got.Last, got.Lost))
	case got.Incarnation != e.incarnation+1:
		return fmt.Sprintf("it counts this as start %d, after start %d", got.Incarnation, e.incarnation)
	case report.Records != e.newest.Number:
		return fmt.Sprintf("it continues its WAL after record %d instead of %d", report.Records, e.newest.Number)
	case report.Torn != e.isTorn || (e.isTorn && report.End != e.end):
		return "it does not cut off exactly the bytes of a torn write"
	}
	return ""
}

// later returns the end of the more up-to-date of two logs (§5.4.1). It avoids raft.UpToDate, which is under test.
func later(a, b raft.Position) raft.Position {
	if a.Term > b.Term || (a.Term == b.Term && a.Index >= b.Index) {
		return a
	}
	return b
}
