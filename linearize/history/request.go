package history

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/kv"
)

// convert returns the result of f for each element of list, or nil if list is empty.
func convert[A, B any](list []A, f func(A) B) []B {
	results := slices.Grow([]B(nil), len(list))
	for _, a := range list {
		results = append(results, f(a))
	}
	return results
}

// tryConvert is like convert, but stops at the first error.
func tryConvert[A, B any](list []A, f func(A) (B, error)) (results []B, err error) {
	for _, a := range list {
		b, err := f(a)
		if err != nil {
			return nil, err
		}
		results = append(results, b)
	}
	return results, nil
}

// byteString is a string of arbitrary bytes. If it is not UTF-8, its JSON form is {"hex": "…"}.
type byteString string

// MarshalJSON encodes t as a JSON string if it is valid UTF-8, and as {"hex": "…"} otherwise.
func (t byteString) MarshalJSON() ([]byte, error) {
	if utf8.ValidString(string(t)) {
		return json.Marshal(string(t))
	}
	return json.Marshal(map[string]string{"hex": hex.EncodeToString([]byte(t))})
}

// UnmarshalJSON decodes either a JSON string or an object {"hex": "…"}.
func (t *byteString) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '{' {
		var raw struct {
			Hex *string `json:"hex"`
		}
		if decodeStrict(b, &raw, nil) != nil || raw.Hex == nil {
			return fmt.Errorf(`a key or value is a string or {"hex":"…"}, found %s`, quoteExcerpt(string(b)))
		}
		bytes, err := hex.DecodeString(*raw.Hex)
		*t = byteString(bytes)
		return err
	}

	return json.Unmarshal(b, (*string)(t))
}

// requestJSON is the JSON form of a kv.Request, such as {"put": {…}}. Exactly one field is set.
type requestJSON struct {
	Range       *rangeJSON   `json:"range,omitempty"`
	Put         *putJSON     `json:"put,omitempty"`
	DeleteRange *deleteJSON  `json:"delete_range,omitempty"`
	Txn         *txnJSON     `json:"txn,omitempty"`
	Compact     *compactJSON `json:"compact,omitempty"`
	Grant       *leaseJSON   `json:"lease_grant,omitempty"`
	Revoke      *leaseJSON   `json:"lease_revoke,omitempty"`
	KeepAlive   *leaseJSON   `json:"lease_keep_alive,omitempty"`
	TimeToLive  *leaseJSON   `json:"lease_time_to_live,omitempty"`
	List        *struct{}    `json:"lease_list,omitempty"`
}

// rangeJSON is the JSON form of a kv.RangeRequest.
type rangeJSON struct {
	Key          byteString  `json:"key"`
	End          byteString  `json:"end,omitempty"`
	Revision     kv.Revision `json:"revision,omitempty"`
	Limit        int64       `json:"limit,omitempty"`
	Order        string      `json:"order,omitempty"`
	Target       string      `json:"sort_by,omitempty"`
	KeysOnly     bool        `json:"keys_only,omitempty"`
	CountOnly    bool        `json:"count_only,omitempty"`
	Serializable bool        `json:"serializable,omitempty"`
	MinMod       kv.Revision `json:"min_mod_revision,omitempty"`
	MaxMod       kv.Revision `json:"max_mod_revision,omitempty"`
	MinCreate    kv.Revision `json:"min_create_revision,omitempty"`
	MaxCreate    kv.Revision `json:"max_create_revision,omitempty"`
}

// putJSON is the JSON form of a kv.PutRequest.
type putJSON struct {
	Key         byteString `json:"key"`
	Value       byteString `json:"value,omitempty"`
	Lease       kv.LeaseID `json:"lease,omitempty"`
	PrevKV      bool       `json:"prev_kv,omitempty"`
	IgnoreValue bool       `json:"ignore_value,omitempty"`
	IgnoreLease bool       `json:"ignore_lease,omitempty"`
}

// deleteJSON is the JSON form of a kv.DeleteRangeRequest.
type deleteJSON struct {
	Key    byteString `json:"key"`
	End    byteString `json:"end,omitempty"`
	PrevKV bool       `json:"prev_kv,omitempty"`
}

// txnJSON is the JSON form of a kv.TxnRequest.
type txnJSON struct {
	Compare []compareJSON  `json:"compare,omitempty"`
	Success []*requestJSON `json:"success,omitempty"`
	Failure []*requestJSON `json:"failure,omitempty"`
}

// compareJSON is the JSON form of a kv.Compare, one condition of a transaction.
type compareJSON struct {
	Key      byteString `json:"key"`
	End      byteString `json:"end,omitempty"`
	Target   string     `json:"target"`
	Operator string     `json:"operator"`
	Value    byteString `json:"value,omitempty"`
	Number   int64      `json:"number,omitempty"`
}

// compactJSON is the JSON form of a kv.CompactRequest.
type compactJSON struct {
	Revision kv.Revision `json:"revision"`
}

// leaseJSON is the JSON form of a lease grant, revoke, keep-alive or time-to-live request.
type leaseJSON struct {
	ID   kv.LeaseID `json:"id"`
	TTL  kv.TTL     `json:"ttl,omitempty"`
	Keys bool       `json:"keys,omitempty"`
}

var (
	sortOrders     = []kv.SortOrder{kv.SortNone, kv.SortAscend, kv.SortDescend}
	sortTargets    = []kv.SortTarget{kv.SortByKey, kv.SortByVersion, kv.SortByCreate, kv.SortByMod, kv.SortByValue}
	compareTargets = []kv.Target{kv.TargetVersion, kv.TargetCreate, kv.TargetMod, kv.TargetValue, kv.TargetLease}
	operators      = []kv.Operator{kv.Equal, kv.Greater, kv.Less, kv.NotEqual}
)

// parseEnum returns the element of values whose String is name, or values[0] if name is empty. enumName is used in the
// error message.
func parseEnum[T fmt.Stringer](enumName, name string, values []T) (T, error) {
	if name == "" {
		return values[0], nil
	}
	i := slices.IndexFunc(values, func(v T) bool { return v.String() == name })
	if i < 0 {
		return values[0], fmt.Errorf("unknown %s %s: use one of %s",
			enumName, quoteExcerpt(name), strings.Join(convert(values, T.String), ", "))
	}
	return values[i], nil
}

// parseAPIEnum returns the value of an etcd API enumeration whose String is name. It tries definedValues first, and
// then all other numbers, because clients can send those too. enumName is used in the error message.
func parseAPIEnum[T interface {
	~uint8
	fmt.Stringer
}](enumName, name string, definedValues []T) (T, error) {
	v, err := parseEnum(enumName, name, definedValues)
	for n := 0; err != nil && n <= math.MaxUint8; n++ {
		if T(n).String() == name {
			return T(n), nil
		}
	}
	return v, err
}

// decodeRequest decodes a request from its JSON object form. encoding/json limits the nesting of transactions.
func decodeRequest(b []byte) (kv.Request, error) {
	var r requestJSON
	if err := decodeStrict(b, &r, requestFields); err != nil {
		return nil, fmt.Errorf("request: %w", err)
	}
	return r.request()
}

// decodeStrict decodes the JSON object b into dst, and rejects unknown fields at any depth. The error suggests the
// closest of validNames.
func decodeStrict(b []byte, dst any, validNames []string) error {
	return newStrictDecoder().decode(b, dst, validNames)
}

// strictDecoder keeps the buffer of decodeStrict from one object to the next. It can't be used after an error.
type strictDecoder struct {
	source  bytes.Reader
	decoder *json.Decoder
}

func newStrictDecoder() *strictDecoder {
	d := &strictDecoder{}
	d.decoder = json.NewDecoder(&d.source)
	d.decoder.DisallowUnknownFields()
	return d
}

func (d *strictDecoder) decode(b []byte, dst any, validNames []string) error {
	d.source.Reset(b)
	err := d.decoder.Decode(dst)
	if err == nil {
		return nil
	}

	// encoding/json has no error type for an unknown field.
	if _, quoted, ok := strings.Cut(err.Error(), "unknown field "); ok {
		if name, err := strconv.Unquote(quoted); err == nil {
			return unknownFieldError(name, validNames)
		}
	}
	if typed, ok := errors.AsType[*json.UnmarshalTypeError](err); ok { // its own message has the names of Go types
		return fmt.Errorf("%q can't be a %s", typed.Field, typed.Value)
	}
	return err
}

// request converts r to a kv.Request, which is nil if r is nil. It fails unless exactly one field of r is set.
func (r *requestJSON) request() (kv.Request, error) {
	if r == nil {
		return nil, nil // an empty operation in a transaction, which the store refuses
	}

	request, err := r.takeRequest()
	if err == nil && *r != (requestJSON{}) {
		err = errors.New("an object contains two requests: give each its own operation, or put them in a txn")
	}
	return request, err
}

// takeRequest removes the first request that is set in r.
func (r *requestJSON) takeRequest() (kv.Request, error) {
	switch {
	case r.Range != nil:
		return take(&r.Range).request()
	case r.Put != nil:
		p := take(&r.Put)
		return kv.PutRequest{
			Key: string(p.Key), Value: string(p.Value), Lease: p.Lease,
			PrevKV: p.PrevKV, IgnoreValue: p.IgnoreValue, IgnoreLease: p.IgnoreLease,
		}, nil
	case r.DeleteRange != nil:
		d := take(&r.DeleteRange)
		return kv.DeleteRangeRequest{Key: string(d.Key), End: string(d.End), PrevKV: d.PrevKV}, nil
	case r.Txn != nil:
		return take(&r.Txn).request()
	case r.Compact != nil:
		return kv.CompactRequest{Revision: take(&r.Compact).Revision}, nil
	case r.Grant != nil:
		l := take(&r.Grant)
		return kv.LeaseGrantRequest{ID: take(&l.ID), TTL: take(&l.TTL)}, rejectLeftover(l, "lease_grant")
	case r.Revoke != nil:
		l := take(&r.Revoke)
		return kv.LeaseRevokeRequest{ID: take(&l.ID)}, rejectLeftover(l, "lease_revoke")
	case r.KeepAlive != nil:
		l := take(&r.KeepAlive)
		return kv.LeaseKeepAliveRequest{ID: take(&l.ID)}, rejectLeftover(l, "lease_keep_alive")
	case r.TimeToLive != nil:
		l := take(&r.TimeToLive)
		return kv.LeaseTimeToLiveRequest{ID: take(&l.ID), Keys: take(&l.Keys)}, rejectLeftover(l, "lease_time_to_live")
	case take(&r.List) != nil:
		return kv.LeaseListRequest{}, nil
	}
	return nil, errors.New(`a request is an object such as {"put": {"key": "x", "value": "1"}}: ` +
		"range, put, delete_range, txn, compact, lease_grant, lease_revoke, lease_keep_alive, " +
		"lease_time_to_live or lease_list")
}

// request converts r to a kv.RangeRequest. It fails if the sort order or sort target is unknown.
func (r *rangeJSON) request() (kv.Request, error) {
	order, err1 := parseAPIEnum("order", r.Order, sortOrders)
	target, err2 := parseAPIEnum("sort_by", r.Target, sortTargets)
	return kv.RangeRequest{
		Key: string(r.Key), End: string(r.End), Revision: r.Revision,
		Limit: r.Limit, Order: order, Target: target,
		KeysOnly: r.KeysOnly, CountOnly: r.CountOnly, Serializable: r.Serializable,
		MinModRevision: r.MinMod, MaxModRevision: r.MaxMod, MinCreateRevision: r.MinCreate,
		MaxCreateRevision: r.MaxCreate,
	}, errors.Join(err1, err2)
}

// request converts t, with its comparisons and both branches, to a kv.TxnRequest.
func (t *txnJSON) request() (kv.Request, error) {
	compare, err1 := tryConvert(t.Compare, compareJSON.compare)
	success, err2 := tryConvert(t.Success, (*requestJSON).request)
	failure, err3 := tryConvert(t.Failure, (*requestJSON).request)
	return kv.TxnRequest{Compare: compare, Success: success, Failure: failure}, cmp.Or(err1, err2, err3)
}

// compare converts c to a kv.Compare. It fails if the target or operator is unknown.
func (c compareJSON) compare() (kv.Compare, error) {
	if c.Target == "" && c.Value != "" {
		return kv.Compare{}, errors.New(`a comparison with a "value" needs "target":"value"`)
	}

	target, err1 := parseAPIEnum("target", c.Target, compareTargets)
	operator, err2 := parseAPIEnum("operator", c.Operator, operators)
	return kv.Compare{
		Key: string(c.Key), End: string(c.End), Target: target, Operator: operator,
		Value: string(c.Value), Number: c.Number,
	}, errors.Join(err1, err2)
}

// encodeRequest converts r to its JSON form. It fails for requests that are not about keys or leases.
func encodeRequest(r kv.Request) (*requestJSON, error) {
	switch r := r.(type) {
	case nil:
		// A transaction may contain an empty operation, which is written as null.
		return nil, nil
	case kv.RangeRequest:
		return &requestJSON{Range: encodeRange(r)}, nil
	case kv.PutRequest:
		return &requestJSON{Put: &putJSON{
			Key: byteString(r.Key), Value: byteString(r.Value), Lease: r.Lease,
			PrevKV: r.PrevKV, IgnoreValue: r.IgnoreValue, IgnoreLease: r.IgnoreLease,
		}}, nil
	case kv.DeleteRangeRequest:
		return &requestJSON{
			DeleteRange: &deleteJSON{Key: byteString(r.Key), End: byteString(r.End), PrevKV: r.PrevKV},
		}, nil
	case kv.TxnRequest:
		return encodeTxn(r)
	case kv.CompactRequest:
		return &requestJSON{Compact: &compactJSON{r.Revision}}, nil
	case kv.LeaseGrantRequest:
		return &requestJSON{Grant: &leaseJSON{ID: r.ID, TTL: r.TTL}}, nil
	case kv.LeaseRevokeRequest:
		return &requestJSON{Revoke: &leaseJSON{ID: r.ID}}, nil
	case kv.LeaseKeepAliveRequest:
		return &requestJSON{KeepAlive: &leaseJSON{ID: r.ID}}, nil
	case kv.LeaseTimeToLiveRequest:
		return &requestJSON{TimeToLive: &leaseJSON{ID: r.ID, Keys: r.Keys}}, nil
	case kv.LeaseListRequest:
		return &requestJSON{List: &struct{}{}}, nil
	}
	return nil, fmt.Errorf("history: a %T can't be written", r)
}

func encodeRange(r kv.RangeRequest) *rangeJSON {
	j := &rangeJSON{
		Key: byteString(r.Key), End: byteString(r.End), Revision: r.Revision, Limit: r.Limit,
		KeysOnly: r.KeysOnly, CountOnly: r.CountOnly, Serializable: r.Serializable,
		MinMod: r.MinModRevision, MaxMod: r.MaxModRevision, MinCreate: r.MinCreateRevision,
		MaxCreate: r.MaxCreateRevision,
	}
	if r.Order != kv.SortNone {
		j.Order = r.Order.String()
	}
	if r.Target != kv.SortByKey {
		j.Target = r.Target.String()
	}
	return j
}

// encodeTxn converts r, with its comparisons and both branches, to its JSON form.
func encodeTxn(r kv.TxnRequest) (*requestJSON, error) {
	compare := convert(r.Compare, func(c kv.Compare) compareJSON {
		return compareJSON{
			byteString(c.Key), byteString(c.End), c.Target.String(), c.Operator.String(), byteString(c.Value), c.Number,
		}
	})
	success, err1 := tryConvert(r.Success, encodeRequest)
	failure, err2 := tryConvert(r.Failure, encodeRequest)
	return &requestJSON{Txn: &txnJSON{compare, success, failure}}, cmp.Or(err1, err2)
}
