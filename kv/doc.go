// Package kv defines the requests, responses and errors of Castaway's key-value store, which follow etcd's v3 API.
// Import it to build a [Request] for a server, a simulated cluster or a history, and to read the [Response].
//
// The package has no state. [github.com/castaway-kv/castaway/kv/machine] applies requests to a store with leases and
// watchers, as the example shows, and [github.com/castaway-kv/castaway/server] keeps that store on a disk.
//
// Keys and values are Go strings. They can contain any bytes and are compared bytewise.
// They are immutable, so that stores, logs, messages and clones can share them.
package kv
