// Package direct confirms each finding in docs/findings.md on a real etcd, or on the real Raft library. Its module
// doesn't depend on Castaway.
//
// A test fails as long as its bug exists, while a test whose name ends in Control must pass. To report a bug, paste its
// test together with etcd_test.go. The Raft tests use the helpers in raft_commit_test.go instead.
package direct
