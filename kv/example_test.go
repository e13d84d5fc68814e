package kv_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// This example writes a key and attempts the same compare-and-swap twice, while a watcher records every change.
func Example() {
	store := machine.New(machine.DefaultConfig(1))
	apply := func(r kv.Request) {
		response, err := store.Apply(0, r)
		if err != nil {
			panic(err)
		}
		fmt.Printf("%v\n  %v\n", r, response)
	}
	watcher := store.Watches().Open()
	watcher.Create(watch.CreateRequest{Span: kv.Prefix("config/")})

	apply(kv.PutRequest{Key: "config/size", Value: "3"})
	swap := kv.TxnRequest{
		Compare: []kv.Compare{{Key: "config/size", Target: kv.TargetValue, Value: "3"}},
		Success: []kv.Request{kv.PutRequest{Key: "config/size", Value: "5"}},
		Failure: []kv.Request{kv.RangeRequest{Key: "config/size"}},
	}
	apply(swap)
	apply(swap)

	for response, ok := watcher.Next(); ok; response, ok = watcher.Next() {
		for _, event := range response.Events {
			fmt.Printf("revision %d: %v\n", event.KV.ModRevision, event.KV)
		}
	}
	// Output:
	// put config/size 3
	//   OK
	// txn value(config/size)="3" → put config/size 5 else get config/size
	//   SUCCESS: OK
	// txn value(config/size)="3" → put config/size 5 else get config/size
	//   FAILURE: config/size=5
	// revision 2: config/size=3
	// revision 3: config/size=5
}
