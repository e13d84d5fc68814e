package trace

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"
)

// Workers pass runs to their parent as JSON, so every field must survive a round trip.
func TestJSON(t *testing.T) {
	want := Run{
		Test: "TestRaft", Seed: 1<<63 + 1, Members: 3, Length: time.Second, Hash: "4052df9ca4c7",
		Events: []Event{{
			At: 1, Kind: RequestSent, Member: 2, Peer: -1, RPC: 3, Class: AppendEntries, Term: 4, Index: 5, Command: "“6”",
			Entries: []Entry{{Term: 7, Command: "8"}}, OK: true, Text: "sends entries", Fields: "Term:4",
		}},
		Faults: []Fault{{Number: 1, From: 2, To: 3, Text: "member 1 down"}},
		Finding: &Finding{
			Property: "ElectionSafety", DeviationOnly: true, Summary: "Two lead.", Mistake: "the vote is not saved", Steps: []Step{{At: 1, Member: -1, Text: "votes"}},
			Rule: "A member saves its vote.", RuleSource: "Figure 2", Consequence: "It votes twice.", RelatedBug: "vote-not-persisted", Locations: []string{"raft.go:1"},
		},
	}

	data, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}

	var got Run
	if err := json.Unmarshal(data, &got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s\nis read as %+v", data, got)
	}
}

// Other programs read the output of -castaway.json, so its keys must not follow the names of fields.
func TestResultKeysAreStable(t *testing.T) {
	data, err := json.Marshal(Result{Failure: &Run{Finding: &Finding{}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"Found", "Problem", "Differs", "Sentence", "Where", "Why", "Story", "Code"} {
		if !strings.Contains(string(data), `"`+key+`":`) {
			t.Errorf("key %s is missing in %s", key, data)
		}
	}
}
