// Package network simulates the links between members.
//
// A [Network] holds no messages and has no clock. [Network.Route] decides the fate of a message when it is sent:
// whether it is dropped, when it arrives, and whether a duplicate follows. The caller schedules the deliveries.
//
// Each direction between two members is a separate link, so partitions can be one-way or partial. A link numbers its
// messages by kind and term, and that number is the key of all random choices about a message. For example,
// "S1>S2 AppendEntries 3.7" has the same latency no matter what is sent on other links; see package random.
//
// Like etcd's transport, a link has two ordered streams, so that votes, pings and replies never wait behind entries or
// snapshots. A lost packet only delays its stream. Dropping, duplicating and reordering are faults of whole messages.
package network
