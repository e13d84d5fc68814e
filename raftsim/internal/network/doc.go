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
//
// The data stream carries AppendEntries, InstallSnapshot, and ForwardProposal, while the control stream carries votes,
// pings, reads, and all replies. The streams share the link's bandwidth, but control messages never wait for data.
//
// Heartbeats travel on the data stream, where a slow transfer can hold them up. To keep the follower from starting an
// election, the leader then also sends a ping on the control stream. It skips further heartbeats while the first is
// queued.
//
// When a link can't keep up, it queues up to 64 MiB of data and 4,096 control messages, with no time limit. Beyond
// that, it drops new messages and counts them in the run's summary. Raft's flow control stays far below these limits,
// but clients can fill a queue, and so can heartbeat replies on a very slow link.
//
// A crash, a partition, or a bandwidth change discards a link's queued data. After a bandwidth change, new control
// messages also overtake the queued ones.
package network
