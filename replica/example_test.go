package replica_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica"
)

// The only member of a cluster serves a put and a get. A real driver also carries messages
// between members, and steps the member with a Wake when its clock reaches Effects.Wake.
func Example() {
	config := replica.DefaultConfig(1, 1)
	config.FirstStart = true // the disk is empty
	member, _, err := replica.Open(config, replica.DiskContents{})
	if err != nil {
		panic(err)
	}

	var log []byte // the disk
	run := func(in replica.Input) {
		for inputs := []replica.Input{in}; len(inputs) > 0; inputs = inputs[1:] {
			effects := member.Step(0, inputs[0])
			for _, record := range effects.Write {
				fmt.Println("write record", record.Number)
				log = append(log, record.Data...)
			}
			if effects.Sync {
				fmt.Println("sync")
				inputs = append(inputs, replica.Synced{})
			}
			for _, reply := range effects.Replies {
				fmt.Printf("reply to request %d: %v, error %v\n", reply.Ticket, reply.Response, reply.Err)
			}
		}
	}

	run(replica.Campaign{}) // instead of waiting for an election timeout
	fmt.Println("role:", member.Node().Role())
	run(replica.Request{Ticket: 1, Request: kv.PutRequest{Key: "x", Value: "1"}})
	run(replica.Request{Ticket: 2, Request: kv.RangeRequest{Span: kv.Span{Key: "x"}}})
	// Output:
	// write record 1
	// write record 2
	// write record 3
	// sync
	// write record 4
	// sync
	// role: leader
	// write record 5
	// sync
	// reply to request 1: OK, error <nil>
	// reply to request 2: x=1, error <nil>
}
