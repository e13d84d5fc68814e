// Package kvraft represents a student's lab.
package kvraft

import "github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"

// The functions of the lab.
var (
	StartKVServer = kv.StartKVServer
	MakeClerk     = kv.MakeClerk
)
