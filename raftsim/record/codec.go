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

// opCodec encodes operations in about a sixth of their size. It stores times and other growing
// numbers as differences, which are small.
type opCodec struct{}

func (opCodec) Pack(ops []Op) cow.Block {
	p := packer{bytes: make([]byte, 0, 2048)}
	var previous Op
	for i := range ops {
		p.op(&ops[i], &previous)
		previous = ops[i]
	}
	return p.block()
}

func (opCodec) Unpack(b cow.Block) []Op {
	u := unpacker{b.Bytes, b.Rest}
	var ops []Op
	var previous Op
	for len(u.bytes) > 0 {
		previous = u.op(&previous)
		ops = append(ops, previous)
	}
	return ops
}

func (p *packer) op(o, previous *Op) {
	p.int(int64(o.Client))
	p.int(o.Call - previous.Call)
	p.int(o.Return - o.Call)
	p.request(o.Request)
	p.int(int64(o.Outcome))
	p.response(o.Response)
	p.flag(o.Err != nil)
	if o.Err != nil {
		p.opaque(o.Err)
	}
	p.text(o.Name)
	p.int(int64(o.Member))
	p.int(int64(o.Incarnation))
	p.int(int64(o.Called - previous.Called))
	p.int(int64(o.Returned - o.Called))
	p.flag(o.Ended)
	p.int(int64(o.Retries))
	p.int(int64(o.Cause))
	p.flag(o.Effect != Effect{})
	if o.Effect != (Effect{}) {
		p.effect(o, previous)
	}
}

func (u *unpacker) op(previous *Op) (o Op) {
	o.Client = int(u.int())
	o.Call = previous.Call + u.int()
	o.Return = o.Call + u.int()
	o.Request = u.request()
	o.Outcome = linearize.Outcome(u.int())
	o.Response = u.response()
	if u.flag() {
		o.Err = u.opaque().(error)
	}
	o.Name = u.text()
	o.Member = raft.ID(u.int())
	o.Incarnation = uint64(u.int())
	o.Called = previous.Called + unit.Time(u.int())
	o.Returned = o.Called + unit.Time(u.int())
	o.Ended = u.flag()
	o.Retries = int(u.int())
	o.Cause = trace.Cause(u.int())
	if u.flag() {
		o.Effect = u.effect(&o, previous)
	}
	return o
}

// effect encodes the effect of an operation. The response is usually the one that the client
// received.
func (p *packer) effect(o, previous *Op) {
	e := &o.Effect
	var flags int64
	if e.Applied {
		flags |= 1
	}
	if e.Lost {
		flags |= 2
	}
	p.int(flags)
	p.int(int64(e.Index) - int64(previous.Effect.Index))
	p.int(int64(e.At - o.Called))
	p.int(e.Step - previous.Effect.Step)
	p.int(int64(e.Revision - previous.Effect.Revision))
	p.int(int64(e.ReappliedAt))
	same := p.sameEncoding(e.Response, o.Response)
	p.flag(same)
	if !same {
		p.response(e.Response)
	}
}

func (u *unpacker) effect(o, previous *Op) (e Effect) {
	flags := u.int()
	e.Applied, e.Lost = flags&1 != 0, flags&2 != 0
	e.Index = raft.Index(int64(previous.Effect.Index) + u.int())
	e.At = o.Called + unit.Time(u.int())
	e.Step = previous.Effect.Step + u.int()
	e.Revision = previous.Effect.Revision + kv.Revision(u.int())
	e.ReappliedAt = raft.Index(u.int())
	if e.Response = o.Response; !u.flag() {
		e.Response = u.response()
	}
	return e
}

// sameEncoding reports whether two responses have the same encoding.
func (p *packer) sameEncoding(a, b kv.Response) bool {
	start, rest := len(p.bytes), len(p.rest)
	p.response(a)
	middle := len(p.bytes)
	p.response(b)
	same := len(p.rest) == rest && bytes.Equal(p.bytes[start:middle], p.bytes[middle:])
	p.bytes, p.rest = p.bytes[:start], p.rest[:rest]
	return same
}

// appliedCodec encodes applied entries in a few bytes each.
type appliedCodec struct{}

func (appliedCodec) Pack(list []appliedEntry) cow.Block {
	p := packer{bytes: make([]byte, 0, 256)}
	var previous appliedEntry
	for _, a := range list {
		p.int(int64(a.Index - previous.Index))
		p.int(int64(a.Revision - previous.Revision))
		p.int(int64(a.Op - previous.Op))
		p.flag(a.Changed)
		p.int(a.logicalTime - previous.logicalTime)
		p.flag(a.Request != nil)
		if a.Request != nil {
			p.request(a.Request)
		}
		previous = a
	}
	return p.block()
}

func (appliedCodec) Unpack(b cow.Block) (list []appliedEntry) {
	u := unpacker{b.Bytes, b.Rest}
	var a appliedEntry
	for len(u.bytes) > 0 {
		a.Index += uint64(u.int())
		a.Revision += kv.Revision(u.int())
		a.Op += int(u.int())
		a.Changed = u.flag()
		a.logicalTime += u.int()
		a.Request = nil
		if u.flag() {
			a.Request = u.request()
		}
		list = append(list, a)
	}
	return list
}
