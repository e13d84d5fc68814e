package main

import (
	"bytes"
	"testing"
)

// All replacements, on functions as Go compiles them.
func TestFunctions(t *testing.T) {
	get, set, other := number(opLocalGet, stack), number(opLocalSet, place), number(opLocalGet, 2)
	constant := func(n int64) instruction { return number(opI32Const, n) }
	end, block, loop, branch := plain(opEnd), nested(opBlock), nested(opLoop), nested(opIf)
	load := instruction{op: opI32Load, text: []byte{opI32Load, 2, 8}, n: 8}
	table := instruction{op: opBrTable, text: []byte{opBrTable, 2, 0, 1, 1}}
	// begin is the jump table of a function. The first resume point is after one end, the second after two.
	begin := []instruction{block, loop, block, block, number(opLocalGet, place), table, end}
	finish := []instruction{end, plain(0), end, constant(1), end}
	for name, test := range map[string]struct{ in, out []instruction }{
		"a jump ahead":            {[]instruction{constant(1), set, number(opBr, 1), end}, []instruction{number(opBr, 0), end}},
		"a jump ahead, if":        {[]instruction{branch, constant(1), set, number(opBr, 2), end, end}, []instruction{number(opBrIf, 0), end}},
		"a jump back stays":       {[]instruction{constant(0), set, number(opBr, 1), end}, nil},
		"to an outer block stays": {[]instruction{end, constant(1), set, number(opBr, 0)}, nil},
		"unwinding":               {[]instruction{constant(7), number(opBrIf, 2), end}, []instruction{constant(7), {text: []byte(returnOne)}, end}},
		"another branch stays":    {[]instruction{constant(7), number(opBrIf, 0), end}, nil},
		"an address in the frame": {
			[]instruction{get, plain(opI64ExtendI32U), number(opI64Const, 40), plain(opI64Add), plain(opI32WrapI64), end},
			[]instruction{get, constant(40), plain(opI32Add), end},
		},
		"a load from the frame":              {[]instruction{get, constant(40), plain(opI32Add), load, end}, []instruction{get, load.at(48), end}},
		"a load from before the frame stays": {[]instruction{get, constant(-40), plain(opI32Add), load, end}, nil},
		"any other load stays":               {[]instruction{other, constant(40), plain(opI32Add), load, end}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if test.out == nil {
				test.out = test.in
			}
			got := rewritten(t, begin, test.in, finish)
			if want := text([]byte{1, 1, typeI32}, cached, begin, test.out, finish); !bytes.Equal(got, want) {
				t.Errorf("got  %x\nwant %x", got, want)
			}
		})
	}
}

// A function contains its address only once, in a local before its other ones.
func TestOwnAddress(t *testing.T) {
	const own = firstFunction << 16
	other := number(opI64Const, own+1<<16)
	got := rewritten(t, []instruction{number(opI64Const, own+7), number(opI64Const, own), other, number(opLocalGet, 2), plain(opEnd)})
	want := text([]byte{2, 1, typeI32, 1, typeI64}, []instruction{number(opI64Const, own), number(opLocalSet, address)}, cached, []instruction{
		number(opLocalGet, address), number(opI64Const, 7), plain(opI64Or), number(opLocalGet, address), other, number(opLocalGet, 3), plain(opEnd),
	})
	if !bytes.Equal(got, want) {
		t.Errorf("got  %x\nwant %x", got, want)
	}
}

// rewritten returns the shorter version of a function.
func rewritten(t *testing.T, parts ...[]instruction) []byte {
	t.Helper()
	body := text([]byte{1, 1, typeI32}, append([][]instruction{cached}, parts...)...)
	section, err := shrinkCode(append([]byte{1, byte(len(body))}, body...))
	if err != nil {
		t.Fatal(err)
	}
	return section[2:]
}

// cached is the beginning of every function: it copies the stack pointer.
var cached = []instruction{number(opGlobalGet, 0), number(opLocalSet, stack)}

func nested(op byte) instruction { return instruction{op: op, text: []byte{op, 0x40}} }

func text(locals []byte, parts ...[]instruction) []byte {
	b := bytes.Clone(locals)
	for _, part := range parts {
		for _, i := range part {
			b = append(b, i.text...)
		}
	}
	return b
}
