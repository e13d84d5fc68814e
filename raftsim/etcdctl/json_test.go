package etcdctl_test

import (
	"encoding/json"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

func TestFormatJSON(t *testing.T) {
	odd := "a\"\\\n\x01é<"
	pair := kv.KeyValue{Key: odd, Value: "1", CreateRevision: 2, ModRevision: 3, Version: 2, Lease: 31}
	const pairJSON = `{"key":"a\"\\\n\u0001é<","create_revision":2,"mod_revision":3,"version":2,"value":"1","lease":31}`
	at := kv.Header{Revision: 3}
	for _, test := range []struct {
		r    kv.Response
		want string
	}{
		{kv.RangeResponse{Header: at, KVs: []kv.KeyValue{pair}, More: true, Count: 2}, `{"header":{"revision":3},"kvs":[` + pairJSON + `],"more":true,"count":2}`},
		{kv.RangeResponse{Header: at}, `{"header":{"revision":3}}`},
		{kv.PutResponse{Header: at, PrevKV: &pair}, `{"header":{"revision":3},"prev_kv":` + pairJSON + `}`},
		{kv.DeleteRangeResponse{Header: at, Deleted: 1, PrevKVs: []kv.KeyValue{pair}}, `{"header":{"revision":3},"deleted":1,"prev_kvs":[` + pairJSON + `]}`},
		{kv.TxnResponse{Header: at, Succeeded: true, Responses: []kv.Response{kv.PutResponse{Header: at}}}, `{"header":{"revision":3},"succeeded":true,"responses":[{"Response":{"response_put":{"header":{"revision":3}}}}]}`},
		{kv.CompactResponse{Header: at}, `{"header":{"revision":3}}`},
	} {
		if got := etcdctl.FormatJSON(test.r); got != test.want || !json.Valid([]byte(got)) {
			t.Errorf("etcdctl.FormatJSON(%v) = %s; want %s", test.r, got, test.want)
		}
	}
}
