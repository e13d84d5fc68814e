package practical

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// variant is a set of deviations from Figure 2, all of which are safe.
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
			seeds := 2
			if v.name == "everything" {
				seeds = depth.Count(2, 20)
			}
			if warnings := run(t, v.start, seeds); len(warnings) > 0 {
				t.Errorf("%d warnings for a correct Raft", len(warnings))
			}
		})
	}
}

// run tests a Raft, and returns the warnings in the JSON result.
func run(t *testing.T, start rafttest.Start, seeds int) []trace.Run {
	t.Helper()
	results := filepath.Join(t.TempDir(), "results")
	if err := flag.Set("castaway.json", results); err != nil {
		t.Fatal(err)
	}

	rafttest.Run(t, start, rafttest.Seeds(seeds))
	if _, single := gotest.SingleSeed(); single {
		t.SkipNow() // it only prints its result
	}

	var r trace.Result
	if data, err := os.ReadFile(results); err != nil || json.Unmarshal(data, &r) != nil {
		t.Fatalf("no result in %q: %v", data, err)
	}
	return r.Warnings
}

// termOne accepts entries with a reply of term 1. That looks like a decreasing term, but leaders ignore it.
type termOne struct{ *Raft }

func (r termOne) AppendEntries(args *AppendArgs, reply *AppendReply) {
	r.Raft.AppendEntries(args, reply)
	if reply.Success {
		reply.Term = 1
	}
}

func TestHarmlessDeviationIsAWarning(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // for the warning's report
	start := func(n *rafttest.Node) rafttest.Raft { return termOne{variant(0).start(n).(*Raft)} }
	if warnings := run(t, start, 2); len(warnings) == 0 || warnings[0].Finding.Property != trace.CurrentTerm {
		t.Errorf("got the warnings %+v, want one about the term", warnings)
	}
}

// looseAdapter sometimes waits between proposing and reading the index, which is outdated by then.
type looseAdapter struct{ *Raft }

func (r looseAdapter) Propose(command any) (index, term int, leader bool) {
	index, term, leader = r.Raft.Propose(command)
	if command.(int)%5 == 0 {
		time.Sleep(time.Millisecond)
		index++
	}
	return index, term, leader
}

func TestLooseAdapter(t *testing.T) {
	run(t, func(n *rafttest.Node) rafttest.Raft { return looseAdapter{variant(0).start(n).(*Raft)} }, 2)
}

// A failure that does not happen again must be reported as such, with its faults.
func TestUnrepeatableRun(t *testing.T) {
	const env = "PRACTICAL_PANIC_ONCE"
	if marker := os.Getenv(env); marker != "" {
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			if state, _ := n.Saved(); state != nil && os.Mkdir(marker, 0o700) == nil {
				panic("only at the very first restart")
			}
			return variant(0).start(n)
		}, rafttest.Seeds(10))
		return
	}

	// The time for shrinking would all be spent on attempts to repeat the run.
	child := exec.Command(os.Args[0], "-test.run=^TestUnrepeatableRun$", "-castaway.shrink-for=0")
	child.Env = append(os.Environ(), env+"="+filepath.Join(t.TempDir(), "marker"), "TMPDIR="+t.TempDir())
	output, err := child.CombinedOutput()
	if err == nil || !regexp.MustCompile(`(?s) down\n.*did not reproduce.*To try it again`).Match(output) {
		t.Errorf("got the error %v and the output:\n%s", err, output)
	}
}
