// Package virtual runs other people's code in the virtual time of testing/synctest.
//
// In a synctest bubble, time advances only when every goroutine is durably blocked. Code that was not written for that
// causes two problems:
//
//   - It leaks goroutines, for which synctest.Test would wait forever. [RunTests] therefore abandons each bubble when
//     its test returns: the bubble's main goroutine blocks on a channel from outside, which freezes its clock.
//   - Waiting for a sync.Mutex is not durable. For example, if one goroutine sleeps while holding a lock that another
//     one wants, the sleep never ends. [RunTests] notices that from outside the bubble, and fails the test.
package virtual
