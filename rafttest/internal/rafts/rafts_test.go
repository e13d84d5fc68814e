package rafts_test

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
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
	{"peers", peers.Start},
}

func TestRaft(t *testing.T) {
	m := rafts.Mistake(*mistake)
	if m != rafts.None && !slices.ContainsFunc(rafts.Mistakes, func(known rafts.Expectation) bool { return known.Mistake == m }) {
		t.Fatalf("-mistake=%s: there is no such mistake; mistake.go lists them", m)
	}

	var options []rafttest.Option
	if m == rafts.None { // a mistake must be found with the default seeds
		options = append(options, rafttest.Seeds(depth.Count(4, 40)))
	}
	for _, style := range styles {
		t.Run(style.name, func(t *testing.T) { rafttest.Run(t, style.start(m), options...) })
	}
}

// A Raft that does not save its vote is correct as long as there are no crashes.
func TestNoCrashes(t *testing.T) {
	rafttest.Run(t, rafttest.Labrpc(mutex.MakeWithMistake(rafts.VoteNotSaved)), rafttest.NoCrashes(), rafttest.Seeds(depth.Count(4, 20)))
}

// electionOnlyRaft is a solution of the lab's first part: Start is still the course's stub.
type electionOnlyRaft struct{ *mutex.Raft }

func (electionOnlyRaft) Start(any) (index, term int, isLeader bool) { return -1, -1, true }

func TestElectionsOnly(t *testing.T) {
	start := func(peers []*labrpc.ClientEnd, me int, persister *mutex.Persister, applyCh chan mutex.ApplyMsg) electionOnlyRaft {
		return electionOnlyRaft{mutex.Make(peers, me, persister, applyCh)}
	}
	rafttest.Run(t, rafttest.Labrpc(start), rafttest.Seeds(depth.Count(4, 20)))
}

// slowRaft is correct, but sleeps while it holds a lock that other goroutines want.
type slowRaft struct {
	*mutex.Raft
	mu sync.Mutex
}

func (r *slowRaft) RequestVote(args *mutex.RequestVoteArgs, reply *mutex.RequestVoteReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	go func() {
		r.mu.Lock()
		defer r.mu.Unlock()
	}()
	time.Sleep(time.Millisecond)
	r.Raft.RequestVote(args, reply)
}

func TestSleepUnderLock(t *testing.T) {
	start := func(peers []*labrpc.ClientEnd, me int, persister *mutex.Persister, applyCh chan mutex.ApplyMsg) *slowRaft {
		return &slowRaft{Raft: mutex.Make(peers, me, persister, applyCh)}
	}
	rafttest.Run(t, rafttest.Labrpc(start), rafttest.Seeds(3))
}

// Each kind of timer fires after its deadline, even for a program that counts whole milliseconds.
func TestTimersAreLate(t *testing.T) {
	const d = 200 * time.Millisecond
	waits := map[string]func(){
		"Sleep":        func() { time.Sleep(d) },
		"After":        func() { <-time.After(d) },
		"Tick":         func() { <-time.Tick(d) },
		"Timer":        func() { <-time.NewTimer(d).C },
		"Ticker":       func() { <-time.NewTicker(d).C },
		"Timer.Reset":  func() { x := time.NewTimer(time.Hour); x.Reset(d); <-x.C },
		"Ticker.Reset": func() { x := time.NewTicker(time.Hour); x.Reset(d); <-x.C },
		"AfterFunc":    func() { done := make(chan bool); time.AfterFunc(d, func() { close(done) }); <-done },
		"context":      func() { ctx, cancel := context.WithTimeout(context.Background(), d); <-ctx.Done(); cancel() }, // t's is outside the bubble
	}

	rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
		for name, wait := range waits {
			go func() {
				deadline := time.Now().Add(d)
				wait()
				// This variable must not be taken for the package.
				if time := time.Now(); !time.After(deadline) || time.UnixMilli() == deadline.UnixMilli() {
					panic(name + " is exact")
				}
			}()
		}
		return peers.Start(rafts.None)(n)
	}, rafttest.Seeds(1))
}

// Without a go command, the mutexes can't be replaced. That must be said, and must not be blamed on the Raft.
func TestWithoutRebuild(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	program, err := os.ReadFile(os.Args[0])
	copied := filepath.Join(t.TempDir(), filepath.Base(os.Args[0])) // away from the build that other tests share
	if err := errors.Join(err, os.WriteFile(copied, program, 0o700)); err != nil {
		t.Fatal(err)
	}

	for test, want := range map[string]string{
		"TestSleepUnderLock": `(?s)could not be tested\. Virtual time is blocked at rafts_test.go:\d+ .*\nFAIL`,
		"TestNoCrashes":      `(?s)Not checked: goroutine schedules .*\nPASS`,
	} {
		cmd := exec.Command(copied, "-test.v", "-test.run="+test, "-castaway.seeds=1")
		cmd.Env = append(os.Environ(), "PATH=")
		output, _ := cmd.CombinedOutput()
		if !regexp.MustCompile(want).Match(output) || strings.Contains(string(output), "violated") {
			t.Errorf("%s: want %s, and no violation:\n%s", test, want, output)
		}
	}
}

// unreadableEnv makes a process and its children imitate a Go whose stack dumps have an unknown format.
const unreadableEnv = "CASTAWAY_TEST_UNREADABLE_DUMPS"

func init() {
	if os.Getenv(unreadableEnv) != "" {
		goruntime.SetDump(func(b []byte, _ bool) int { return copy(b, "another format") })
	}
}

// A correct Raft may hold a lock for long, if only background work needs it.
func TestLongHeldLock(t *testing.T) {
	start := func(peers []*labrpc.ClientEnd, me int, persister *mutex.Persister, applyCh chan mutex.ApplyMsg) *mutex.Raft {
		var mu sync.Mutex
		for range 2 {
			go func() {
				mu.Lock()
				defer mu.Unlock()
				time.Sleep(time.Hour)
			}()
		}
		return mutex.Make(peers, me, persister, applyCh)
	}
	rafttest.Run(t, rafttest.Labrpc(start), rafttest.Seeds(3))
}

// Without readable stack dumps, the verdicts are the same, with a warning.
func TestUnreadableDumps(t *testing.T) {
	for flags, want := range map[string]string{
		"-test.run=TestLongHeldLock":                        `\nPASS`,
		"-test.run=TestRaft/mutex -mistake=LockHeldOverRPC": `Liveness is violated.*\nFAIL`,
	} {
		cmd := exec.Command(os.Args[0], strings.Fields(flags)...)
		cmd.Env = append(os.Environ(), unreadableEnv+"=1")
		output, _ := cmd.CombinedOutput()
		if !regexp.MustCompile(`(?s)warning: .*can't read the stack traces.*` + want).Match(output) {
			t.Errorf("%s: want a warning and %s:\n%s", flags, want, output)
		}
	}
}

var twoRafts = flag.Bool("two-rafts", false, "run the child process of TestSecondRun")

// Each call of Run tests its own Raft, even within one test function.
func TestSecondRun(t *testing.T) {
	if *twoRafts {
		rafttest.Run(t, peers.Start(rafts.None), rafttest.Seeds(1))
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			time.AfterFunc(time.Millisecond, func() { panic("the second Raft") }) // a timer's member is named, too
			return peers.Start(rafts.None)(n)
		}, rafttest.Seeds(1))
		return
	}
	output, err := exec.Command(os.Args[0], "-test.v", "-test.run=^TestSecondRun$", "-two-rafts").CombinedOutput()
	if err == nil || !regexp.MustCompile(`(?s)no violation found.*member 0 panics: the second Raft`).Match(output) {
		t.Errorf("want a pass and then a panic, got %v:\n%s", err, output)
	}
}

// applies reports whether a style has the mistake. peers has no snapshots, and no goroutine for each request.
func applies(style string, m rafts.Mistake) bool {
	return style == "mutex" || (m != rafts.SnapshotOffByOne && m != rafts.ApplyUnderLock && m != rafts.TermNotRechecked)
}

// repeatFlags matches the flags in the command that repeats a run.
var repeatFlags = regexp.MustCompile(`-castaway\.seed=\d+ -castaway\.faults=[\d,]+`)

// With each mistake, TestRaft must fail, show its evidence, and print flags that repeat the failure. -short tries a
// sample, and only COMPLETE tries every mistake in both styles.
func TestMistakes(t *testing.T) {
	for _, style := range styles {
		for _, known := range rafts.Mistakes {
			if !applies(style.name, known.Mistake) {
				continue
			}
			isSample := known.Mistake == rafts.TermNotSaved ||
				(known.Mistake == rafts.LockHeldOverRPC && style.name != "peers")
			isRepetition := style.name == "mutex" && applies("peers", known.Mistake)
			if !isSample && (testing.Short() || (isRepetition && !depth.Complete())) {
				continue
			}

			t.Run(style.name+"/"+string(known.Mistake), func(t *testing.T) {
				if known.Mistake == rafts.LockHeldOverRPC || known.Mistake == rafts.ApplyUnderLock {
					goruntime.SkipIfUnknown(t)
				}
				flags := []string{"-test.run=^TestRaft$/^" + style.name + "$", "-mistake=" + string(known.Mistake)}
				shrink := "-castaway.shrink-for=0" // it takes far longer than the search
				if depth.Complete() {
					shrink = "-castaway.shrink-for=20m" // to the end, so that the report is the same on a slow machine
				}

				output, err := exec.Command(os.Args[0], append(flags, shrink)...).CombinedOutput()
				if err == nil {
					t.Fatal("the mistake is not found")
				}
				if !strings.Contains(string(output), known.Evidence) {
					t.Errorf("the evidence is not shown:\n%s", output)
				}
				if known.Mistake == rafts.TermNotRechecked && !strings.Contains(string(output), " paused until ") {
					t.Errorf("the pause is not named:\n%s", output)
				}

				flags = append(flags, "-castaway.shrink-for=0")
				flags = append(flags, strings.Fields(repeatFlags.FindString(string(output)))...)
				if again, err := exec.Command(os.Args[0], flags...).CombinedOutput(); err == nil {
					t.Errorf("the command in the report does not repeat it:\n%s\n%s", output, again)
				}
			})
		}
	}
}
