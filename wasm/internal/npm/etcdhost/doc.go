// Package etcdhost serves etcd's API to JavaScript in the same process, from a single node or a simulated cluster. It
// is the Go side of the npm entry castaway/test.
//
// JavaScript can't wait for Go, so everything is an operation with an ID: it begins with a [Command], may pass bytes in
// both directions, and ends with a [Result]. A gRPC call passes its messages, and a socket whatever its peer sends.
// Either reaches a member through a connection in memory, so that server/api serves it and
// etcdtest/simserver can pause and sever it.
//
// A Host has no Close, because JavaScript drops the whole instance of the module.
package etcdhost
