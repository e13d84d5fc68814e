package apiv2_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/apiv2"
)

// A key that is written through the v2 API is an ordinary v3 key.
func Example() {
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer func() { _ = node.Close() }()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	handler := apiv2.New(node, "default", nil)
	go handler.Run(ctx)

	w := httptest.NewRecorder()
	handler.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodPut, "/v2/keys/mode?value=fast", nil))
	fmt.Print(w.Body)
	fmt.Println(node.Do(ctx, kv.RangeRequest{Span: kv.Span{Key: "/mode"}}))
	// Output:
	// {"action":"set","node":{"key":"/mode","value":"fast","modifiedIndex":2,"createdIndex":2}}
	// /mode=fast <nil>
}
