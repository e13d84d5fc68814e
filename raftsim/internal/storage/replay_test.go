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

// Whatever happens to the disk between two starts, the second finds the same as it would without the first.
func TestReplayFollowsTheDisk(t *testing.T) {
	var w wal.Writer
	r := [][]byte{w.Append(raft.Base{Snapshot: raft.Snapshot{Members: members}}).Data}
	for i := range raft.Incarnation(20) {
		w.Synced(w.Number())
		r = append(r, w.AppendStart(i+1).Data)
	}
	old, next := r[:20], r[20]
	name, size := segmentName(1), int64(len(bytes.Join(old, nil)))

	for description, test := range map[string]struct {
		change    func(*Storage)
		continues bool
	}{
		"nothing":              {func(*Storage) {}, true},
		"a crash":              {func(s *Storage) { s.Crash(func(int) bool { return true }, nil) }, true},
		"a record":             {func(s *Storage) { _ = s.Append(name, next) }, true},
		"a torn record":        {func(s *Storage) { _ = s.Append(name, next[:20]) }, false},
		"a segment":            {func(s *Storage) { _ = s.Append(segmentName(21), next) }, false},
		"an early flipped bit": {func(s *Storage) { s.FlipBit(name, 8*disk.SectorSize) }, false},
		"a late flipped bit":   {func(s *Storage) { s.FlipBit(name, 8*size-1) }, false},
		"an unreadable sector": {func(s *Storage) { s.MakeUnreadable(name, 1) }, false},
		"a truncation":         {func(s *Storage) { _ = s.Truncate(name, size-int64(len(next))) }, false},
		"a wipe":               {func(s *Storage) { s.Wipe() }, false},
	} {
		t.Run(description, func(t *testing.T) {
			s := storageWith(t, old...)
			s.BeginSync(LogDir)
			s.EndSync(LogDir)
			if _, _, err := s.Open(memberConfig()); err != nil {
				t.Fatal(err)
			}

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
