package watch_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
)

// A watcher can start in the past: it receives the changes that the store still has.
func Example() {
	store := mvcc.New()
	put := func(value string) {
		if _, err := store.Apply(kv.PutRequest{Key: "color", Value: value}); err != nil {
			panic(err)
		}
	}
	put("red")
	put("green")

	stream := watch.New(watch.Config{Buffer: watch.DefaultBuffer, Rules: watch.StandardRules()}, store).Open()
	stream.Create(watch.CreateRequest{Key: "color", Start: 2})
	for response, ok := stream.Next(); ok; response, ok = stream.Next() {
		fmt.Println(response)
	}
	// Output:
	// 0 @3 created
	// 0 @3 2 put color=red, 3 put color=green
}
