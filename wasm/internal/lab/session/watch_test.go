package session

import (
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// The output and the exit status are those of etcdctl 3.7.1 at a member of etcd 3.7.1 that has lost its quorum: an open
// watch ends after three election timeouts, and a new one at once. A lock keeps waiting, and an election ends no watch.
func TestWatchWithoutLeader(t *testing.T) {
	withLab(t, func(l *lab) {
		all := ""
		for _, moves := range [][]string{
			{"Bob type watch k", "isolate S3", "wait 2s", "Bob type watch k -w json; echo $?"},
			{"Bob type watch -i", "Bob type watch k", "isolate S3", "wait 2s"},
			{"Ann type put k 1; put k 2; compact 3", "isolate S3", "wait 2s", "Bob type watch k --rev=1"},
			{"Bob type watch k", "crash S1", "wait 2s", "Ann type put k 1"},
			{"Ann type lock m", "Bob type lock m", "isolate S3", "wait 2s", "heal", "Ann stop 1"},
		} {
			l.do(protocol.CmdExample, "3")
			l.make(moves...)
			all += l.transcript() + "\n"
			l.checkSentences(claimCounts{})
			l.checkRestores()
		}
		golden.Check(l, "testdata/leaderless-watch.txt", all)
	})
}

func TestLanes(t *testing.T) {
	withLab(t, func(l *lab) {
		check := func(want ...string) {
			l.Helper()
			var got []string
			for _, lane := range l.Store.Lanes {
				got = append(got, fmt.Sprint(lane.Client, " ", lane.Text, lane.Pending))
			}
			if !slices.Equal(got, want) {
				l.Errorf("the lanes are %q, want %q", got, want)
			}
		}

		l.make("Bob type watch a", "Ann type put a 1", "Ann type get a")
		check("Ann has read at 2[]", "Bob watch on a continues with revision 3[]")
		l.make("pause client Bob 60m", "Ann type put a 2; put b 1; del a")
		check("Bob watch on a continues with revision 3, with 2 changes to come[3 5]")
		l.make("Ann type compact 4", "Ann type get a --rev=3")
		check("Ann can’t read at 3[]", "Bob watch on a would fail if it had to resume at 3[]")

		// The reads and the watch with which a lock waits for its turn are not the visitor's.
		l.do(protocol.CmdExample, "5")
		l.make("Ann type lock m", "Bob type lock m")
		check()
	})
}
