package main

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// The runtime finds the function that contains an address with runtime.findfunctab, which has a bucket for every 4,096
// addresses. TestLayout checks these constants against Go's source.
const (
	bucketSize = 20
	// bucketsPerFunction is 16 because each WebAssembly function gets 65,536 addresses, however short it is.
	bucketsPerFunction = 16
	bucketStride       = bucketsPerFunction * bucketSize
)

// removeBuckets zeroes runtime.findfunctab in m, and returns the WebAssembly instructions that restore the part that
// the runtime reads, which is the first bucket of each function. Although the table compresses well, it's a quarter
// of the bytes that a browser has to unpack and copy.
func (m memory) removeBuckets(functions int) (restore string, err error) {
	// A bucket is the index of its function, followed by zeros. The first function's buckets are zero already, and
	// those of the last one stay because the linker omits some of them.
	last := functions - 2
	var table []byte
	for i := bucketsPerFunction; i < (last+1)*bucketsPerFunction; i++ {
		table = binary.LittleEndian.AppendUint32(table, uint32(i/bucketsPerFunction))
		table = append(table, make([]byte, bucketSize-4)...)
	}

	at := bytes.Index(m, table)
	if at < bucketStride {
		return "", errors.New("this version of Go writes an unknown runtime.findfunctab")
	}
	clear(m[at:][:len(table)])
	return fillBuckets(at-bucketStride, last), nil
}

// fillBuckets returns instructions that store i at table + i*bucketStride, for each i from 1 to last. $i must be 0.
func fillBuckets(table, last int) string {
	offset := string(uvarint(table))
	return "\x03\x40" + // loop
		"\x20\x00" + i32Const(1) + "\x6a\x22\x00" + // local.tee $i ($i + 1)
		i32Const(bucketStride) + "\x6c" + // i32.mul
		"\x20\x00\x36\x02" + offset + // i32.store offset=table $i
		"\x20\x00" + i32Const(last) + "\x49\x0d\x00" + // br_if 0 ($i < last)
		"\x0b" // end
}

func i32Const(n int) string { return string(appendInt([]byte{opI32Const}, int64(n))) }
