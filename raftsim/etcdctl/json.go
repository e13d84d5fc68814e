package etcdctl

import (
	"encoding/json"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// JSONData is the type of keys and values, which decides how encoding/json writes them: as text or in base64.
type JSONData interface{ string | []byte }

// jsonHeader is etcd's ResponseHeader, without the fields that identify the server.
type jsonHeader struct {
	Revision kv.Revision `json:"revision,omitempty"`
}

// JSONPair is a kv.KeyValue.
type JSONPair[D JSONData] struct {
	Key            D           `json:"key,omitempty"`
	CreateRevision kv.Revision `json:"create_revision,omitempty"`
	ModRevision    kv.Revision `json:"mod_revision,omitempty"`
	Version        int64       `json:"version,omitempty"`
	Value          D           `json:"value,omitempty"`
	Lease          kv.LeaseID  `json:"lease,omitempty"`
}

// JSONResponse is the form in which `etcdctl -w json` prints the responses to get, put, del and txn. The terminal
// prints it exactly, with keys and values in base64. Traces show them as text.
type JSONResponse[D JSONData] struct {
	Header    any             `json:"header"`
	KVs       []*JSONPair[D]  `json:"kvs,omitempty"`
	More      bool            `json:"more,omitempty"`
	Count     int64           `json:"count,omitempty"`
	PrevKV    *JSONPair[D]    `json:"prev_kv,omitempty"`
	Deleted   int64           `json:"deleted,omitempty"`
	PrevKVs   []*JSONPair[D]  `json:"prev_kvs,omitempty"`
	Succeeded bool            `json:"succeeded,omitempty"`
	Responses []jsonOperation `json:"responses,omitempty"`

	// name is what a transaction calls this type of response.
	name string
}

// jsonOperation holds a JSONResponse in a transaction, under its name.
type jsonOperation struct{ Response map[string]any }

// NewJSONPair converts p, which may be nil.
func NewJSONPair[D JSONData](p *kv.KeyValue) *JSONPair[D] {
	if p == nil {
		return nil
	}
	return &JSONPair[D]{D(p.Key), p.CreateRevision, p.ModRevision, p.Version, D(p.Value), p.Lease}
}

func newJSONPairs[D JSONData](list []kv.KeyValue) (pairs []*JSONPair[D]) {
	for i := range list {
		pairs = append(pairs, NewJSONPair[D](&list[i]))
	}
	return pairs
}

// NewJSONResponse converts r. Its header has only the revision, and other types of responses have nothing else.
func NewJSONResponse[D JSONData](r kv.Response) (out JSONResponse[D]) {
	switch r := r.(type) {
	case kv.RangeResponse:
		out = JSONResponse[D]{name: "response_range", KVs: newJSONPairs[D](r.KVs), More: r.More, Count: r.Count}
	case kv.PutResponse:
		out = JSONResponse[D]{name: "response_put", PrevKV: NewJSONPair[D](r.PrevKV)}
	case kv.DeleteRangeResponse:
		out = JSONResponse[D]{name: "response_delete_range", Deleted: r.Deleted, PrevKVs: newJSONPairs[D](r.PrevKVs)}
	case kv.TxnResponse:
		out = JSONResponse[D]{name: "response_txn", Succeeded: r.Succeeded}
		for _, inner := range r.Responses {
			op := NewJSONResponse[D](inner)
			out.Responses = append(out.Responses, jsonOperation{map[string]any{op.name: op}})
		}
	}

	out.Header = jsonHeader{r.At()}
	return out
}

// FormatJSON returns r on one line, with keys and values as text. Bytes that are not UTF-8 become U+FFFD.
func FormatJSON(r kv.Response) string {
	var line strings.Builder
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(NewJSONResponse[string](r)) // it is plain data
	return strings.TrimSpace(line.String())
}
