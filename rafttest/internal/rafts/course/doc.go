// Package course tests rafttest.VirtualTime with programs like a course's tests. It is below rafts, so that its
// mutexes and timers are substituted.
package course
