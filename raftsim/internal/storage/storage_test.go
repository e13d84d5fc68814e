package storage

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/replica/wal"
)

func appendLog(t *testing.T, s *Storage, number uint64, base bool, data string) {
	t.Helper()
	if _, err := s.AppendLog([]wal.Encoded{{Number: number, Base: base, Data: []byte(data)}}); err != nil {
		t.Fatal(err)
	}
}

func expectSegments(t *testing.T, s *Storage, want string) {
	t.Helper()
	contents, err := s.Contents()
	if got := fmt.Sprintf("%s", contents.Log); err != nil || got != want {
		t.Errorf("the segments are %s (%v), want %s", got, err, want)
	}
}

func TestOpenLogTruncatesTornTail(t *testing.T) {
	var s Storage
	appendLog(t, &s, 1, true, "a")
	appendLog(t, &s, 2, false, "b")
	appendLog(t, &s, 3, true, "c")
	expectSegments(t, &s, "[ab c]")
	s.Close()
	s.OpenLog(true, wal.LogEnd{Segment: 0, Size: 1})
	appendLog(t, &s, 2, false, "d")
	expectSegments(t, &s, "[ad]")
}

func TestRevertAndUndo(t *testing.T) {
	var s Storage
	appendLog(t, &s, 1, true, "a")
	s.SaveCopy()
	appendLog(t, &s, 2, false, "b")
	s.RevertToCopy()
	expectSegments(t, &s, "[a]")
	if !s.HadFault() {
		t.Error("reverting does not count as a fault")
	}
	s.UndoLoss()
	expectSegments(t, &s, "[ab]")
}
