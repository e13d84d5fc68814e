package record

import (
	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Store keeps old records outside the heap, for example in a file.
type Store = cow.Store

// recentRecords is how many records of a list stay in memory, because a checker that follows the run reads them next.
const recentRecords = 64

// PageOut moves old records to store, so that the memory of a long run levels off. They stay readable, so nothing else
// changes. It keeps more of them the more clients there are, because those may all have an operation or a watch in
// progress.
func (l *Log) PageOut(store Store, clients int) {
	// Each change of a paged operation stores its whole block again. So wait for those in flight, unless they hang.
	l.firstInFlight = max(l.firstInFlight, l.ops.Len()-1024-4*clients)
	for l.firstInFlight < l.ops.Len() && l.ops.At(l.firstInFlight).Ended {
		l.firstInFlight++
	}
	l.ops.PageOut(store, l.firstInFlight)
	l.applied.PageOut(store, l.applied.Len())
	l.effects.PageOut(store, recentRecords)
	l.ends.PageOut(store, recentRecords)
	l.expiries.PageOut(store, recentRecords)
	l.streams.PageOut(store, recentRecords+4*clients)
	l.deliveries.PageOut(store, recentRecords)
}

// packAll encodes each of values with write.
func packAll[T any](values []T, write func(*packer, *T)) cow.Block {
	var p packer
	for i := range values {
		write(&p, &values[i])
	}
	return p.block()
}

// unpackAll decodes the values that packAll has encoded.
func unpackAll[T any](b cow.Block, read func(*unpacker) T) (values []T) {
	for u := (unpacker{b.Bytes, b.Rest}); len(u.bytes) > 0; {
		values = append(values, read(&u))
	}
	return values
}

// effectCodec packs the history indexes of applied operations.
type effectCodec struct{}

// Pack implements cow.Codec.
func (effectCodec) Pack(ops []int32) cow.Block {
	return packAll(ops, func(p *packer, op *int32) { p.writeVarint(int64(*op)) })
}

// Unpack implements cow.Codec.
func (effectCodec) Unpack(b cow.Block) []int32 {
	return unpackAll(b, func(u *unpacker) int32 { return int32(u.readVarint()) })
}

// endCodec packs the ends of operations and watch streams.
type endCodec struct{}

// Pack implements cow.Codec.
func (endCodec) Pack(list []End) cow.Block {
	return packAll(list, func(p *packer, x *End) { p.writeVarints(x.LogicalTime, int64(x.Op), int64(x.Stream)) })
}

// Unpack implements cow.Codec.
func (endCodec) Unpack(b cow.Block) []End {
	return unpackAll(b, func(u *unpacker) End {
		return End{u.readVarint(), int32(u.readVarint()), uint32(u.readVarint())}
	})
}

// expiryCodec packs lease expirations.
type expiryCodec struct{}

// Pack implements cow.Codec.
func (expiryCodec) Pack(list []LeaseExpiry) cow.Block {
	return packAll(list, func(p *packer, x *LeaseExpiry) {
		p.writeVarints(int64(x.Lease), int64(x.Index), int64(x.At))
	})
}

// Unpack implements cow.Codec.
func (expiryCodec) Unpack(b cow.Block) []LeaseExpiry {
	return unpackAll(b, func(u *unpacker) LeaseExpiry {
		return LeaseExpiry{kv.LeaseID(u.readVarint()), raft.Index(u.readVarint()), unit.Time(u.readVarint())}
	})
}

// streamCodec packs watch streams.
type streamCodec struct{}

// Pack implements cow.Codec.
func (streamCodec) Pack(list []WatchStream) cow.Block {
	return packAll(list, func(p *packer, s *WatchStream) {
		c := &s.Create
		p.writeVarints(int64(s.Client), int64(s.Member), int64(s.Next), s.Opened, s.Closed, int64(s.Cause))
		p.writeString(s.Name)
		p.writeString(c.Key)
		p.writeString(c.End)
		p.writeVarints(int64(c.ID), int64(c.Start))
		p.writeBools(c.PrevKV, c.Fragment, c.ProgressNotify, c.NoPut, c.NoDelete)
	})
}

// Unpack implements cow.Codec.
func (streamCodec) Unpack(b cow.Block) []WatchStream {
	return unpackAll(b, func(u *unpacker) WatchStream {
		return WatchStream{
			Client: int(u.readVarint()), Member: raft.ID(u.readVarint()), Next: kv.Revision(u.readVarint()),
			Opened: u.readVarint(), Closed: u.readVarint(), Cause: trace.Cause(u.readVarint()), Name: u.readString(),
			Create: watch.CreateRequest{
				Span: kv.Span{Key: u.readString(), End: u.readString()},
				ID:   watch.ID(u.readVarint()), Start: kv.Revision(u.readVarint()),
				PrevKV: u.readBool(), Fragment: u.readBool(), ProgressNotify: u.readBool(),
				NoPut: u.readBool(), NoDelete: u.readBool(),
			},
		}
	})
}

// deliveryCodec packs watch responses.
type deliveryCodec struct{}

// Pack implements cow.Codec.
func (deliveryCodec) Pack(list []Delivery) cow.Block {
	return packAll(list, func(p *packer, d *Delivery) {
		r := &d.Response
		p.writeVarints(int64(d.Client), int64(d.Stream), int64(d.Member), d.LogicalTime, int64(d.At))
		p.writeVarints(int64(r.ID), int64(r.Revision), int64(r.CompactRevision))
		p.writeBools(r.Created, r.Canceled, r.Fragment)
		p.writeString(r.Reason)
		p.writeVarint(int64(len(r.Events)))
		for i := range r.Events {
			p.writeVarint(int64(r.Events[i].Kind))
			p.writeKeyValue(&r.Events[i].KV)
			p.writePrevKV(r.Events[i].Prev)
		}
	})
}

// Unpack implements cow.Codec.
func (deliveryCodec) Unpack(b cow.Block) []Delivery {
	return unpackAll(b, func(u *unpacker) Delivery {
		d := Delivery{
			Client: int(u.readVarint()), Stream: uint64(u.readVarint()), Member: raft.ID(u.readVarint()),
			LogicalTime: u.readVarint(), At: unit.Time(u.readVarint()),
			Response: watch.Response{
				ID: watch.ID(u.readVarint()), Revision: kv.Revision(u.readVarint()),
				CompactRevision: kv.Revision(u.readVarint()),
				Created:         u.readBool(), Canceled: u.readBool(), Fragment: u.readBool(), Reason: u.readString(),
			},
		}
		for range u.readVarint() {
			e := kv.Event{Kind: kv.EventKind(u.readVarint()), KV: u.readKeyValue(), Prev: u.readPrevKV()}
			d.Response.Events = append(d.Response.Events, e)
		}
		return d
	})
}
