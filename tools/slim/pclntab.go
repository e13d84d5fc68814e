package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// The layout of the pclntab (runtime.pcHeader and runtime._func) in Go 1.20 and later. TestLayout checks these
// constants against Go's source.
const (
	tableMagic = "\xf1\xff\xff\xff\x00\x00\x01\x08" // magic, padding, PC quantum 1, pointer size 8
	headerSize = 72
	// Size and offsets of runtime._func.
	funcSize        = 44
	nameOffset      = 4
	pcspOffset      = 16
	pcfileOffset    = 20
	pclnOffset      = 24
	npcdataOffset   = 28
	cuOffset        = 32
	startLineOffset = 36
	// stackMapIndex is abi.PCDATA_StackMapIndex, the only PCDATA table that is kept. The other tables serve stack
	// traces, or preemption by signals, which WebAssembly does not have.
	stackMapIndex = 1
	maxFunctions  = 1 << 20
	maxTables     = 64
	noTable       = 0
)

// funcTable is a mutable view of the Go runtime's function table (pclntab) in the module's memory image.
type funcTable struct {
	b []byte
	// address is where b begins in memory.
	address int
	// These fields are the offsets in b of the Go runtime's funcnametab, cutab, filetab, pctab and pclntable.
	names, units, files, values, functions int
	// total is the number of functions in the table.
	total int
	// stripped replaces b[:functions] in the end. It has only the header, and gets the names that the runtime
	// needs, and then packed.
	stripped []byte
	// packed holds the pc-value tables that are kept, without gaps. moved maps their old offsets to those in packed.
	packed []byte
	moved  map[int]int
	// data holds the Go runtime's per-function metadata (funcdata), which is stored outside the pclntab.
	data []byte
	// dropped maps the offset of each funcdata record that only stack traces use to its size.
	dropped map[uint32]int
	// needed is the set of offsets of the funcdata records that the runtime needs to run the program.
	needed map[uint32]bool
}

// stripTraceData zeroes the file names, line numbers, inline trees and function names in the pclntab in m. It keeps
// the frame sizes and pointer maps, which the runtime needs to scan and move stacks.
func stripTraceData(m memory) (*funcTable, error) {
	at := bytes.Index(m, []byte(tableMagic))
	if at < 0 {
		return nil, errors.New("this version of Go writes an unknown function table format")
	}
	t, err := readFuncTable(m[at:])
	if err != nil {
		return nil, err
	}
	t.address = at
	if t.data, err = m.funcData(at); err != nil {
		return nil, err
	}

	// Build a zeroed copy of the tables, into which stripFunc copies what must be kept.
	t.stripped = make([]byte, t.functions)
	copy(t.stripped, t.b[:t.names])
	for i := range t.total {
		if err := t.stripFunc(i); err != nil {
			return nil, err
		}
	}
	copy(t.stripped[t.values:], t.packed)
	copy(t.b, t.stripped)
	t.clearData()
	return t, nil
}

// readFuncTable parses and validates the pclntab header at the start of b.
func readFuncTable(b []byte) (*funcTable, error) {
	if len(b) < headerSize {
		return nil, errTruncated
	}

	// The words of runtime.pcHeader follow the 8 bytes of tableMagic. Words 1 and 2 are not needed.
	word := func(i int) int { return int(binary.LittleEndian.Uint64(b[8+8*i:])) }
	t := &funcTable{
		b:         b,
		total:     word(0),
		names:     word(3),
		units:     word(4),
		files:     word(5),
		values:    word(6),
		functions: word(7),
		packed:    []byte{0}, // no table may have the offset noTable
		moved:     map[int]int{noTable: noTable},
		dropped:   map[uint32]int{},
		needed:    map[uint32]bool{},
	}

	ordered := slices.IsSorted([]int{headerSize, t.names, t.units, t.files, t.values, t.functions})
	if t.total <= 0 || t.total > maxFunctions || !ordered || t.functions+indexEntrySize*t.total > len(b) {
		return nil, fmt.Errorf("this version of Go writes an unknown function table format (%d functions)", t.total)
	}
	return t, nil
}

// stripFunc removes the stack trace metadata of function i.
func (t *funcTable) stripFunc(i int) error {
	at := t.functions + uint32At(t.b, t.functions+indexEntrySize*i+4)
	if at+funcSize > len(t.b) {
		return errTruncated
	}
	f := t.b[at:]
	n := uint32At(f, npcdataOffset)
	if n > maxTables || funcSize+4*n > len(f) {
		return fmt.Errorf("this version of Go writes an unknown function table format (function %d, %d tables)", i, n)
	}

	t.stripName(f)
	for _, field := range []int{pcfileOffset, pclnOffset, cuOffset, startLineOffset} {
		clear(f[field:][:4])
	}
	// This reads a PCDATA table, so it must come before they are cleared.
	if err := t.stripFuncData(f, n); err != nil {
		return fmt.Errorf("function %d: %w", i, err)
	}

	for k := range n {
		field := funcSize + 4*k
		if k != stackMapIndex {
			clear(f[field:][:4])
		} else if err := t.keepPCValues(f[field:]); err != nil {
			return err
		}
	}
	return t.keepPCValues(f[pcspOffset:])
}

func uint32At(b []byte, offset int) int { return int(binary.LittleEndian.Uint32(b[offset:])) }

// keptNames lists the functions that the runtime recognises by their names
// (runtime.stkframe.argMapInternal).
var keptNames = []string{"reflect.makeFuncStub", "reflect.methodValueCall"}

// stripName zeroes the nameOff field of a runtime._func, unless the runtime looks the function up by name.
func (t *funcTable) stripName(f []byte) {
	begin := t.names + uint32At(f, nameOffset)
	// The table of names ends at t.units. Leave an offset beyond it alone.
	if begin >= t.units {
		return
	}
	name, _, _ := bytes.Cut(t.b[begin:t.units], []byte{0})
	if slices.Contains(keptNames, string(name)) {
		copy(t.stripped[begin:], name)
	} else {
		clear(f[nameOffset:][:4])
	}
}

// keepPCValues moves the pc-value table whose offset is in field to t.packed, and updates the field.
func (t *funcTable) keepPCValues(field []byte) error {
	offset := uint32At(field, 0)
	if _, ok := t.moved[offset]; !ok {
		table, _, err := t.readPCValues(offset)
		if err != nil {
			return err
		}
		t.moved[offset] = len(t.packed)
		t.packed = append(t.packed, table...)
	}
	binary.LittleEndian.PutUint32(field, uint32(t.moved[offset]))
	return nil
}

// readPCValues returns the pc-value table at offset, and its highest value. Such a table lists pairs of differences, to
// the previous value and to the previous PC. The value starts at -1, and the table ends where it does not change.
func (t *funcTable) readPCValues(offset int) (table []byte, highest int, err error) {
	if offset == noTable {
		return nil, -1, nil
	}
	r := reader{b: t.b[t.values:t.functions]}
	r.bytes(offset)
	table = r.b

	value, highest := -1, -1
	for first := true; r.err == nil; first = false {
		delta := r.uint()
		if delta == 0 && !first {
			break
		}
		value += delta>>1 ^ -(delta & 1) // zigzag encoding
		highest = max(highest, value)
		// Skip the difference of the PC.
		r.uint()
	}
	return table[:len(table)-len(r.b)], highest, r.err
}
