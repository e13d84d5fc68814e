// Package etcdjson is the form in which `etcdctl -w json` prints the responses to get, put, del and txn. The terminal
// prints it exactly, with keys and values in base64. Traces show them as text.
package etcdjson

import (
	"encoding/json"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// Data is the type of keys and values, which decides how encoding/json writes them: as text or in base64.
type Data interface{ string | []byte }

// header is etcd's ResponseHeader, without the fields that identify the server.
type header struct {
	Revision kv.Revision `json:"revision,omitempty"`
}

// Pair is a kv.KeyValue.
type Pair[D Data] struct {
	Key            D           `json:"key,omitempty"`
	CreateRevision kv.Revision `json:"create_revision,omitempty"`
	ModRevision    kv.Revision `json:"mod_revision,omitempty"`
	Version        int64       `json:"version,omitempty"`
	Value          D           `json:"value,omitempty"`
	Lease          kv.LeaseID  `json:"lease,omitempty"`
}

// Response has the fields of all four responses.
type Response[D Data] struct {
	Header    any         `json:"header"`
	KVs       []*Pair[D]  `json:"kvs,omitempty"`
	More      bool        `json:"more,omitempty"`
	Count     int64       `json:"count,omitempty"`
	PrevKV    *Pair[D]    `json:"prev_kv,omitempty"`
	Deleted   int64       `json:"deleted,omitempty"`
	PrevKVs   []*Pair[D]  `json:"prev_kvs,omitempty"`
	Succeeded bool        `json:"succeeded,omitempty"`
	Responses []operation `json:"responses,omitempty"`

	// name is what a transaction calls this type of response.
	name string
}

// operation holds a Response in a transaction, under its name.
type operation struct{ Response map[string]any }

// NewPair converts p, which may be nil.
func NewPair[D Data](p *kv.KeyValue) *Pair[D] {
	if p == nil {
		return nil
	}
	return &Pair[D]{D(p.Key), p.CreateRevision, p.ModRevision, p.Version, D(p.Value), p.Lease}
}

func newPairs[D Data](list []kv.KeyValue) (pairs []*Pair[D]) {
	for i := range list {
		pairs = append(pairs, NewPair[D](&list[i]))
	}
	return pairs
}

// NewResponse converts r. Its header has only the revision, and other types of responses have nothing else.
func NewResponse[D Data](r kv.Response) (out Response[D]) {
	switch r := r.(type) {
	case kv.RangeResponse:
		out = Response[D]{name: "response_range", KVs: newPairs[D](r.KVs), More: r.More, Count: r.Count}
	case kv.PutResponse:
		out = Response[D]{name: "response_put", PrevKV: NewPair[D](r.PrevKV)}
	case kv.DeleteRangeResponse:
		out = Response[D]{name: "response_delete_range", Deleted: r.Deleted, PrevKVs: newPairs[D](r.PrevKVs)}
	case kv.TxnResponse:
		out = Response[D]{name: "response_txn", Succeeded: r.Succeeded}
		for _, inner := range r.Responses {
			op := NewResponse[D](inner)
			out.Responses = append(out.Responses, operation{map[string]any{op.name: op}})
		}
	}

	out.Header = header{r.At()}
	return out
}

// Format returns r on one line, with keys and values as text. Bytes that are not UTF-8 become U+FFFD.
func Format(r kv.Response) string {
	var line strings.Builder
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(NewResponse[string](r)) // it is plain data
	return strings.TrimSpace(line.String())
}
