// Package reconfig has the conditions under which etcd accepts a client's request to change the members.
//
// This package is not a supported API, and may change in any release.
//
// Raft itself accepts any change, even one after which the running members are no longer a quorum. For example, if S3
// of three members is down, removing S2 leaves S1 and S3, which can commit nothing, not even a change that undoes the
// mistake. So etcd's server checks each request first (--strict-reconfig-check, which is on by default).
//
// The simulated operator of package raftsim makes no such checks, so that a scenario can force any change. The hosts
// that imitate etcd's API, etcdtest and the lab's etcdctl, ask a [View] before they schedule one.
//
// The source is mayAddMember, mayRemoveMember and isLearnerReady in etcd 3.7's server/etcdserver/server.go.
package reconfig
