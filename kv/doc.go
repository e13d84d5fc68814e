// Package kv defines the requests, responses, and errors of Castaway's key-value store, all modeled on etcd's v3 API.
// Import it to build a [Request] for a server, a simulated cluster, or a history, and to read the [Response].
//
// Start with [PutRequest], [Get], and [Delete]. A [TxnRequest] runs several of these atomically if a condition holds.
// For example, this compare-and-swap sets the key "size" to 5 only if its value is still 3:
//
//	swap := kv.TxnRequest{
//		Compare: []kv.Compare{{Key: "size", Target: kv.TargetValue, Operator: kv.Equal, Value: "3"}},
//		Success: []kv.Request{kv.PutRequest{Key: "size", Value: "5"}},
//	}
//
// Requests are plain values, and this package doesn't execute them. For a working store, call
// [github.com/castaway-kv/castaway/server.Open], which keeps the data in memory unless you give it a directory. The
// example uses the bare state machine from [github.com/castaway-kv/castaway/kv/machine], where leases don't expire on
// their own because there is no clock.
//
// Keys and values are Go strings. They can contain any bytes and are compared byte by byte.
package kv
