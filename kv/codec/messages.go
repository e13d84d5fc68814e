package codec

import (
	"bytes"
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// Request codes a request, as a string with the encoding of kv.AppendRequest.
func (c *Coder) Request(r *kv.Request) {
	if !c.isDecoding {
		encoded := kv.AppendRequest(make([]byte, 0, 128), *r)
		c.output = append(binary.AppendUvarint(c.output, uint64(len(encoded))), encoded...)
		return
	}

	var encoded string
	c.Text(&encoded)
	decoded, err := kv.DecodeRequest([]byte(encoded))
	if err != nil {
		c.fail(err.Error())
	}
	*r = decoded
}

// An encoded response begins with its kind and its revision.
const (
	kindNone = iota
	kindRange
	kindPut
	kindDeleteRange
	kindTxn
	kindCompact
	kindLeaseGrant
	kindLeaseRevoke
	kindLeaseKeepAlive
	kindLeaseTimeToLive
	kindLeaseList
	kindAlarm
	kindCommand
	kindAuth
)

// zeroResponses has the zero value of each kind of response.
var zeroResponses = []kv.Response{
	kindRange:           kv.RangeResponse{},
	kindPut:             kv.PutResponse{},
	kindDeleteRange:     kv.DeleteRangeResponse{},
	kindTxn:             kv.TxnResponse{},
	kindCompact:         kv.CompactResponse{},
	kindLeaseGrant:      kv.LeaseGrantResponse{},
	kindLeaseRevoke:     kv.LeaseRevokeResponse{},
	kindLeaseKeepAlive:  kv.LeaseKeepAliveResponse{},
	kindLeaseTimeToLive: kv.LeaseTimeToLiveResponse{},
	kindLeaseList:       kv.LeaseListResponse{},
	kindAlarm:           kv.AlarmResponse{},
	kindCommand:         kv.CommandResponse{},
	kindAuth:            kv.AuthResponse{},
}

// maxNesting is the deepest nesting of responses: each level of a transaction uses up at least one operation.
const maxNesting = kv.MaxTxnOps + 1

// Response codes a response, which may be nil.
func (c *Coder) Response(r *kv.Response) { c.nestedResponse(r, 0) }

// ResponseLike codes a response that is usually equal to one that was coded before, and then takes one byte.
func (c *Coder) ResponseLike(r *kv.Response, usual kv.Response) {
	// Only an encoder compares the responses. A decoder reads the result from its input.
	if c.If(!c.isDecoding && c.encodeAlike(*r, usual)) {
		c.store(r, usual)
	} else {
		c.Response(r)
	}
}

// encodeAlike reports whether a and b have the same encoding. It uses the free capacity of the output.
func (c *Coder) encodeAlike(a, b kv.Response) bool {
	scratch := NewEncoder(c.output[len(c.output):])
	scratch.Response(&a)
	middle := len(scratch.output)
	scratch.Response(&b)
	return bytes.Equal(scratch.output[:middle], scratch.output[middle:])
}

// peekResponse returns the zero value of the response that a decoder is about to read, at a depth of nesting.
func (c *Coder) peekResponse(depth int) kv.Response {
	switch {
	case depth > maxNesting:
		c.fail("too many nested transactions")
	case c.input == "" || int(c.input[0]) >= len(zeroResponses):
		c.fail("a missing or unknown kind of response")
	default:
		return zeroResponses[c.input[0]]
	}
	return nil
}

func (c *Coder) header(kind int, h *kv.Header) {
	c.Int(&kind)
	c.Int(&h.Revision)
}

// store sets *dst to a decoded response. It is generic so that an encoder does not allocate an interface value.
func (c *Coder) store[R kv.Response](dst *kv.Response, r R) {
	if c.isDecoding {
		*dst = r
	}
}

// nestedResponse codes *p, which is nested in depth transactions. Each case works on a copy, which store writes back
// when decoding.
func (c *Coder) nestedResponse(p *kv.Response, depth int) {
	if c.isDecoding {
		// A zero response of the right type selects the same case as it did for the encoder.
		*p = c.peekResponse(depth)
	}

	switch r := (*p).(type) {
	case nil:
		c.Int(new(kindNone))
	case kv.RangeResponse:
		c.header(kindRange, &r.Header)
		c.Int(&r.Count)
		c.Flag(&r.More)
		c.keyValues(&r.KVs)
		c.store(p, r)
	case kv.PutResponse:
		c.header(kindPut, &r.Header)
		if c.Optional(&r.PrevKV) {
			c.keyValue(r.PrevKV)
		}
		c.store(p, r)
	case kv.DeleteRangeResponse:
		c.header(kindDeleteRange, &r.Header)
		c.Int(&r.Deleted)
		c.keyValues(&r.PrevKVs)
		c.store(p, r)
	case kv.TxnResponse:
		c.header(kindTxn, &r.Header)
		c.Flag(&r.Succeeded)
		for i := range c.List(&r.Responses) {
			c.nestedResponse(&r.Responses[i], depth+1)
		}
		c.store(p, r)
	case kv.CompactResponse:
		c.header(kindCompact, &r.Header)
		c.store(p, r)
	case kv.CommandResponse:
		c.header(kindCommand, &r.Header)
		c.Text(&r.Result)
		c.store(p, r)
	default:
		c.administrativeResponse(p)
	}
}

// administrativeResponse codes the fields of a response about leases, alarms, users or roles.
func (c *Coder) administrativeResponse(p *kv.Response) {
	switch r := (*p).(type) {
	case kv.LeaseGrantResponse:
		c.header(kindLeaseGrant, &r.Header)
		c.Int(&r.ID)
		c.Int(&r.TTL)
		c.store(p, r)
	case kv.LeaseRevokeResponse:
		c.header(kindLeaseRevoke, &r.Header)
		c.store(p, r)
	case kv.LeaseKeepAliveResponse:
		c.header(kindLeaseKeepAlive, &r.Header)
		c.Int(&r.ID)
		c.Int(&r.TTL)
		c.store(p, r)
	case kv.LeaseTimeToLiveResponse:
		c.header(kindLeaseTimeToLive, &r.Header)
		c.Int(&r.ID)
		c.Int(&r.TTL)
		c.Int(&r.Granted)
		c.texts(&r.Keys)
		c.store(p, r)
	case kv.LeaseListResponse:
		c.header(kindLeaseList, &r.Header)
		for i := range c.List(&r.Leases) {
			c.Int(&r.Leases[i])
		}
		c.store(p, r)
	case kv.AlarmResponse:
		c.header(kindAlarm, &r.Header)
		for i := range c.List(&r.Alarms) {
			c.Int(&r.Alarms[i].Member)
			c.Int(&r.Alarms[i].Alarm)
		}
		c.store(p, r)
	case kv.AuthResponse:
		c.header(kindAuth, &r.Header)
		c.Flag(&r.Enabled)
		c.Int(&r.AuthRevision)
		c.texts(&r.Names)
		for i := range c.List(&r.Permissions) {
			c.Int(&r.Permissions[i].Access)
			c.Span(&r.Permissions[i].Span)
		}
		c.store(p, r)
	default:
		panic(say.Sprintf("codec: unknown response %T", r))
	}
}

// Events codes the events of a watch response.
func (c *Coder) Events(events *[]kv.Event) {
	for i := range c.List(events) {
		e := &(*events)[i]
		c.Int(&e.Kind)
		c.keyValue(&e.KV)
		if c.Optional(&e.Prev) {
			c.keyValue(e.Prev)
		}
	}
}

// Span codes a set of keys.
func (c *Coder) Span(s *kv.Span) {
	c.Text(&s.Key)
	c.Text(&s.End)
}

func (c *Coder) keyValue(p *kv.KeyValue) {
	c.Text(&p.Key)
	c.Text(&p.Value)
	c.Int(&p.CreateRevision)
	c.Int(&p.ModRevision)
	c.Int(&p.Version)
	c.Int(&p.Lease)
}

func (c *Coder) keyValues(list *[]kv.KeyValue) {
	for i := range c.List(list) {
		c.keyValue(&(*list)[i])
	}
}

func (c *Coder) texts(list *[]string) {
	for i := range c.List(list) {
		c.Text(&(*list)[i])
	}
}
