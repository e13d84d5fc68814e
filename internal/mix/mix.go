// Package mix is the hash function for traces, states and random choices. It is the
// finalizer of splitmix64 (Steele, Lea, Flood, "Fast Splittable Pseudorandom Number
// Generators", 2014). It gives the same results on every architecture, and is fast in wasm,
// which has no 128-bit multiplication.
//
// The simulator hashes every event and random choice, so the function must be fast, though it needn't resist deliberate
// collisions. We'd reconsider if a collision occurred in practice. Records on disk use CRC-32C.
//
// hash/maphash won't do, because a run's hash must be the same on every architecture and Go version. With xxhash,
// FNV-1a, or SHA-256, we'd have to encode each event as bytes, which would cost more than the hashing itself.
package mix

import "encoding/binary"

// goldenGamma is 2^64 divided by the golden ratio, splitmix64's increment.
const goldenGamma = 0x9e3779b97f4a7c15

// Bits mixes the bits of x. It is a bijection.
func Bits(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// Hash is a running hash of a sequence of words. The zero Hash is ready for use.
type Hash uint64

// Word mixes the 64-bit word x into the hash.
func (h *Hash) Word(x uint64) { *h = Hash(Bits(uint64(*h) + goldenGamma ^ Bits(x+goldenGamma))) }

// String mixes the length and the bytes of s into the hash.
func (h *Hash) String(s string) { h.Bytes([]byte(s)) } // the conversion does not allocate

// Bytes mixes the length and the contents of b into the hash, exactly as String does.
func (h *Hash) Bytes(b []byte) {
	h.Word(uint64(len(b)))
	for len(b) >= 8 {
		h.Word(binary.LittleEndian.Uint64(b))
		b = b[8:]
	}

	if len(b) > 0 {
		var tail uint64
		for i := range len(b) {
			tail |= uint64(b[i]) << (8 * i)
		}
		h.Word(tail)
	}
}

// IntN advances the hash and returns a number in [0, n), so that a Hash can serve as a seeded random source.
func (h *Hash) IntN(n int) int {
	h.Word(uint64(n))
	return int(h.Sum() % uint64(n))
}

// Sum returns the hash so far.
func (h *Hash) Sum() uint64 { return uint64(*h) }
