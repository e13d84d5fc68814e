package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// The function table: runtime.pcHeader and runtime._func, as in Go 1.20 and later. TestLayout
// compares these constants with the source of Go.
const (
	tableMagic = "\xf1\xff\xff\xff\x00\x00\x01\x08" // smallest instruction 1, pointers of 8 bytes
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
	// stackMapIndex is abi.PCDATA_StackMapIndex. The other tables are for stack traces, or for
	// preemption by signals, which WebAssembly does not have.
	stackMapIndex = 1
	maxFunctions  = 1 << 20
	maxTables     = 64
	noTable       = 0
)

// funcTable is the function table in memory.
type funcTable struct {
	b []byte
	// names, units, files, values and functions are the offsets of its parts. total is the
	// number of functions.
	names, units, files, values, functions int
	total                                  int
	// kept lists the names that are not removed.
	kept []funcName
	// data is the funcdata, which is stored outside the table. dropped maps the offsets of the parts that only stack
	// traces use to their sizes. needed contains the offsets of the parts that the runtime uses.
	data    []byte
	dropped map[uint32]int
	needed  map[uint32]bool
}

// funcName is a function's name and its offset in the table.
type funcName struct {
	at   int
	text string
}

// stripTraceData removes files, lines, inlined calls and function names from the table. It keeps what
// the runtime needs to unwind a stack: the sizes of frames, and the positions of pointers.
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

// stripFunc removes the stack trace data of function i, and marks in used the bytes of pc-value tables that it still
// needs.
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

// stripName removes the name of a function, unless the runtime needs it.
func (t *funcTable) stripName(offset *[4]byte) {
	begin := t.names + int(binary.LittleEndian.Uint32(offset[:]))
	if begin >= t.units {
		return
	}
	name, _, _ := bytes.Cut(t.b[begin:t.units], []byte{0})
	if slices.Contains(keptNames, string(name)) {
		t.kept = append(t.kept, funcName{begin, string(name)})
	} else {
		*offset = [4]byte{}
	}
}

// markPCValues marks the pc-value table at an offset as used. It consists of pairs of varints, and ends with a zero.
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
