// Package link encodes a run as a short text for a URL. It contains the compressed scenario, the version of the engine
// that made it, and the hash of the run at a few marks. Another engine can run it again and report the first mark at
// which the run differs.
//
// This package is not a supported API, and may change in any release.
//
//	#s=2.<base64url( deflate( payload ) checksum )>
//
// The number before the dot is the version of the format. The payload consists of
//
//	engine   length, bytes
//	marks    number, then of each: time since the one before, 4 bytes of the hash
//	text     the rest: the scenario
//
// All numbers are unsigned varints. The payload is compressed with a dictionary of the
// language's words. The checksum is its CRC-32 (Castagnoli), 4 bytes in little-endian
// order.
//
// Links are untrusted input. Reading any link takes limited time and memory, and the error
// says in one sentence what is wrong.
package link
