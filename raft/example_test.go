package raft_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
)

// Three members in one process elect a leader and replicate a command. A queue takes the place of
// the network and the disks, and time stands still, so that every run is the same. A real driver
// also steps each member with a Wake when its clock reaches Output.Wake.
func Example() {
	base := raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2, 3}}}}
	nodes := map[raft.ID]*raft.Node{}
	for _, id := range base.Snapshot.Members.Voters {
		node, err := raft.Restore(raft.DefaultConfig(id), base, nil, 1)
		if err != nil {
			panic(err)
		}
		nodes[id] = node
	}

	type event struct {
		to raft.ID
		in raft.Input
	}
	run := func(to raft.ID, in raft.Input) {
		for queue := []event{{to, in}}; len(queue) > 0; queue = queue[1:] {
			id := queue[0].to
			out := nodes[id].Step(0, queue[0].in)
			// A real driver writes out.Writes to its disk here, and syncs it before it sends anything.
			if n := len(out.Writes); n > 0 {
				queue = append(queue, event{id, raft.Written{Number: out.Writes[n-1].Number}})
			}
			for _, s := range out.Sends {
				queue = append(queue, event{s.To, raft.Receive{From: id, Message: s.Message}})
			}
			for _, e := range out.Committed {
				if e.Kind == raft.Normal {
					fmt.Printf("member %d applies %q\n", id, e.Data)
				}
			}
		}
	}

	run(1, raft.Campaign{}) // instead of waiting for an election timeout
	fmt.Println("member 3 follows member", nodes[3].Leader())
	run(1, raft.Propose{Request: raft.RequestID{Member: 1, Incarnation: 1, Sequence: 1}, Data: "x = 1"})
	// Output:
	// member 3 follows member 1
	// member 1 applies "x = 1"
	// member 2 applies "x = 1"
	// member 3 applies "x = 1"
}
