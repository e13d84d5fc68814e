package rafttest_test

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
)

func ExampleRun() {
	var t *testing.T // the parameter of your test function
	var Make any     // the function Make of your lab

	rafttest.Run(t, rafttest.Labrpc(Make), rafttest.Seeds(100), rafttest.Members(5))
}
