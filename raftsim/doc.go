// Package raftsim is a simulated world: a cluster of replicas with its network,
// disks and clients, in virtual time, in one goroutine.
//
//	schedule ─┐
//	clients ──┼─► queue, by (time, sequence) ─► one event ─► replica.Step ─► effects
//	network ──┤                                    │                           │
//	disks ────┘◄───────────────────────────────────┼───────────────────────────┘
//	                                               ▼
//	                                    trace, hash, checks, history
//
// The Config determines the whole run: every random choice is derived from a seed and a
// key, times are integers, and nothing depends on the machine. The same Config gives the
// same Hash everywhere. World.Clone copies a moment of a run, and Timeline uses such copies
// to go back and forth.
//
// # Faults
//
// docs/reference/faults.md is the fault model: which faults of networks, disks, clocks, clients and
// membership changes the cluster must survive, and which the simulation prevents unless
// Config.BeyondModel permits them. After every event, the properties of the whole cluster
// are checked. The first violation ends the run (World.Violation). The action Settle ends all
// faults, and then the cluster must recover.
//
// # Clients
//
// A client's Workload decides what it does. Package workload contains registers, counters,
// locks and more, or write your own. A client with a Watch only watches. The world records
// what clients observe: operations (History), the locks that they believed they held
// (Holdings), and responses on watch streams (Streams, Deliveries). One counter stamps all of
// them, so that they can be ordered. Clients can reach every member. Their connections
// preserve the order of messages, and can only break.
//
// # What belongs together
//
//   - describe a run: [Config], [Default], [Client], [Watch], [Scheduled]
//   - break things: [Action] and the types that implement it, in fault_*.go and action_*.go, one
//     family in each
//   - run it: [New], [World.Run], [World.Do], [World.Ask], in world.go, queue.go, host.go, storage.go
//     and network.go
//   - clients of your own: [Workload], [Turn], [Invariant], in client.go, watcher.go and turn.go
//   - judge it: [World.Violation], [World.Judge], [Verdict], in check.go, model.go, verdict.go and
//     follower.go
//   - tell it: [Event], [Event.Sentence], in event.go, tell.go and explain.go
//   - go back and forth: [Timeline], [Branch], [FirstDifference], in timeline.go, branch.go and tree.go
//   - look inside: [World.Member] and the other views, in view.go
package raftsim
