// Package etcdctl parses client commands in the syntax of etcd's command-line tool, for scenarios, the lab's console
// and the Terminal page:
//
// This package is not a supported API, and may change in any release.
//
//	put counter 6 --lease=1f
//	get config/ --prefix --rev=3
//	txn --compare 'value("counter") = "5"' --then 'put counter 6' --else 'get counter'
//
// Commands and options have etcdctl's names, so that they can be copied from etcd's documentation. The exception is
// txn: etcdctl reads a transaction interactively, but a scenario needs it on one line. Its parts are therefore options
// whose values are parsed recursively.
//
// The parser checks only syntax. A request that etcd would reject, such as one with an empty key, parses, so that a
// scenario can show the server's error. [kv.Command] is the inverse of [ParseRequest].
package etcdctl
