package rafts_test

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/channels"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

var mistake = flag.String("mistake", "", "let the Rafts make this mistake, such as VoteNotSaved")

var styles = []struct {
	name  string
	start func(rafts.Mistake) rafttest.Start
}{
	{"mutex", func(m rafts.Mistake) rafttest.Start { return rafttest.Labrpc(mutex.MakeWithMistake(m)) }},
	{"channels", channels.Start},
	{"peers", peers.Start},
}

func TestRaft(t *testing.T) {
	m := rafts.Mistake(*mistake)
	if m != rafts.None && !slices.ContainsFunc(rafts.Mistakes, func(known rafts.Expectation) bool { return known.Mistake == m }) {
		t.Fatalf("-mistake=%s: there is no such mistake; mistake.go lists them", m)
	}
	for _, style := range styles {
		t.Run(style.name, func(t *testing.T) { rafttest.Run(t, style.start(m)) })
	}
}

// A Raft that does not save its vote is correct as long as there are no crashes.
func TestNoCrashes(t *testing.T) {
	rafttest.Run(t, rafttest.Labrpc(mutex.MakeWithMistake(rafts.VoteNotSaved)), rafttest.NoCrashes(), rafttest.Seeds(20))
}

// electionOnlyRaft is a solution of the lab's first part: Start is still the course's stub.
type electionOnlyRaft struct{ *mutex.Raft }

func (electionOnlyRaft) Start(any) (index, term int, isLeader bool) { return -1, -1, true }

func TestElectionsOnly(t *testing.T) {
	start := func(peers []*labrpc.ClientEnd, me int, persister *mutex.Persister, applyCh chan mutex.ApplyMsg) electionOnlyRaft {
		return electionOnlyRaft{mutex.Make(peers, me, persister, applyCh)}
	}
	rafttest.Run(t, rafttest.Labrpc(start), rafttest.Seeds(20))
}

// wantDiagnosis returns the expected diagnosis. It differs for the Raft that has no locks.
func wantDiagnosis(style string, known rafts.Expectation) string {
	switch {
	case style == "channels" && known.Mistake == rafts.LockHeldOverRPC:
		return "a member handles no requests while it waits for a reply"
	case style == "channels" && known.Mistake == rafts.ApplyUnderLock:
		return "a member handles no requests while an entry is applied"
	default:
		return known.Diagnosis
	}
}

// repeatFlags matches the flags in the command that repeats a run.
var repeatFlags = regexp.MustCompile(`-castaway\.seed=\d+ -castaway\.faults=[\d,]+`)

// With each mistake (with -short, only two), TestRaft must fail, name the mistake, and print flags that repeat the
// failure.
func TestMistakes(t *testing.T) {
	for _, style := range styles {
		for _, known := range rafts.Mistakes {
			if style.name == "peers" && known.Mistake == rafts.SnapshotOffByOne {
				continue // it has no snapshots
			}
			if testing.Short() && known.Mistake != rafts.TermNotSaved && known.Mistake != rafts.LockHeldOverRPC {
				continue
			}
			t.Run(style.name+"/"+string(known.Mistake), func(t *testing.T) {
				flags := []string{"-test.run=^TestRaft$/^" + style.name + "$", "-mistake=" + string(known.Mistake)}
				output, err := exec.Command(os.Args[0], flags...).CombinedOutput()
				if err == nil {
					t.Fatal("the mistake is not found")
				}
				if !strings.Contains(string(output), "The likely mistake: "+wantDiagnosis(style.name, known)) {
					t.Errorf("the mistake is not named:\n%s", output)
				}
				flags = append(flags, strings.Fields(repeatFlags.FindString(string(output)))...)
				if again, err := exec.Command(os.Args[0], flags...).CombinedOutput(); err == nil {
					t.Errorf("the command in the report does not repeat it:\n%s\n%s", output, again)
				}
			})
		}
	}
}
