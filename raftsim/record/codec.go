package record

import (
	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv/codec"
)

// blockCodec is a cow.Codec for the lists in a Log, which packs an Op to about a sixth of its size in memory. The
// function encodes or decodes one record. Times and indexes may be relative to the previous record of the block.
type blockCodec[T any] func(c *codec.Coder, record, previous *T)

// Pack implements cow.Codec.
func (b blockCodec[T]) Pack(records []T) cow.Block {
	c := codec.NewEncoder(make([]byte, 0, 2048))
	b.code(&c, records)
	// Errors are not encoded. They stay in memory, next to the bytes.
	return cow.Block{Bytes: string(c.Bytes()), Rest: c.Errors}
}

// Unpack implements cow.Codec.
func (b blockCodec[T]) Unpack(block cow.Block) []T {
	c := codec.NewDecoder(block.Bytes)
	c.Errors = block.Rest
	records := b.code(&c, nil)
	if err := c.End(); err != nil {
		panic("raftsim: " + err.Error())
	}
	return records
}

// code encodes or decodes records, depending on c, and returns them. For decoding, pass nil.
func (b blockCodec[T]) code(c *codec.Coder, records []T) []T {
	previous := new(T)
	for i := range c.List(&records) {
		b(c, &records[i], previous)
		previous = &records[i]
	}
	return records
}

var opCodec blockCodec[Op] = func(c *codec.Coder, o, previous *Op) {
	c.Int(&o.Client)
	c.Delta(&o.Call, previous.Call)
	c.Delta(&o.Return, o.Call)
	c.Request(&o.Request)
	c.Int(&o.Outcome)
	c.Response(&o.Response)
	c.Error(&o.Err)

	c.Text(&o.Name)
	c.Int(&o.Member)
	c.Int(&o.Incarnation)
	c.Delta(&o.Called, previous.Called)
	c.Delta(&o.Returned, o.Called)
	c.Flag(&o.Ended)
	c.Flag(&o.Stale)
	c.Int(&o.Retries)
	c.Int(&o.Cause)

	// When decoding, c.If ignores its argument and returns the condition that was encoded.
	if e := &o.Effect; c.If(*e != Effect{}) {
		c.Flag(&e.Applied)
		c.Flag(&e.Lost)
		c.Delta(&e.Index, previous.Effect.Index)
		c.Delta(&e.At, o.Called)
		c.Delta(&e.Step, previous.Effect.Step)
		c.Delta(&e.Revision, previous.Effect.Revision)
		c.Int(&e.ReappliedAt)
		c.ResponseLike(&e.Response, o.Response)
	}
}

var appliedCodec blockCodec[appliedEntry] = func(c *codec.Coder, a, previous *appliedEntry) {
	c.Delta(&a.Index, previous.Index)
	c.Delta(&a.Revision, previous.Revision)
	c.Delta(&a.Op, previous.Op)
	c.Flag(&a.Changed)
	c.Delta(&a.logicalTime, previous.logicalTime)
	if c.If(a.Request != nil) {
		c.Request(&a.Request)
	}
}

var indexCodec blockCodec[int32] = func(c *codec.Coder, op, previous *int32) { c.Delta(op, *previous) }

var endCodec blockCodec[End] = func(c *codec.Coder, e, previous *End) {
	c.Int(&e.LogicalTime)
	c.Delta(&e.Op, previous.Op)
	c.Int(&e.Stream)
}

var expiryCodec blockCodec[LeaseExpiry] = func(c *codec.Coder, e, _ *LeaseExpiry) {
	c.Int(&e.Lease)
	c.Int(&e.Index)
	c.Int(&e.At)
}

var streamCodec blockCodec[WatchStream] = func(c *codec.Coder, s, _ *WatchStream) {
	c.Int(&s.Client)
	c.Text(&s.Name)
	c.Int(&s.Member)
	c.Int(&s.Next)
	c.Int(&s.Opened)
	c.Int(&s.Closed)
	c.Int(&s.Cause)

	r := &s.Create
	c.Span(&r.Span)
	c.Int(&r.ID)
	c.Int(&r.Start)
	c.Flag(&r.PrevKV)
	c.Flag(&r.Fragment)
	c.Flag(&r.ProgressNotify)
	c.Flag(&r.NoPut)
	c.Flag(&r.NoDelete)
}

var deliveryCodec blockCodec[Delivery] = func(c *codec.Coder, d, _ *Delivery) {
	c.Int(&d.Client)
	c.Int(&d.Stream)
	c.Int(&d.Member)
	c.Int(&d.LogicalTime)
	c.Int(&d.At)

	r := &d.Response
	c.Int(&r.ID)
	c.Int(&r.Revision)
	c.Int(&r.CompactRevision)
	c.Flag(&r.Created)
	c.Flag(&r.Canceled)
	c.Flag(&r.Fragment)
	c.Text(&r.Reason)
	c.Events(&r.Events)
}
