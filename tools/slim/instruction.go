package main

import (
	"encoding/binary"
	"fmt"
)

// WebAssembly opcodes and value types. Some opcodes only delimit a range of instructions with the same operands.
const (
	opBlock         = 0x02
	opLoop          = 0x03
	opIf            = 0x04
	opEnd           = 0x0b
	opBr            = 0x0c
	opBrIf          = 0x0d
	opBrTable       = 0x0e
	opReturn        = 0x0f
	opCall          = 0x10
	opCallIndirect  = 0x11
	opDrop          = 0x1a
	opSelect        = 0x1b
	opLocalGet      = 0x20
	opLocalSet      = 0x21
	opLocalTee      = 0x22
	opGlobalGet     = 0x23
	opGlobalSet     = 0x24
	opI32Load       = 0x28
	opI64Load32U    = 0x35
	opI64Store32    = 0x3e
	opMemorySize    = 0x3f
	opMemoryGrow    = 0x40
	opI32Const      = 0x41
	opI64Const      = 0x42
	opF32Const      = 0x43
	opF64Const      = 0x44
	opI32Eqz        = 0x45
	opI32Add        = 0x6a
	opI64Add        = 0x7c
	opI64Or         = 0x84
	opI32WrapI64    = 0xa7
	opI64ExtendI32U = 0xad
	opI64Extend32S  = 0xc4
	opPrefixFC      = 0xfc
	fcMemoryCopy    = 10
	fcMemoryFill    = 11
	fcTruncSat      = 7 // subopcodes 0 to 7 are the saturating truncations

	typeI32 = 0x7f
	typeI64 = 0x7e
)

// instruction is a decoded WebAssembly instruction, together with its binary encoding.
type instruction struct {
	op byte
	// n is the instruction's operand: a constant, a variable or function index, a branch label, or a memory offset.
	n        int64
	labels   []int // the targets of a br_table
	encoding []byte
}

// is reports whether i has opcode op and operand n.
func (i instruction) is(op byte, n int64) bool { return i.op == op && i.n == n }

// isLoad reports whether i loads a value from linear memory.
func (i instruction) isLoad() bool { return i.op >= opI32Load && i.op <= opI64Load32U }

// withOffset returns a copy of the load instruction i with the given memory offset.
func (i instruction) withOffset(offset int64) instruction {
	i.n = offset
	// encoding[1] is the alignment, which stays.
	i.encoding = binary.AppendUvarint([]byte{i.op, i.encoding[1]}, uint64(offset))
	return i
}

// bareOp returns the instruction with opcode op and no operand.
func bareOp(op byte) instruction { return instruction{op: op, encoding: []byte{op}} }

// opWith returns the instruction with opcode op and the immediate operand n.
func opWith(op byte, n int64) instruction {
	i := instruction{op: op, n: n}
	if op == opI32Const || op == opI64Const {
		i.encoding = appendInt([]byte{op}, n)
	} else {
		i.encoding = binary.AppendUvarint([]byte{op}, uint64(n))
	}
	return i
}

// instruction decodes the next WebAssembly instruction. An unknown opcode sets r.err.
func (r *reader) instruction() instruction {
	text := r.b
	i := instruction{op: r.byte()}
	switch op := i.op; {
	case op == opBlock, op == opLoop, op == opIf, op == opMemorySize, op == opMemoryGrow:
		r.byte()
	case op == opBr, op == opBrIf, op == opCall, opLocalGet <= op && op <= opGlobalSet:
		i.n = int64(r.uint())
	case op == opBrTable:
		// n labels are followed by the default label.
		for n := r.uint(); n >= 0 && r.err == nil; n-- {
			i.labels = append(i.labels, r.uint())
		}
	case op == opCallIndirect, opI32Load <= op && op <= opI64Store32:
		r.byte()
		i.n = int64(r.uint())
	case op == opI32Const, op == opI64Const:
		i.n = int64(r.int())
	case op == opF32Const:
		r.bytes(4)
	case op == opF64Const:
		r.bytes(8)
	// These have no operands.
	case op <= opReturn, op == opDrop, op == opSelect, opI32Eqz <= op && op <= opI64Extend32S:
	case op == opPrefixFC:
		r.skipPrefixedOp()
	default:
		r.fail(fmt.Errorf("this version of Go uses an unknown instruction, %#x", op))
	}
	i.encoding = text[:len(text)-len(r.b)]
	return i
}

// skipPrefixedOp skips the subopcode and operands of a WebAssembly instruction whose 0xFC prefix has been read.
func (r *reader) skipPrefixedOp() {
	// The operands are memory indexes of one byte: two for a copy, and one for a fill.
	switch op := r.byte(); {
	case op == fcMemoryCopy:
		r.bytes(2)
	case op == fcMemoryFill:
		r.byte()
	case op > fcTruncSat:
		r.fail(fmt.Errorf("this version of Go uses an unknown instruction, %#x %d", opPrefixFC, op))
	}
}
