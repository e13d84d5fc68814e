// Package campaign runs a coverage-guided search for property violations.
//
// This package is not a supported API, and may change in any release.
//
// Each [Campaign.Step] executes one run. About four in five are newly generated, and the others are mutations of a
// case from the corpus. As in AFL, a passing run joins the corpus if it reached new coverage, so that rare behavior
// is explored further. At fixed intervals, a run is of another kind: a burst of requests with or without faults, a
// disaster, requests of every kind for the store, users and roles, or messages held back over elections. Runs with an
// injected bug get only the fault-free bursts. A foreign core gets everything but disasters, audits and clones.
//
// [Coverage] measures protocol behavior, not code. It hashes each event, and each pair of consecutive events at a
// member, into a bitmap, much as AFL does with branches. It needs no instrumentation, and therefore also works in
// the playground.
//
// Long searches must survive interruptions and spread over machines. The random source of a run is therefore
// derived only from the seed, the [Shard] and the run's number. Shards need no coordination, and a campaign that is
// restored from its [State] and corpus continues with exactly the runs that it would have generated anyway.
//
// The package does no I/O and starts no goroutines. Its callers decide when to step and where to save.
//
// # Why every run starts from the beginning
//
// When a run reaches new coverage, the fuzzer could clone it and continue from that point. We don't, because branching
// finds no more bugs in the same CPU time, although our sample is too small to detect a gain of less than a third. A
// run lasts only two simulated seconds, and a branch would still have to wait for the cluster to recover and have its
// whole history checked.
//
// If runs branched, you also couldn't resume a fuzz campaign from just its run number and corpus. Branching might pay
// off if runs get much longer or if we measure coverage by the members' state instead of by pairs of events.
package campaign
