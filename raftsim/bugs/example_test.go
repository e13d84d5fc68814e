package bugs_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
)

func Example() {
	bug, _ := bugs.Find("quorum-miscounted")
	config := raftsim.DefaultConfig(4)
	bug.Apply(&config)
	fmt.Println(bug.Summary)
	fmt.Println("2 of 4 are a quorum:", config.Rules.Raft.IsQuorum(2, 4))
	// Output:
	// Half of the voters count as a majority.
	// 2 of 4 are a quorum: true
}
