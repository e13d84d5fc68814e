package main

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Go compiles a function to a loop around a jump table, because a goroutine can leave a function in the middle and enter it
// there again later. Each entry of the table is a resume point. Jumps inside the function also set the number of a resume point
// and repeat the loop. This file replaces some of them by direct branches, which are shorter and faster.

// returnOne leaves a function that unwinds the stack. Go branches to the end of the function instead, which has a different
// encoding at each call. Equal bytes compress better.
const returnOne = "\x04\x40\x41\x01\x0f\x0b" // if; i32.const 1; return; end

// firstFunction is the number of the first function in code addresses. The addresses of functions are 65536 apart.
const firstFunction = 0x1000

// The locals of functions. Go uses place, the resume point, and stack, a copy of the stack pointer. This package adds address.
const (
	place   = 0
	stack   = 1
	address = 2
)

// shrinkCode returns a shorter version of a code section.
func shrinkCode(section []byte) ([]byte, error) {
	r := reader{b: section}
	n := r.uint()
	out := binary.AppendUvarint(nil, uint64(n))
	for k := range n {
		body := r.bytes(r.uint())
		if r.err != nil {
			return nil, r.err
		}
		f, err := readFunction(body)
		if err != nil {
			return nil, fmt.Errorf("function %d: %w", k, err)
		}
		f.nameAddress(int64(firstFunction+k) << 16)
		body = f.write()
		out = binary.AppendUvarint(out, uint64(len(body)))
		out = append(out, body...)
	}
	return out, nil
}

// function is a function that is being rewritten.
type function struct {
	locals []byte
	code   []instruction
	// ofGo says that it has Go's calling convention, and therefore the locals above.
	ofGo bool
	// unwinds says that it returns 1 after its outermost block.
	unwinds bool
	// depth is the number of open blocks. It also identifies the innermost one.
	depth int
	// ends has, for each resume point, the block after whose end it is. loop is the block around the jump table. Of
	// the blocks that were open at the table, those up to depth open still are.
	ends       []int
	loop, open int
}

func readFunction(body []byte) (*function, error) {
	r := reader{b: body}
	for n := r.uint(); n > 0 && r.err == nil; n-- {
		r.uint()
		r.byte()
	}
	f := &function{locals: body[:len(body)-len(r.b)]}
	var code []instruction
	for len(r.b) > 0 && r.err == nil {
		code = append(code, r.instruction())
	}
	if r.err != nil {
		return nil, r.err
	}
	f.ofGo = len(f.locals) > 2 && f.locals[1] == 1 && f.locals[2] == typeI32 &&
		len(code) > 2 && code[0].is(opGlobalGet, 0) && code[1].is(opLocalSet, stack)
	f.unwinds = unwinds(code)
	for _, i := range code {
		f.add(i)
	}
	return f, nil
}

// unwinds reports whether the code is a single block, followed by a return of 1.
func unwinds(code []instruction) bool {
	depth := 0
	for k, i := range code {
		switch i.op {
		case opBlock, opLoop, opIf:
			depth++
		case opEnd:
			if depth--; depth == 0 {
				rest := code[k+1:]
				return len(rest) == 2 && rest[0].is(opI32Const, 1)
			}
		}
	}
	return false
}

// add appends an instruction. If there is a shorter equivalent for it and the instructions before it, add replaces them.
func (f *function) add(i instruction) {
	switch i.op {
	case opBlock, opLoop, opIf:
		f.depth++
	case opEnd:
		f.depth--
		f.open = min(f.open, f.depth)
		if t := f.last(opIf, opBr); t != nil && t[1].n > 0 {
			f.replace(t, number(opBrIf, t[1].n-1))
			return
		}
	case opBrTable:
		f.readTable(i)
	case opBr:
		if t := f.last(opI32Const, opLocalSet); t != nil && t[1].n == place && f.depth-int(i.n) == f.loop {
			if n := t[0].n; n < int64(len(f.ends)) && f.ends[n] <= f.open {
				f.replace(t, number(opBr, int64(f.depth-f.ends[n])))
				return
			}
		}
	case opBrIf:
		if f.unwinds && int(i.n) == f.depth-1 {
			i.text = []byte(returnOne)
		}
	case opI32WrapI64:
		if t := f.last(opI64ExtendI32U, opI64Const, opI64Add); t != nil {
			f.replace(t, number(opI32Const, int64(int32(t[1].n))), plain(opI32Add))
			return
		}
	}
	// The address can't overflow, because a stack frame does not cross the end of the memory.
	if t := f.last(opLocalGet, opI32Const, opI32Add); t != nil && i.loads() && f.ofGo && t[0].n == stack && t[1].n >= 0 {
		f.replace(t, t[0], i.at(i.n+t[1].n))
		return
	}
	f.code = append(f.code, i)
}

// readTable stores the resume points of a jump table, if it is the one at the beginning of the function.
func (f *function) readTable(table instruction) {
	before := len(f.code) - 1
	if f.ends != nil || before < 0 || !f.code[before].is(opLocalGet, place) {
		return
	}
	blocks := 0
	for blocks < before && f.code[before-1-blocks].op == opBlock {
		blocks++
	}
	if blocks == before || f.code[before-1-blocks].op != opLoop {
		return
	}
	f.loop, f.open = f.depth-blocks, f.depth
	for _, label := range table.labels {
		f.ends = append(f.ends, f.depth-label)
	}
}

// last returns the last instructions if they have the given opcodes, and otherwise nil.
func (f *function) last(ops ...byte) []instruction {
	if len(f.code) < len(ops) {
		return nil
	}
	t := f.code[len(f.code)-len(ops):]
	for k, op := range ops {
		if t[k].op != op {
			return nil
		}
	}
	return t
}

// replace replaces the last instructions.
func (f *function) replace(last []instruction, by ...instruction) {
	f.code = append(f.code[:len(f.code)-len(last)], by...)
}

// nameAddress stores the function's address in a local. Each call needs a return address, which consists of that address and
// the number of a resume point. With the local, this code is the same in all functions and compresses better.
func (f *function) nameAddress(own int64) {
	within := func(i instruction) bool { return i.op == opI64Const && i.n&^0xffff == own }
	if !f.ofGo || !slices.ContainsFunc(f.code, within) {
		return
	}
	f.locals = slices.Concat([]byte{f.locals[0] + 1}, f.locals[1:3], []byte{1, typeI64}, f.locals[3:])
	code := []instruction{number(opI64Const, own), number(opLocalSet, address)}
	for _, i := range f.code {
		switch {
		case within(i):
			code = append(code, number(opLocalGet, address))
			if i.n == own {
				continue
			}
			code = append(code, number(opI64Const, i.n-own))
			i = plain(opI64Or)
		case i.op >= opLocalGet && i.op <= opLocalTee && i.n >= address:
			i = number(i.op, i.n+1)
		}
		code = append(code, i)
	}
	f.code = code
}

func (f *function) write() []byte {
	b := slices.Clone(f.locals)
	for _, i := range f.code {
		b = append(b, i.text...)
	}
	return b
}
