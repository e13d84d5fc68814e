package main

import (
	"encoding/binary"
	"errors"
)

// indexEntrySize is the size of a runtime.functab, which holds a function's entry and the offset of its runtime._func.
const indexEntrySize = 8

// removeIndex zeroes runtime.ftab and the entry of each runtime._func, and returns the WebAssembly instructions that
// restore them. These numbers compress poorly, but they're easy to compute, because the entries are consecutive and
// each _func follows the one before it.
func (t *funcTable) removeIndex() (restore string, err error) {
	table := t.b[t.functions:]
	first := uint32At(table, 4)
	at := first
	for i := range t.total {
		index := table[indexEntrySize*i:]
		isInPlace := uint32At(index, 4) == at && at+funcSize <= len(table)
		if !isInPlace || uint32At(index, 0) != firstFunction+i || uint32At(table, at) != firstFunction+i {
			return "", errors.New("this version of Go writes an unknown runtime.ftab")
		}
		binary.LittleEndian.PutUint64(index, 0)
		binary.LittleEndian.PutUint32(table[at:], 0)

		offsets := uint32At(table, at+npcdataOffset) + int(table[at+nfuncdataOffset])
		at = (at + funcSize + 4*offsets + 7) &^ 7
	}
	return fillIndex(t.address+t.functions, first, t.total), nil
}

// fillIndex returns instructions that undo removeIndex for the table at an address, whose first _func is at an offset.
func fillIndex(table, first, functions int) string {
	field := func(offset int) string { return string(uvarint(table + offset)) }
	entry := "\x20\x00" + i32Const(firstFunction) + "\x6a"           // $i + firstFunction
	index := "\x20\x00" + i32Const(indexEntrySize) + "\x6c"          // $i * indexEntrySize
	return i32Const(0) + "\x21\x00" + i32Const(first) + "\x21\x01" + // $i = 0, $at = first
		"\x03\x40" + // loop
		index + entry + "\x36\x02" + field(0) + // i32.store
		index + "\x20\x01\x36\x02" + field(4) + // i32.store $at
		"\x20\x01" + entry + "\x36\x02" + field(0) + // i32.store
		"\x20\x01\x28\x02" + field(npcdataOffset) + // i32.load
		"\x20\x01\x2d\x00" + field(nfuncdataOffset) + "\x6a" + // i32.load8_u, i32.add
		i32Const(4) + "\x6c\x20\x01\x6a" + i32Const(funcSize+7) + "\x6a" + // * 4 + $at + funcSize + 7
		i32Const(^7) + "\x71\x21\x01" + // i32.and, local.set $at
		"\x20\x00" + i32Const(1) + "\x6a\x22\x00" + // local.tee $i ($i + 1)
		i32Const(functions) + "\x49\x0d\x00\x0b" // br_if 0 ($i < functions), end
}
