// Package observed checks etcd's guarantees beyond linearizability for a history file that has no applied log. With a
// log, package guarantee does a more thorough job.
//
// This package is not a supported API, and may change in any release.
//
// A serializable read may be stale, but it must show the store as it was at the revision in its response. That's the
// same as a linearizable read that was called before everything else, so the linearizability checker can decide it,
// even if timeouts leave open what the store contained. A watch event is such a read too: it claims that a key had a
// certain value at a certain revision.
//
// What remains for a watch is the sequence of its events. They must match the watched keys, arrive in order, and
// include every change that a response or another watch proves. A change that nobody saw can't be missed.
package observed
