package kv

import (
	"encoding/json"
	"testing"
)

func TestJSON(t *testing.T) {
	odd := "a\"\\\n\x01é\xff"
	pair := KeyValue{Key: odd, Value: "1", CreateRevision: 2, ModRevision: 3, Version: 2, Lease: 31}
	const pairJSON = `{"key":"a\"\\\u000a\u0001é�","create_revision":2,"mod_revision":3,"version":2,"value":"1","lease":31}`
	at := Header{Revision: 3}
	for _, test := range []struct {
		r    Response
		want string
	}{
		{RangeResponse{Header: at, KVs: []KeyValue{pair}, More: true, Count: 2}, `{"header":{"revision":3},"kvs":[` + pairJSON + `],"more":true,"count":2}`},
		{RangeResponse{Header: at}, `{"header":{"revision":3},"count":0}`},
		{PutResponse{Header: at, PrevKV: &pair}, `{"header":{"revision":3},"prev_kv":` + pairJSON + `}`},
		{DeleteRangeResponse{Header: at, Deleted: 1, PrevKVs: []KeyValue{pair}}, `{"header":{"revision":3},"deleted":1,"prev_kvs":[` + pairJSON + `]}`},
		{TxnResponse{Header: at, Succeeded: true, Responses: []Response{PutResponse{Header: at}}}, `{"header":{"revision":3},"succeeded":true,"responses":[{"header":{"revision":3}}]}`},
		{CompactResponse{at}, `{"header":{"revision":3}}`},
	} {
		if got := JSON(test.r); got != test.want || !json.Valid([]byte(got)) {
			t.Errorf("JSON(%v) = %s; want %s", test.r, got, test.want)
		}
	}
}
