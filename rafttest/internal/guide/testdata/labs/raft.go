// Package raft represents a student's lab. It counts votes of earlier terms.
package raft

import (
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
)

// Make starts a member.
var Make = mutex.MakeWithMistake(rafts.OldVotes)
