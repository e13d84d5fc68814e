// Package audit checks the parts of package kv that the clients of a simulated cluster can't observe, or that only a
// server uses. It checks the invariants of each member's state machine, and that no watch has fallen silent. Then it
// replays the run's requests on a lone machine, where a step costs microseconds, with limits and interruptions that it
// derives from the run's seed:
//
//   - Each request survives its encoding and its text, and a damaged encoding is rejected or means what it says.
//   - Each response and each error is that of the specification, or of a model of lease deadlines, alarms and the
//     quota. The clock stops just before, at and just after deadlines. Clones and restored snapshots take over.
//   - A step stays within its budget, and a deferred read is not affected by later writes.
//   - Snapshots, histories, hashes and estimates of cost agree with each other.
//   - Many watchers with all options receive exactly their events, however slowly their streams are read.
//
// The replay covers the first 300 requests of a run. To bound its memory, it starts over with an empty store and model
// after every 4 MiB of requests, so it can't find a bug that only appears in a store built from more than that.
//
// The property tests of the store call [Replay] with random requests.
//
// The result depends only on the run, so a finding is an ordinary scenario that can be shrunk. The choices around a
// request depend on the request and not on its position, so that removing others changes little.
package audit
