package format

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

func TestFormat(t *testing.T) {
	pair := kv.KeyValue{Key: "x", Value: "1", CreateRevision: 2, ModRevision: 5, Version: 3}
	for _, test := range []struct{ got, want string }{
		{Response(kv.PutResponse{}), "OK"},
		{Response(kv.PutResponse{Revision: 2}), "OK at revision 2"},
		{KeyValue(pair), "x=1 (created at 2, modified at 5, version 3)"},
		{Shorten(strings.Repeat("€", 40)), strings.Repeat("€", 33) + "…"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
