package record

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
)

// packer encodes numbers and strings; unpacker decodes them in the same order. Values without
// an encoding are stored beside the bytes.
type packer struct {
	bytes []byte
	rest  []any
}

func (p *packer) block() cow.Block { return cow.Block{Bytes: string(p.bytes), Rest: p.rest} }

func (p *packer) int(n int64) { p.bytes = binary.AppendVarint(p.bytes, n) }

func (p *packer) flag(set bool) {
	if set {
		p.int(1)
	} else {
		p.int(0)
	}
}

func (p *packer) text(s string) {
	p.int(int64(len(s)))
	p.bytes = append(p.bytes, s...)
}

func (p *packer) opaque(x any) { p.rest = append(p.rest, x) }

func (p *packer) request(r kv.Request) {
	b := kv.AppendRequest(make([]byte, 0, 128), r)
	p.int(int64(len(b)))
	p.bytes = append(p.bytes, b...)
}

// The encodings of responses.
const (
	noResponse = iota
	otherResponse
	rangeResponse
	putResponse
	deleteResponse
	txnResponse
)

func (p *packer) response(r kv.Response) {
	switch r := r.(type) {
	case nil:
		p.int(noResponse)
	case kv.RangeResponse:
		p.int(rangeResponse)
		p.int(int64(r.Revision))
		p.keyValues(r.KVs)
		p.flag(r.More)
		p.int(r.Count)
	case kv.PutResponse:
		p.int(putResponse)
		p.int(int64(r.Revision))
		p.flag(r.PrevKV != nil)
		if r.PrevKV != nil {
			p.keyValue(r.PrevKV)
		}
	case kv.DeleteRangeResponse:
		p.int(deleteResponse)
		p.int(int64(r.Revision))
		p.int(r.Deleted)
		p.keyValues(r.PrevKVs)
	case kv.TxnResponse:
		p.int(txnResponse)
		p.int(int64(r.Revision))
		p.flag(r.Succeeded)
		p.int(int64(len(r.Responses)))
		for _, x := range r.Responses {
			p.response(x)
		}
	default:
		p.int(otherResponse)
		p.opaque(r)
	}
}

func (p *packer) keyValues(list []kv.KeyValue) {
	p.int(int64(len(list)))
	for i := range list {
		p.keyValue(&list[i])
	}
}

func (p *packer) keyValue(x *kv.KeyValue) {
	p.text(x.Key)
	p.text(x.Value)
	p.int(int64(x.CreateRevision))
	p.int(int64(x.ModRevision))
	p.int(x.Version)
	p.int(int64(x.Lease))
}

// unpacker decodes the output of a packer. Its strings share the block's memory.
type unpacker struct {
	bytes string
	rest  []any
}

func (u *unpacker) int() int64 {
	var n uint64
	for shift := 0; ; shift += 7 {
		b := u.bytes[0]
		u.bytes = u.bytes[1:]
		n |= uint64(b&0x7f) << shift
		if b < 0x80 {
			return int64(n>>1) ^ -int64(n&1)
		}
	}
}

func (u *unpacker) flag() bool { return u.int() == 1 }

func (u *unpacker) text() string {
	n := u.int()
	s := u.bytes[:n]
	u.bytes = u.bytes[n:]
	return s
}

func (u *unpacker) opaque() any {
	x := u.rest[0]
	u.rest = u.rest[1:]
	return x
}

func (u *unpacker) request() kv.Request {
	r, err := kv.DecodeRequest([]byte(u.text()))
	if err != nil {
		panic("raftsim: " + err.Error())
	}
	return r
}

func (u *unpacker) response() kv.Response {
	switch u.int() {
	case noResponse:
		return nil
	case rangeResponse:
		return kv.RangeResponse{Header: u.header(), KVs: u.keyValues(), More: u.flag(), Count: u.int()}
	case putResponse:
		r := kv.PutResponse{Header: u.header()}
		if u.flag() {
			x := u.keyValue()
			r.PrevKV = &x
		}
		return r
	case deleteResponse:
		return kv.DeleteRangeResponse{Header: u.header(), Deleted: u.int(), PrevKVs: u.keyValues()}
	case txnResponse:
		r := kv.TxnResponse{Header: u.header(), Succeeded: u.flag()}
		for range u.int() {
			r.Responses = append(r.Responses, u.response())
		}
		return r
	default:
		return u.opaque().(kv.Response)
	}
}

func (u *unpacker) header() kv.Header { return kv.Header{Revision: kv.Revision(u.int())} }

func (u *unpacker) keyValues() []kv.KeyValue {
	n := u.int()
	if n == 0 {
		return nil
	}
	list := make([]kv.KeyValue, n)
	for i := range list {
		list[i] = u.keyValue()
	}
	return list
}

func (u *unpacker) keyValue() kv.KeyValue {
	return kv.KeyValue{
		Key: u.text(), Value: u.text(), CreateRevision: kv.Revision(u.int()), ModRevision: kv.Revision(u.int()),
		Version: u.int(), Lease: kv.LeaseID(u.int()),
	}
}
