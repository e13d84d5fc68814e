// Package raftsim is a deterministic simulator that runs a cluster of replicas, along with its network, disks, clocks,
// and clients, in a single goroutine. Use it to test a state machine or a client under faults, as the [guide] shows. To
// run such a test with many seeds, see [github.com/castaway-kv/castaway/fuzz/simtest].
//
// The simulation runs in virtual time, which jumps from one event to the next, so it never waits for a real timer. Each
// step takes the earliest event from a queue:
//
//	schedule ─┐
//	clients ──┼─► queue, by (time, sequence) ─► one event ─► replica.Step ─► effects
//	network ──┤                                    │                           │
//	disks ────┘◄───────────────────────────────────┼───────────────────────────┘
//	                                               ▼
//	                                trace, hash, safety checks, record
//
// A [Config] determines the whole run. Because every random choice is derived from a seed and a key, times are
// integers, and nothing depends on the machine, the same Config produces the same [World.Hash] everywhere.
//
// Start with [DefaultConfig] and [New]. [World.Step] and [World.Run] advance the simulation, [World.Do] injects a
// fault, and [World.Send] sends a request. [World.Member] and [World.Inspector] show the current state, and
// [World.Clone] copies it cheaply.
//
// # Faults
//
// The [fault model] describes which faults the cluster must survive and which ones the simulation prevents unless
// Config.BeyondModel is set. Raft's safety properties are checked after every step, and the first violation ends the
// run (see [World.Violation]). [action.Settle] ends all faults and checks that the cluster recovers.
//
// # What liveness requires
//
// The cluster must meet four requirements within the time limit, counted from the last fault:
//
//  1. There is a stable leader, meaning one that stays in office for two election timeouts or until the time is up. The
//     cluster may go through up to five working leaders before it has a stable one, because a returning member or a
//     late message can bring a higher term, which forces the leader to step down.
//  2. A write and a linearizable read complete at the leader and at every member connected to it. The simulator sends
//     these two requests itself, without changing any key. A follower may redirect them, and a learner may refuse them.
//  3. The connected members catch up. They must know who the leader is, and members that have applied the same entries
//     must have the same state. Each member is allowed ten election timeouts, plus three times the estimated time to
//     transfer the data it's missing.
//  4. Membership changes are complete, unless a member still has a fault.
//
// A cluster that has recovered must keep working. If a client's request then fails or hangs, the simulator sends its
// own write and read to that member and allows three election timeouts for them to complete. If the leader changes or
// another requirement stops being met, the cluster passes only if it meets all four requirements throughout the second
// half of the time limit.
//
// A raised alarm or a corrupted store relaxes two requirements:
//
//   - While NOSPACE or CORRUPT is raised, the simulator's test write only has to be committed and applied.
//   - A corrupted store may differ from the leader's if CORRUPT is raised or if comparing hashes can't reveal the
//     difference.
//
// # When liveness is required
//
// A cluster that fails to recover violates liveness only if these six conditions have held since the midpoint of the
// time limit. Package internal/timing has the exact formulas.
//
//  1. A majority of the voters is connected and has lost no data. Two members are connected if both run with correct
//     clocks and their links aren't blocked, flapping, or lossy.
//  2. The majority's links and disks are fast enough for a heartbeat or a round trip to fit into the shortest election
//     timeout (§5.6 of the Raft paper).
//  3. No other member can disrupt the majority. Either no other member can reach it, or pre-vote, check-quorum, and
//     stickiness are all on (see examples/partial-partition-paper.scenario). If the other member has been removed from
//     the cluster, stickiness alone is enough.
//  4. No faulty member holds on to the leadership, since Raft doesn't replace a leader for being slow.
//  5. The time limit is long enough for a correct cluster. If it isn't, the trace suggests a longer one. No limit is
//     long enough if election timeouts don't vary or the scenario uses benign, because votes can then split forever
//     (§5.2).
//  6. The clients can't have overloaded the cluster. Overload is possible only with a bottleneck (see
//     liveness_load.go), such as limited bandwidth or raft-limits. In that case, if the clients' workloads end, the
//     check starts over for the remaining time.
//
// # Results of the liveness check
//
// The liveness check records its result in the trace as one of the events below. A "settled" event stays in the trace
// even if the cluster stops working later, so rely on the run's summary for the final result.
//
//   - "settled": All requirements are met. The trace names any members that weren't connected or couldn't be compared
//     with the leader.
//   - "property-violated": A requirement isn't met, although the six conditions for liveness hold. The report shows
//     who could reach whom and what was waiting.
//   - "quorum-lost": The running voters with intact data can't elect a leader.
//   - "liveness-unchecked": The cluster hasn't settled, but it didn't have to, because a condition other than quorum
//     doesn't hold. The trace explains which.
//
// If the check started several times, only its last result counts. If the run ends before the check does, the cluster
// passes only if it settled and stayed settled.
//
// The check ends early if there's no point in waiting for the time limit. It gives up once the cluster has had no
// quorum for 5 s. When one of the other conditions for liveness doesn't hold, it gives up after 30 election timeouts
// without a working leader, or as soon as a cluster that had settled stops meeting the requirements.
//
// # Clients
//
// A [Client] runs a [Workload], watches keys, or sends only manual requests. Clients can reach every member over
// connections that keep messages in order. [World.Record] holds everything they have observed.
//
// A simulated client sees these differences from etcd, which don't apply to real programs:
//
//   - Reads that are waiting when a leader is elected all succeed. In etcd, the first ones fail with "leader changed".
//   - The timeout of a read that's queued behind another starts on arrival. In etcd, it starts when the earlier read
//     ends.
//   - A write forwarded to a leader that then fails gets "leader changed" if it definitely failed, and otherwise no
//     response. etcd returns "request timed out".
//   - Listing all leases is linearizable. In etcd, it might be stale.
//   - A request that requires a leader (other than a watch) waits if there is none. etcd refuses it immediately.
//
// # Subpackages
//
// The simulator is built on these packages:
//
//   - [unit]: virtual time and probabilities
//   - [random]: keyed random choices
//   - [action]: faults and other inputs, as data
//   - disk: files, syncs and crashes
//   - [trace]: the events that a run emits
//   - [record]: the history of operations, watches and applied entries
//
// These are built on the simulator:
//
//   - check: linearizability and the other guarantees to clients
//   - workload: ready-made workloads
//   - scenario: the text format of a run
//
// [fault model]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/faults.md
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/simulated-cluster.md
package raftsim
