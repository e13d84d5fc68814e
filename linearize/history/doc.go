// Package history reads and writes history files: Castaway's own, Jepsen's, and the reports of etcd's robustness tests.
// It handles one operation at a time. Memory grows with the operations in flight, not with the size of the file.
//
//	JSON          Castaway's own, or Jepsen's operations      NewWriter, NewReader
//	EDN           Jepsen's history.edn                        NewReader
//	log lines     Jepsen's history.txt and jepsen.log         NewReader
//	etcd reports  what etcd's robustness tests record         OpenReport, NewReader
//
// There are two kinds of operations. An [Entry] with a Request belongs to an etcd-like store and is checked by
// package kvcheck. One with the name of a function is checked against a model from package model. If a file has
// separate lines for calls and returns, its operations are returned in call order.
//
// A malformed file yields an [*Error], which names the line and says what to do. A file without any operation is an
// error too, so that it can't pass by accident.
package history
