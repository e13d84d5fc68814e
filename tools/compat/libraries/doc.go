// Package libraries runs etcd's raft and hashicorp/raft under rafttest. Both are widely used and not written for it, so
// a failure here is most likely a false alarm.
package libraries
