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
