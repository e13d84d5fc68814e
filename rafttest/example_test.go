package rafttest_test

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
)

func ExampleRun() {
	var t *testing.T // the parameter of your test function

	// mutex.Make stands in for the function Make of your lab.
	rafttest.Run(t, rafttest.Labrpc(mutex.Make), rafttest.Seeds(100), rafttest.Members(5))
}
