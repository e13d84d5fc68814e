// Package etcdraft adapts etcd's Raft, go.etcd.io/raft, to replica.Core. It then runs in our simulator, with the same
// faults, clients and checkers as our own core, alone or in a mixed cluster. Options.Restore goes into
// raftsim.Config.Core, and Options.Core into a fuzz campaign.
//
//	raft.Input ─► RawNode ─► Ready ─► MsgStorageAppend ─► writes ─► disk ─► Written
//	                           │                        responses to self ◄────┤
//	                           │                        responses to others ───┴─► network
//	                           ├────► other messages, once earlier writes are durable ──►
//	                           └────► MsgStorageApply ─► committed entries ─► state machine
//
// Messages are converted to our types, so that the simulator can inspect them. A tick is 10 ms on the member's clock,
// and the simulator chooses the election timeouts.
//
// # Excluded faults
//
//   - Disks that lose synced data. etcd's Raft requires durable writes (raft.Config.AsyncStorageWrites), whereas our
//     core tolerates a loss that it detects.
//   - Lease reads, which in etcd's Raft do not account for clock drift (raft.Config.ReadOnlyOption).
//
// # Safeguards
//
// A program that embeds etcd's Raft has to add these. Options disables each one, and testdata has a scenario that then
// violates a property.
//
//   - Every message waits for the hard state of its Ready and for the entries of earlier ones. With asynchronous
//     writes, the documentation allows sending requests immediately. But then a candidate can win votes with entries
//     that it loses in a crash. etcd's server does not use asynchronous writes.
//   - A single voter serves reads only after it has committed an entry in its term (etcd-io/raft#105).
//   - A membership change starts only when all members have applied the previous one. Otherwise the cluster may be
//     unable to elect a leader (etcd-io/etcd#11284).
//   - A leader transfers leadership before it is removed. A removed member cannot be elected, although the others may
//     need it (thesis §4.2.2, Figure 4.6; etcd-io/etcd#10563).
//
// # Differences from etcd's server
//
// Followers forward proposals in our way. MsgProp has neither a term nor an ID, so a duplicated or delayed one could
// take effect twice, or after the client has received a definite error. A snapshot is sent in one message.
// etcd's Raft repeats a whole probe after each heartbeat, and the adapter a whole snapshot. The simulated queues are
// long, so on a slow link, campaigns give it small batches and no snapshots.
//
// # Mixed clusters
//
// Options.Castaway selects members that run our core; mixed.go bridges the protocols. A mixed cluster has a fixed
// membership, because our configurations take effect when they are appended, and etcd's when they are applied.
//
// # Tests
//
// TestCampaigns fuzzes each profile with each core, and with both in one cluster. Given the exclusions and safeguards
// above, neither implementation violates a property.
//
//	go -C tools/compat test ./etcdraft -run TestCampaigns
//
// No property says how fast a Raft must be, so a second test uses etcd's as a control. It runs both implementations on
// clusters under load, with slow links, slow disks, and outages. A tenth as many scenarios last a minute or two, with
// values of up to 250 kB on thin links. The test prints each scenario in which ours is more than twice as bad for five
// seeds in a row, measured by a follower's lag, completed requests, or elections.
//
//	go -C tools/compat test ./etcdraft -run NotFarWorse -runs 1000 -seed 7
package etcdraft
