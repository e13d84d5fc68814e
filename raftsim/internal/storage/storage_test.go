package storage

import (
	"fmt"
	"reflect"
	"strings"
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

// Sharing strings with the caller changes neither the bytes of the WAL nor where a full disk cuts them off.
func TestSharedStringsLeaveTheLogUnchanged(t *testing.T) {
	a, b := strings.Repeat("a", 3000), strings.Repeat("b", 3000)
	list := []wal.Encoded{{Number: 1, Data: []byte("first")}, {Number: 2, Data: []byte("<" + a + "|" + b + ">")}}
	for _, limit := range []int64{0, 6, 1000, 3006, 5000} {
		var plain, sharing Storage
		plain.SetLimit(limit)
		sharing.SetLimit(limit)
		wantN, wantErr := plain.AppendLog(list)
		n, err := sharing.AppendLog(list, a, b, "missing")

		want, _ := plain.Contents()
		got, _ := sharing.Contents()
		if n != wantN || (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
			t.Errorf("limit %d: wrote %d bytes with error %v: %q", limit, n, err, got.Log)
		}
	}
}
