// Package simshell runs the Terminal's shell and etcdctl as clients of a simulated cluster, in simulated time.
//
// A shell is made of goroutines, whereas the simulator is a loop that must give the same run every time. So the two
// take turns. A goroutine never touches the world. It leaves a query, such as "has my request ended?", and blocks.
// Between two instants of the run, [Shells.Poll] answers one query, waits until all goroutines are blocked again, and
// repeats that until no query has an answer. What the shells send becomes an action of the run, which can therefore be
// replayed without them.
//
// Goroutines can't be cloned. To go back in time, [Shells.Rewind] starts new shells, and gives them the same input and
// the same answers again. That needs no simulation.
package simshell
