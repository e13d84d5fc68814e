// Package raft implements the Raft consensus algorithm. The members of a cluster agree on one log of commands, and
// continue while a majority of them is running. Programs use it to replicate a state machine of their own; package
// replica does so with a key-value store. The example runs three members in one process.
//
// A [Node] does no I/O. The driver, which is the program around it, passes events to [Node.Step] and executes the
// [Output]:
//
//	Input ──► Step(now, in) ──► Output
//	                             Writes     records to write, in order, numbered
//	                             Sends      messages, each after a write
//	                             Committed  entries to apply, in order
//	                             Reads      reads that can be served
//	                             Refused    proposals and reads that were rejected
//	                             Wake       the latest time for the next call
//
// The API by topic:
//
//   - to start a member: [Restore], [DefaultConfig], [Config], [Options], [Configuration]
//   - to run it: [Node.Step], [Input], [Output]
//   - on the network: [Message]
//   - on the disk: [Record], [Snapshot]; package replica/wal encodes records and recovers them
//   - to inspect a member, and to inject bugs: [State], [Violation], [Rules]
//
// It follows Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014
// (cited as §), and Ongaro's thesis "Consensus: Bridging Theory and Practice", 2014 (cited as thesis §).
// [Raft, box by box] maps each part of Figure 2 of the paper to a function.
//
// # Reading the source
//
// Start with Step in node.go. Then election.go and heartbeat.go are §5.2. For §5.3 and §5.4, replication.go sends
// entries, follower.go receives them, and quorum.go commits them. membership.go is §6, snapshot.go is §7, and read.go
// is §8. A comment such as "AppendEntries 3" cites a numbered step of that RPC's receiver in Figure 2 or 13.
//
// The decisions on which safety depends are calls to [Rules], so that a simulation can inject a bug there.
// [StandardRules] has the correct versions, one line each. Branches marked "only with an injected bug" are not Raft.
//
// # Writes and sends
//
// A member must not send a vote or an acknowledgement before the state behind it is durable. Every write therefore
// has a number, counted from 1 in each incarnation of the member, and every send names in After the write that it
// must wait for. The driver reports completed writes with the input Written. It may send a message late, even in a
// later term, but always unchanged. Only a heartbeat may be replaced, as the next section explains.
//
// # The transport
//
// This package has no transport, and no encoding of a [Message]. To send one between processes, encode the exported
// fields of its concrete type yourself.
//
// Messages may be lost, duplicated and reordered. But each loss or reordering makes the leader repeat all entries in
// flight, so use ordered connections, such as TCP. Use two for each peer: one for [AppendEntries], [InstallSnapshot]
// and [ForwardProposal], and one for all other messages, so that those never wait behind data.
//
// A heartbeat belongs on the first connection, but must not be late. So if a message with [Send.IsHeartbeat] has to
// wait behind data, or its own entries may take long, also send [PingFor] it on the second connection. Skip a heartbeat
// or a ping while an earlier one of at least its size is still queued. If messages never queue, as in one process, you
// need no pings.
//
// # Time and randomness
//
// The time passed to Step is the member's own monotonic clock, which may differ from all others. There is no ticker:
// Output.Wake says when the next timer expires. There is no randomness: election timeouts come from
// Config.ElectionTimeout, a function of member, term and attempt.
//
// [Raft, box by box]: https://github.com/castaway-kv/castaway/blob/main/raft/README.md
package raft
