package storage

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/replica/wal"
)

// startRecords returns the WAL of a member that has restarted until the WAL reached minBytes, and its next record.
func startRecords(minBytes int) (records [][]byte, next []byte) {
	var w wal.Writer
	next = w.Append(raft.Base{Snapshot: raft.Snapshot{Members: members}}).Data
	for size := 0; size < minBytes; {
		records = append(records, next)
		size += len(next)
		w.Synced(w.Number())
		next = w.AppendStart(raft.Incarnation(len(records))).Data
	}
	return records, next
}

// openedStorage returns a storage from which a member has started once.
func openedStorage(t *testing.T, records [][]byte) *Storage {
	t.Helper()
	s := storageWith(t, records...)
	s.BeginSync(LogDir)
	s.EndSync(LogDir)
	if _, _, err := s.Open(memberConfig()); err != nil {
		t.Fatal(err)
	}
	return s
}

// Short runs must exercise the recovery that a server uses.
func TestShortLogIsReadAgain(t *testing.T) {
	records, _ := startRecords(minCachedBytes)
	if s := openedStorage(t, records[:len(records)-1]); s.extendReplay() != nil {
		t.Error("the replay of a short WAL continues")
	}
}

// Whatever happens to the disk between two starts, the second finds the same as it would without the first.
func TestReplayFollowsTheDisk(t *testing.T) {
	old, next := startRecords(minCachedBytes)
	name, size := segmentName(1), int64(len(bytes.Join(old, nil)))

	for description, test := range map[string]struct {
		change    func(*Storage)
		continues bool
	}{
		"nothing":              {func(*Storage) {}, true},
		"a crash":              {func(s *Storage) { s.Crash(func(int) bool { return true }, nil) }, true},
		"a record":             {func(s *Storage) { _ = s.Append(name, next) }, true},
		"a torn record":        {func(s *Storage) { _ = s.Append(name, next[:20]) }, false},
		"a segment":            {func(s *Storage) { _ = s.Append(segmentName(uint64(len(old)+1)), next) }, false},
		"an early flipped bit": {func(s *Storage) { s.FlipBit(name, 8*disk.SectorSize) }, false},
		"a late flipped bit":   {func(s *Storage) { s.FlipBit(name, 8*size-1) }, false},
		"an unreadable sector": {func(s *Storage) { s.MakeUnreadable(name, 1) }, false},
		"a truncation":         {func(s *Storage) { _ = s.Truncate(name, size-int64(len(next))) }, false},
		"a wipe":               {func(s *Storage) { s.Wipe() }, false},
	} {
		t.Run(description, func(t *testing.T) {
			s := openedStorage(t, old)
			test.change(s)
			if continues := s.extendReplay() != nil; continues != test.continues {
				t.Errorf("the replay continues: %t, want %t", continues, test.continues)
			}
			fresh := Storage{Disk: s.Disk.Clone()}
			_, want, wantErr := fresh.Open(memberConfig())
			if _, got, err := s.Open(memberConfig()); !reflect.DeepEqual(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("got %+v and %v, want %+v and %v", got, err, want, wantErr)
			}
		})
	}
}
