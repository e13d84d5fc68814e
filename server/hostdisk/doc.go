// Package hostdisk is the disk of the npm module. It encodes the operations of package files, and its JavaScript host
// carries them out (see wasm/npm/src/disk.ts).
//
// This package is not a supported API, and may change in any release.
//
// A batch is a sequence of operations, each of which has the same fields, in little-endian order:
//
//	uint8      the kind of operation
//	uint32     a file, whose number the module chooses when it opens it
//	2 float64  numbers, such as a position and a size
//	2 uint32   the lengths of the path and of the data, which follow
//
// The host runs them in order. After a failure, it only runs those that close a file. It answers with the last value
// that an operation has returned, followed by a zero byte. A value is made of float64s, text, or a file's bytes. After
// a failure, the answer is an error code, the operation's name, its path, and a reason, with zero bytes between them
// and a byte of one at the end.
//
// Each open file queues its operations until the result of one is needed, so that a commit is a single batch.
package hostdisk
