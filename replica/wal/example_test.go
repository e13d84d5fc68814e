package wal_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// A crash tears the last record of a log. It was never synced, so recovery discards it without reporting a loss.
func Example() {
	var writer wal.Writer
	var segment []byte
	write := func(r raft.Record) { segment = append(segment, writer.Append(r).Data...) }

	write(raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2, 3}}}})
	write(raft.TermVote{Term: 1, Vote: 2})
	writer.Synced(writer.Number())
	write(&raft.Append{Entries: []raft.Entry{{Term: 1, Index: 1, Data: "x = 1"}}})

	torn := segment[:len(segment)-3]
	recovered, err := wal.Recover([][]byte{torn}, wal.StandardRules())
	if err != nil {
		panic(err)
	}
	fmt.Printf("records after the base: %+v\n", recovered.Tail)
	fmt.Println("torn tail:", recovered.Torn)
	fmt.Println("synced data lost:", recovered.Loss != nil)
	// Output:
	// records after the base: [{Term:1 Vote:2}]
	// torn tail: true
	// synced data lost: false
}
