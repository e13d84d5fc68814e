// Package virtual makes a seed control a test that was written for real time, such as one of MIT's labs.
//
// The test runs in a synctest bubble, in a build whose mutexes, timers and labrpc call the current [Test] through
// package shim. Three things differ from a plain bubble:
//
//   - Goroutines take [Turns]. Go's own order changes with each preemption, so at each mutex, timer and RPC, a
//     goroutine waits until all others are blocked. The seed chooses who continues.
//   - Nothing happens at exactly the same time. Timers are late by a random amount, and no two calls of time.Now have
//     the same result. Otherwise members that seed their timeouts with the clock would split every vote.
//   - An RPC takes time. Otherwise a clerk that retries at once would stop the clock, and never see a leader.
package virtual
