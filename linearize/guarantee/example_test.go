package guarantee_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
)

// An acknowledged write is missing from the log.
func ExampleCheck() {
	put := kv.PutRequest{Key: "x", Value: "1"}
	record := guarantee.Record{
		History: linearize.History{{
			Client: 1, Call: 1, Return: 2, Request: put, Outcome: linearize.Completed, Response: kv.PutResponse{
				Header: kv.Header{Revision: 2},
			},
		}},
		Applied: []linearize.AppliedEntry{},
	}
	for _, property := range guarantee.Check(&record) {
		if property.Result == linearize.Violated {
			fmt.Println(property)
		}
	}
	// Output:
	// Durability: violated (1 checked): operation 0 (client 1: put x 1: OK at revision 2) was acknowledged, but the log ends at revision 1
}
