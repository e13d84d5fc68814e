package kv

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/castaway-kv/castaway/internal/say"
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
	kindLeaseCheckpoint
	kindTimed
)

// requestNames describes each type of request in errors. It is indexed by the wire tag minus one.
var requestNames = [...]string{
	"a range", "a put", "a delete", "a transaction", "a compaction",
	"a lease grant", "a lease revocation", "a keep-alive", "a time-to-live request", "a lease list",
	"an alarm request", "a command", "a request on users or roles", "a lease checkpoint", "a timed request",
}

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
	rangeExcept            = 14

	putKey         = 1
	putValue       = 2
	putLease       = 3
	putPrevKV      = 4
	putIgnoreValue = 5
	putIgnoreLease = 6

	deletePrevKV = 3
	deleteExcept = 4

	txnCompare = 1
	txnSuccess = 2
	txnFailure = 3

	compareKey      = 1
	compareTarget   = 2
	compareOperator = 3
	compareNumber   = 4
	compareValue    = 5
	compareEnd      = 6
	compareExcept   = 7

	compactRevision = 1

	leaseID   = 1
	leaseTTL  = 2 // in a LeaseGrantRequest
	leaseKeys = 2 // in a LeaseTimeToLiveRequest
	leaseTime = 2 // in a LeaseCheckpointRequest

	timedTime    = 1
	timedLeases  = 2
	timedRequest = 3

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
		dst = appendText(dst, deleteExcept, r.Except)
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
	case LeaseCheckpointRequest:
		dst = appendNumber(append(dst, kindLeaseCheckpoint), leaseID, uint64(r.ID))
		dst = appendNumber(dst, leaseTime, uint64(r.Time))
	case TimedRequest:
		dst = appendNumber(append(dst, kindTimed), timedTime, uint64(r.Time))
		for _, grant := range r.Leases {
			dst = AppendRequest(append(dst, timedLeases), grant)
		}
		dst = AppendRequest(append(dst, timedRequest), r.Request)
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
		panic(say.Sprintf("kv: unknown request %T", r))
	}
	return append(dst, 0) // the end of the fields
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
	dst = appendNumber(dst, rangeMaxCreateRevision, uint64(r.MaxCreateRevision))
	return appendText(dst, rangeExcept, r.Except)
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
	dst = appendText(dst, compareExcept, c.Except)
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
	dst = binary.AppendUvarint(append(dst, field), uint64(len(s)))
	return append(dst, s...)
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
	d := decoder{Reader: reader}
	r := d.request(maxDepth)
	if err := d.End(); err != nil {
		return nil, err
	}
	return r, nil
}

// decoder reads the binary encoding that AppendRequest produces. It remembers its first error.
//
// It always reads one field number ahead. The methods text, number, enum and flag consume that field if it is the one
// that they are asked for, and otherwise return zero. So fields must be requested in ascending order.
type decoder struct {
	wire.Reader
	// field is the number of the field whose value comes next. It is 0 after the last field or an error.
	field uint64
}

// request decodes a request that may contain up to maxNesting levels of transactions.
func (d *decoder) request(maxNesting int) (r Request) {
	kind := d.Uvarint()
	switch {
	case kind == 0 || kind > uint64(len(requestNames)):
		d.Fail("unknown kind of request %d", kind)
		return nil
	case (kind == kindTxn || kind == kindTimed) && maxNesting == 0:
		d.Fail("more than %d nested transactions", maxDepth)
		return nil
	}

	// Read the first field number ahead. Field numbers and kinds both start at 1.
	d.nextField(1)
	switch kind {
	case kindRange:
		r = d.rangeRequest()
	case kindPut:
		r = d.putRequest()
	case kindDeleteRange:
		r = DeleteRangeRequest{Span: d.span(), PrevKV: d.flag(deletePrevKV), Except: d.text(deleteExcept)}
	case kindTxn:
		r = d.txnRequest(maxNesting - 1)
	case kindCompact:
		r = CompactRequest{Revision: Revision(d.number(compactRevision))}
	case kindLeaseGrant:
		r = LeaseGrantRequest{ID: LeaseID(d.number(leaseID)), TTL: TTL(d.number(leaseTTL))}
	case kindLeaseRevoke:
		r = LeaseRevokeRequest{ID: LeaseID(d.number(leaseID))}
	case kindLeaseKeepAlive:
		r = LeaseKeepAliveRequest{ID: LeaseID(d.number(leaseID))}
	case kindLeaseTimeToLive:
		r = LeaseTimeToLiveRequest{ID: LeaseID(d.number(leaseID)), Keys: d.flag(leaseKeys)}
	case kindLeaseList:
		r = LeaseListRequest{}
	case kindLeaseCheckpoint:
		r = LeaseCheckpointRequest{ID: LeaseID(d.number(leaseID)), Time: WallTime(d.number(leaseTime))}
	case kindTimed:
		r = d.timedRequest(maxNesting - 1)
	case kindAlarm:
		r = AlarmRequest{
			Action: AlarmAction(d.enum(alarmAction)), Member: d.number(alarmMember), Alarm: Alarm(d.enum(alarmAlarm)),
		}
	case kindCommand:
		r = CommandRequest{Command: d.text(commandText), Query: d.flag(commandQuery)}
	case kindAuth:
		r = d.authRequest()
	}
	d.endFields(requestNames[kind-1])
	return r
}

func (d *decoder) span() Span { return Span{Key: d.text(spanKey), End: d.text(spanEnd)} }

func (d *decoder) rangeRequest() RangeRequest {
	return RangeRequest{
		Span:              d.span(),
		Revision:          Revision(d.number(rangeRevision)),
		Limit:             int64(d.number(rangeLimit)),
		Serializable:      d.flag(rangeSerializable),
		Order:             SortOrder(d.enum(rangeOrder)),
		Target:            SortTarget(d.enum(rangeTarget)),
		KeysOnly:          d.flag(rangeKeysOnly),
		CountOnly:         d.flag(rangeCountOnly),
		MinModRevision:    Revision(d.number(rangeMinModRevision)),
		MaxModRevision:    Revision(d.number(rangeMaxModRevision)),
		MinCreateRevision: Revision(d.number(rangeMinCreateRevision)),
		MaxCreateRevision: Revision(d.number(rangeMaxCreateRevision)),
		Except:            d.text(rangeExcept),
	}
}

func (d *decoder) putRequest() PutRequest {
	return PutRequest{
		Key:         d.text(putKey),
		Value:       d.text(putValue),
		Lease:       LeaseID(d.number(putLease)),
		PrevKV:      d.flag(putPrevKV),
		IgnoreValue: d.flag(putIgnoreValue),
		IgnoreLease: d.flag(putIgnoreLease),
	}
}

func (d *decoder) authRequest() AuthRequest {
	return AuthRequest{
		Permission: Permission{Span: d.span(), Access: Access(d.enum(authAccess))},
		Action:     AuthAction(d.enum(authAction)),
		User:       d.text(authUser),
		Role:       d.text(authRole),
		Hash:       d.text(authHash),
		NoPassword: d.flag(authNoPassword),
	}
}

// txnRequest decodes a transaction that may contain up to maxNesting further levels of transactions. Its fields are
// lists, so each may repeat.
func (d *decoder) txnRequest(maxNesting int) (r TxnRequest) {
	for d.field == txnCompare {
		r.Compare = append(r.Compare, d.compare())
		d.nextField(txnCompare)
	}
	for d.field == txnSuccess {
		r.Success = append(r.Success, d.request(maxNesting))
		d.nextField(txnSuccess)
	}
	for d.field == txnFailure {
		r.Failure = append(r.Failure, d.request(maxNesting))
		d.nextField(txnFailure)
	}
	return r
}

// timedRequest is like txnRequest. The field Request is required.
func (d *decoder) timedRequest(maxNesting int) TimedRequest {
	r := TimedRequest{Time: WallTime(d.number(timedTime))}
	for d.field == timedLeases {
		grant, isGrant := d.request(maxNesting).(LeaseGrantRequest)
		if !isGrant {
			d.Fail("a lease that is no grant")
		}
		r.Leases = append(r.Leases, grant)
		d.nextField(timedLeases)
	}

	if d.field != timedRequest {
		d.Fail("a timed request without a request")
	}
	r.Request = d.request(maxNesting)
	d.nextField(timedRequest + 1)
	return r
}

// compare decodes one comparison of a transaction.
func (d *decoder) compare() Compare {
	// Read the first field number ahead. Field numbers start at 1.
	d.nextField(1)
	c := Compare{
		Key:      d.text(compareKey),
		Target:   Target(d.enum(compareTarget)),
		Operator: Operator(d.enum(compareOperator)),
		Number:   int64(d.number(compareNumber)),
		Value:    d.text(compareValue),
		End:      d.text(compareEnd),
		Except:   d.text(compareExcept),
	}
	d.endFields("a comparison")
	return c
}

// nextField reads the next field number, which must be 0 or at least minField.
func (d *decoder) nextField(minField uint64) {
	d.field = d.Uvarint()
	if d.field != 0 && d.field < minField {
		d.Fail("field %d out of order", d.field)
		d.field = 0
	}
}

// endFields records an error if a field is left that nobody has requested. name says what was being decoded.
func (d *decoder) endFields(name string) {
	if d.field != 0 {
		d.Fail("%s has no field %d", name, d.field)
	}
}

// text reads a string field.
func (d *decoder) text(field uint64) string {
	if d.field != field {
		return ""
	}
	return d.consumeText()
}

// number reads an integer field.
func (d *decoder) number(field uint64) uint64 {
	if d.field != field {
		return 0
	}
	return d.consumeNumber(math.MaxUint64)
}

// enum reads an integer field that fits in a byte.
func (d *decoder) enum(field uint64) uint64 {
	if d.field != field {
		return 0
	}
	return d.consumeNumber(math.MaxUint8)
}

// flag reads a boolean field.
func (d *decoder) flag(field uint64) bool { return d.field == field && d.consumeNumber(1) == 1 }

// consumeText reads the value of the current field, and moves on to the next field.
func (d *decoder) consumeText() string {
	s := d.Text(d.nonzero())
	d.nextField(d.field + 1)
	return s
}

// consumeNumber reads the value of the current field, which must not exceed maxValue, and moves on to the next field.
func (d *decoder) consumeNumber(maxValue uint64) uint64 {
	n := d.nonzero()
	if n > maxValue {
		d.Fail("number %d above %d", n, maxValue)
	}
	d.nextField(d.field + 1)
	return n
}

// nonzero reads a value or a length. Zero is an error, because the encoder omits such fields.
func (d *decoder) nonzero() uint64 {
	n := d.Uvarint()
	if n == 0 {
		d.Fail("a zero that should be omitted")
	}
	return n
}
