package main

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// The file header and section IDs of the WebAssembly binary format.
const (
	preamble        = "\x00asm\x01\x00\x00\x00"
	typeSection     = 1
	importSection   = 2
	functionSection = 3
	exportSection   = 7
	startSection    = 8
	codeSection     = 10
	dataSection     = 11
	// maxMemory is the highest start address that is accepted for a data segment.
	maxMemory = 1 << 28
)

// errTruncated is returned when the WebAssembly module, or a Go runtime table in it, ends in the middle of a value.
var errTruncated = errors.New("the module is truncated")

// section is a part of a WebAssembly module.
type section struct {
	id   byte
	body []byte
}

// shrink returns a smaller, equivalent module, or an error if it does not recognise the module's layout.
func shrink(module []byte) ([]byte, error) {
	sections, err := readSections(module)
	if err != nil {
		return nil, err
	}

	var start []byte
	for i := range sections {
		switch s := &sections[i]; s.id {
		case codeSection:
			s.body, err = shrinkCode(s.body)
		case dataSection:
			s.body, start, err = shrinkData(s.body)
		case startSection:
			err = errors.New("this version of Go writes a start function")
		}
		if err != nil {
			return nil, err
		}
	}

	if start == nil {
		return nil, errors.New("the module has no data")
	}
	return encodeWithStart(sections, start), nil
}

func readSections(module []byte) (sections []section, err error) {
	rest, ok := bytes.CutPrefix(module, []byte(preamble))
	if !ok {
		return nil, errors.New("this is not a WebAssembly module of version 1")
	}

	r := reader{b: rest}
	for len(r.b) > 0 && r.err == nil {
		sections = append(sections, section{r.byte(), r.bytes(r.uint())})
	}
	return sections, r.err
}

// encodeWithStart returns a module with one more function, which has the given body and runs when the module is
// instantiated. It comes last, so no index changes.
func encodeWithStart(sections []section, start []byte) []byte {
	out := []byte(preamble)
	var typeIndex, functionIndex int
	for _, s := range sections {
		r := reader{b: s.body}
		count := r.uint()
		withItem := func(item []byte) []byte { return slices.Concat(uvarint(count+1), r.b, item) }

		switch s.id {
		case typeSection:
			typeIndex = count
			s.body = withItem([]byte("\x60\x00\x00")) // a function without parameters or results
		case importSection: // Go imports only functions
			functionIndex += count
		case functionSection:
			functionIndex += count
			s.body = withItem(uvarint(typeIndex))
		case codeSection:
			s.body = withItem(appendSized(nil, start))
		}

		out = appendSized(append(out, s.id), s.body)
		if s.id == exportSection {
			out = appendSized(append(out, startSection), uvarint(functionIndex))
		}
	}
	return out
}

func uvarint(n int) []byte { return binary.AppendUvarint(nil, uint64(n)) }

// memory is the initial contents of a WebAssembly module's linear memory, from address 0 on.
type memory []byte

// shrinkData removes Go's stack trace metadata from a WebAssembly data section, merges its segments, and returns the
// new section. It also returns the body of a function that must complete the data before the program runs.
func shrinkData(section []byte) (shrunk, start []byte, err error) {
	m, err := readData(section)
	if err != nil {
		return nil, nil, err
	}
	t, err := stripTraceData(m)
	if err != nil {
		return nil, nil, err
	}
	buckets, err := m.removeBuckets(t.total)
	if err != nil {
		return nil, nil, err
	}
	index, err := t.removeIndex()
	if err != nil {
		return nil, nil, err
	}

	const locals, end = "\x01\x02\x7f", "\x0b" // (local $i i32) (local $at i32)
	return m.encode(), []byte(locals + buckets + index + end), nil
}

// readData decodes the segments of a WebAssembly data section into one contiguous memory image.
func readData(section []byte) (m memory, err error) {
	r := reader{b: section}
	for i := range r.uint() {
		// A segment is its mode (0 for active), its address as "i32.const at; end", and its bytes.
		mode, op := r.byte(), r.byte()
		at := r.int()
		last := r.byte()
		contents := r.bytes(r.uint())
		switch {
		case r.err != nil:
			return nil, r.err
		case mode != 0 || op != opI32Const || last != opEnd || at < 0 || at > maxMemory:
			return nil, fmt.Errorf("this version of Go writes data segment %d without a small, constant address", i)
		}

		m = append(m, make([]byte, max(0, at+len(contents)-len(m)))...)
		copy(m[at:], contents)
	}
	if len(m) == 0 {
		return nil, errors.New("the module has no data")
	}
	return m, nil
}

// minZeroGap is the shortest run of zero bytes that is omitted from the WebAssembly data section by starting a new
// data segment.
const minZeroGap = 4096

// encode returns m as a WebAssembly data section. Long runs of zeros are omitted, because linear memory starts out
// zeroed.
func (m memory) encode() []byte {
	var body []byte
	count := 0
	gap := make([]byte, minZeroGap)
	for rest := bytes.TrimLeft(m, "\x00"); len(rest) > 0; count++ {
		address := len(m) - len(rest)
		segment, after, _ := bytes.Cut(rest, gap)
		rest = bytes.TrimLeft(after, "\x00")

		// A segment is its mode (0 for active), its address as "i32.const address; end", and its bytes.
		body = appendInt(append(body, 0, opI32Const), int64(address))
		body = appendSized(append(body, opEnd), bytes.TrimRight(segment, "\x00"))
	}
	return append(uvarint(count), body...)
}

// appendSized appends the length of content, and content.
func appendSized(b, content []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(content))), content...)
}

// reader decodes values in the WebAssembly binary format from a byte slice. The first error is kept in err, so callers
// can check once after several reads.
type reader struct {
	b   []byte
	err error
}

// fail sets r.err to err, unless an earlier error is already set.
func (r *reader) fail(err error) { r.err = cmp.Or(r.err, err) }

// byte consumes and returns the next byte. If none remains, it sets r.err and returns 0.
func (r *reader) byte() byte {
	b := r.bytes(1)
	if len(b) == 0 {
		return 0
	}
	return b[0]
}

// bytes consumes and returns the next n bytes. If too few remain, it sets r.err and returns nil.
func (r *reader) bytes(n int) []byte {
	if r.err != nil || n < 0 || n > len(r.b) {
		r.fail(errTruncated)
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

// uint reads an unsigned LEB128 number of at most 32 bits.
func (r *reader) uint() int {
	n, k := binary.Uvarint(r.b)
	if k <= 0 || n > math.MaxUint32 {
		r.fail(errTruncated)
		return 0
	}
	r.b = r.b[k:]
	return int(n)
}

// int reads a signed LEB128 number.
func (r *reader) int() int {
	var n int64
	for shift := 0; shift < 64; shift += 7 {
		b := r.byte()
		n |= int64(b&0x7f) << shift
		if b < 0x80 {
			// In the last byte, bit 6 is the sign, which is extended.
			if b&0x40 != 0 {
				n |= -1 << (shift + 7)
			}
			return int(n)
		}
	}
	r.fail(errTruncated)
	return 0
}

// appendInt appends a signed LEB128 number.
func appendInt(b []byte, n int64) []byte {
	for {
		c := byte(n & 0x7f)
		n >>= 7
		// Stop when the remaining bits only repeat the sign, which is bit 6 of c.
		if (n == 0 && c&0x40 == 0) || (n == -1 && c&0x40 != 0) {
			return append(b, c)
		}
		b = append(b, c|0x80)
	}
}
