package etcdtest

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

// savedChild reads the remains of a real child process: its exit code and status, its records, and its output.
func savedChild(t *testing.T, name string) (left remains) {
	head, output, _ := strings.Cut(readRecording(t, "children/"+name+".txt"), "--- output\n")
	exit, records, _ := strings.Cut(head, "\n")
	code, status, _ := strings.Cut(exit, " ")
	left = remains{Output: output, Status: status}
	left.Code, _ = strconv.Atoi(code)
	for line := range strings.Lines(records) {
		var r record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		left.Records = append(left.Records, r)
	}
	return left
}

func kindsOf(x *result) (kinds []failureKind) {
	for _, f := range x.failures {
		kinds = append(kinds, f.Kind)
	}
	return kinds
}

func TestSavedChildren(t *testing.T) {
	type kinds = []failureKind
	for name, want := range map[string]struct {
		verdict seedtest.Verdict
		ending  ending
		kinds   kinds
		text    string
	}{
		"pass":               {seedtest.Passed, completed, nil, ""},
		"silent":             {seedtest.Failed, completed, kinds{assertion}, "it is wrong"},
		"exit":               {seedtest.Failed, crashed, kinds{crash}, "giving up"},
		"hang":               {seedtest.Failed, hung, kinds{hang}, "did not end within 1m0s"},
		"message-then-panic": {seedtest.Failed, crashed, kinds{assertion, crash}, "not saved\npanic: the disk is on fire"},
		"message-then-stall": {seedtest.Failed, stalled, kinds{assertion}, "not saved\nafterward, the test calls"},
		"around-run":         {seedtest.Failed, completed, kinds{aroundRun}, "an alert was raised"},
		"unreached":          {seedtest.Undecided, unreached, nil, "file exists"},
		"excluded-exit":      {seedtest.Untested, crashed, kinds{crash}, "lost a session"},
		"castaway-panic":     {seedtest.Bug, crashed, kinds{castawayBug}, "Castaway has a bug"},
	} {
		left := savedChild(t, name)
		x := interpret(task{}, left)
		hasFacts := x.stop.Ending == want.ending && slices.Equal(kindsOf(x), want.kinds)
		if x.Verdict != want.verdict || !hasFacts || !strings.Contains(x.formatFailures(), want.text) {
			t.Errorf("%s: got %v, %q, %v:\n%s", name, x.Verdict, x.stop.Ending, kindsOf(x), x.formatFailures())
		}

		// Each data race is a separate failure, however the run ends.
		left.Output = strings.Replace(left.Output, beginMarker, beginMarker+readRecording(t, "races.txt"), 1)
		if name != "unreached" {
			x = interpret(task{}, left)
			races := slices.DeleteFunc(kindsOf(x), func(k failureKind) bool { return k != race })
			if len(races) != 2 || !x.Verdict.IsFailure() {
				t.Errorf("%s with two races: got %v, %v", name, x.Verdict, kindsOf(x))
			}
		}
	}
}

// A failure fails the run no matter what stops it afterwards, and only a run that completes can pass.
func TestNoEndingHidesFailure(t *testing.T) {
	begin := record{Stop: &stop{Ending: running}}
	failures := []record{
		{FailureLine: "    a_test.go:3: it is wrong\n"},
		{FailureLine: "    /a folder/a_test.go:3: it is wrong\n"},
		{HasTestFailed: true},
		{Failure: &failure{Kind: staleToken, Text: "the lock was lost"}},
	}
	passed := savedChild(t, "pass").Records[1].Result

	for _, e := range []ending{running, completed, hung, stuck, stalled, stalledByDead, undecided} {
		for _, left := range []remains{
			{Output: beginMarker + endMarker, Status: "exit status 3", Code: abortStatus},
			{Output: beginMarker, Status: "signal: killed", Code: -1},
			{Output: beginMarker, Status: "signal: killed", Code: -1, IsCutOff: true},
		} {
			end := record{Stop: &stop{Ending: e}, Result: passed}
			left.Records = []record{begin, end}
			mayPass := e == completed && (left.IsCutOff || left.Code == abortStatus)
			if x := interpret(task{}, left); (x.Verdict == seedtest.Passed) != mayPass {
				t.Errorf("%s, %+v: got %v", e, left, x.Verdict)
			}

			for _, f := range failures {
				left.Records = []record{begin, f, end}
				if x := interpret(task{}, left); x.Verdict != seedtest.Failed {
					t.Errorf("%s after %+v: got %v", e, f, x.Verdict)
				}
			}
		}
	}
}

// A seed that ran out of real time counts neither as passed nor, unless other seeds had enough time, as failed.
func TestSeedsInRealTime(t *testing.T) {
	if early, late := unfinishedEnding(59*time.Second), unfinishedEnding(time.Minute); early != stalled || late != hung {
		t.Errorf("after 59 s without faults it is %s, and after 60 s %s", early, late)
	}

	realTime := task{RealTime: time.Minute}
	earlyEnd := savedChild(t, "hang")
	earlyEnd.Records[1].Stop.Ending = stalled
	failedHang := savedChild(t, "hang")
	failedHang.Records = slices.Insert(failedHang.Records, 1, record{FailureLine: "    a_test.go:3: it is wrong\n"})
	peerLists := [3][]*result{
		nil, {interpret(task{}, savedChild(t, "pass"))}, {interpret(realTime, savedChild(t, "pass"))},
	}

	// The verdicts apply if no seed passed, if one passed in virtual time, and if one passed in real time.
	type verdicts = [3]seedtest.Verdict
	const unknown, untested, failed = seedtest.Undecided, seedtest.Untested, seedtest.Failed
	for name, c := range map[string]struct {
		run  *result
		want verdicts
		text string
	}{
		"never started": {
			interruptedResult(task{}, stop{Ending: stalled}), verdicts{unknown, unknown, untested}, "not enough real time",
		},
		"cut off": {
			interpret(realTime, earlyEnd), verdicts{unknown, unknown, untested}, "too early to tell whether it hangs: the test did",
		},
		"hang":                 {interpret(realTime, savedChild(t, "hang")), verdicts{unknown, failed, failed}, "It waits at"},
		"hang in virtual time": {interpret(task{}, savedChild(t, "hang")), verdicts{failed, failed, failed}, "It waits at"},
		"failure, then hang":   {interpret(realTime, failedHang), verdicts{failed, failed, failed}, "it is wrong"},
		"failure, then stall": {
			interpret(realTime, savedChild(t, "message-then-stall")), verdicts{failed, failed, failed}, "not saved",
		},
	} {
		alone := c.run.Verdict
		for i, passed := range peerLists {
			judged := judgeTogether(append([]*result{c.run}, passed...), passed)
			if x := judged[0]; x.Verdict != c.want[i] || !strings.Contains(x.formatFailures(), c.text) {
				t.Errorf("%s, with peers %d: got %v, want %v:\n%s", name, i, x.Verdict, c.want[i], x.formatFailures())
			}
			if c.run.Verdict != alone || (passed != nil && judged[1].Verdict != seedtest.Passed) {
				t.Errorf("%s, with peers %d: another result has changed", name, i)
			}
		}
	}
}
