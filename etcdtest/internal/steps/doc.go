// Package steps describes what the clients of a test have done and experienced.
//
// A [Step] is a request with its result, something that happens to a watch, or an event such as a fault. A [Recorder]
// collects the [Fact]s of a run and derives the steps from them. Package hazard analyzes the same facts.
//
// # Long runs
//
// A service sends thousands of requests, nearly all from a few loops. Three stages make them readable:
//
//  1. A step is merged into an equal one, unless something new has happened in between. That folds a loop with any
//     number of steps, and also several loops that interleave.
//  2. If many steps remain, the same is done with steps that differ only in their numbers, such as "put n 7" and
//     "put n 8". Numbers matter most around a fault, a new error and the end, so each client's steps there are exempt.
//  3. If there are still too many, those closest to a fault or to the end are kept, with the lines of the program
//     taking turns. A line's errors get turns of their own, and a line that has sent few requests keeps all of them.
//
// The stages can be applied again to their own result, which is how a Recorder bounds its memory.
package steps
