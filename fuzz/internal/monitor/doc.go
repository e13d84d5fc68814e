// Package monitor checks each step of a member against what Raft and the replica guarantee.
//
// The safety properties of a cluster miss many mistakes, because Raft recovers from them: a lost reply is repeated
// after a heartbeat, a needless election ends with a new leader, and a client retries after a wrong refusal. Bounds on
// the cluster's latency would notice some of these, but only in runs without faults.
//
// So the properties here are local. A monitor sees all inputs and outputs of one member, and keeps its own account of
// them: when each follower last replied, which messages are in flight, which writes are durable. From that it decides
// what the member must and must not do in the step. This holds under every fault of the fault model, and needs no
// tolerance. The properties of the cluster follow. For example, there is no needless election because leaders send
// heartbeats on time, followers reply to each and campaign only after a timeout without one, and leaders step down only
// without a quorum of replies.
//
// One step of a Raft node handles an input and then runs the timers that have expired, so each check allows for both.
package monitor
