package session

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/view"
)

// Each attack harms a client, and the same moves harm nobody under the rule.
func TestAttacks(t *testing.T) {
	withLab(t, func(l *lab) {
		all := ""
		for _, rule := range l.Setup.Rules {
			l.do(protocol.CmdExample, rule.Name)
			l.play(1000)
			all += fmt.Sprintf("# %s\n%s\n", l.Setup.Description, l.transcript())
			l.checkSentences(claimCounts{})
			isHarmed := l.Verdict.Harm != nil && l.Verdict.CrossCheck.Confirms
			if rule.Name == "Random timers" {
				isHarmed = l.run.World().Leader() == 0
			}
			if !isHarmed {
				l.Errorf("without %s, nobody is harmed", rule.Name)
			}

			l.make("on " + rule.Name)
			if l.Verdict.Result != protocol.ResultLinearizable || l.run.World().Leader() == 0 {
				l.Errorf("with %s:\n%s", rule.Name, l.transcript())
			}
		}
		golden.Check(l, "testdata/attacks.txt", all)
	})
}

// These are what people try first, after etcd's tutorials.
func TestTextbook(t *testing.T) {
	withLab(t, func(l *lab) {
		all := ""
		for _, moves := range [][]string{
			{`Ann type etcdctl --endpoints=$ENDPOINTS put foo "Hello World!"`, "crash S1", "Ann type get foo", "restart S1", "Bob type del f --prefix"},
			{"crash S4", "Ann type endpoint status --cluster", "isolate S5", "Ann type endpoint health", "wait 5s", "Bob type member list -w table"},
			{"crash S3", "crash S4", "crash S5", "Ann type put a 1", "Ann type get a", "wait 5s", "restart S5", "Ann type get a"},
			{"Ann type id=$(etcdctl lease grant 10 | cut -d' ' -f2); etcdctl put a 1 --lease=$id", "Ann type lease keep-alive $id", "wait 15s", "Ann stop 1", "wait 10s"},
			{"Ann type move-leader S2", "Ann type member remove 2", "Ann type member remove 278c654c9a6dfd3b", "Bob type member add m4 --learner --peer-urls=http://10.240.0.16:2380", "Bob type member promote 6"},
			{"Ann type put user1 bad", "Ann type txn -i", `Ann type value("user1") = "good"`, "Ann type ", "Ann type del user1", "Ann type ", "Ann type ", "Bob type get user1 -w json | jq .kvs[0].mod_revision"},
			{"Ann type put a 1; put a 2", "Bob type watch a --rev=2", "Ann type compact 3", "Ann type get a --rev=2"},
			{"Ann type elect one p1", "Bob type elect one p2", "Ann stop 1"},
			{"Ann type lock m", "pause client Ann 60m", "wait 10s", "resume client Ann"},
			{"when op-invoked by Ann drop response of Ann", "Ann type put a 1", "wait 5s", "Ann connect S4", "Ann type get a"},
			{"partition S1 | S2"},
			{"Ann type put lunch pizza", "Ann type member add S6", "Ann type member list"},
			{"off pre-vote", "isolate S5", "wait 2s", "heal"},
			{"on etcd", "isolate S1", "Ann type put a 1", "pause S3", "Bob type get a", "resume S3"},
			{"isolate S5", "wait 2s", "heal", "Ann type put a 1 --lease=abc", "Ann type put a 1", "Ann type put a --ignore-value", "Ann type del a c"},
			{"Ann type member add m", "crash S6", "on etcd", "isolate S3", "Bob type member remove 6", "wait 5s"},
			{"Ann type put a 1", "isolate S1", `client Ann@S1 txn --compare 'value("a") = "1"' --then 'put a 2'`, `client Bob txn --compare 'value("a") = "1"' --then 'put a 3'`, "heal"},
			{"Bob type id=$(etcdctl lease grant 2 | cut -d' ' -f2); etcdctl put a 1 --lease=$id", "Bob type lease keep-alive $id", "pause S3", "wait 4s"},
			{"traffic", "wait 2s", "crash S1", "wait 1s", "Ann type get n", "traffic"},
		} {
			l.do(protocol.CmdExample, "5")
			l.make(moves...)
			all += l.transcript() + "\n"
			l.checkSentences(claimCounts{})
			l.checkRestores()
		}
		golden.Check(l, "testdata/textbook.txt", all)
	})
}

// Cutting off the only member matters once another joins, but that doesn't change what was said about it.
func TestLaterMemberKeepsThePast(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "1")
		l.make("isolate leader", "heal", "Bob type member add new")
		l.checkRestores()
	})
}

// Every scenario of the guides and of the known bugs is narrated truthfully, and each bug opens at its violation.
func TestScenarios(t *testing.T) {
	all := examples.All()
	maps.Copy(all, examples.Bugs())
	withLab(t, func(l *lab) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			l.do(protocol.CmdOpen, all[name])
			// Leaders that are deposed again and again violate Stability, which the paper's rules don't guarantee.
			_, isBug := examples.Bug(name)
			if len(l.run.Settings().Captions()) > 0 {
				l.goTo(l.End)
			}
			if isBug && (l.Headline.Tone != "") == (name == "partial-partition") {
				l.Errorf("%s opens with %q", name, l.Headline.Text)
			}

			l.goTo(l.End)
			l.checkSentences(claimCounts{})
			if testing.Verbose() {
				fmt.Printf("# %s\n%s\n", name, l.transcript())
			}
		}
	})
}

var visitSeed = flag.Uint64("seed", 0, "the seed of the first random visit")

// randomMoves has S? for any member, and Who for either client.
var randomMoves = []string{
	"crash S?", "crash leader", "restart S?", "restart", "isolate S?", "isolate leader", "isolate S? S?", "heal", "heal",
	"partition S? > S?", "timeout S?", "pause S?", "resume", "kill S?", "transfer S?", "disk S? slow 100", "end-faults",
	"link S? | S? drop 50%", "wait 1s", "wait 5s", "pause client Who 60m", "resume client Who", "Who connect S?",
	"Who stop 0", "Who stop 1", "when op-invoked drop response", "traffic",
	"Who type put lunch pizza", "Who type put lunch sushi", "Who type put lunch tacos", "Who type put 'a b' ''",
	"Who type get lunch", "Who type get lunch", "Who type get lunch --consistency=s", "Who type get '' --prefix",
	"Who type del lunch", "Who type watch lunch", "Who type lock oven --ttl 3", "Who type elect cook me",
	`Who type txn --compare 'mod("lunch") = "2"' --then 'put lunch soup'`, "Who type compact 2",
	"Who type put k v --lease=$(lease grant 3 | cut -d' ' -f2)", "Who type for i in {1..9}; do put n $i; done",
	"Who type member add new", "Who type member remove S?", "Who type endpoint health", "Who type put a 1 | put b 2",
}

func TestRandomVisits(t *testing.T) {
	if *printedVisit >= 0 {
		printVisit(t, uint64(*printedVisit))
		return
	}

	// Chance rarely finds what these two show.
	counts := claimCounts{}
	withLab(t, func(l *lab) {
		l.ask("stale-data")
		l.play(1000)
		l.checkSentences(counts)
		l.do(protocol.CmdExample, "Own term")
		l.play(1000)
		l.checkSentences(counts)
	})

	for i := range depth.Seeds(20, 1000) {
		seed := *visitSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withLab(t, func(l *lab) {
				l.visitRandomly(rand.New(rand.NewPCG(seed, 0)))
				l.checkSentences(counts)
				l.checkRestores()
				l.checkStopsOfVisit()
				if testing.Verbose() || l.Failed() {
					fmt.Printf("# %d members; %s\n%s\n", len(l.Members), l.run.Settings().Bug(), l.transcript())
				}
			})
		})
	}

	for _, c := range claims {
		if depth.Complete() && counts[c.pattern.String()] == 0 {
			t.Errorf("no sentence has matched %v", c.pattern)
		}
	}
	t.Logf("%d of %d sentences were compared with the run", counts[checkedSentences], counts[allSentences])
}

func (l *lab) visitRandomly(rng *rand.Rand) {
	size := []int{1, 2, 3, 3, 3, 5, 5, 5, 9}[rng.IntN(9)]
	l.do(protocol.CmdExample, fmt.Sprint(size))
	l.make([]string{"on pre-vote", "on pre-vote", "off pre-vote", "on etcd"}[rng.IntN(4)])
	rulesOff := max(0, rng.IntN(7)-3)
	for range rulesOff {
		l.make("off " + l.Setup.Rules[rng.IntN(len(l.Setup.Rules))].Name)
	}

	l.make("Ann type put lunch pizza")
	for range 12 {
		text := strings.Replace(randomMoves[rng.IntN(len(randomMoves))], "Who", []string{"Ann", "Bob"}[rng.IntN(2)], 1)
		for strings.Contains(text, "S?") {
			text = strings.Replace(text, "?", fmt.Sprint(1+rng.IntN(size)), 1)
		}
		if rng.IntN(12) == 0 {
			l.goTo(second + rng.Int64N(l.Time-second+1))
		}

		before := l.Hash + l.transcript()
		joins := l.run.Joins()
		if l.try(commandOf(text)).Problem != nil {
			continue
		}
		l.play(rng.IntN(3))
		if rng.IntN(5) > 0 {
			l.do(protocol.CmdFinish, "")
		}
		if !joins && rng.IntN(4) == 0 {
			after := l.Hash + l.transcript()
			l.do(protocol.CmdUndo, "")
			l.checkRun("Undo", before)
			l.do(protocol.CmdRedo, "")
			l.checkRun("Redo", after)
		}
	}

	if rulesOff == 0 && l.Verdict.Result != protocol.ResultLinearizable {
		l.Errorf("with all rules, the verdict is %s: %s", l.Verdict.Result, l.Verdict.Reason)
	}
}

func (l *lab) checkRun(after, want string) {
	l.Helper()
	if got := l.Hash + l.transcript(); got != want {
		l.Fatalf("after %s, the run is\n%s\nbut it was\n%s", after, got, want)
	}
}

// checkRestores checks that a reload, a link, rewinding and the bare simulator give the same run.
func (l *lab) checkRestores() {
	l.Helper()
	want := l.Hash + l.transcript()
	at := l.Time
	other := newLab(l.T)
	other.must(protocol.Command{Kind: protocol.CmdOpen, Text: l.saved, Time: at})
	other.checkRun("a reload", want)
	notice := other.must(protocol.Command{Kind: protocol.CmdOpenLink, Text: l.do(protocol.CmdShare, "").Link, Time: at}).Notice
	other.checkRun("a link, with "+notice, want)
	l.goTo(at / 2)
	l.goTo(at)
	l.checkRun("rewinding", want)

	w, _ := raftsim.New(l.scenario().Config())
	w.RunUntil(unit.Time(at))
	if view.Hash(w) != l.Hash {
		l.Errorf("without a shell, this has another hash:\n%s", l.scenario())
	}
}

// A move without a short title has the sentence of the trace as its title.
func TestTitlesAreSentences(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, c := range []struct{ move, title string }{
			{"disk S2 fail-sync", "S2's next fsync will fail"},
			{"clock S3 rate +500000ppm", "S3's clock runs 50% fast"},
			{"link S3 | S1 latency 5ms drop 50%", "Messages between S3 and S1 take 5ms, and 50% are lost"},
			{"link S1 | S2 S3 latency 70ms", "Messages between S1 and each of S2 and S3 take 70ms"},
			{"link S1 S2 | S3 S4 latency 9ms", "Messages from S1 and S2 to S3 and S4, and back, take 9ms"},
		} {
			l.make(c.move)
			if got := l.Story[len(l.Story)-1].Title; got != c.title {
				l.Errorf("%s has the title %q, want %q", c.move, got, c.title)
			}
		}

		for _, move := range []string{"disk S2 slow 20", "disk S3 slow 20", "disk S4 slow 1"} {
			l.must(commandOf(move))
		}
		l.checkSays("Make the disks of S2 and S3 20 times slower, restore the speed of the disk of S4")

		// Moves at the same time share a title, in which the name of a member keeps its capital.
		l.do(protocol.CmdOpen, "castaway 1\nat 1s pause S2\nat 2s crash S1\nat 2s resume S2\nrun 3s\n")
		l.play(1000)
		if !strings.Contains(l.transcript(), "Crash S1, S2 resumes") {
			l.Errorf("the story is\n%s", l.transcript())
		}
	})
}

// The marks beside a member and the remarks below its log show the same faults, until those end.
func TestFaultsAreMarked(t *testing.T) {
	withLab(t, func(l *lab) {
		check := func(want ...string) {
			l.Helper()
			marks := l.Cluster.Members[2].Notes
			remarks := l.Members[2].Faults
			if !slices.Equal(marks, want) || !slices.Equal(remarks, want) {
				l.Errorf("S3 has the marks %q and the remarks %q, want %q", marks, remarks, want)
			}
		}

		check()
		l.make("clock S3 rate +500000ppm", "clock S3 jump -200ms", "disk S3 slow 20")
		check("clock 50% fast", "clock 200ms back", "disk 20× slower")
		l.make("end-faults")
		check()
	})
}

// A command's title comes from what etcdctl was asked to do, however the line was written. Anything else is quoted.
func TestCommandTitles(t *testing.T) {
	for _, c := range []struct{ command, title string }{
		{"put a 1; put b 2; get a", "Ann writes a = 1, b = 2, and reads a"},
		{`k=a; ETCDCTL_API=3 etcdctl --endpoints s2 -w json put "$k" 'x; y'`, "Ann writes a = “x; y”"},
		{`printf 'mod("a") = "3"\n\nput a 1\n\n\n' | etcdctl txn`, "Ann tries a compare-and-swap"},
		{"txn <<X\n\nput a 1\n\n\nX", "Ann sends a transaction"},
		{"printf 1 | put a", "Ann writes a = 1"},
		{"lock /job", "Ann asks for a lock"},
		{"member list -w table", "Ann lists the members"},
		{"watch a &", "Ann watches a"},
		{"until get a; do sleep 1; done", "Ann runs a loop"},
		{"lock_name=/job", "Ann types “lock_name=/job”"},
		{"lock --help", "Ann types “lock --help”"},
		{"lock", "Ann types “lock”"},
		{"election=1", "Ann types “election=1”"},
		{"member remove", "Ann types “member remove”"},
		{"etcdctl get a --bad", "Ann types “get a --bad”"},
		{"false && put a 1", "Ann types “false && put a 1”"},
		{"get a; get b; get c; get d", "Ann types “get a; get b; get c; get d”"},
	} {
		withLab(t, func(l *lab) {
			l.make("Ann type " + c.command)
			if got := l.Story[len(l.Story)-1].Title; got != c.title {
				l.Errorf("%s has the title %q, want %q", c.command, got, c.title)
			}
		})
	}
}

// A loop can start another command while Undo is ending it. That command must not count for the next one that's typed.
func TestTitleAfterUndoingLoop(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Bob type watch a")
		for range 20 { // the loop's goroutine races with Undo
			l.must(commandOf("Ann type while true; do get a; done"))
			l.play(2)
			l.do(protocol.CmdUndo, "")
			l.make("Ann type put a 1")
			if got := l.Story[len(l.Story)-1].Title; got != "Ann writes a = 1" {
				l.Fatalf("the title is %q", got)
			}
			l.do(protocol.CmdUndo, "")
		}
	})
}

// A paused client sends nothing, so a title must not say that its command has run.
func TestTitleOfPausedClient(t *testing.T) {
	const pause, write = "pause client Ann 60m", "Ann type put a 1"
	for _, c := range []struct {
		moves []string
		title string
	}{
		{[]string{pause, "wait 1s", write}, "Ann types “put a 1” while paused"},
		{[]string{pause, "wait 1s", "Bob type put a 1"}, "Bob writes a = 1"},
		{[]string{pause, "resume client Ann", write}, "Ann writes a = 1"},
		{[]string{"pause client Ann 1s", "wait 2s", write}, "Ann writes a = 1"},
	} {
		withLab(t, func(l *lab) {
			l.make(c.moves...)
			if got := l.Story[len(l.Story)-1].Title; got != c.title {
				l.Errorf("after %q, the title is %q, want %q", c.moves, got, c.title)
			}
		})
	}

	// These moves share a step, because no time passes between them.
	for title, moves := range map[string][]string{
		"Pause Ann, Ann types “put a 1” while paused": {pause, write},
		"Pause Ann, wake Ann up, Ann writes a = 1":    {pause, "resume client Ann", write},
		"Pause Ann, end all faults, Ann writes a = 1": {pause, "end-faults", write},
	} {
		withLab(t, func(l *lab) {
			for _, move := range moves {
				l.must(commandOf(move))
			}
			if got := l.Story[len(l.Story)-1].Title; got != title {
				l.Errorf("after %q, the title is %q, want %q", moves, got, title)
			}
		})
	}
}
