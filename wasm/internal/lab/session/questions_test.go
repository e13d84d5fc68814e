package session

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// evidence has, for each question, what the story must say in this order to support the answer. The expectations in
// the question's file check the run itself.
var evidence = map[string][]string{
	"failover":     {"OK", "times out and wins term 2", "| pizza"},
	"split-vote":   {"ask for votes in term 2", "voted for S2 in term 2", "wins term 3"},
	"refused-vote": {"S3 asks for votes", "won’t vote for S3: their own logs are longer", "wins term"},
	"split-brain":  {"doesn’t step down", "wins term 2", "Only 2 of 5", "S3 acknowledges", "and steps down"},
	"returning":    {"each new attempt raises the term", "and steps down"},
	"odd":          {"pizza as soon as 3 of 4 have it", "2 of 4 voters on its side. That’s not a quorum", "Ann gives up waiting"},
	"forward":      {"Ann writes pizza (21 ms)", "Bob writes tacos (31 ms)", "S3 forwards"},
	"mid-write":    {"can’t tell whether pizza will take effect", "wins term 2", "| pizza"},
	"stale-data":   {"sushi as soon as 3 of 5 have it", "| pizza", "a stale read", "Bob gives up waiting"},
	"no-quorum":    {"| pizza", "not a quorum", "Ann gives up waiting", "Bob gives up waiting"},
	"slow-fsync":   {"Ann writes pizza (21 ms)", "Ann writes sushi (222 ms)", "202 ms waiting for S2’s fsync"},
	"snapshot":     {"Restart S5", "snapshot"},
	"revisions":    {`"Revision" : 5`, `"CreateRevision" : 3`, `"ModRevision" : 4`, `"Version" : 2`},
	"compacted":    {"compacted revision 4", "| fast", "required revision has been compacted"},
	"watch":        {"| pizza", "| sushi", "| tacos", "Wake Bob up"},
	"lease":        {"TTL of 10 s", "Wait 7 s", "wait 5 s", "extends all leases", "| pizza"},
	"race":         {"SUCCESS", "FAILURE", "the mod revision of lunch is 3, not 2"},
	"create":       {"SUCCESS", "FAILURE"},
	"timed-out":    {"deadline exceeded", "S1 acknowledges", "can’t tell whether pizza will take effect", "| pizza"},
	"lost-lock":    {"Ann holds the lock", "Ann’s lease expires", "Bob holds the lock", "doesn’t know it"},
}

// ask opens a question before its first move.
func (l *lab) ask(name string) { l.do(protocol.CmdOpen, examples.Questions()[name]) }

func TestQuestions(t *testing.T) {
	questions := examples.Questions()
	all := ""
	for _, name := range slices.Sorted(maps.Keys(questions)) {
		t.Run(name, func(t *testing.T) {
			withLab(t, func(l *lab) {
				l.ask(name)
				for l.Beat.Kind != protocol.BeatIdle {
					l.checkOmits("Answer:")
					l.play(1)
				}
				all += fmt.Sprintf("# %s\n%s\n", l.Setup.Question, l.transcript())

				if len(evidence[name]) == 0 {
					l.Error("the test has no evidence for this question")
				}
				l.checkSays(evidence[name]...)
				l.checkSays("Answer:")
				l.checkSentences(claimCounts{})
				l.checkExpectations(questions[name])

				l.ask(name)
				l.checkAllStops()
			})
		})
	}
	golden.Check(t, "testdata/questions.txt", all)
}

// checkExpectations checks that castaway run would pass a scenario, and that this has expectations.
func (l *lab) checkExpectations(text string) {
	l.Helper()
	sc, err := scenario.Parse(text)
	if err != nil {
		l.Fatal(err)
	}
	result, err := scenario.Run(sc, scenario.Options{})
	if err != nil || !result.OK() || len(result.Expectations) == 0 {
		l.Errorf("the scenario gives %v\n%v", err, result)
	}
}

// completeQuestion plays a question, and returns the file that it should have. That file contains the requests that the
// typed commands send, and its answer comes at the end of the run, as soon as the cluster is at rest. So does
// its proof, unless that was earlier.
func (l *lab) completeQuestion(text string) string {
	l.Helper()
	written := l.draftOf(text)
	answer, ok := written.Answer()
	if !ok {
		l.Fatalf("no `say` line ends with # %s in\n%s", scenario.AnswerComment, text)
	}

	moves := written.Without(func(st scenario.Statement) bool { return st.IsFromShell() || st.IsAnswer() || st.IsProof() })
	moves.Length = moves.LastTime()
	l.must(protocol.Command{Kind: protocol.CmdOpen, Text: moves.String(), Time: second})
	l.play(1000)

	played := l.draftOf(l.run.Text())
	played.Length = unit.Time(l.Time)
	if proof, ok := written.Proof(); ok {
		played = played.With(scenario.CaptionAt(min(proof.At, played.Length), proof.Caption).WithComment(proof.Comment))
	}
	return played.With(scenario.CaptionAt(played.Length, answer.Caption).WithComment(answer.Comment)).String()
}

func (l *lab) draftOf(text string) scenario.Draft {
	l.Helper()
	sc, err := scenario.Parse(text)
	if err != nil {
		l.Fatal(err)
	}
	return sc.Draft()
}

// With -update, this test completes a new question, as examples/README.md explains.
func TestQuestionFiles(t *testing.T) {
	for name, text := range examples.Questions() {
		withLab(t, func(l *lab) {
			golden.Check(l, "../../../../examples/questions/"+name+".scenario", l.completeQuestion(text))
		})
	}
}

// A question's actions don't have to be moves, and its answer can be in any quotes.
func TestQuestionWithoutMoves(t *testing.T) {
	const answer = "The old one doesn't know that until it wakes up."
	withLab(t, func(l *lab) {
		text := l.completeQuestion(`castaway 1
# What if the leader freezes?
rules paper pre-vote stickiness fast-backtrack forward noop
at 0s timeout S1
at 2.1s pause S1
at 4.1s resume S1
at 50s say "` + answer + `" # answer
run 50s
expect elections 2
`)
		if end := l.draftOf(text).Length; end <= 4100*unit.Millisecond || end > 5*unit.Second {
			l.Errorf("the answer doesn't follow the last action closely:\n%s", text)
		}
		if again := l.completeQuestion(text); again != text {
			l.Errorf("completing the question again turns\n%s\ninto\n%s", text, again)
		}

		l.do(protocol.CmdOpen, text)
		l.play(1000)
		l.checkSays("Pause S1", "S1 resumes", "Answer: "+answer)
		l.checkExpectations(text)
	})
}

// The answer stays only as long as the run is the one that it is about.
func TestAnswerGoesWithItsMoves(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, c := range []struct {
			at    int64
			move  string
			stays bool
		}{
			{0, "restart", true},
			{0, "on etcd", true},
			{0, "off Quorum", false},
			{2 * second, "crash S2", false},
		} {
			l.ask("failover")
			l.play(1000)
			if c.at > 0 {
				l.goTo(c.at)
			}
			l.make(c.move)

			hasAnswer := strings.Contains(l.transcript(), "Answer:")
			if hasAnswer != c.stays || (l.Setup.Question != "") != c.stays || l.Setup.Description != "" {
				l.Errorf("after %q, the question is %q in\n%s", c.move, l.Setup.Question, l.transcript())
			}
			l.do(protocol.CmdUndo, "")
			if l.Setup.Question == "" {
				l.Errorf("undoing %q has not restored the question", c.move)
			}
		}

		l.ask("returning")
		l.play(1000)
		l.make("on etcd")
		l.checkSays("follows S1 in term 1", "Answer:")
		l.checkOmits("and steps down")
	})
}
