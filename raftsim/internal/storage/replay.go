package storage

import (
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// minCachedBytes is the size of the shortest WAL whose replay is kept for the next restart. Only the simulator
// continues a replay, so a shorter WAL, which is cheap to read, goes through wal.Recover as it would on a server.
const minCachedBytes = 64 << 10

// replay is an immutable record of what a reading of the WAL has found.
//
// Every restart adds to the WAL, but only new entries lead to a checkpoint. If each restart decoded the whole WAL, a
// run with many crashes would take quadratic time. Once the WAL is long, a restart therefore continues the previous
// replay, provided that the bytes it was based on haven't changed.
type replay struct {
	// disk is a clone of the disk that was read.
	disk     disk.Disk
	recovery *wal.Recovery
	evidence evidence
}

// replayLog reads the WAL for replica.Open, and separately collects the evidence against which its result is checked.
func (s *Storage) replayLog(config replica.Config) (replica.DiskContents, evidence, error) {
	if next := s.extendReplay(); next != nil {
		s.lastReplay = next
		return replica.DiskContents{Recovered: next.recovery}, next.evidence, nil
	}

	s.lastReplay = nil
	contents, err := s.Contents()
	if err != nil || config.Core != nil { // another core might modify the records that it's given
		return contents, evidence{}, err
	}

	e := examine(contents.Log)
	contents.Recovered, _ = wal.Recover(contents.Log, config.Wal) // after an error, replica.Open will report it
	endsInLastSegment := e.end.Segment == len(contents.Log)-1
	isIntact := contents.Recovered != nil && endsInLastSegment && !e.isTorn
	if isIntact && totalBytes(contents.Log) >= minCachedBytes {
		s.lastReplay = &replay{s.Disk.Clone(), contents.Recovered, e}
	}
	return contents, e, nil
}

func totalBytes(segments [][]byte) (n int) {
	for _, data := range segments {
		n += len(data)
	}
	return n
}

// extendReplay returns the replay of the current WAL if that has only gained intact records since s.lastReplay, and
// otherwise nil.
func (s *Storage) extendReplay() *replay {
	last := s.lastReplay
	if last == nil {
		return nil
	}
	data, ok := s.AppendedSince(&last.disk, LogDir)
	if !ok {
		return nil
	}
	recovery := last.recovery.Extend(data)
	if recovery == nil {
		return nil
	}

	next := &replay{s.Disk.Clone(), recovery, last.evidence}
	next.evidence.read(last.evidence.end, data)
	return next
}
