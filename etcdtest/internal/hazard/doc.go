// Package hazard finds the few steps of a run that conflict, so a report can lead with them.
//
// A hazard is an observation, such as "c2 wrote n without a compare, after its key was gone". Unlike a data race, it
// isn't always a mistake, because a program can handle it in memory, where we can't see. Hazards therefore explain
// failures but never cause them, and only two narrow cases are reliable enough for a warning in a passing test.
//
// [Find] first indexes the record as a history of calls, changes, watchers, and claims. A claim is a key with a lease
// that a transaction created after comparing it, which is how every lock and election begins. Each rule then scans the
// history and reports the first finding for each call site. Findings are ranked by how rarely a correct program
// produces them.
//
// A misleading headline is worse than none, so a rule stays silent when the record is ambiguous. That's also why there
// are no rules for "a client's last request failed" or "a lock expired before its release": those show what triggered a
// failure, and distract from its cause.
//
// # What a report shows
//
// If a run has several hazards, the report shows one, preferring those higher in the table in
// docs/reference/etcdtest.md. It skips hazards that also occur without faults (or in the default schedule, under
// Explore), since your program probably causes those on purpose.
//
// Sometimes the report can't tell which hazards also occur without faults, because the fault-free run is too long to
// analyze or doesn't exist (as with RandomFaults or in real time). It then skips the three hazards that are most often
// deliberate: overwriting a key that changed after it was read, missing a change before a watch starts, and letting a
// key expire.
//
// In a hazard's steps, calls to etcd's concurrency package appear by name, such as Mutex.Lock, and the commit of a
// concurrency.STM transaction shows the source line of its last read. The steps include a fault only if it affected one
// of the listed requests or the client that the hazard describes.
//
// A missed event or an expired key counts as a hazard only if its client keeps running for another ten seconds. An
// event that was missed because it came before the watch started doesn't need those ten seconds.
//
// # Warnings
//
// Two hazards produce a warning (once per call site) even when the test passes, if the test uses Run or injects a fault
// into a cluster from New:
//   - A write after losing a lock, if it replaced a different value that a later holder had written. There's no warning
//     if the same line of code also writes without taking the lock.
//   - A key left behind after an error, if its lease was renewed for longer than both its TTL and 20 seconds and the
//     client never looked at the key again.
package hazard
