package message

import (
	"bytes"
	"encoding/gob"
	"testing"
)

func TestWrappedSnapshotIsNotLoaded(t *testing.T) {
	snapshot := EncodeSnapshot(4, 99)
	if index, hash, ok := DecodeSnapshot(snapshot); !ok || index != 4 || hash != 99 {
		t.Errorf("got %d, %d, %t", index, hash, ok)
	}

	var wrapped bytes.Buffer
	if err := gob.NewEncoder(&wrapped).Encode(snapshot); err != nil {
		t.Fatal(err)
	}
	if index, _, ok := DecodeSnapshot(wrapped.Bytes()); ok {
		t.Errorf("other bytes are taken for snapshot %d", index)
	}
}

func TestSnapshotVariable(t *testing.T) {
	got := ReadVariables(&struct{ snapshot []byte }{EncodeSnapshot(4, 99)})
	if len(got) != 1 || got[0].Value != "(snapshot 4)" {
		t.Errorf("got %v, want its index", got)
	}
}
