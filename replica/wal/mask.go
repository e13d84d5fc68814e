package wal

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

var magicBytes = []byte(magic)

// applyMask XORs byte i of the payload with byte i mod 4 of the mask. It is its own inverse.
func applyMask(payload []byte, mask uint32) {
	if mask == 0 {
		return
	}

	twice := uint64(mask)<<32 | uint64(mask)
	for ; len(payload) >= 32; payload = payload[32:] { // unrolled, because a restart may unmask gigabytes
		binary.LittleEndian.PutUint64(payload, binary.LittleEndian.Uint64(payload)^twice)
		binary.LittleEndian.PutUint64(payload[8:], binary.LittleEndian.Uint64(payload[8:])^twice)
		binary.LittleEndian.PutUint64(payload[16:], binary.LittleEndian.Uint64(payload[16:])^twice)
		binary.LittleEndian.PutUint64(payload[24:], binary.LittleEndian.Uint64(payload[24:])^twice)
	}
	for i := range payload {
		payload[i] ^= byte(mask >> (8 * (i % 4)))
	}
}

// chooseMask returns the lowest XOR mask under which payload does not contain the record magic, so that recovery
// can't mistake user data for a record. The magic can't straddle the payload's ends either: no proper suffix of it is
// also a prefix, and the value of the preceding mask field is too small.
//
// Each four-byte window of the payload rules out one mask, so with n windows one of the masks 0 to n is free.
func chooseMask(payload []byte) uint32 {
	if !bytes.Contains(payload, magicBytes) {
		return 0
	}

	windows := len(payload) - len(magic) + 1
	taken := make([]uint64, windows/64+1) // a bit set of the masks that are ruled out
	want := binary.LittleEndian.Uint32(magicBytes)
	for i := range windows {
		// Compute the mask that would turn the four payload bytes at offset i into the record magic.
		m := bits.RotateLeft32(binary.LittleEndian.Uint32(payload[i:])^want, 8*(i%4))
		if uint64(m) <= uint64(windows) {
			taken[m/64] |= 1 << (m % 64)
		}
	}

	for i, w := range taken {
		if w != ^uint64(0) {
			return uint32(64*i + bits.TrailingZeros64(^w))
		}
	}
	panic("wal: all masks are taken")
}
