package search

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// savedChild reads the remains of a real child process: its exit code and status, its records, and its output.
func savedChild(t *testing.T, name string) (left childOutput) {
	head, output, _ := strings.Cut(readRecording(t, "children/"+name+".txt"), "--- output\n")
	exit, records, _ := strings.Cut(head, "\n")
	code, status, _ := strings.Cut(exit, " ")
	left = childOutput{Output: output, Status: status}
	left.Code, _ = strconv.Atoi(code)
	for line := range strings.Lines(records) {
		var r wire.Record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		left.Records = append(left.Records, r)
	}
	return left
}

func kindsOf(x *Run) (kinds []wire.FailureKind) {
	for _, f := range x.failures {
		kinds = append(kinds, f.Kind)
	}
	return kinds
}

func TestSavedChildren(t *testing.T) {
	type kinds = []wire.FailureKind
	for name, want := range map[string]struct {
		verdict seedtest.Verdict
		ending  wire.Ending
		kinds   kinds
		text    string
	}{
		"pass":               {seedtest.Passed, wire.Completed, nil, ""},
		"silent":             {seedtest.Failed, wire.Completed, kinds{wire.Assertion}, "it is wrong"},
		"exit":               {seedtest.Failed, wire.Crashed, kinds{wire.Crash}, "giving up"},
		"hang":               {seedtest.Failed, wire.Hung, kinds{wire.Hang}, "did not end within 1m0s"},
		"message-then-panic": {seedtest.Failed, wire.Crashed, kinds{wire.Assertion, wire.Crash}, "not saved\npanic: the disk is on fire"},
		"message-then-stall": {seedtest.Failed, wire.Stalled, kinds{wire.Assertion}, "not saved\nafterward, the test calls"},
		"around-run":         {seedtest.Failed, wire.Completed, kinds{wire.AroundRun}, "an alert was raised"},
		"unreached":          {seedtest.Undecided, wire.Unreached, nil, "file exists"},
		"excluded-exit":      {seedtest.Untested, wire.Crashed, kinds{wire.Crash}, "lost a session"},
		"castaway-panic":     {seedtest.Bug, wire.Crashed, kinds{wire.CastawayBug}, "Castaway has a bug"},
	} {
		left := savedChild(t, name)
		x := interpret(wire.Task{}, left)
		hasFacts := x.stop.Ending == want.ending && slices.Equal(kindsOf(x), want.kinds)
		if x.Verdict != want.verdict || !hasFacts || !strings.Contains(x.formatFailures(), want.text) {
			t.Errorf("%s: got %v, %q, %v:\n%s", name, x.Verdict, x.stop.Ending, kindsOf(x), x.formatFailures())
		}

		// Each data race is a separate failure, however the run ends.
		left.Output = strings.Replace(left.Output, wire.BeginMarker, wire.BeginMarker+readRecording(t, "races.txt"), 1)
		if name != "unreached" {
			x = interpret(wire.Task{}, left)
			races := slices.DeleteFunc(kindsOf(x), func(k wire.FailureKind) bool { return k != wire.Race })
			if len(races) != 2 || !x.Verdict.IsFailure() {
				t.Errorf("%s with two races: got %v, %v", name, x.Verdict, kindsOf(x))
			}
		}
	}
}

// A failure fails the run no matter what stops it afterwards, and only a run that completes can pass.
func TestNoEndingHidesFailure(t *testing.T) {
	begin := wire.Record{Stop: &wire.Stop{Ending: wire.Running}}
	failures := []wire.Record{
		{FailureLine: "    a_test.go:3: it is wrong\n"},
		{FailureLine: "    /a folder/a_test.go:3: it is wrong\n"},
		{HasTestFailed: true},
		{Failure: &wire.Failure{Kind: wire.StaleToken, Text: "the lock was lost"}},
	}
	passed := savedChild(t, "pass").Records[1].Result

	for _, e := range []wire.Ending{wire.Running, wire.Completed, wire.Hung, wire.Stuck, wire.Stalled, wire.StalledByDead, wire.Undecided} {
		for _, left := range []childOutput{
			{Output: wire.BeginMarker + wire.EndMarker, Status: "exit status 3", Code: wire.AbortStatus},
			{Output: wire.BeginMarker, Status: "signal: killed", Code: -1},
			{Output: wire.BeginMarker, Status: "signal: killed", Code: -1, IsCutOff: true},
		} {
			end := wire.Record{Stop: &wire.Stop{Ending: e}, Result: passed}
			left.Records = []wire.Record{begin, end}
			mayPass := e == wire.Completed && (left.IsCutOff || left.Code == wire.AbortStatus)
			if x := interpret(wire.Task{}, left); (x.Verdict == seedtest.Passed) != mayPass {
				t.Errorf("%s, %+v: got %v", e, left, x.Verdict)
			}

			for _, f := range failures {
				left.Records = []wire.Record{begin, f, end}
				if x := interpret(wire.Task{}, left); x.Verdict != seedtest.Failed {
					t.Errorf("%s after %+v: got %v", e, f, x.Verdict)
				}
			}
		}
	}
}

// A seed that ran out of real time counts neither as passed nor, unless other seeds had enough time, as failed.
func TestSeedsInRealTime(t *testing.T) {
	realTime := wire.Task{RealTime: time.Minute}
	earlyEnd := savedChild(t, "hang")
	earlyEnd.Records[1].Stop.Ending = wire.Stalled
	failedHang := savedChild(t, "hang")
	failedHang.Records = slices.Insert(failedHang.Records, 1, wire.Record{FailureLine: "    a_test.go:3: it is wrong\n"})
	peerLists := [3][]*Run{
		nil, {interpret(wire.Task{}, savedChild(t, "pass"))}, {interpret(realTime, savedChild(t, "pass"))},
	}

	// The verdicts apply if no seed passed, if one passed in virtual time, and if one passed in real time.
	type verdicts = [3]seedtest.Verdict
	const unknown, failed = seedtest.Undecided, seedtest.Failed
	for name, c := range map[string]struct {
		run  *Run
		want verdicts
		text string
	}{
		"never started": {
			InterruptedResult(wire.Task{}, wire.Stop{Ending: wire.Stalled}), verdicts{unknown, unknown, unknown}, "not enough real time",
		},
		"cut off": {
			interpret(realTime, earlyEnd), verdicts{unknown, unknown, unknown}, "too early to tell whether it hangs: the test did",
		},
		"hang":                 {interpret(realTime, savedChild(t, "hang")), verdicts{unknown, failed, failed}, "It waits at"},
		"hang in virtual time": {interpret(wire.Task{}, savedChild(t, "hang")), verdicts{failed, failed, failed}, "It waits at"},
		"failure, then hang":   {interpret(realTime, failedHang), verdicts{failed, failed, failed}, "it is wrong"},
		"failure, then stall": {
			interpret(realTime, savedChild(t, "message-then-stall")), verdicts{failed, failed, failed}, "not saved",
		},
	} {
		alone := c.run.Verdict
		for i, passed := range peerLists {
			judged := judgeTogether(append([]*Run{c.run}, passed...), passed != nil)
			if x := judged[0]; x.Verdict != c.want[i] || !strings.Contains(x.formatFailures(), c.text) {
				t.Errorf("%s, with peers %d: got %v, want %v:\n%s", name, i, x.Verdict, c.want[i], x.formatFailures())
			}
			if c.run.Verdict != alone || (passed != nil && judged[1].Verdict != seedtest.Passed) {
				t.Errorf("%s, with peers %d: another result has changed", name, i)
			}
		}
	}
}
