package record

import (
	"bytes"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// opCodec compresses blocks of Op values to about a sixth of their size in memory, by storing times and indexes as
// varint deltas.
type opCodec struct{}

// Pack compresses ops into one block, encoding each operation relative to its predecessor.
func (opCodec) Pack(ops []Op) cow.Block {
	p := packer{bytes: make([]byte, 0, 2048)}
	var previous Op
	for i := range ops {
		p.writeOp(&ops[i], &previous)
		previous = ops[i]
	}
	return p.block()
}

// Unpack decodes the operations that Pack compressed into b.
func (opCodec) Unpack(b cow.Block) []Op {
	u := unpacker{b.Bytes, b.Rest}
	ops := make([]Op, 0, 32) // the usual size of a block
	var previous Op
	for len(u.bytes) > 0 {
		previous = u.readOp(&previous)
		ops = append(ops, previous)
	}
	return ops
}

// writeOp encodes operation o, with its times as deltas from the previous operation.
func (p *packer) writeOp(o, previous *Op) {
	p.writeVarint(int64(o.Client))
	p.writeVarint(o.Call - previous.Call)
	p.writeVarint(o.Return - o.Call)
	p.writeRequest(o.Request)
	p.writeVarint(int64(o.Outcome))
	p.writeResponse(o.Response)
	p.writeBool(o.Err != nil)
	if o.Err != nil {
		p.writeOpaque(o.Err)
	}
	p.writeString(o.Name)
	p.writeVarint(int64(o.Member))
	p.writeVarint(int64(o.Incarnation))
	p.writeVarint(int64(o.Called - previous.Called))
	p.writeVarint(int64(o.Returned - o.Called))
	p.writeBool(o.Ended)
	p.writeVarint(int64(o.Retries))
	p.writeVarint(int64(o.Cause))
	p.writeBool(o.Effect != Effect{})
	if o.Effect != (Effect{}) {
		p.writeEffect(o, previous)
	}
}

// readOp decodes the next operation, whose times are deltas from the previous operation.
func (u *unpacker) readOp(previous *Op) (o Op) {
	o.Client = int(u.readVarint())
	o.Call = previous.Call + u.readVarint()
	o.Return = o.Call + u.readVarint()
	o.Request = u.readRequest()
	o.Outcome = linearize.Outcome(u.readVarint())
	o.Response = u.readResponse()
	if u.readBool() {
		o.Err = u.readOpaque().(error)
	}
	o.Name = u.readString()
	o.Member = raft.ID(u.readVarint())
	o.Incarnation = uint64(u.readVarint())
	o.Called = previous.Called + unit.Time(u.readVarint())
	o.Returned = o.Called + unit.Time(u.readVarint())
	o.Ended = u.readBool()
	o.Retries = int(u.readVarint())
	o.Cause = trace.Cause(u.readVarint())
	if u.readBool() {
		o.Effect = u.readEffect(&o, previous)
	}
	return o
}

// writeEffect encodes o.Effect, which says when and with what result the cluster applied o, as deltas from o and the
// previous operation. It omits the result if the client received the same one, which is the usual case.
func (p *packer) writeEffect(o, previous *Op) {
	e := &o.Effect
	var flags int64
	if e.Applied {
		flags |= 1
	}
	if e.Lost {
		flags |= 2
	}
	p.writeVarint(flags)
	p.writeVarint(int64(e.Index) - int64(previous.Effect.Index))
	p.writeVarint(int64(e.At - o.Called))
	p.writeVarint(e.Step - previous.Effect.Step)
	p.writeVarint(int64(e.Revision - previous.Effect.Revision))
	p.writeVarint(int64(e.ReappliedAt))
	same := p.sameEncoding(e.Response, o.Response)
	p.writeBool(same)
	if !same {
		p.writeResponse(e.Response)
	}
}

// readEffect decodes when and with what result the cluster applied operation o. It is the inverse of
// packer.writeEffect.
func (u *unpacker) readEffect(o, previous *Op) (e Effect) {
	flags := u.readVarint()
	e.Applied, e.Lost = flags&1 != 0, flags&2 != 0
	e.Index = raft.Index(int64(previous.Effect.Index) + u.readVarint())
	e.At = o.Called + unit.Time(u.readVarint())
	e.Step = previous.Effect.Step + u.readVarint()
	e.Revision = previous.Effect.Revision + kv.Revision(u.readVarint())
	e.ReappliedAt = raft.Index(u.readVarint())
	e.Response = o.Response
	if !u.readBool() {
		e.Response = u.readResponse()
	}
	return e
}

// sameEncoding reports whether responses a and b encode to the same bytes. It leaves p's output unchanged.
func (p *packer) sameEncoding(a, b kv.Response) bool {
	start, rest := len(p.bytes), len(p.rest)
	p.writeResponse(a)
	middle := len(p.bytes)
	p.writeResponse(b)
	same := len(p.rest) == rest && bytes.Equal(p.bytes[start:middle], p.bytes[middle:])
	p.bytes, p.rest = p.bytes[:start], p.rest[:rest]
	return same
}

// appliedCodec compresses blocks of applied log entries to a few bytes each, by storing varint deltas.
type appliedCodec struct{}

// Pack compresses list into one block, encoding each entry relative to its predecessor.
func (appliedCodec) Pack(list []appliedEntry) cow.Block {
	p := packer{bytes: make([]byte, 0, 256)}
	var previous appliedEntry
	for _, a := range list {
		p.writeVarint(int64(a.Index - previous.Index))
		p.writeVarint(int64(a.Revision - previous.Revision))
		p.writeVarint(int64(a.Op - previous.Op))
		p.writeBool(a.Changed)
		p.writeVarint(a.logicalTime - previous.logicalTime)
		p.writeBool(a.Request != nil)
		if a.Request != nil {
			p.writeRequest(a.Request)
		}
		previous = a
	}
	return p.block()
}

// Unpack decodes the applied entries that Pack compressed into b.
func (appliedCodec) Unpack(b cow.Block) (list []appliedEntry) {
	u := unpacker{b.Bytes, b.Rest}
	var a appliedEntry
	for len(u.bytes) > 0 {
		a.Index += uint64(u.readVarint())
		a.Revision += kv.Revision(u.readVarint())
		a.Op += int(u.readVarint())
		a.Changed = u.readBool()
		a.logicalTime += u.readVarint()
		a.Request = nil
		if u.readBool() {
			a.Request = u.readRequest()
		}
		list = append(list, a)
	}
	return list
}
