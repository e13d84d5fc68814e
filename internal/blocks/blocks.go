// Package blocks is the file format of large data that may be damaged when it is read back:
// a header that names the format and its version, then the contents in blocks with
// checksums, then an end mark.
//
//	magic: kind, "\n", version (1 byte)
//	block: length (4 bytes, little-endian, 1 … BlockSize), checksum (4 bytes), contents
//	 …
//	end:   length 0, checksum
//
// Each checksum is the CRC-32C of everything before it except other checksums. So a block
// that was lost, duplicated, moved or taken from another file is detected as reliably as a
// flipped bit. A value can span several blocks. A reader keeps one block at a time and
// verifies its checksum before it reads any value. It reads no bytes after the end mark.
//
// To resume after a damaged block, a reader needs an index, which is kept outside the stream; see [Writer.Index].
package blocks

import (
	"errors"
	"hash/crc32"
)

// BlockSize is the size of a full block's contents in bytes.
const BlockSize = 64 * 1024

// ErrDamaged is returned when a stream is corrupt, truncated or invalid. It is wrapped with the block number and byte
// offset.
var ErrDamaged = errors.New("damaged")

// ErrUnknownVersion is returned for data in a format version that this program can't read. The data may well be intact,
// so the error never matches ErrDamaged.
var ErrUnknownVersion = errors.New("it was written by an unknown version of Castaway, probably a newer one: " +
	"upgrade Castaway to open it")

// castagnoli is the CRC-32C table for block checksums.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// headerSize is the size in bytes of a block's header: its length and its checksum.
const headerSize = 8
