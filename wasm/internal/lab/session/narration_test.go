package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// threeMembers begins a scenario in which S1 leads, a message takes 5 ms, and an fsync takes 1 ms.
const threeMembers = `castaway 1
members 3
seed 3
rules paper fast-backtrack forward noop
network latency 5ms
disk write 10us sync 1ms
client Ann Bob manual timeout 5s
at 0s timeout S1
`

// openAt opens threeMembers with further actions, and goes to a time in milliseconds.
func (l *lab) openAt(milliseconds float64, actions ...string) {
	l.Helper()
	l.do(protocol.CmdOpen, threeMembers+strings.Join(actions, "\n")+"\nrun 3s\n")
	l.goTo(int64(milliseconds * float64(unit.Millisecond)))
}

// checkSays checks that the story has the texts in this order.
func (l *lab) checkSays(texts ...string) {
	l.Helper()
	rest := l.transcript()
	for _, text := range texts {
		var isFound bool
		if _, rest, isFound = strings.Cut(rest, text); !isFound {
			l.Errorf("at %v, %q is missing or too early in\n%s", unit.Time(l.Time), text, l.transcript())
			return
		}
	}
}

// checkOmits checks that the story does not have a text.
func (l *lab) checkOmits(text string) {
	l.Helper()
	if strings.Contains(l.transcript(), text) {
		l.Errorf("at %v, the story should not have %q:\n%s", unit.Time(l.Time), text, l.transcript())
	}
}

func TestSentencesWaitForTheirMessages(t *testing.T) {
	// S3 has missed a write, so S2 refuses it. Each of them saves the new term for 1 ms before it sends anything.
	election := []string{
		"at 1s isolate S3", "at 1.01s client Ann@S1 put lunch sushi",
		"at 1.05s crash S1", "at 1.05s heal", "at 1.05s timeout S3",
	}
	withLab(t, func(l *lab) {
		l.openAt(1050.5, election...)
		l.checkOmits("asks for votes in term 2")
		l.openAt(1051.5, election...)
		l.checkSays("S3 asks for votes in term 2")
		l.openAt(1056.5, election...)
		l.checkOmits("won’t vote")
		l.openAt(1057.5, election...)
		l.checkSays("S2 won’t vote for S3")

		// A member that crashes while it saves has said nothing, whatever it sends after its restart.
		l.openAt(1070, append(election, "at 1056500us crash S2", "at 1.06s restart S2")...)
		l.checkOmits("won’t vote")
	})
}

func TestAppendPrecedesItsLoss(t *testing.T) {
	withLab(t, func(l *lab) {
		l.openAt(1016, "at 1s isolate S3", "at 1.01s client Ann@S1 put lunch sushi")
		l.checkSays("S1 appends sushi", "S3 doesn’t receive sushi")
	})
}

func TestOnlySavedCopiesCount(t *testing.T) {
	const write = "at 1.5s client Ann@S1 put lunch sushi"
	withLab(t, func(l *lab) {
		l.openAt(1600, "at 1.2s disk S1 slow 200", write)
		l.checkSays("S1 acknowledges sushi as soon as 2 of 3 have it.", "The copies on S2 and S3 are enough, even though S1 is still saving")

		l.openAt(1600, write)
		l.checkSays("S1 acknowledges sushi as soon as 2 of 3 have it.")
		l.checkOmits("still saving")

		l.openAt(2900, "at 1.2s disk S1 slow 10000", "at 1.4s crash S2 S3", write)
		l.checkOmits("Only 1 of 3")
		l.checkOmits("Only 0 of 3")
	})
}

// A move ends the previous one. What is merely on its way at that moment has not failed to happen.
func TestOnlyLastingStatesAreConcluded(t *testing.T) {
	const write = "at 1.5s client Ann@S1 put lunch sushi"
	withLab(t, func(l *lab) {
		for milliseconds := 1501; milliseconds < 1520; milliseconds++ {
			move := fmt.Sprintf("at %dms pause client Bob 1s", milliseconds)

			l.openAt(1600, write, move)
			l.checkSays("S1 acknowledges")
			l.checkOmits("has to wait")

			l.openAt(1600, "at 1.49s crash S1", "at 1.5s timeout S2", move)
			l.checkSays("S2 wins term 2")
			l.checkOmits("not won yet")
		}

		l.openAt(1700, "at 1.4s crash S2 S3", write, "at 1.6s pause client Bob 1s")
		l.checkSays("Only 1 of 3 has confirmed sushi to S1, so Ann has to wait.", "Pause Bob")
	})
}

func TestLearnersCopyDoesNotCount(t *testing.T) {
	const write = "at 2s client Ann@S1 put lunch sushi"
	withLab(t, func(l *lab) {
		l.openAt(2500, "at 1.1s members add-learner S4", "at 1.5s crash S2 S3", write)
		l.checkSays("Only 1 of 3 has confirmed sushi", "S4 has it too, but a learner’s copy doesn’t count.")

		l.openAt(2500, "at 1.1s members add-learner S4", "at 1.5s crash S2 S3 S4", write)
		l.checkSays("Only 1 of 3 has confirmed sushi")
		l.checkOmits("doesn’t count")
	})
}

func TestHeartbeatsPreventTakeover(t *testing.T) {
	const reason = "S2 and S3 still receive S1’s heartbeats, so nobody takes over."
	withLab(t, func(l *lab) {
		l.openAt(2900, "at 1.5s partition S2 S3 > S1")
		l.checkSays("not a quorum", reason)
		l.checkOmits("wins term 2")

		for _, fault := range []string{"partition S1 > S2 S3", "isolate S1", "crash S2 S3"} {
			l.openAt(2900, "at 1.5s "+fault)
			l.checkOmits("heartbeats")
		}
	})
}

func TestRepeatedElectionsStayInTheStory(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "3")
		l.make("off Random timers", "crash S1", "wait 1s")
		term := l.run.World().Member(2).Term
		l.checkSays("Wait 1 s", fmt.Sprintf("S2 and S3 have not won yet, and the term has reached %d.", term), "splitting the vote")
	})
}

func TestEndlessElectionsHaveAReason(t *testing.T) {
	withLab(t, func(l *lab) {
		for moves, reason := range map[string]string{
			"disk S2 slow 500; disk S3 slow 500; crash S1": "Because saving a vote takes 500ms, winning takes about 1.01s",
			"link latency 400ms; crash S1":                 "Because a round trip takes 800ms",
			"link drop 90%; crash S1; wait 3s":             "The network is dropping",
			"off Random timers; crash S1":                  "keep timing out together",
			"crash S1 S2":                                  "S3 can’t get through to anyone",
		} {
			l.do(protocol.CmdExample, "3")
			l.make(strings.Split(moves, "; ")...)
			l.checkSays(reason)
		}

		l.do(protocol.CmdExample, "5")
		l.make("crash S1 S2 S3")
		l.checkSays("S4 and S5 can reach only 2 of 5 voters")

		// An election that succeeds needs no excuse, even with slow disks.
		l.do(protocol.CmdExample, "3")
		l.make("disk S2 slow 20", "disk S3 slow 20", "crash S1")
		l.checkSays("wins term")
		l.checkOmits("Because")
	})
}

// With etcd's settings, S1 stalls on its disk. Once it wakes up, it handles requests that are long over.
func TestStoryOmitsWhatChangesNothing(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "3")
		l.make("on etcd", "disk S1 slow 500", "Ann type put lunch pizza")
		l.checkSays("sends no heartbeats", "wins term 2", "commits", "S1 learns of term 2")
		l.checkOmits("won’t vote")
		l.checkOmits("PreVote")
		if notes := l.Story[len(l.Story)-1].Notes; len(notes) > 5 {
			l.Errorf("the story has %d sentences:\n%s", len(notes), l.transcript())
		}
	})
}

func TestRepetitionsAreFolded(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "3")
		l.make("off pre-vote")
		l.must(commandOf("flap 400ms S1 | S2 S3"))
		l.goTo(6 * second)
		l.checkSays("wins term 2", "More elections follow", "wins term")
		l.checkOmits("…")

		l.do(protocol.CmdExample, "1")
		l.make("crash S1", "Ann type for i in {1..5}; do put n $i; done")
		if notes := l.Story[len(l.Story)-1].Notes; len(notes) != 1 {
			l.Errorf("five equal failures are told as %v", notes)
		}
	})
}

func TestInheritedWriteIsCommitted(t *testing.T) {
	withLab(t, func(l *lab) {
		l.openAt(2900, "at 1s client Ann@S1 put lunch pizza", "at 1.015s partition S1 > S2 S3", "at 1.03s crash S1")
		l.checkSays("S1 acknowledges", "wins term 2", "commits an entry from its own term, which also commits pizza")
	})
}

func TestStoryQuotesNoSyntaxOrGoErrors(t *testing.T) {
	const write = "at 1.5s client Ann@S1 put lunch sushi"
	withLab(t, func(l *lab) {
		l.openAt(1600, "at 1.2s disk S1 full 0B", write)
		l.checkSays("S1 can’t write to its full disk, so it stops.")
		l.checkOmits("raftsim:")

		l.openAt(1600, "at 1.2s disk S2 fail-sync", write)
		l.checkSays("S2 gets an error from its disk, so it stops.")

		l.openAt(2900, "at 1.2s crash S2 S3", "at 1.3s members add S4")
		l.checkSays("The membership change is waiting for a majority")
		l.checkOmits("Members add")
	})
}

func TestLogShowsNoWriteThatNeverHappened(t *testing.T) {
	const failing = `Ann type txn --compare 'value("alice") = "100"' --then 'put alice 0'`
	withLab(t, func(l *lab) {
		l.make("Ann type put alice 50")
		for _, c := range []struct {
			move, label string
			isStruckOut bool
		}{
			{failing, "alice = 0", true},
			{failing + " --else 'put failed yes'", "transaction", false},
			{"Ann type put alice 0 --lease=abc", "alice = 0", true},
			{"Ann type put alice 0", "alice = 0", false},
		} {
			l.make(c.move)
			log := l.Members[0].Log
			if got := log[len(log)-1]; got.Label != c.label || got.Unchanged != c.isStruckOut {
				l.Errorf("%s: the entry is %+v, want the label %q, struck out: %v", c.move, got, c.label, c.isStruckOut)
			}
		}
	})
}

func TestKeysThatLookLikeOurWording(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type put no 1234567")
		l.checkSays("= Every member has no = 1234567.")
		if got := l.Cluster.Members[0].Pair; got.IsMissing || got.Key != "no" || got.Value != "1234567" {
			l.Errorf("S1 shows %+v", got)
		}

		l.make("Ann type del no")
		if got := l.Cluster.Members[0].Pair; !got.IsMissing {
			l.Errorf("after the deletion, S1 shows %+v", got)
		}
	})
}

func TestDecisionsNameTheirValues(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type put a 1; del a; put a 9")
		for compare, want := range map[string]string{
			`version("a") = "1"`:  "succeeds: the version of a is 1.",
			`version("a") = "2"`:  "fails, so nothing is written: the version of a is 1, not 2.",
			`version("a") != "2"`: "succeeds: the version of a is 1, not 2.",
			`version("a") != "1"`: "fails, so nothing is written: the version of a is 1.",
			`mod("a") > "2"`:      "succeeds: the mod revision of a is 4, which is greater than 2.",
			`create("a") < "2"`:   "fails, so nothing is written: the create revision of a is 4, not less than 2.",
			`create("b") = "0"`:   "succeeds: b doesn’t exist, so its create revision is 0.",
			`value("b") = "1"`:    "fails, so nothing is written: b doesn’t exist, so it has no value to compare.",
			`value("a") > "10"`:   "succeeds: the value of a is 9, which is greater than 10 (values are compared byte by byte).",
		} {
			// Only the first of these goes through the log.
			for _, branch := range []string{"put c 1", "get c"} {
				l.make(fmt.Sprintf("Ann type txn --compare '%s' --then '%s'", compare, branch))
				if step := fmt.Sprint(l.Story[len(l.Story)-1].Notes); strings.Count(step, "The compare "+want) != 1 {
					l.Errorf("%s, then %s: got %s, want %q", compare, branch, step, want)
				}
			}
		}

		l.make("Ann type put k v --lease=$(lease grant 60 | cut -d' ' -f2)", "Ann type put k w --ignore-lease")
		l.checkSays("The key k is now attached to lease")
		l.checkOmits("detached")
		l.make("Ann type put k x")
		l.checkSays("the key k is detached from lease")
	})
}

func TestDifferentValuesLookDifferent(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type put u https://example.org/releases/v1", `Ann type put p 'C:\new'`)
		l.make(`Ann type txn --compare 'value("u") = "https://example.org/releases/v2"' --then 'get u'`)
		l.make(`Ann type txn --compare 'value("p") = "C:\new"' --then 'get p'`)
		l.checkSays("the value of u is …leases/v1, not …leases/v2", `the value of p is "C:\\new", not "C:\new"`)
	})
}

// S2 keeps hearing from S1 until S1 steps down.
func TestSentencesAreNotMergedAheadOfTheirCause(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdOpen, "castaway 1\nmembers 4\nat 0s timeout S1\nat 1s partition S1 S2 | S3 S4\nrun 4s\n")
		l.goTo(int64(4 * unit.Second))
		l.checkSays("S3 and S4 time out", "S1 steps down")
		l.checkOmits("S2, S3, and S4 time out")
	})
}

func TestUsersTextAppearsAsTyped(t *testing.T) {
	withLab(t, func(l *lab) {
		shown := func(text string) string {
			l.do(protocol.CmdExample, "3")
			l.make(fmt.Sprintf("client Ann@S1 put %s %[1]s", kv.Quote(text)), "client Ann@S1 get "+kv.Quote(text))
			pair := l.Cluster.Members[0].Pair
			entry := l.Members[0].Log[1]
			return fmt.Sprint(l.transcript(), *pair, entry.Label, entry.ShortLabel, l.Cards, l.Requests, l.Store.Figures)
		}

		for _, text := range []string{"👩\u200d💻", "می\u200cروم", `C:\temp`} {
			got := shown(text)
			if !strings.Contains(got, "Ann read "+text+" = "+text) {
				l.Errorf("%s is missing from %s", text, got)
			}
			if strings.Contains(strings.ReplaceAll(got, text, ""), `\`) {
				l.Errorf("%s is escaped in %s", text, got)
			}
		}
		for _, control := range []string{"\x1b", "\u202e", "\r"} {
			if got := shown("a" + control + "b"); strings.Contains(got, control) {
				l.Errorf("%q is not escaped in %q", control, got)
			}
		}
	})
}

func TestElectionShowsItsMajority(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, setup := range [][]string{nil, {"link latency 1ms..20ms"}, {"on etcd"}} {
			hasMajority := func(f protocol.Frame) bool {
				return slices.ContainsFunc(f.Cluster.Members, func(m raftplay.Member) bool {
					return m.Tally != nil && m.Tally.Text == "3 of 5 votes" && m.Tally.Count == m.Tally.Quorum
				})
			}
			if !slices.ContainsFunc(stopCase{setup: setup, moves: []string{"crash S1"}}.begin(l), hasMajority) {
				l.Errorf("after %q, no stop shows the votes of the winner", setup)
			}
		}
	})
}

func TestViolationBeforeTheVisit(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("off Quorum")
		l.checkSays("That violates Committed Is Durable", "empty entry", "= S1 leads")
		l.make("Ann type put lunch pizza")
		l.checkSays("= Committed Is Durable is violated")
	})
}

func TestFlapIsExplained(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("flap 100ms S1 | S2 S3 S4 S5")
		l.checkSays("Each outage lasts 100ms, and the election timeout is 150ms to 300ms.", "has 1 of 5 voters on its side")
	})
}

func TestRevisionsAreNamed(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type del a", "Ann type put a 1", "Ann type put a 1", "Ann type del a")
		l.checkSays("stays at revision 1", "now at revision 2", "now at revision 3", "now at revision 4")
	})
}

// Whenever a follower returns, the switch PreVote decides whether it deposes the leader.
func TestReturningFollower(t *testing.T) {
	withLab(t, func(l *lab) {
		for offset := range depth.Count(5, 51) {
			l.do(protocol.CmdExample, "5")
			l.must(commandOf("isolate S2"))
			l.goTo(2500*int64(unit.Millisecond) + int64(offset)*int64(4*unit.Millisecond))
			l.make("heal", "wait 1s")
			l.checkOmits("steps down")

			l.make("off pre-vote")
			l.checkSays("S1 learns of term", "steps down")
		}
	})
}

// A response takes a while to reach its client, and its member can crash or restart in the meantime.
func TestResponsesOutliveTheStateOfTheirMember(t *testing.T) {
	const read = "at 1s client Ann@S1 get lunch --consistency=s"
	withLab(t, func(l *lab) {
		l.openAt(1020, read, "at 1.007s crash S1")
		l.checkSays("S1’s response was already on its way.", "S1 tells Ann")
		l.openAt(1020, read, "at 1.007s crash S2")
		l.checkOmits("on its way")

		l.openAt(1020, "at 0.99s crash S1", read, "at 1.007s restart S1")
		l.checkSays("S1 starts as a follower", "S1 was down, so Ann couldn’t connect.")
	})
}

func TestRestartDoesNotCommitAgain(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "1")
		l.make("Ann type put lunch pizza", "crash S1", "restart S1", "wait 1s")
		l.checkSays("wins term 2")
		l.checkOmits("also commits pizza")
	})
}

func TestElectionIsNotCalledALock(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("pause S2", "Ann type elect cook me", "resume S2")
		l.checkSays("S2 hears that the key under cook/ is committed.")
	})
}

func TestClientQueuesBehindItself(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type lock oven", "Ann type lock oven")
		l.checkSays("Ann holds the lock", "Ann already has a key from revision 2, so the new one waits behind it.")
		l.checkOmits("Ann waits")
	})
}

func TestStoppingACommandIsNoFailure(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("crash S2 S3 S4", "Ann type put a 1", "Ann stop 0")
		l.checkSays("Ann stops waiting for S1 and can’t tell")

		l.do(protocol.CmdExample, "3")
		l.make("Ann type lock oven --ttl 3", "pause S1", "wait 1s", "Ann stop 1")
		l.checkOmits("fails to renew")
		l.do(protocol.CmdExample, "3")
		l.make("Ann type lock oven --ttl 3", "pause S1", "wait 1s", "crash S1")
		l.checkSays("Ann fails to renew the lease at S1.")

		l.do(protocol.CmdExample, "5")
		l.make("crash S2 S3 S4", "Ann type put a 1", "crash S1")
		l.checkSays("Ann loses the connection to S1")
	})
}

func TestHealthChecksDoNotHideOtherRequests(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type endpoint health --cluster; lease grant 3")
		l.checkSays("count as healthy", "Ann gets a lease with a TTL of 3 s.")
	})
}

func TestHeadlineOfALeaderThatIsCutOff(t *testing.T) {
	withLab(t, func(l *lab) {
		l.must(commandOf("isolate S1"))
		l.checkSays("= S1 leads but has no quorum behind it.")

		l.do(protocol.CmdExample, "5")
		l.must(commandOf("isolate S2"))
		l.checkOmits("has no quorum behind it")
	})
}

func TestTooltipsShowTextAsTyped(t *testing.T) {
	for value, want := range map[string]string{
		"👩\u200d💻":   "\"👩\u200d💻\"",
		`a\u200d`:    `"a\\u200d"`,
		"a\u202eb\n": `"a\u202eb\n"`,
	} {
		withLab(t, func(l *lab) {
			l.make("client Ann@S1 put k " + kv.Quote(value))
			if got := l.Members[0].Log[1].Detail; got != "put k "+want {
				l.Errorf("the tooltip for %q is %q", value, got)
			}
		})
	}
}
