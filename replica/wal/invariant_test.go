package wal

import (
	"bytes"
	"testing"

	"github.com/castaway-kv/castaway/raft"
)

// Check accepts what Recover returns, and rejects each way of forgetting something.
func TestCheckRecovery(t *testing.T) {
	members := raft.Configuration{Voters: []raft.ID{1}}
	var w Writer
	var records [][]byte
	write := func(e Encoded) {
		records = append(records, e.Data)
		w.Synced(e.Number)
	}
	write(w.Append(raft.Base{TermVote: raft.TermVote{Term: 1}, Snapshot: raft.Snapshot{Members: members}}))
	write(w.AppendStart(1))
	for i := range raft.Index(2) {
		write(w.Append(&raft.Append{Entries: []raft.Entry{{Term: 1, Index: i + 1, Data: "x"}}}))
	}
	torn := bytes.Join([][]byte{records[0], records[1], records[2][:20]}, nil)
	lost := bytes.Join([][]byte{records[0], records[1], records[3]}, nil)
	for name, test := range map[string]struct {
		log    []byte
		forget func(*Recovery)
	}{
		"torn tail":   {torn, func(r *Recovery) { r.Torn = false }},
		"end":         {torn, func(r *Recovery) { r.End.Size = 0 }},
		"incarnation": {lost, func(r *Recovery) { r.Incarnation = 0 }},
		"loss":        {lost, func(r *Recovery) { r.Loss, r.Writer.number, r.End.Size = nil, 2, r.Loss.Offset }},
		"extent":      {lost, func(r *Recovery) { r.Lost.Index-- }},
		"numbers":     {lost, func(r *Recovery) { r.Writer.number-- }},
	} {
		t.Run(name, func(t *testing.T) {
			segments := [][]byte{test.log}
			r, err := Recover(segments, StandardRules())
			if err != nil {
				t.Fatal(err)
			}
			r.Check(segments)
			test.forget(r)
			defer func() {
				if recover() == nil {
					t.Error("Check accepts the result")
				}
			}()
			r.Check(segments)
		})
	}
}
