package server_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
)

// This example increments a counter that several goroutines could safely share.
func Example() {
	ctx := context.Background()

	node, err := server.Open(server.Config{}) // set Dir to keep the data on disk
	if err != nil {
		panic(err)
	}
	defer node.Close()
	if _, err := node.Do(ctx, kv.PutRequest{Key: "visits", Value: "41"}); err != nil {
		panic(err)
	}

	revision, err := node.Update(ctx, "visits", func(value string, exists bool) (string, error) {
		if !exists {
			return "1", nil
		}
		n, err := strconv.Atoi(value)
		return strconv.Itoa(n + 1), err
	})
	if err != nil {
		panic(err)
	}

	response, err := node.Do(ctx, kv.RangeRequest{Key: "visits"})
	if err != nil {
		panic(err)
	}
	fmt.Println(response.(kv.RangeResponse).KVs[0].Value, "at revision", revision)
	// Output: 42 at revision 3
}

// This example claims a job with a transaction, which only writes if its comparisons hold. If several workers try to
// claim the same job, only one will succeed.
//
// Target selects the field to compare. kv.TargetValue takes its operand from Value, while all other targets take it
// from Number. To test that a key doesn't exist, compare kv.TargetCreate with 0.
func Example_compareAndSwap() {
	ctx := context.Background()
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer node.Close()

	if _, err := node.Do(ctx, kv.PutRequest{Key: "job/1", Value: "new"}); err != nil {
		panic(err)
	}

	response, err := node.Do(ctx, kv.TxnRequest{
		Compare: []kv.Compare{{Key: "job/1", Target: kv.TargetValue, Value: "new"}},
		Success: []kv.Request{kv.PutRequest{Key: "job/1", Value: "running"}},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(response.(kv.TxnResponse).Succeeded) // false if the value was not "new"
	// Output: true
}

// This example prints every change from revision Start on. If you omit Start, the watch begins with the next change. To
// keep a copy of some keys, read them first and start the watch at the response's Revision plus one.
func ExampleNode_Watch() {
	ctx := context.Background()
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer node.Close()

	start := node.Status().Revision + 1
	if _, err := node.Do(ctx, kv.PutRequest{Key: "job/1", Value: "new"}); err != nil {
		panic(err)
	}
	if _, err := node.Do(ctx, kv.DeleteRangeRequest{Span: kv.Prefix("job/")}); err != nil {
		panic(err)
	}

	for event, err := range node.Watch(ctx, watch.CreateRequest{Span: kv.Prefix("job/"), Start: start}) {
		if err != nil {
			panic(err) // ctx has ended, the node has stopped, or the events were compacted
		}
		if event.Kind == kv.EventDelete {
			break
		}
		fmt.Println(event.KV.Key, event.KV.Value)
	}
	// Output: job/1 new
}

// This example keeps a copy of some keys up to date across several watches.
//
// Because a transaction can change several keys in one revision, the copy is only consistent after an event with
// EndsRevision, which is also the place to resume from. An error, including the context's, never interrupts a revision.
// If you break out of the loop partway through one, the next watch will deliver that revision again.
//
// While you aren't watching, writes to other keys can cause the history to be compacted even if your own keys haven't
// changed. A resumed watch should therefore handle kv.ErrCompacted by listing the keys again.
func ExampleNode_Watch_resume() {
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer node.Close()

	next := node.Status().Revision + 1
	for _, account := range []string{"ann", "bob"} {
		transfer := kv.TxnRequest{Success: []kv.Request{
			kv.PutRequest{Key: "account/bank", Value: "less"}, kv.PutRequest{Key: "account/" + account, Value: "more"},
		}}
		if _, err := node.Do(context.Background(), transfer); err != nil {
			panic(err)
		}
	}

	follow := func(ctx context.Context, replace func([]kv.KeyValue), apply func(kv.Event)) error {
		accounts := kv.Prefix("account/")
		for {
			for event, err := range node.Watch(ctx, watch.CreateRequest{Span: accounts, Start: next}) {
				if errors.Is(err, kv.ErrCompacted) {
					break // the history is gone, so list the keys again
				}
				if err != nil {
					return err
				}
				apply(event.Event)
				if event.EndsRevision {
					next = event.KV.ModRevision + 1 // the next call resumes here
				}
			}

			response, err := node.Do(ctx, kv.RangeRequest{Span: accounts})
			if err != nil {
				return err
			}
			current := response.(kv.RangeResponse)
			replace(current.KVs)
			next = current.Revision + 1
		}
	}

	followBriefly := func() {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		replace := func(pairs []kv.KeyValue) {
			fmt.Print(len(pairs), " keys, ")
			cancel()
		}
		apply := func(event kv.Event) {
			fmt.Print(event.KV.Key, ", ")
			cancel()
		}
		fmt.Println(follow(ctx, replace, apply))
	}
	followBriefly()
	followBriefly()

	for range 120 { // enough to make the node compact
		if _, err := node.Do(context.Background(), kv.PutRequest{Key: "doc", Value: strings.Repeat("x", 1e5)}); err != nil {
			panic(err)
		}
	}
	followBriefly()
	// Output:
	// account/bank, account/ann, context canceled
	// account/bank, account/bob, context canceled
	// 3 keys, context canceled
}

// This example attaches a key to a lease, so the key disappears when its owner stops renewing the lease.
//
// Unlike in etcd, the lease keeps counting down while your program isn't running; see Config.NoDeadlines.
func Example_lease() {
	ctx := context.Background()
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer node.Close()

	response, err := node.Do(ctx, kv.LeaseGrantRequest{TTL: 10}) // seconds
	if err != nil {
		panic(err)
	}
	lease := response.(kv.LeaseGrantResponse).ID
	if _, err := node.Do(ctx, kv.PutRequest{Key: "worker/ann", Lease: lease}); err != nil {
		panic(err)
	}
	response, err = node.Do(ctx, kv.LeaseKeepAliveRequest{ID: lease}) // repeat this every few seconds
	if err != nil {
		panic(err)
	}
	fmt.Println(response.(kv.LeaseKeepAliveResponse).TTL > 0) // false if the lease has expired
	// Output: true
}

// This example counts requests, resetting the counter a minute after the first one. Update only uses the lease when it
// creates the key. An existing key keeps its own lease, and the unused one expires harmlessly.
func ExampleWithLease() {
	ctx := context.Background()
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer node.Close()

	response, err := node.Do(ctx, kv.LeaseGrantRequest{TTL: 60})
	if err != nil {
		panic(err)
	}
	_, err = node.Update(ctx, "requests/ann", func(value string, _ bool) (string, error) {
		n, err := strconv.Atoi(cmp.Or(value, "0"))
		return strconv.Itoa(n + 1), err
	}, server.WithLease(response.(kv.LeaseGrantResponse).ID))
	if err != nil {
		panic(err)
	}

	response, err = node.Do(ctx, kv.Get("requests/ann"))
	if err != nil {
		panic(err)
	}
	counter := response.(kv.RangeResponse).KVs[0]
	fmt.Println(counter.Value, counter.Lease != 0)
	// Output: 1 true
}
