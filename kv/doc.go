// Package kv defines the types of a key-value store's API, which follow etcd's v3 API: requests, responses, key-value
// pairs and errors. It has no state. Package machine applies requests to a store with leases and watchers, as the
// example shows. Package mvcc is the store alone, and package linearize its independent specification.
//
// Keys and values are Go strings. They can contain any bytes and are compared bytewise.
// They are immutable, so that stores, logs, messages and clones can share them.
package kv
