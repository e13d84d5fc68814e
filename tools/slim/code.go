package main

import (
	"fmt"
	"slices"
)

// Go compiles each function to a WebAssembly loop around a jump table, so that a suspended goroutine can re-enter the
// function in the middle. Each table entry is a resume point. Ordinary jumps also set a resume point and repeat the
// loop. This file replaces forward jumps with direct branches, which are shorter and faster.

// returnOne is the WebAssembly code that replaces Go's conditional branch to a function's stack-unwinding exit. Unlike
// that branch, it is encoded identically at every call site, and so compresses better.
const returnOne = "\x04\x40\x41\x01\x0f\x0b" // if; i32.const 1; return; end

// firstFunction is the index that Go's WebAssembly linker gives the first function. A program counter is the
// function's index << 16, plus an index into its jump table.
const firstFunction = 0x1000

// Indexes of WebAssembly locals in a Go function. The compiler defines the jump table index (resume point) and a copy
// of the stack pointer. hoistFuncAddr adds the function's address.
const (
	localResumePoint = 0
	localSP          = 1
	localFuncAddr    = 2
)

// shrinkCode rewrites each function in a WebAssembly code section to equivalent code that compresses better, and
// returns the new section.
func shrinkCode(section []byte) ([]byte, error) {
	r := reader{b: section}
	n := r.uint()
	out := uvarint(n)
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
		out = appendSized(out, f.encode())
	}
	return out, nil
}

// function is a decoded WebAssembly function body, with the state of the peephole optimizer that rewrites it.
type function struct {
	locals []byte
	code   []instruction
	// usesGoABI is set if the function uses Go's calling convention, which keeps the point at which to resume and the
	// stack pointer in WebAssembly locals.
	usesGoABI bool
	// unwinds is set if the function returns 1 after its outermost block, which is how Go unwinds the stack.
	unwinds bool
	// depth is the nesting depth of WebAssembly blocks at the current instruction.
	depth int
	// A Go function resumes through a jump table at its start. Entry i of that table jumps to the end of the block at
	// nesting depth resumeBlocks[i].
	resumeBlocks []int
	// loopDepth is the nesting depth of the loop around the function's jump table.
	loopDepth int
	// openDepth is the nesting depth of the innermost block around the function's jump table that has not ended yet.
	openDepth int
}

// readFunction decodes a WebAssembly function body, applying peephole optimizations as it goes.
func readFunction(body []byte) (*function, error) {
	r := reader{b: body}
	for n := r.uint(); n > 0 && r.err == nil; n-- { // skip the groups of locals: a count and a type each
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

	// locals has the number of groups, then each group's count and type. Global 0 is Go's stack pointer.
	firstLocalIsI32 := len(f.locals) > 2 && f.locals[1] == 1 && f.locals[2] == typeI32
	copiesSP := len(code) > 2 && code[0].is(opGlobalGet, 0) && code[1].is(opLocalSet, localSP)
	f.usesGoABI = firstLocalIsI32 && copiesSP
	f.unwinds = hasUnwindExit(code)

	for _, i := range code {
		f.add(i)
	}
	return f, nil
}

// hasUnwindExit reports whether code ends with "i32.const 1" after its outermost block, which is how a Go function
// signals stack unwinding in WebAssembly.
func hasUnwindExit(code []instruction) bool {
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

// add appends i to f.code with peephole optimization: if i completes a known instruction pattern, the pattern is
// replaced by a more compact equivalent.
func (f *function) add(i instruction) {
	switch i.op {
	case opBlock, opLoop, opIf:
		f.depth++
	case opEnd:
		f.depth--
		f.openDepth = min(f.openDepth, f.depth)
		// "if; br n; end" becomes "br_if n-1", because the if's own block is gone.
		if t := f.matchTail(opIf, opBr); t != nil && t[1].n > 0 {
			f.replaceTail(t, opWith(opBrIf, t[1].n-1))
			return
		}
	case opBrTable:
		f.readJumpTable(i)
	case opBr:
		// Setting a resume point and repeating the loop becomes a direct branch, if the target block is still open.
		t := f.matchTail(opI32Const, opLocalSet)
		if t != nil && t[1].n == localResumePoint && f.depth-int(i.n) == f.loopDepth {
			if n := t[0].n; n < int64(len(f.resumeBlocks)) && f.resumeBlocks[n] <= f.openDepth {
				f.replaceTail(t, opWith(opBr, int64(f.depth-f.resumeBlocks[n])))
				return
			}
		}
	case opBrIf:
		// A branch out of the outermost block unwinds the stack, so return 1 at once.
		if f.unwinds && int(i.n) == f.depth-1 {
			i.encoding = []byte(returnOne)
		}
	case opI32WrapI64:
		// Extending to 64 bits, adding a constant and wrapping is the same as adding in 32 bits.
		if t := f.matchTail(opI64ExtendI32U, opI64Const, opI64Add); t != nil {
			f.replaceTail(t, opWith(opI32Const, int64(int32(t[1].n))), bareOp(opI32Add))
			return
		}
	}

	// Fold "SP + constant" into the offset of a load. The sum can't wrap around, because a stack frame never crosses
	// the end of memory.
	t := f.matchTail(opLocalGet, opI32Const, opI32Add)
	if t != nil && i.isLoad() && f.usesGoABI && t[0].n == localSP && t[1].n >= 0 {
		f.replaceTail(t, t[0], i.withOffset(i.n+t[1].n))
		return
	}
	f.code = append(f.code, i)
}

// readJumpTable records the target blocks of brTable, if that instruction is the dispatch table that Go emits at the
// start of the function.
func (f *function) readJumpTable(brTable instruction) {
	// That table follows "loop; block; …; block; local.get" of the resume point.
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

	f.loopDepth = f.depth - blocks
	f.openDepth = f.depth
	for _, label := range brTable.labels {
		f.resumeBlocks = append(f.resumeBlocks, f.depth-label)
	}
}

// matchTail returns the last len(ops) instructions of f.code if their opcodes equal ops, and otherwise nil.
func (f *function) matchTail(ops ...byte) []instruction {
	t := f.code[max(0, len(f.code)-len(ops)):]
	if !slices.EqualFunc(t, ops, func(i instruction, op byte) bool { return i.op == op }) {
		return nil
	}
	return t
}

// replaceTail replaces tail, a suffix of f.code from matchTail, with replacement.
func (f *function) replaceTail(tail []instruction, replacement ...instruction) {
	f.code = append(f.code[:len(f.code)-len(tail)], replacement...)
}

// hoistFuncAddr stores addr, the function's own address, in a new local, and computes return addresses from that local
// instead of from constants. Call sites then look alike in all functions, and compress better.
func (f *function) hoistFuncAddr(addr int64) {
	// The low 16 bits of an address select a resume point within the function.
	within := func(i instruction) bool { return i.op == opI64Const && i.n&^0xffff == addr }
	if !f.usesGoABI || !slices.ContainsFunc(f.code, within) {
		return
	}

	// Locals are a number of groups, then each group's count and type. Insert one i64 after the first group.
	f.locals = slices.Concat([]byte{f.locals[0] + 1}, f.locals[1:3], []byte{1, typeI64}, f.locals[3:])

	code := []instruction{opWith(opI64Const, addr), opWith(opLocalSet, localFuncAddr)}
	for _, i := range f.code {
		switch {
		case within(i):
			code = append(code, opWith(opLocalGet, localFuncAddr))
			if i.n == addr {
				continue
			}
			code = append(code, opWith(opI64Const, i.n-addr))
			i = bareOp(opI64Or)
		case i.op >= opLocalGet && i.op <= opLocalTee && i.n >= localFuncAddr:
			// The new local moves the later ones up by one.
			i = opWith(i.op, i.n+1)
		}
		code = append(code, i)
	}
	f.code = code
}

// encode returns the function body in the WebAssembly binary format, without its length prefix.
func (f *function) encode() []byte {
	b := slices.Clone(f.locals)
	for _, i := range f.code {
		b = append(b, i.encoding...)
	}
	return b
}
