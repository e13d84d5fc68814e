package rafttest_test

import (
	"github.com/castaway-kv/castaway/rafttest"
	raft "github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
)

// This tests a Raft in the style of MIT's labs. Replace raft.Make with the function Make of your own lab, and omit
// Seeds to get the default of 500 runs.
func ExampleRun() {
	t := exampleT // in your code, t is the parameter of the test function

	rafttest.Run(t, rafttest.Labrpc(raft.Make), rafttest.Members(3), rafttest.Seeds(2))
}
