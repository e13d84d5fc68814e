package practical

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// variant is a set of departures from Figure 2, all of which are safe.
type variant uint

const (
	preVote          variant = 1 << iota // a member asks whether it could win before it raises its term
	stickyLeader                         // members ignore candidates while their leader is alive
	checkQuorum                          // a leader steps down if it hears from no majority
	retriedVotes                         // a vote request is repeated until a reply comes
	repeatedVotes                        // a vote is granted again without comparing the logs again
	noOp                                 // a leader begins with an empty entry, which is not applied
	hiddenNoOp                           // the same, but the indices of Propose and Apply don't count it
	zeroBased                            // indices start at 0 in messages, and at 1 in Propose and Apply
	encodedCommands                      // messages carry commands in another form than Propose gets
	backgroundDisk                       // members work during a write, and leaders send before they have saved
	batching                             // commands wait for the next heartbeat
	pipelining                           // nextIndex advances when entries are sent
	oneEntry                             // a request carries at most one entry
	emptyHeartbeats                      // a heartbeat refers to matchIndex, and carries no entries
	fastBacktracking                     // a rejection skips a whole term
	eagerTruncation                      // a follower deletes a conflicting entry even as it rejects the request
	termlessReplies                      // a reply has a term only if the request's is stale
	savedCommit                          // the commit index survives a restart
	chunkedSnapshots                     // a snapshot is sent in pieces
	everything       = chunkedSnapshots<<1 - 1
)

var variants = []struct {
	name string
	variant
}{
	{"plain", 0},
	{"preVote", preVote},
	{"stickyLeader", stickyLeader},
	{"checkQuorum", checkQuorum},
	{"retriedVotes", retriedVotes},
	{"repeatedVotes", repeatedVotes},
	{"noOp", noOp},
	{"hiddenNoOp", hiddenNoOp},
	{"zeroBased", zeroBased},
	{"encodedCommands", encodedCommands},
	{"backgroundDisk", backgroundDisk},
	{"batching", batching},
	{"pipelining", pipelining},
	{"oneEntry", oneEntry},
	{"emptyHeartbeats", emptyHeartbeats},
	{"fastBacktracking", fastBacktracking},
	{"eagerTruncation", eagerTruncation},
	{"termlessReplies", termlessReplies},
	{"savedCommit", savedCommit},
	{"chunkedSnapshots", chunkedSnapshots},
	{"everything", everything &^ encodedCommands}, // encoded commands would switch off the checks of logs
}

func TestVariants(t *testing.T) {
	for _, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			seeds := 200
			if testing.Short() {
				seeds = 2
				if v.name == "everything" {
					seeds = 20
				}
			}
			results := filepath.Join(t.TempDir(), "results")
			if err := flag.Set("castaway.json", results); err != nil {
				t.Fatal(err)
			}
			rafttest.Run(t, v.start, rafttest.Seeds(seeds))
			if _, single := seedtest.SingleSeed(); single {
				return // it only prints its result
			}
			data, err := os.ReadFile(results)
			if err != nil {
				t.Fatal(err)
			}
			var r trace.Result
			if err := json.Unmarshal(data, &r); err != nil || len(r.Warnings) > 0 {
				t.Errorf("%d warnings for a correct Raft (error: %v)", len(r.Warnings), err)
			}
		})
	}
}
