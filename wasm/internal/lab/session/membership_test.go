package session

import (
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// etcdctl refuses the changes that etcd refuses, and says why. So no typed change costs the cluster its quorum.
func TestRefusedChanges(t *testing.T) {
	withLab(t, func(l *lab) {
		all := ""
		for _, moves := range [][]string{
			{"crash S3", "Ann type member remove 2", "Ann type member add m", "Ann type member remove 3"},
			{"crash S3", "restart S3", "Ann type member remove 2", "wait 5s", "Ann type member remove 2"},
			{
				"isolate S2", "Ann type member remove 2 --endpoints=s2", "Ann type member remove 3 --endpoints=s2",
				"wait 5s", "heal",
			},
			{
				"Ann type member add m --learner", "Ann type member add n --learner", "Ann type move-leader 4",
				"Ann type member remove 2 --endpoints=s4", "crash S4",
				"Ann type member promote 4", "Ann type member promote 2",
			},
		} {
			l.do(protocol.CmdExample, "3")
			l.make(moves...)
			all += l.transcript() + "\n"
			l.checkSentences(claimCounts{})
			l.checkRestores()
			if !l.run.World().Inspector().HasWorkingLeader() {
				l.Errorf("the quorum is lost:\n%s", l.transcript())
			}
		}
		golden.Check(l, "testdata/refused-changes.txt", all)
	})
}

func TestMenuForcesChange(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "3")
		l.make("crash S3", "members remove S2")
		if l.run.World().Inspector().HasWorkingLeader() {
			l.Errorf("the quorum has survived:\n%s", l.transcript())
		}
	})
}

// A limit that only Castaway has ends the command line, rather than letting it go on with an empty result.
func TestOwnErrorStopsTheLine(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "9")
		l.make("Ann type id=$(member add S10); echo went $((1+1))")
		l.checkSays("at most 9 members", "stopped because")
		l.checkOmits("went 2")

		l.make("Ann type id=$(member remove S12); echo went $((1+2))")
		l.checkSays("member not found", "went 3")
	})
}
