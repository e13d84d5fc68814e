package trace_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

func Example() {
	e := trace.Event{Kind: trace.RoleChanged, Member: 2, Role: raft.Candidate, Term: 5}
	fmt.Println(e.Describe())
	fmt.Println(e.Matches(&action.Pattern{Event: "becomes-candidate", Member: 2}))
	// Output:
	// S2 is a candidate in term 5
	// true
}
