package message

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/castaway-kv/castaway/internal/mix"
)

// snapshotMagic tells a snapshot from other bytes. A Raft may save it in a wrapping of its own, and apply it at its
// start.
const snapshotMagic = "\xffsnap"

// EncodeSnapshot serializes a state machine: its last applied index, and the hash of all commands up to that index.
func EncodeSnapshot(index int, hash uint64) []byte {
	return binary.AppendUvarint(binary.AppendVarint([]byte(snapshotMagic), int64(index)), hash)
}

// DecodeSnapshot returns a snapshot's last index and its hash of all commands. ok is false if data is malformed.
func DecodeSnapshot(data []byte) (index int, hash mix.Hash, ok bool) {
	data, ok = bytes.CutPrefix(data, []byte(snapshotMagic))
	i, n := binary.Varint(data)
	if !ok || n <= 0 {
		return 0, 0, false
	}
	h, k := binary.Uvarint(data[n:])
	return int(i), mix.Hash(h), k > 0
}

// FormatSnapshot returns the value that is shown for the bytes of a snapshot. Their length would hide most changes.
func FormatSnapshot(index int) string { return fmt.Sprintf("(snapshot %d)", index) }
