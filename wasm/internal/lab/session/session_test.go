package session

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

func TestBadInputLeavesTheRun(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type lock m")
		want := l.Hash + l.transcript()
		for problem, c := range map[string]protocol.Command{
			"castaway 1":        {Kind: protocol.CmdOpen, Text: "hello"},
			"members":           {Kind: protocol.CmdEdit, Text: "castaway 1\nmembrs 3\nrun 1s\n"},
			"link":              {Kind: protocol.CmdOpenLink, Text: "#s=2.AAAA"},
			"no attack":         {Kind: protocol.CmdExample, Text: "../doc"},
			"unknown bug":       {Kind: protocol.CmdSetBug, Text: "egg\nseed 4"},
			"no rule":           {Kind: protocol.CmdSetRule, Text: "egg"},
			"unknown command":   {Kind: "egg"},
			"nothing to redo":   {Kind: protocol.CmdRedo},
			"S9":                commandOf("crash S9"),
			"control character": commandOf("heal\nseed 4"),
			"is not an action":  commandOf("Ann shout a"),
			"64 KiB":            commandOf("Ann type " + strings.Repeat("x", 1<<17)),
		} {
			if p := l.try(c).Problem; p == nil || !strings.Contains(p.Text, problem) {
				l.Errorf("%s gives %+v, want %q", c.Kind, p, problem)
			}
			l.checkRun(problem, want)
		}
	})
}

// Each of these ends, or lets time go on, in a link too.
func TestHostileCommands(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, command := range []string{
			"while true; do :; done", "while true; do sleep 0; done", "while true; do echo $RANDOM{1..99}; done",
			"while true; do put a 1; done", "while true; do lock a & done", "watch a -- etcdctl put a 1 & put a 1",
			"x=a; while true; do x=$x$x; put a $x; done", "sleep 99999999h", "lease keep-alive $(lease grant 1 | cut -d' ' -f2)",
			"put '' ''; get b a; watch b a; lease grant -1; put a $'\\xff\\n'", "get a --command-timeout=1ns", "cat", "if",
			"for i in {1..40}; do member add x & done", "watch -i\nwatch a\nprogress", "get a --endpoints=s99",
			strings.Repeat("for i in {1..4000}; do :; done\n", 2000), strings.Repeat("for i in {1..4000}; do sleep 0; done\n", 1500),
		} {
			l.do(protocol.CmdExample, "3")
			l.must(commandOf("Ann type " + command))
			l.goTo(3 * second / 2)
			l.must(commandOf("Ann stop 0"))
			l.must(commandOf("Bob type put b 1"))
			l.goTo(2 * second)
			want := l.Hash + l.transcript()
			l.do(protocol.CmdOpen, l.scenario().String())
			l.goTo(2 * second)
			l.checkRun(command, want)
		}
	})
}

// The statements of a scenario decide what happens, whatever its comments say.
func TestEditedRequestWins(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type put lunch pizza")
		edited := strings.Replace(l.scenario().String(), "pizza #", "soup #", 1)
		if notice := l.do(protocol.CmdEdit, edited).Notice; notice == "" || l.Cluster.Members[0].Pair.Value != "soup" {
			l.Errorf("the notice is %q, and the run\n%s", notice, l.transcript())
		}
		l.do(protocol.CmdUndo, "")
		if l.Cluster.Members[0].Pair.Value != "pizza" {
			l.Errorf("after Undo:\n%s", l.transcript())
		}
	})
}

func TestMovesInThePast(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type x=1; watch a", "Ann type x=2", "crash S2")
		l.goTo(l.Story[1].Time - 1)
		before := l.Hash + l.transcript()
		l.make("Ann type put a $x")
		if got := l.transcript(); strings.Contains(got, "Crash") || !strings.Contains(got, "watch receives a = 1") {
			l.Errorf("the shell is not as it was:\n%s", got)
		}
		l.do(protocol.CmdUndo, "")
		l.checkRun("Undo", before)
	})
}

// A visit also makes sense with another seed, and has no expectations that the visitor has not written.
func TestMovesAreGeneral(t *testing.T) {
	withLab(t, func(l *lab) {
		l.must(protocol.Command{Kind: protocol.CmdOpen, Text: "castaway 1\nat 0s timeout S2\nat 3s heal\nrun 4s\nexpect elections 1\n", Time: second})
		l.must(commandOf("crash S2"))
		l.must(commandOf("restart S2"))
		text := l.scenario().String()
		if !regexp.MustCompile("crash leader # move\n.* restart # move\nat 3s heal\nrun 4s\n$").MatchString(text) {
			l.Error(text)
		}
	})
}

func TestExperiment(t *testing.T) {
	withLab(t, func(l *lab) {
		check := func(wantEnd string) {
			l.Helper()
			if got := l.do(protocol.CmdExperiment, "").Text; !strings.HasSuffix(got, wantEnd) {
				l.Errorf("the experiment is\n%swant it to end with\n%s", got, wantEnd)
			}
		}

		l.make("crash S1")
		check("at 1.01s crash leader # move\nrun 3s\n")

		l.do(protocol.CmdOpen, "castaway 1\nrun 1500ms\nexpect elections 1\nexpect verdict linearizable\n")
		check("run 1.5s\nexpect verdict linearizable\n")

		// The page recognizes its ready questions by their text.
		for _, name := range []string{"timeouts", "regions", "pre-vote", "contention", "slow-disk"} {
			text := examples.All()[name]
			l.do(protocol.CmdOpen, text)
			if got := l.do(protocol.CmdExperiment, "").Text; got != text {
				l.Errorf("%s has become\n%s", name, got)
			}
		}
	})
}

func TestDropAMessageThatHasArrived(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type put lunch pizza")
		history := l.run.Recorder().History()
		m := history[slices.IndexFunc(history, func(m raftplay.Message) bool { return m.Label == "OK" })]
		details := l.must(protocol.Command{Kind: protocol.CmdInspect, ID: m.ID, Time: m.Sent}).Message
		drop := commandOf("drop " + details.Name)
		drop.Time = m.Sent
		l.must(drop)
		l.play(100)
		if details.Kind != "PutResponse" || l.Offers[0].Label != "Wait 5 s: Ann times out" || l.Cluster.Members[4].Pair.Value != "pizza" {
			l.Errorf("%+v, %+v\n%s", details, l.Offers, l.transcript())
		}
		if history := l.do(protocol.CmdExport, "").Text; !strings.Contains(history, "pizza") {
			l.Errorf("the history is %s", history)
		}
	})
}

func TestWorkIsBounded(t *testing.T) {
	withLab(t, func(l *lab) {
		l.must(protocol.Command{Kind: protocol.CmdOpen, Text: hostileTexts[0], Time: 1})
		f := l.Do(protocol.Command{Kind: protocol.CmdSeek, Time: 3600 * second})
		if steps := l.run.World().Steps(); !f.Result.IsPending || steps > 5000 {
			l.Errorf("one command has made %d steps", steps)
		}
	})
}

func TestPanic(t *testing.T) {
	withLab(t, func(l *lab) {
		l.then(func() error { panic("oops") })
		if r := l.DoAndRecover(protocol.Command{Kind: protocol.CmdContinue}).Result; !r.Panicked || r.Link == "" {
			l.Errorf("%+v", r)
		}
		l.do(protocol.CmdExample, "3")
	})
}

func TestUndoOfAnEdit(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("Ann type watch a", "Ann type put a 1")
		want := l.Hash + l.transcript()
		l.do(protocol.CmdEdit, "castaway 1\nrun 1s\n")
		l.do(protocol.CmdUndo, "")
		l.checkRun("Undo", want)
	})
}

func TestSharedRunIncludesItsViolation(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdOpen, "castaway 1\nrules paper\nrule up-to-date true\nat 0s timeout S1\nrun 100ms\n")
		l.goTo(second)
		l.make("isolate S3", "Ann type put a 1", "isolate S1", "heal S2 | S3")
		if l.Verdict.Cause == nil || int64(l.scenario().Length()) < l.Verdict.Cause.Time {
			l.Errorf("the violation is %+v, in\n%s", l.Verdict.Cause, l.scenario())
		}
	})
}

func TestHeadlineNoticesALostQuorum(t *testing.T) {
	for _, moves := range [][]string{
		{"bridge S3", "crash S3"},
		{"crash S5", "partition S1 S2 > S3 S4"},
	} {
		withLab(t, func(l *lab) {
			l.do(protocol.CmdExample, "5")
			l.make(moves...)
			if want := "No quorum: only 2 of 5 members can work together."; l.Headline.Text != want {
				l.Errorf("after %q, the headline is %q, want %q", moves, l.Headline.Text, want)
			}
		})
	}
}

func TestTypographicWordPreventsAVerdict(t *testing.T) {
	withLab(t, func(l *lab) {
		const text = "castaway 1\nat 1s client you put a 1\nat 2s client you del a –prefix\nrun 3s\nexpect absent a\n"
		l.do(protocol.CmdOpen, text)
		l.goTo(3 * second)
		if v := l.Verdict; v.Result != protocol.ResultUndecided || !strings.Contains(v.Reason, "the long dash") {
			l.Errorf("the verdict is %s: %s", v.Result, v.Reason)
		}
		if got := l.do(protocol.CmdExperiment, "").Text; got != text {
			l.Errorf("many runs would use\n%s", got)
		}
	})
}

func TestRulesKnowTheirAttack(t *testing.T) {
	withLab(t, func(l *lab) {
		check := func(when string, want ...string) {
			l.Helper()
			var attacked []string
			for _, rule := range l.Setup.Rules {
				if rule.IsAttacked {
					attacked = append(attacked, rule.Name)
				}
			}
			if !slices.Equal(attacked, want) {
				l.Errorf("%s, the attacked rules are %q, want %q", when, attacked, want)
			}
		}

		l.make("off Quorum")
		check("without moves")
		for _, rule := range l.Setup.Rules {
			l.do(protocol.CmdExample, rule.Name)
			check("in the attack", rule.Name)
			l.do(protocol.CmdOpen, l.do(protocol.CmdScenario, "").Text)
			check("in the saved attack", rule.Name)
			l.make("on " + rule.Name)
			check("with the rule on")
		}
	})
}
