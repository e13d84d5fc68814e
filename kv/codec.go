package kv

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/internal/wire"
)

// The encoding of requests, in logs and messages:
//
//	request = kind { field } 0
//	field   = number value
//	value   = integer | length bytes | request | { field } 0
//
// All integers are uvarints; signed ones are converted to uint64 first. Fields are in ascending order of their numbers,
// and only if they are not zero. A list repeats its field. So each request has exactly one encoding. New fields don't
// change the encodings of earlier requests, so no version number is needed. An unknown field is an error, because a
// member must not apply only half of a request.

// ErrMalformed is returned when the input is not the encoding of a request.
var ErrMalformed = errors.New("kv: malformed request")

// The wire tags that identify the type of an encoded request.
const (
	kindRange = iota + 1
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

// The field numbers in the encoding of each request type, and of Compare.
const (
	spanKey = 1
	spanEnd = 2

	rangeRevision          = 3
	rangeLimit             = 4
	rangeSerializable      = 5
	rangeOrder             = 6
	rangeTarget            = 7
	rangeKeysOnly          = 8
	rangeCountOnly         = 9
	rangeMinModRevision    = 10
	rangeMaxModRevision    = 11
	rangeMinCreateRevision = 12
	rangeMaxCreateRevision = 13

	putKey         = 1
	putValue       = 2
	putLease       = 3
	putPrevKV      = 4
	putIgnoreValue = 5
	putIgnoreLease = 6

	deletePrevKV = 3

	txnCompare = 1
	txnSuccess = 2
	txnFailure = 3

	compareKey      = 1
	compareTarget   = 2
	compareOperator = 3
	compareNumber   = 4
	compareValue    = 5
	compareEnd      = 6

	compactRevision = 1

	leaseID   = 1
	leaseTTL  = 2 // in a LeaseGrantRequest
	leaseKeys = 2 // in a LeaseTimeToLiveRequest

	alarmAction = 1
	alarmMember = 2
	alarmAlarm  = 3

	commandText  = 1
	commandQuery = 2

	authAccess     = 3 // after the span
	authAction     = 4
	authUser       = 5
	authRole       = 6
	authHash       = 7
	authNoPassword = 8
)

// maxDepth is the deepest nesting of transactions that the decoder accepts. No valid request is deeper, because each
// level uses up at least one of the MaxTxnOps operations.
const maxDepth = MaxTxnOps + 1

// AppendRequest appends the encoding of r to dst. Equal requests have equal encodings. A nil list equals an empty one.
func AppendRequest(dst []byte, r Request) []byte {
	switch r := r.(type) {
	case RangeRequest:
		dst = appendRange(append(dst, kindRange), r)
	case PutRequest:
		dst = appendPut(append(dst, kindPut), r)
	case DeleteRangeRequest:
		dst = appendSpan(append(dst, kindDeleteRange), r.Span)
		dst = appendFlag(dst, deletePrevKV, r.PrevKV)
	case TxnRequest:
		// Transactions are encoded here, not in a helper: mutual recursion would make dst escape to the heap.
		dst = append(dst, kindTxn)
		for _, c := range r.Compare {
			dst = appendCompare(append(dst, txnCompare), c)
		}
		for _, op := range r.Success {
			dst = AppendRequest(append(dst, txnSuccess), op)
		}
		for _, op := range r.Failure {
			dst = AppendRequest(append(dst, txnFailure), op)
		}
	case CompactRequest:
		dst = appendNumber(append(dst, kindCompact), compactRevision, uint64(r.Revision))
	case LeaseGrantRequest:
		dst = appendNumber(append(dst, kindLeaseGrant), leaseID, uint64(r.ID))
		dst = appendNumber(dst, leaseTTL, uint64(r.TTL))
	case LeaseRevokeRequest:
		dst = appendNumber(append(dst, kindLeaseRevoke), leaseID, uint64(r.ID))
	case LeaseKeepAliveRequest:
		dst = appendNumber(append(dst, kindLeaseKeepAlive), leaseID, uint64(r.ID))
	case LeaseTimeToLiveRequest:
		dst = appendNumber(append(dst, kindLeaseTimeToLive), leaseID, uint64(r.ID))
		dst = appendFlag(dst, leaseKeys, r.Keys)
	case LeaseListRequest:
		dst = append(dst, kindLeaseList)
	case AlarmRequest:
		dst = appendNumber(append(dst, kindAlarm), alarmAction, uint64(r.Action))
		dst = appendNumber(dst, alarmMember, r.Member)
		dst = appendNumber(dst, alarmAlarm, uint64(r.Alarm))
	case CommandRequest:
		dst = appendText(append(dst, kindCommand), commandText, r.Command)
		dst = appendFlag(dst, commandQuery, r.Query)
	case AuthRequest:
		dst = appendAuth(append(dst, kindAuth), r)
	default:
		panic(fmt.Sprintf("kv: unknown request %T", r))
	}
	return append(dst, 0)
}

// appendRange appends the binary encoding of r's nonzero fields to dst.
func appendRange(dst []byte, r RangeRequest) []byte {
	dst = appendSpan(dst, r.Span)
	dst = appendNumber(dst, rangeRevision, uint64(r.Revision))
	dst = appendNumber(dst, rangeLimit, uint64(r.Limit))
	dst = appendFlag(dst, rangeSerializable, r.Serializable)
	dst = appendNumber(dst, rangeOrder, uint64(r.Order))
	dst = appendNumber(dst, rangeTarget, uint64(r.Target))
	dst = appendFlag(dst, rangeKeysOnly, r.KeysOnly)
	dst = appendFlag(dst, rangeCountOnly, r.CountOnly)
	dst = appendNumber(dst, rangeMinModRevision, uint64(r.MinModRevision))
	dst = appendNumber(dst, rangeMaxModRevision, uint64(r.MaxModRevision))
	dst = appendNumber(dst, rangeMinCreateRevision, uint64(r.MinCreateRevision))
	return appendNumber(dst, rangeMaxCreateRevision, uint64(r.MaxCreateRevision))
}

// appendPut appends the binary encoding of r's nonzero fields to dst.
func appendPut(dst []byte, r PutRequest) []byte {
	dst = appendText(dst, putKey, r.Key)
	dst = appendText(dst, putValue, r.Value)
	dst = appendNumber(dst, putLease, uint64(r.Lease))
	dst = appendFlag(dst, putPrevKV, r.PrevKV)
	dst = appendFlag(dst, putIgnoreValue, r.IgnoreValue)
	return appendFlag(dst, putIgnoreLease, r.IgnoreLease)
}

// appendAuth appends the binary encoding of r's nonzero fields to dst.
func appendAuth(dst []byte, r AuthRequest) []byte {
	dst = appendSpan(dst, r.Permission.Span)
	dst = appendNumber(dst, authAccess, uint64(r.Permission.Access))
	dst = appendNumber(dst, authAction, uint64(r.Action))
	dst = appendText(dst, authUser, r.User)
	dst = appendText(dst, authRole, r.Role)
	dst = appendText(dst, authHash, r.Hash)
	return appendFlag(dst, authNoPassword, r.NoPassword)
}

// appendSpan appends the binary encoding of s's key and range end to dst.
func appendSpan(dst []byte, s Span) []byte {
	return appendText(appendText(dst, spanKey, s.Key), spanEnd, s.End)
}

// appendCompare appends the binary encoding of c's nonzero fields to dst, followed by a terminating 0.
func appendCompare(dst []byte, c Compare) []byte {
	dst = appendText(dst, compareKey, c.Key)
	dst = appendNumber(dst, compareTarget, uint64(c.Target))
	dst = appendNumber(dst, compareOperator, uint64(c.Operator))
	dst = appendNumber(dst, compareNumber, uint64(c.Number))
	dst = appendText(dst, compareValue, c.Value)
	dst = appendText(dst, compareEnd, c.End)
	return append(dst, 0)
}

// appendFlag appends the encoding of the boolean field fieldNumber to dst, or nothing if isSet is false.
func appendFlag(dst []byte, fieldNumber byte, isSet bool) []byte {
	if isSet {
		return appendNumber(dst, fieldNumber, 1)
	}
	return dst
}

// appendNumber appends the field number and the uvarint n to dst, or nothing if n is 0.
func appendNumber(dst []byte, field byte, n uint64) []byte {
	if n == 0 {
		return dst
	}
	return binary.AppendUvarint(append(dst, field), n)
}

// appendText appends the field number and the length-prefixed s to dst, or nothing if s is empty.
func appendText(dst []byte, field byte, s string) []byte {
	if s == "" {
		return dst
	}
	return append(binary.AppendUvarint(append(dst, field), uint64(len(s))), s...)
}

// DecodeRequest decodes a request. It accepts exactly the encodings that AppendRequest produces. The error wraps
// ErrMalformed and contains the offset. DecodeRequest does not check whether the store accepts the request; see
// Validate. The result shares no memory with b.
func DecodeRequest(b []byte) (Request, error) { return decode(wire.NewReader(b, ErrMalformed)) }

// DecodeRequestString is like DecodeRequest, but large values in the result may alias s, so that the Raft log and the
// store share one copy.
func DecodeRequestString(s string) (Request, error) {
	return decode(wire.NewStringReader(s, ErrMalformed))
}

// decode reads one encoded request, and returns an error if reader has bytes left after it.
func decode(reader wire.Reader) (Request, error) {
	d := decoder{reader}
	r := d.request(maxDepth)
	if err := d.End(); err != nil {
		return nil, err
	}
	return r, nil
}

// decoder reads the binary encoding that AppendRequest produces. It remembers its first error.
type decoder struct{ wire.Reader }

// request decodes a request that may contain up to maxNesting levels of transactions.
func (d *decoder) request(maxNesting int) Request {
	switch kind := d.Uvarint(); kind {
	case kindRange:
		return d.rangeRequest()
	case kindPut:
		return d.putRequest()
	case kindDeleteRange:
		return d.deleteRangeRequest()
	case kindTxn:
		if maxNesting == 0 {
			d.Fail("more than %d nested transactions", maxDepth)
		}
		return d.txnRequest(maxNesting - 1)
	case kindCompact:
		return d.compactRequest()
	case kindLeaseGrant, kindLeaseRevoke, kindLeaseKeepAlive, kindLeaseTimeToLive, kindLeaseList:
		return d.leaseRequest(kind)
	case kindAlarm:
		return d.alarmRequest()
	case kindCommand:
		return d.commandRequest()
	case kindAuth:
		return d.authRequest()
	default:
		d.Fail("unknown kind of request %d", kind)
		return nil
	}
}

// rangeRequest decodes the fields of a RangeRequest. It records errors in d.
func (d *decoder) rangeRequest() (r RangeRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case spanKey:
			r.Key = d.text()
		case spanEnd:
			r.End = d.text()
		case rangeRevision:
			r.Revision = Revision(d.number())
		case rangeLimit:
			r.Limit = int64(d.number())
		case rangeSerializable:
			r.Serializable = d.flag()
		case rangeOrder:
			r.Order = SortOrder(d.boundedNumber(0xff))
		case rangeTarget:
			r.Target = SortTarget(d.boundedNumber(0xff))
		case rangeKeysOnly:
			r.KeysOnly = d.flag()
		case rangeCountOnly:
			r.CountOnly = d.flag()
		case rangeMinModRevision:
			r.MinModRevision = Revision(d.number())
		case rangeMaxModRevision:
			r.MaxModRevision = Revision(d.number())
		case rangeMinCreateRevision:
			r.MinCreateRevision = Revision(d.number())
		case rangeMaxCreateRevision:
			r.MaxCreateRevision = Revision(d.number())
		default:
			d.Fail("a range has no field %d", field)
		}
	}
	return r
}

// putRequest decodes the fields of a PutRequest. It records errors in d.
func (d *decoder) putRequest() (r PutRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case putKey:
			r.Key = d.text()
		case putValue:
			r.Value = d.text()
		case putLease:
			r.Lease = LeaseID(d.number())
		case putPrevKV:
			r.PrevKV = d.flag()
		case putIgnoreValue:
			r.IgnoreValue = d.flag()
		case putIgnoreLease:
			r.IgnoreLease = d.flag()
		default:
			d.Fail("a put has no field %d", field)
		}
	}
	return r
}

// deleteRangeRequest decodes the fields of a DeleteRangeRequest. It records errors in d.
func (d *decoder) deleteRangeRequest() (r DeleteRangeRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case spanKey:
			r.Key = d.text()
		case spanEnd:
			r.End = d.text()
		case deletePrevKV:
			r.PrevKV = d.flag()
		default:
			d.Fail("a delete has no field %d", field)
		}
	}
	return r
}

// txnRequest decodes a transaction that may contain up to maxNesting further levels of transactions.
func (d *decoder) txnRequest(maxNesting int) (r TxnRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field) {
		switch field {
		case txnCompare:
			r.Compare = append(r.Compare, d.compare())
		case txnSuccess:
			r.Success = append(r.Success, d.request(maxNesting))
		case txnFailure:
			r.Failure = append(r.Failure, d.request(maxNesting))
		default:
			d.Fail("a transaction has no field %d", field)
		}
	}
	return r
}

// compare decodes one comparison of a transaction.
func (d *decoder) compare() (c Compare) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case compareKey:
			c.Key = d.text()
		case compareTarget:
			c.Target = Target(d.boundedNumber(0xff))
		case compareOperator:
			c.Operator = Operator(d.boundedNumber(0xff))
		case compareNumber:
			c.Number = int64(d.number())
		case compareValue:
			c.Value = d.text()
		case compareEnd:
			c.End = d.text()
		default:
			d.Fail("a comparison has no field %d", field)
		}
	}
	return c
}

// compactRequest decodes the fields of a CompactRequest. It records errors in d.
func (d *decoder) compactRequest() (r CompactRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case compactRevision:
			r.Revision = Revision(d.number())
		default:
			d.Fail("a compaction has no field %d", field)
		}
	}
	return r
}

// leaseRequest decodes the lease request whose wire tag is kind.
func (d *decoder) leaseRequest(kind uint64) Request {
	var id LeaseID
	var second uint64
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch {
		case field == leaseID && kind != kindLeaseList:
			id = LeaseID(d.number())
		case field == leaseTTL && kind == kindLeaseGrant:
			second = d.number()
		case field == leaseKeys && kind == kindLeaseTimeToLive:
			second = d.boundedNumber(1)
		default:
			d.Fail("a lease request of kind %d has no field %d", kind, field)
		}
	}
	switch kind {
	case kindLeaseGrant:
		return LeaseGrantRequest{ID: id, TTL: TTL(second)}
	case kindLeaseRevoke:
		return LeaseRevokeRequest{ID: id}
	case kindLeaseKeepAlive:
		return LeaseKeepAliveRequest{ID: id}
	case kindLeaseTimeToLive:
		return LeaseTimeToLiveRequest{ID: id, Keys: second == 1}
	default:
		return LeaseListRequest{}
	}
}

// alarmRequest decodes the fields of an AlarmRequest. It records errors in d.
func (d *decoder) alarmRequest() (r AlarmRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case alarmAction:
			r.Action = AlarmAction(d.boundedNumber(0xff))
		case alarmMember:
			r.Member = d.number()
		case alarmAlarm:
			r.Alarm = Alarm(d.boundedNumber(0xff))
		default:
			d.Fail("an alarm request has no field %d", field)
		}
	}
	return r
}

// commandRequest decodes the fields of a CommandRequest. It records errors in d.
func (d *decoder) commandRequest() (r CommandRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case commandText:
			r.Command = d.text()
		case commandQuery:
			r.Query = d.flag()
		default:
			d.Fail("a command has no field %d", field)
		}
	}
	return r
}

// authRequest decodes the fields of an AuthRequest. It records errors in d.
func (d *decoder) authRequest() (r AuthRequest) {
	for field := d.nextField(1); field != 0; field = d.nextField(field + 1) {
		switch field {
		case spanKey:
			r.Permission.Key = d.text()
		case spanEnd:
			r.Permission.End = d.text()
		case authAccess:
			r.Permission.Access = Access(d.boundedNumber(0xff))
		case authAction:
			r.Action = AuthAction(d.boundedNumber(0xff))
		case authUser:
			r.User = d.text()
		case authRole:
			r.Role = d.text()
		case authHash:
			r.Hash = d.text()
		case authNoPassword:
			r.NoPassword = d.flag()
		default:
			d.Fail("a request on users or roles has no field %d", field)
		}
	}
	return r
}

// nextField reads the next field number, which must be at least minField. It returns 0 after the last field or an
// error.
func (d *decoder) nextField(minField uint64) uint64 {
	field := d.Uvarint()
	if field != 0 && field < minField {
		d.Fail("field %d out of order", field)
	}
	if d.Err() != nil {
		return 0
	}
	return field
}

// text reads a string field. An empty string is an error, because the encoder omits empty fields.
func (d *decoder) text() string { return d.Text(d.number()) }

// flag reads a boolean field. False is an error, because the encoder omits false fields.
func (d *decoder) flag() bool { return d.boundedNumber(1) == 1 }

// boundedNumber reads a nonzero integer. If it exceeds maxValue, the decoder records an error and returns 0.
func (d *decoder) boundedNumber(maxValue uint64) uint64 {
	n := d.number()
	if n > maxValue {
		d.Fail("number %d above %d", n, maxValue)
		return 0
	}
	return n
}

// number reads an integer field. Zero is an error, because the encoder omits zero fields.
func (d *decoder) number() uint64 {
	n := d.Uvarint()
	if n == 0 {
		d.Fail("a zero that should be omitted")
	}
	return n
}
