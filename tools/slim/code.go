package main

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Go compiles a function to a loop around a jump table, because a goroutine can leave a function in the middle and
// enter it there again later. Each entry of the table is a resume point. Jumps inside the function also set the
// number of a resume point and repeat the loop. This file replaces some of them by direct branches, which are shorter
// and faster.

// returnOne leaves a function that unwinds the stack. Go branches to the end of the function instead, which has a
// different encoding at each call. Equal bytes compress better.
const returnOne = "\x04\x40\x41\x01\x0f\x0b" // if; i32.const 1; return; end

// firstFunction is the number that Go gives the first function. A program counter is a function's number << 16, plus
// a resume point.
const firstFunction = 0x1000

// Indexes of locals. Go defines the resume point and a copy of the stack pointer. slim adds the function's address.
const (
	localResumePoint = 0
	localSP          = 1
	localFuncAddr    = 2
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
		f.hoistFuncAddr(int64(firstFunction+k) << 16)
		body = f.encode()
		out = binary.AppendUvarint(out, uint64(len(body)))
		out = append(out, body...)
	}
	return out, nil
}

// function is a function that is being rewritten.
type function struct {
	locals []byte
	code   []instruction
	// usesGoABI is set if the function has Go's calling convention, and therefore the locals above.
	usesGoABI bool
	// unwinds is set if the function returns 1 after its outermost block, which is how Go unwinds the stack.
	unwinds bool
	// depth is the number of open blocks. It also identifies the innermost one.
	depth int
	// Blocks are identified by depth. Resume point i follows the end of block resumeBlocks[i]. loopDepth is the loop
	// around the jump table. Of the blocks around the table, those up to openDepth have not ended yet.
	resumeBlocks         []int
	loopDepth, openDepth int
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
	f.usesGoABI = len(f.locals) > 2 && f.locals[1] == 1 && f.locals[2] == typeI32 &&
		len(code) > 2 && code[0].is(opGlobalGet, 0) && code[1].is(opLocalSet, localSP)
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

// add appends an instruction. If there is a shorter equivalent for it and the instructions before it, add replaces
// them.
func (f *function) add(i instruction) {
	switch i.op {
	case opBlock, opLoop, opIf:
		f.depth++
	case opEnd:
		f.depth--
		f.openDepth = min(f.openDepth, f.depth)
		if t := f.matchTail(opIf, opBr); t != nil && t[1].n > 0 {
			f.replaceTail(t, opWith(opBrIf, t[1].n-1))
			return
		}
	case opBrTable:
		f.readJumpTable(i)
	case opBr:
		t := f.matchTail(opI32Const, opLocalSet)
		if t != nil && t[1].n == localResumePoint && f.depth-int(i.n) == f.loopDepth {
			if n := t[0].n; n < int64(len(f.resumeBlocks)) && f.resumeBlocks[n] <= f.openDepth {
				f.replaceTail(t, opWith(opBr, int64(f.depth-f.resumeBlocks[n])))
				return
			}
		}
	case opBrIf:
		if f.unwinds && int(i.n) == f.depth-1 {
			i.encoding = []byte(returnOne)
		}
	case opI32WrapI64:
		if t := f.matchTail(opI64ExtendI32U, opI64Const, opI64Add); t != nil {
			f.replaceTail(t, opWith(opI32Const, int64(int32(t[1].n))), bareOp(opI32Add))
			return
		}
	}
	// The address can't overflow, because a stack frame does not cross the end of the memory.
	t := f.matchTail(opLocalGet, opI32Const, opI32Add)
	if t != nil && i.isLoad() && f.usesGoABI && t[0].n == localSP && t[1].n >= 0 {
		f.replaceTail(t, t[0], i.withOffset(i.n+t[1].n))
		return
	}
	f.code = append(f.code, i)
}

// readJumpTable stores the resume points of a jump table, if it is the one at the beginning of the function.
func (f *function) readJumpTable(table instruction) {
	before := len(f.code) - 1
	if f.resumeBlocks != nil || before < 0 || !f.code[before].is(opLocalGet, localResumePoint) {
		return
	}
	blocks := 0
	for blocks < before && f.code[before-1-blocks].op == opBlock {
		blocks++
	}
	if blocks == before || f.code[before-1-blocks].op != opLoop {
		return
	}
	f.loopDepth, f.openDepth = f.depth-blocks, f.depth
	for _, label := range table.labels {
		f.resumeBlocks = append(f.resumeBlocks, f.depth-label)
	}
}

// matchTail returns the last instructions if they have the given opcodes, and otherwise nil.
func (f *function) matchTail(ops ...byte) []instruction {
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

// replaceTail replaces the last instructions.
func (f *function) replaceTail(last []instruction, by ...instruction) {
	f.code = append(f.code[:len(f.code)-len(last)], by...)
}

// hoistFuncAddr stores the function's address in a local. Each call needs a return address, which consists of that
// address and the number of a resume point. With the local, this code is the same in all functions and compresses
// better.
func (f *function) hoistFuncAddr(own int64) {
	within := func(i instruction) bool { return i.op == opI64Const && i.n&^0xffff == own }
	if !f.usesGoABI || !slices.ContainsFunc(f.code, within) {
		return
	}
	f.locals = slices.Concat([]byte{f.locals[0] + 1}, f.locals[1:3], []byte{1, typeI64}, f.locals[3:])
	code := []instruction{opWith(opI64Const, own), opWith(opLocalSet, localFuncAddr)}
	for _, i := range f.code {
		switch {
		case within(i):
			code = append(code, opWith(opLocalGet, localFuncAddr))
			if i.n == own {
				continue
			}
			code = append(code, opWith(opI64Const, i.n-own))
			i = bareOp(opI64Or)
		case i.op >= opLocalGet && i.op <= opLocalTee && i.n >= localFuncAddr:
			i = opWith(i.op, i.n+1)
		}
		code = append(code, i)
	}
	f.code = code
}

func (f *function) encode() []byte {
	b := slices.Clone(f.locals)
	for _, i := range f.code {
		b = append(b, i.encoding...)
	}
	return b
}
