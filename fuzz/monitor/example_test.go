package monitor_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz/monitor"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Members that acknowledge entries before their sync are noticed at once, even if none of them crashes.
func ExampleNew() {
	c := raftsim.DefaultConfig(3)
	c.Monitor = monitor.New
	c.Rules.Raft.SendAfter = func(_, termVote uint64) uint64 { return termVote }
	w, _ := raftsim.New(c)
	w.RunUntil(unit.Second)
	fmt.Println(w.Violation().Property, w.Replica(raft.ID(1)).Applied())
	// Output: AcksAreDurable 0
}
