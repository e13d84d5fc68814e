package rafttest

import (
	"bytes"
	"encoding/gob"
	"testing"
)

func TestWrappedSnapshotIsNotLoaded(t *testing.T) {
	snapshot := encodeSnapshot(4, 99)
	if index, hash, ok := decodeSnapshot(snapshot); !ok || index != 4 || hash != 99 {
		t.Errorf("got %d, %d, %t", index, hash, ok)
	}

	var wrapped bytes.Buffer
	if err := gob.NewEncoder(&wrapped).Encode(snapshot); err != nil {
		t.Fatal(err)
	}
	if index, _, ok := decodeSnapshot(wrapped.Bytes()); ok {
		t.Errorf("other bytes are taken for snapshot %d", index)
	}
}
