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
	// These fields are the offsets in b of the Go runtime's funcnametab, cutab, filetab, pctab and pclntable.
	names, units, files, values, functions int
	// total is the number of functions in the table.
	total int
	// kept lists the function names that the runtime needs, which are restored after the name table is zeroed.
	kept []funcName
	// data holds the Go runtime's per-function metadata (funcdata), which is stored outside the pclntab.
	data []byte
	// dropped maps the offset of each funcdata record that only stack traces use to its size.
	dropped map[uint32]int
	// needed is the set of offsets of the funcdata records that the runtime needs to run the program.
	needed map[uint32]bool
}

// funcName is a function name and its byte offset in the pclntab.
type funcName struct {
	at   int
	text string
}

// stripTraceData zeroes the file names, line numbers, inline trees and function names in the pclntab in m. It keeps
// the frame sizes and pointer maps, which the runtime needs to scan and move stacks.
func stripTraceData(m *memory) error {
	b := m.bytes
	at := bytes.Index(b, []byte(tableMagic))
	if at < 0 {
		return errors.New("this version of Go writes an unknown function table format")
	}
	t, err := readFuncTable(b[at:])
	if err != nil {
		return err
	}
	if t.data, err = m.funcData(at); err != nil {
		return err
	}
	used := make([]bool, t.functions-t.values)
	for i := range t.total {
		if err := t.stripFunc(i, used); err != nil {
			return err
		}
	}
	values := t.b[t.values:t.functions]
	for i := range values {
		if !used[i] {
			values[i] = 0
		}
	}
	clear(t.b[t.names:t.values])
	for _, name := range t.kept {
		copy(t.b[name.at:], name.text)
	}
	t.clearData()
	return nil
}

// readFuncTable parses and validates the pclntab header at the start of b.
func readFuncTable(b []byte) (*funcTable, error) {
	if len(b) < headerSize {
		return nil, errTruncated
	}
	word := func(i int) int { return int(binary.LittleEndian.Uint64(b[8+8*i:])) }
	t := &funcTable{
		b:         b,
		total:     word(0),
		names:     word(3),
		units:     word(4),
		files:     word(5),
		values:    word(6),
		functions: word(7),
		dropped:   map[uint32]int{},
		needed:    map[uint32]bool{},
	}
	ordered := slices.IsSorted([]int{headerSize, t.names, t.units, t.files, t.values, t.functions})
	if t.total <= 0 || t.total > maxFunctions || !ordered || t.functions+8*t.total > len(b) {
		return nil, fmt.Errorf("this version of Go writes an unknown function table format (%d functions)", t.total)
	}
	return t, nil
}

// stripFunc removes the stack trace metadata of function i. It sets used[k] for each byte k of the pc-value tables
// that the function still needs.
func (t *funcTable) stripFunc(i int, used []bool) error {
	at := t.functions + int(binary.LittleEndian.Uint32(t.b[t.functions+8*i+4:]))
	if at+funcSize > len(t.b) {
		return errTruncated
	}
	f := t.b[at:]
	word := func(at int) *[4]byte { return (*[4]byte)(f[at:]) }
	for _, field := range []int{pcfileOffset, pclnOffset, cuOffset, startLineOffset} {
		*word(field) = [4]byte{}
	}
	t.stripName(word(nameOffset))
	n := int(binary.LittleEndian.Uint32(f[npcdataOffset:]))
	if n > maxTables || at+funcSize+4*n > len(t.b) {
		return fmt.Errorf("this version of Go writes an unknown function table format (function %d, %d tables)", i, n)
	}
	if err := t.stripFuncData(f, n); err != nil {
		return fmt.Errorf("function %d: %w", i, err)
	}
	kept := []int{int(binary.LittleEndian.Uint32(f[pcspOffset:]))}
	for k := range n {
		if k == stackMapIndex {
			kept = append(kept, int(binary.LittleEndian.Uint32(f[funcSize+4*k:])))
		} else {
			*word(funcSize + 4*k) = [4]byte{}
		}
	}
	for _, offset := range kept {
		if err := t.markPCValues(offset, used); err != nil {
			return err
		}
	}
	return nil
}

// keptNames lists the functions that the runtime recognises by their names
// (runtime.stkframe.argMapInternal).
var keptNames = []string{"reflect.makeFuncStub", "reflect.methodValueCall"}

// stripName zeroes the nameOff field of a runtime._func, unless the runtime looks the function up by name.
func (t *funcTable) stripName(nameOff *[4]byte) {
	begin := t.names + int(binary.LittleEndian.Uint32(nameOff[:]))
	if begin >= t.units {
		return
	}
	name, _, _ := bytes.Cut(t.b[begin:t.units], []byte{0})
	if slices.Contains(keptNames, string(name)) {
		t.kept = append(t.kept, funcName{begin, string(name)})
	} else {
		*nameOff = [4]byte{}
	}
}

// markPCValues sets used[k] for each byte k of the pc-value table at offset. Such a table is a zero-terminated list of
// varint pairs.
func (t *funcTable) markPCValues(offset int, used []bool) error {
	if offset == noTable {
		return nil
	}
	values := t.b[t.values:t.functions]
	begin := offset
	for first := true; ; first = false {
		if offset >= len(values) {
			return errTruncated
		}
		_, n := binary.Uvarint(values[offset:])
		if n <= 0 {
			return errTruncated
		}
		if values[offset] == 0 && !first {
			offset++
			break
		}
		offset += n
		_, n = binary.Uvarint(values[offset:])
		if n <= 0 {
			return errTruncated
		}
		offset += n
	}
	for k := begin; k < offset; k++ {
		used[k] = true
	}
	return nil
}
