// Package styles has only tests. They check that the verdict of etcdtest.Run does not depend on the style of a program.
//
// Each program is one from package programs, or has another well-known bug. It is written as production code is: with a
// timeout on each request, retries with backoff, a logger, tickers, deferred calls, and short or long leases.
package styles
