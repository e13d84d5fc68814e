// Package search is the parent process of etcdtest.Run and etcdtest.Explore. It plans runs, starts a child process for
// each, judges what the child leaves behind, and shrinks and reports the failures.
//
// [Faults] performs the aimed runs and then the random runs, and [Schedules] searches the schedules. Neither knows
// about clusters or clients: they send a wire.Task to a child, or to a [Host] if the user has asked for one process.
package search
