package record

import (
	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv/codec"
)

// The codecs of the lists in a Log. They pack an Op to about a sixth of its size in memory.
type (
	opCodec       = blockCodec[Op, opLayout]
	appliedCodec  = blockCodec[appliedEntry, appliedLayout]
	effectCodec   = blockCodec[int32, opIndexLayout]
	endCodec      = blockCodec[End, endLayout]
	expiryCodec   = blockCodec[LeaseExpiry, expiryLayout]
	streamCodec   = blockCodec[WatchStream, streamLayout]
	deliveryCodec = blockCodec[Delivery, deliveryLayout]
)

// layout describes the binary form of a type of record.
type layout[T any] interface {
	// code encodes or decodes a record. Times and indexes may be relative to the previous record of the block.
	code(c *codec.Coder, record, previous *T)
}

// blockCodec is the cow.Codec for records with the layout L.
type blockCodec[T any, L layout[T]] struct{ layout L }

// Pack implements cow.Codec.
func (b blockCodec[T, L]) Pack(records []T) cow.Block {
	c := codec.NewEncoder(make([]byte, 0, 2048))
	b.code(&c, records)
	// Errors are not encoded. They stay in memory, next to the bytes.
	return cow.Block{Bytes: string(c.Bytes()), Rest: c.Errors}
}

// Unpack implements cow.Codec.
func (b blockCodec[T, L]) Unpack(block cow.Block) []T {
	c := codec.NewDecoder(block.Bytes)
	c.Errors = block.Rest
	records := b.code(&c, nil)
	if err := c.End(); err != nil {
		panic("raftsim: " + err.Error())
	}
	return records
}

// code encodes or decodes records, depending on c, and returns them. For decoding, pass nil.
func (b blockCodec[T, L]) code(c *codec.Coder, records []T) []T {
	previous := new(T)
	for i := range codec.List(c, &records) {
		b.layout.code(c, &records[i], previous)
		previous = &records[i]
	}
	return records
}

type opLayout struct{}

func (opLayout) code(c *codec.Coder, o, previous *Op) {
	codec.Int(c, &o.Client)
	codec.Delta(c, &o.Call, previous.Call)
	codec.Delta(c, &o.Return, o.Call)
	c.Request(&o.Request)
	codec.Int(c, &o.Outcome)
	c.Response(&o.Response)
	c.Error(&o.Err)

	c.Text(&o.Name)
	codec.Int(c, &o.Member)
	codec.Int(c, &o.Incarnation)
	codec.Delta(c, &o.Called, previous.Called)
	codec.Delta(c, &o.Returned, o.Called)
	c.Flag(&o.Ended)
	c.Flag(&o.Stale)
	codec.Int(c, &o.Retries)
	codec.Int(c, &o.Cause)

	// When decoding, c.If ignores its argument and returns the condition that was encoded.
	if e := &o.Effect; c.If(*e != Effect{}) {
		c.Flag(&e.Applied)
		c.Flag(&e.Lost)
		codec.Delta(c, &e.Index, previous.Effect.Index)
		codec.Delta(c, &e.At, o.Called)
		codec.Delta(c, &e.Step, previous.Effect.Step)
		codec.Delta(c, &e.Revision, previous.Effect.Revision)
		codec.Int(c, &e.ReappliedAt)
		c.ResponseLike(&e.Response, o.Response)
	}
}

type appliedLayout struct{}

func (appliedLayout) code(c *codec.Coder, a, previous *appliedEntry) {
	codec.Delta(c, &a.Index, previous.Index)
	codec.Delta(c, &a.Revision, previous.Revision)
	codec.Delta(c, &a.Op, previous.Op)
	c.Flag(&a.Changed)
	codec.Delta(c, &a.logicalTime, previous.logicalTime)
	if c.If(a.Request != nil) {
		c.Request(&a.Request)
	}
}

type opIndexLayout struct{}

func (opIndexLayout) code(c *codec.Coder, op, previous *int32) { codec.Delta(c, op, *previous) }

type endLayout struct{}

func (endLayout) code(c *codec.Coder, e, previous *End) {
	codec.Int(c, &e.LogicalTime)
	codec.Delta(c, &e.Op, previous.Op)
	codec.Int(c, &e.Stream)
}

type expiryLayout struct{}

func (expiryLayout) code(c *codec.Coder, e, _ *LeaseExpiry) {
	codec.Int(c, &e.Lease)
	codec.Int(c, &e.Index)
	codec.Int(c, &e.At)
}

type streamLayout struct{}

func (streamLayout) code(c *codec.Coder, s, _ *WatchStream) {
	codec.Int(c, &s.Client)
	c.Text(&s.Name)
	codec.Int(c, &s.Member)
	codec.Int(c, &s.Next)
	codec.Int(c, &s.Opened)
	codec.Int(c, &s.Closed)
	codec.Int(c, &s.Cause)

	r := &s.Create
	c.Span(&r.Span)
	codec.Int(c, &r.ID)
	codec.Int(c, &r.Start)
	c.Flag(&r.PrevKV)
	c.Flag(&r.Fragment)
	c.Flag(&r.ProgressNotify)
	c.Flag(&r.NoPut)
	c.Flag(&r.NoDelete)
}

type deliveryLayout struct{}

func (deliveryLayout) code(c *codec.Coder, d, _ *Delivery) {
	codec.Int(c, &d.Client)
	codec.Int(c, &d.Stream)
	codec.Int(c, &d.Member)
	codec.Int(c, &d.LogicalTime)
	codec.Int(c, &d.At)

	r := &d.Response
	codec.Int(c, &r.ID)
	codec.Int(c, &r.Revision)
	codec.Int(c, &r.CompactRevision)
	c.Flag(&r.Created)
	c.Flag(&r.Canceled)
	c.Flag(&r.Fragment)
	c.Text(&r.Reason)
	c.Events(&r.Events)
}
