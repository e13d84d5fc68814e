package kv

import (
	"fmt"
	"strings"
)

// JSON returns r on one line, with the names of etcdctl's `-w json`. Keys and values are text here
// and not base64. Bytes that are not UTF-8 become U+FFFD. The responses to requests other than put,
// get, del and txn have only a header.
func JSON(r Response) string {
	fields := fmt.Sprintf(`{"header":{"revision":%d}`, r.At())
	switch r := r.(type) {
	case RangeResponse:
		if len(r.KVs) > 0 {
			fields += `,"kvs":` + pairsJSON(r.KVs)
		}
		if r.More {
			fields += `,"more":true`
		}
		fields += fmt.Sprintf(`,"count":%d`, r.Count)
	case PutResponse:
		if r.PrevKV != nil {
			fields += `,"prev_kv":` + r.PrevKV.json()
		}
	case DeleteRangeResponse:
		fields += fmt.Sprintf(`,"deleted":%d`, r.Deleted)
		if len(r.PrevKVs) > 0 {
			fields += `,"prev_kvs":` + pairsJSON(r.PrevKVs)
		}
	case TxnResponse:
		var list []string
		for _, inner := range r.Responses {
			list = append(list, JSON(inner))
		}
		fields += fmt.Sprintf(`,"succeeded":%t,"responses":[%s]`, r.Succeeded, strings.Join(list, ","))
	}
	return fields + "}"
}

// pairsJSON formats key-value pairs as a JSON array.
func pairsJSON(pairs []KeyValue) string {
	var list []string
	for i := range pairs {
		list = append(list, pairs[i].json())
	}
	return "[" + strings.Join(list, ",") + "]"
}

// json formats p as a JSON object with etcdctl's field names.
func (p *KeyValue) json() string {
	text := fmt.Sprintf(`{"key":%s,"create_revision":%d,"mod_revision":%d,"version":%d,"value":%s`,
		quoteJSON(p.Key), p.CreateRevision, p.ModRevision, p.Version, quoteJSON(p.Value))
	if p.Lease != 0 {
		text += fmt.Sprintf(`,"lease":%d`, int64(p.Lease))
	}
	return text + "}"
}

// quoteJSON returns s as a JSON string literal. Invalid UTF-8 becomes U+FFFD.
func quoteJSON(s string) string {
	var text strings.Builder
	text.WriteByte('"')
	for _, r := range s { // an invalid byte becomes U+FFFD
		switch {
		case r == '"' || r == '\\':
			text.WriteByte('\\')
			text.WriteRune(r)
		case r < ' ':
			fmt.Fprintf(&text, `\u%04x`, r)
		default:
			text.WriteRune(r)
		}
	}
	text.WriteByte('"')
	return text.String()
}
