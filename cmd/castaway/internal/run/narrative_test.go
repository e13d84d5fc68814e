package run

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func TestMain(m *testing.M) {
	play.SuggestsReport = false
	os.Exit(m.Run())
}

// Each file in testdata/output is what castaway run prints for a scenario.
func TestOutput(t *testing.T) {
	const stale = "castaway 1\nat 1s client you@S1 put x old\nat 2s isolate S3\nat 3s client you@S1 put x new\n" +
		"at 4s client you@S3 get x --consistency=s\nrun 5s\n"
	example := func(name string) string { text, _ := examples.Find(name); return text }

	for name, text := range map[string]string{
		"pass":               example("cas-counter"),
		"stale-read":         stale + "expect value x old\nexpect leader\n",
		"expected-violation": example("commit-old-term"),
		"not-linearizable":   withoutExpectations(example("local-leader-read")),
		"former-lock-holder": example("paused-lock-holder"),
		"undecided":          withoutExpectations(example("undecided")),
		"excused":            withoutExpectations(example("lying-fsync")),
		"stalled-follower": "castaway 1\nrule follower-commit 0\nat 0s timeout S1\nat 100ms client you put x 1\n" +
			"at 1s settle 2s\nrun 4s\n",
		"large-values": "castaway 1\nclient A register r writes 100% value-size 512KiB requests 3 endpoint S1\n" +
			"at 0s timeout S1\nat 100ms isolate S1\nrun 3s\n",
	} {
		_, output := commandRunner(t, "run", "-")([]byte(text))
		golden.Check(t, "testdata/output/"+name+".txt", output)
	}
}

// However long a run is, its output is short and includes the operations of a violation.
func TestOutputOfLongRun(t *testing.T) {
	const start = "castaway 1\nbug local-leader-read\nrules paper noop\ntiming election 100s heartbeat 50ms\n" +
		"client A B manual\nat 1ms timeout S1\nat 25ms client A@S1 put x old\n"
	const staleRead = "at 2s isolate S1\nat 2.1s timeout S2\nat 2.2s client A@S2 put x new\nat 2.3s client B@S1 get x\n"
	text := start + strings.Repeat("at 1s transfer S1\n", 500) + staleRead + strings.Repeat("at 3s heal\n", 500) +
		"run 4s\n"
	for n := range 50 {
		text += fmt.Sprintf("expect count member-crashed %d\nexpect count member-crashed 0..%d\n", n, n+1)
	}

	_, output := commandRunner(t, "run", "-")([]byte(text))
	if strings.Count(output, "\n") > 150 || !strings.Contains(output, "get x → x=old") {
		t.Error(output)
	}
	_, output = commandRunner(t, "run", "--seeds", "2", "-")([]byte(start + strings.Repeat("at 1s transfer S1\n", 500) + "run 2s"))
	if strings.Count(output, "\n") > 60 || !strings.Contains(output, "481 more") {
		t.Error(output)
	}
}

func withoutExpectations(text string) string {
	return regexp.MustCompile(`(?m)^expect .*\n`).ReplaceAllString(text, "")
}

// The rules of the output hold for every example, whether it passes or fails.
func TestOutputOfAllExamples(t *testing.T) {
	run := commandRunner(t, "run", "-")
	statuses := map[int]int{}
	for _, name := range examples.Names() {
		text, _ := examples.Find(name)
		// Without its expectations, the scenario of a bug fails.
		for _, text := range []string{text, withoutExpectations(text)} {
			_, r := runScenario(t, text)
			status, output := run([]byte(text))
			statuses[status]++
			if problem := checkOutput(r, status, output); problem != "" {
				t.Errorf("%s: %s:\n%s", name, problem, output)
			}
		}
	}
	if statuses[cli.StatusOK] < 100 || statuses[cli.StatusFailed] < 40 {
		t.Errorf("the numbers of runs by exit status are %v", statuses)
	}
}

var (
	resultLinePattern = regexp.MustCompile(`\n\n(PASS|FAIL|NO VERDICT)  <stdin>.*\nTo watch it.*: castaway play -\n\z`)
	foldedRequests    = regexp.MustCompile(`… (\d+) (refused )?request`)
	shownRequest      = regexp.MustCompile(`(?m)^ +[\d.]+ s  \S+: .* → `)
	shownWatchEvent   = regexp.MustCompile(`(?m)^ +[\d.]+ s  \S+: (watch → |.* is sent again|.* but is lost)`)
)

// checkOutput describes a rule that the output of a run does not follow, or returns "".
func checkOutput(r *scenario.Result, status int, output string) string {
	const maxLines = 135 // the example all-events has nearly a hundred faults
	result := resultLinePattern.FindStringSubmatch(output)
	switch hasPassed := status == cli.StatusOK; {
	case result == nil:
		return "the result and the next step are not last"
	case hasPassed != r.OK() || hasPassed != (result[1] == "PASS"):
		return fmt.Sprintf("the result contradicts the exit status %d", status)
	case hasPassed && strings.Contains(output, "\nFAIL"):
		return "a pass has a failed check"
	case !hasPassed && r.Checks().Deciding().Conclusion() == "":
		return "a failure has no reason"
	case r.World.Violation() != nil && strings.Count(output, r.World.Violation().Detail) != 1:
		return "the reason of the violation is not given exactly once"
	case strings.Count(output, "\n") > maxLines:
		return "the output is too long"
	}

	ended := 0
	for i := range r.World.Record().NumOps() {
		if r.World.Record().Op(i).Ended {
			ended++
		}
	}
	mentioned := 0
	for line := range strings.Lines(output) {
		if match := foldedRequests.FindStringSubmatch(line); match != nil {
			n, _ := strconv.Atoi(match[1])
			mentioned += n
		} else if shownRequest.MatchString(line) && !shownWatchEvent.MatchString(line) {
			mentioned++
		}
	}
	if mentioned != ended {
		return fmt.Sprintf("%d requests are shown or counted, but %d have ended", mentioned, ended)
	}
	return ""
}
