// Package failure records failures of the code under test that are not specific to Raft: panics, deadlocks, busy
// loops and data races.
//
// It works from the stack traces that the Go runtime prints. For a deadlock, package locks supplies the wait-for
// graph, and the stack of each holder shows what it waits for.
package failure
