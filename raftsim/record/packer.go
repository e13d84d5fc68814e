package record

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
)

// packer serializes values into a cow.Block, for unpacker to read in the same order. Values that have no binary
// encoding, such as errors, are kept beside the encoded bytes.
type packer struct {
	bytes []byte
	rest  []any
}

// block returns everything encoded so far as an immutable block.
func (p *packer) block() cow.Block { return cow.Block{Bytes: string(p.bytes), Rest: p.rest} }

func (p *packer) writeVarint(n int64) { p.bytes = binary.AppendVarint(p.bytes, n) }

func (p *packer) writeBool(set bool) {
	if set {
		p.writeVarint(1)
	} else {
		p.writeVarint(0)
	}
}

func (p *packer) writeVarints(list ...int64) {
	for _, n := range list {
		p.writeVarint(n)
	}
}

func (p *packer) writeBools(list ...bool) {
	for _, set := range list {
		p.writeBool(set)
	}
}

func (p *packer) writeString(s string) {
	p.writeVarint(int64(len(s)))
	p.bytes = append(p.bytes, s...)
}

// writeOpaque stores x as it is, beside the encoded bytes. It is for values that have no binary encoding, such as
// errors.
func (p *packer) writeOpaque(x any) { p.rest = append(p.rest, x) }

// writeRequest appends r's binary encoding, prefixed with its length.
func (p *packer) writeRequest(r kv.Request) {
	b := kv.AppendRequest(make([]byte, 0, 128), r)
	p.writeVarint(int64(len(b)))
	p.bytes = append(p.bytes, b...)
}

// Type tags that precede an encoded kv.Response.
const (
	noResponse = iota
	otherResponse
	rangeResponse
	putResponse
	deleteResponse
	txnResponse
	compactResponse
	grantResponse
	revokeResponse
	keepAliveResponse
	timeToLiveResponse
	leaseListResponse
	alarmResponse
	authResponse
)

// writeResponse appends a type tag and r's fields.
func (p *packer) writeResponse(r kv.Response) {
	switch r := r.(type) {
	case nil:
		p.writeVarint(noResponse)
	case kv.RangeResponse:
		p.writeVarint(rangeResponse)
		p.writeVarint(int64(r.Revision))
		p.writeKeyValues(r.KVs)
		p.writeBool(r.More)
		p.writeVarint(r.Count)
	case kv.PutResponse:
		p.writeVarint(putResponse)
		p.writeVarint(int64(r.Revision))
		p.writePrevKV(r.PrevKV)
	case kv.DeleteRangeResponse:
		p.writeVarint(deleteResponse)
		p.writeVarint(int64(r.Revision))
		p.writeVarint(r.Deleted)
		p.writeKeyValues(r.PrevKVs)
	case kv.TxnResponse:
		p.writeVarint(txnResponse)
		p.writeVarint(int64(r.Revision))
		p.writeBool(r.Succeeded)
		p.writeVarint(int64(len(r.Responses)))
		for _, x := range r.Responses {
			p.writeResponse(x)
		}
	default:
		p.writeRareResponse(r)
	}
}

// writeRareResponse is writeResponse for all but the responses about keys. Those of a custom state machine are stored
// unencoded.
func (p *packer) writeRareResponse(r kv.Response) {
	switch r := r.(type) {
	case kv.CompactResponse:
		p.writeVarints(compactResponse, int64(r.Revision))
	case kv.LeaseGrantResponse:
		p.writeVarints(grantResponse, int64(r.Revision), int64(r.ID), int64(r.TTL))
	case kv.LeaseRevokeResponse:
		p.writeVarints(revokeResponse, int64(r.Revision))
	case kv.LeaseKeepAliveResponse:
		p.writeVarints(keepAliveResponse, int64(r.Revision), int64(r.ID), int64(r.TTL))
	case kv.LeaseTimeToLiveResponse:
		p.writeVarints(timeToLiveResponse, int64(r.Revision), int64(r.ID), int64(r.TTL), int64(r.Granted))
		p.writeVarint(int64(len(r.Keys)))
		for _, key := range r.Keys {
			p.writeString(key)
		}
	case kv.LeaseListResponse:
		p.writeVarints(leaseListResponse, int64(r.Revision), int64(len(r.Leases)))
		for _, id := range r.Leases {
			p.writeVarint(int64(id))
		}
	case kv.AlarmResponse:
		p.writeVarints(alarmResponse, int64(r.Revision), int64(len(r.Alarms)))
		for _, a := range r.Alarms {
			p.writeVarints(int64(a.Member), int64(a.Alarm))
		}
	case kv.AuthResponse:
		p.writeVarints(authResponse, int64(r.Revision))
		p.writeAuthResult(&r)
	default:
		p.writeVarint(otherResponse)
		p.writeOpaque(r)
	}
}

// writeAuthResult appends r without its header.
func (p *packer) writeAuthResult(r *kv.AuthResponse) {
	p.writeBool(r.Enabled)
	p.writeVarints(int64(r.AuthRevision), int64(len(r.Names)))
	for _, name := range r.Names {
		p.writeString(name)
	}
	p.writeVarint(int64(len(r.Permissions)))
	for _, x := range r.Permissions {
		p.writeVarint(int64(x.Access))
		p.writeString(x.Key)
		p.writeString(x.End)
	}
}

// writePrevKV appends a key-value pair that may be nil.
func (p *packer) writePrevKV(x *kv.KeyValue) {
	p.writeBool(x != nil)
	if x != nil {
		p.writeKeyValue(x)
	}
}

func (p *packer) writeKeyValues(list []kv.KeyValue) {
	p.writeVarint(int64(len(list)))
	for i := range list {
		p.writeKeyValue(&list[i])
	}
}

func (p *packer) writeKeyValue(x *kv.KeyValue) {
	p.writeString(x.Key)
	p.writeString(x.Value)
	p.writeVarint(int64(x.CreateRevision))
	p.writeVarint(int64(x.ModRevision))
	p.writeVarint(x.Version)
	p.writeVarint(int64(x.Lease))
}

// unpacker decodes a compressed block of recorded operations or log entries, in the order in which a packer wrote
// them. Decoded strings share the block's memory.
type unpacker struct {
	bytes string
	rest  []any
}

func (u *unpacker) readVarint() int64 {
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

func (u *unpacker) readBool() bool { return u.readVarint() == 1 }

func (u *unpacker) readString() string {
	n := u.readVarint()
	s := u.bytes[:n]
	u.bytes = u.bytes[n:]
	return s
}

// readOpaque returns the next value that packer.writeOpaque stored without encoding it.
func (u *unpacker) readOpaque() any {
	x := u.rest[0]
	u.rest = u.rest[1:]
	return x
}

// readRequest decodes a length-prefixed request. It panics if the data is malformed.
func (u *unpacker) readRequest() kv.Request {
	r, err := kv.DecodeRequest([]byte(u.readString()))
	if err != nil {
		panic("raftsim: " + err.Error())
	}
	return r
}

// readResponse decodes a type tag and the response that follows it, which may be nil.
func (u *unpacker) readResponse() kv.Response {
	switch tag := u.readVarint(); tag {
	case noResponse:
		return nil
	case rangeResponse:
		return kv.RangeResponse{
			Header: u.readHeader(), KVs: u.readKeyValues(), More: u.readBool(), Count: u.readVarint(),
		}
	case putResponse:
		return kv.PutResponse{Header: u.readHeader(), PrevKV: u.readPrevKV()}
	case deleteResponse:
		return kv.DeleteRangeResponse{Header: u.readHeader(), Deleted: u.readVarint(), PrevKVs: u.readKeyValues()}
	case txnResponse:
		r := kv.TxnResponse{Header: u.readHeader(), Succeeded: u.readBool()}
		for range u.readVarint() {
			r.Responses = append(r.Responses, u.readResponse())
		}
		return r
	default:
		return u.readRareResponse(tag)
	}
}

// readRareResponse decodes the fields that packer.writeRareResponse has written after tag.
func (u *unpacker) readRareResponse(tag int64) kv.Response {
	if tag == otherResponse {
		return u.readOpaque().(kv.Response)
	}
	h := u.readHeader()
	switch tag {
	case compactResponse:
		return kv.CompactResponse{Header: h}
	case grantResponse:
		return kv.LeaseGrantResponse{Header: h, ID: kv.LeaseID(u.readVarint()), TTL: kv.TTL(u.readVarint())}
	case revokeResponse:
		return kv.LeaseRevokeResponse{Header: h}
	case keepAliveResponse:
		return kv.LeaseKeepAliveResponse{Header: h, ID: kv.LeaseID(u.readVarint()), TTL: kv.TTL(u.readVarint())}
	case timeToLiveResponse:
		r := kv.LeaseTimeToLiveResponse{
			Header: h, ID: kv.LeaseID(u.readVarint()), TTL: kv.TTL(u.readVarint()), Granted: kv.TTL(u.readVarint()),
		}
		for range u.readVarint() {
			r.Keys = append(r.Keys, u.readString())
		}
		return r
	case leaseListResponse:
		r := kv.LeaseListResponse{Header: h}
		for range u.readVarint() {
			r.Leases = append(r.Leases, kv.LeaseID(u.readVarint()))
		}
		return r
	case authResponse:
		return u.readAuthResult(h)
	default:
		r := kv.AlarmResponse{Header: h}
		for range u.readVarint() {
			r.Alarms = append(r.Alarms, kv.MemberAlarm{Member: uint64(u.readVarint()), Alarm: kv.Alarm(u.readVarint())})
		}
		return r
	}
}

// readAuthResult decodes the fields that packer.writeAuthResult has written.
func (u *unpacker) readAuthResult(h kv.Header) kv.AuthResponse {
	r := kv.AuthResponse{Header: h, Enabled: u.readBool(), AuthRevision: uint64(u.readVarint())}
	for range u.readVarint() {
		r.Names = append(r.Names, u.readString())
	}
	for range u.readVarint() {
		r.Permissions = append(r.Permissions, kv.Permission{
			Access: kv.Access(u.readVarint()), Span: kv.Span{Key: u.readString(), End: u.readString()},
		})
	}
	return r
}

// readPrevKV decodes a key-value pair that may be nil.
func (u *unpacker) readPrevKV() *kv.KeyValue {
	if !u.readBool() {
		return nil
	}
	x := u.readKeyValue()
	return &x
}

// readHeader decodes a response header, which consists of the store's revision.
func (u *unpacker) readHeader() kv.Header { return kv.Header{Revision: kv.Revision(u.readVarint())} }

func (u *unpacker) readKeyValues() []kv.KeyValue {
	n := u.readVarint()
	if n == 0 {
		return nil
	}
	list := make([]kv.KeyValue, n)
	for i := range list {
		list[i] = u.readKeyValue()
	}
	return list
}

func (u *unpacker) readKeyValue() kv.KeyValue {
	return kv.KeyValue{
		Key: u.readString(), Value: u.readString(),
		CreateRevision: kv.Revision(u.readVarint()), ModRevision: kv.Revision(u.readVarint()),
		Version: u.readVarint(), Lease: kv.LeaseID(u.readVarint()),
	}
}
