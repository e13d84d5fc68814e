// Package fuzz runs and checks a single test case from Castaway's fuzzer, for example to reproduce a finding in Go.
//
// A [Case] holds all inputs of a simulated run: the cluster, its clients, a fault schedule, and optionally an injected
// bug. [Run] simulates it and returns an [Outcome], which names the first violated property. Runs are
// deterministic, and a case converts to and from a scenario, so every finding can be reproduced from a short text
// file.
//
// To search for failing cases and shrink them, use the castaway fuzz command, described at
// https://github.com/castaway-kv/castaway/blob/main/docs/test/fuzz.md. Package
// [github.com/castaway-kv/castaway/fuzz/simtest] does the same from a Go test.
//
// # What a run contains
//
// Each run uses a random subset of the faults and clients that --profile selects. At the end of the run, the cluster
// must make progress, often while a minority of its members is still faulty. When a run reaches behavior the fuzzer
// hasn't seen, the fuzzer keeps it and tries variations of it. The runs also include:
//
//   - Targeted faults. In most runs, the fuzzer watches the cluster and strikes at critical moments, for example by
//     crashing a member whose vote isn't on disk yet. It records these faults in the scenario like any others.
//   - Extreme values. For one in eight parameters of a fault or client, the fuzzer picks from a range that spans many
//     orders of magnitude. In some runs, it picks the cluster's settings that way too.
//   - Unusual clients. Some runs send bursts of requests or very large writes, try every kind of request, change users
//     and roles, or restore a backup.
//   - More faults than writes. In every fourth run, a small cluster holds many elections while its client is quiet, so
//     leaders change without committing anything. A search with --bug omits these runs.
//
// # What is checked
//
// Each check finds other problems:
//
//   - Raft's properties, after every event: two leaders in a term, lost entries, a cluster that doesn't recover.
//   - The clients' history: responses that aren't linearizable, missed watch events, leases that end early.
//   - A model of users and roles: requests and watches that are wrongly admitted or denied.
//   - The bytes on each disk: a recovery that drops saved data.
//   - A monitor of each member's steps: mistakes that Raft recovers from, such as a needless election.
//   - An audit of the store, in some runs: wrong indexes and counters, responses that depend on buffer sizes.
//   - Clones of the simulation, in the first 1,000 steps of some runs: state that a copy wrongly shares with its
//     original.
//
// The audit checks the store by replaying a run's first 300 requests. To save memory, it starts over with an empty
// store after every 4 MiB of requests, so it will miss bugs that need a larger store.
//
// With --bug, the fuzzer runs only the first three checks in the list, so that it reports the harm a bug does, such as
// a lost entry, instead of stopping at the first symptom.
//
// A panic is reported as a violation of NoPanic, and an endless loop as a violation of Progress.
//
// For a second opinion on linearizability, the fuzzer passes every fifth history to porcupine, an independent checker.
// If Castaway's own checker can't reach a verdict, the run is saved and counted as undecided.
package fuzz
