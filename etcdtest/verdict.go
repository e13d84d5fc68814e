package etcdtest

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

// facts are what decides the verdict of a run. Nothing that happens later in a run can hide an earlier
// failure.
type facts struct {
	// failures are in the order in which they were noticed. Those that Accept excuses are in accepted instead.
	failures, accepted []failure
	stop               stop
	// checked is the result of the cluster's own checks, which are made when the test ends.
	checked seedtest.Outcome
	// imitation describes how far the simulated crashes might have affected the run.
	imitation imitation
	// deadMutexWait has the lines that wait for a mutex of a crashed process, or is "".
	deadMutexWait string
	isSchedule    bool
	isInRealTime  bool
}

// peers is what the other seeds show about a seed that ran out of real time. The zero value is for a run on its own.
type peers struct {
	// areComplete is set once no more seeds will be run in real time.
	areComplete bool
	// hasPassed is set if any seed passed, and hasPassedInRealTime if one did so in real time.
	hasPassed, hasPassedInRealTime bool
}

// failure is one thing that went wrong in a run.
type failure struct {
	Kind failureKind
	Text string
	// Place distinguishes the failure from others of its kind, usually by a line of the program. It can be "".
	Place string `json:",omitempty"`
	// FaultID identifies the last fault before the failure, or is "".
	FaultID string `json:",omitempty"`
	// IsDeliberate is set if the program called panic or os.Exit itself.
	IsDeliberate bool `json:",omitempty"`
}

type failureKind string

const (
	// assertion is a call of t.Error, t.Fatal, or t.Fail during the run.
	assertion failureKind = "assertion"
	// aroundRun is a failure of the code around Run or Explore, which every child process executes too.
	aroundRun   failureKind = "around-run"
	staleToken  failureKind = "stale-token"
	race        failureKind = "race"
	crash       failureKind = "crash"
	hang        failureKind = "hang"
	castawayBug failureKind = "bug"
)

// stop is the reason why a run stopped, whether or not it had failed by then.
type stop struct {
	Ending ending
	Text   string `json:",omitempty"`
}

type ending string

const (
	// unreached means that the child ended before it called Run.
	unreached ending = ""
	// running means that the run has begun. If that's the child's last word, its output shows why it stopped.
	running ending = "running"
	// completed means that the test function returned.
	completed ending = "completed"

	// These three are failures as well. A run is hung if it takes too long, and stuck in a busy loop or a deadlock.
	crashed ending = "crashed"
	hung    ending = "hung"
	stuck   ending = "stuck"

	// stalled means that the run needs real time, or more of it.
	stalled ending = "stalled"
	// stalledByDead means that the run waits for a mutex that a crashed Process might have held.
	stalledByDead ending = "stalled-by-dead"
	// cutOff means that the timeout of go test left too little time.
	cutOff ending = "cut-off"
	// undecided covers every other run that can't be followed to its end.
	undecided ending = "undecided"
)

// isInterruption reports whether the rest of the run is unknown, through no fault of the program.
func (e ending) isInterruption() bool {
	return !slices.Contains([]ending{completed, crashed, hung, stuck}, e)
}

const acceptedReason = "the test failed in a way that an Accept option allows"

// verdict judges a run. The reason adds whatever the list of failures doesn't explain.
func (run *facts) verdict(others peers) (v seedtest.Verdict, reason string) {
	hasFailed := len(run.failures) > 0
	isInterrupted := run.stop.Ending.isInterruption()
	interruption := cmp.Or(run.stop.Text, "the run could not be finished")

	switch {
	case run.has(castawayBug):
		return seedtest.Bug, ""
	case hasFailed && run.isSchedule && run.deadMutexWait != "": // a real crash would have reset the mutex
		return seedtest.Undecided, "a goroutine waits at " + run.deadMutexWait +
			" for a mutex that a crashed process holds. Create the mutex inside Process, or unlock it with defer."
	case len(run.failures) == 1 && run.failures[0].IsDeliberate && run.imitation.LostSessions > 0:
		return seedtest.Untested,
			"the program panicked or exited when it lost a session, but the test has turned off lease-outage"
	case run.mightBeSlow() && others.areComplete && !others.hasPassed:
		return seedtest.Undecided, "nothing was tested because no random run finished in time"
	case hasFailed && isInterrupted:
		return seedtest.Failed, "afterward, " + interruption
	case hasFailed:
		return seedtest.Failed, ""
	case run.stop.Ending == stalled && others.hasPassedInRealTime:
		return seedtest.Untested, run.formatLackOfTime()
	case run.stop.Ending == stalled && others.areComplete: // the stall might be where the bug is
		return seedtest.Undecided, run.formatLackOfTime()
	case isInterrupted:
		return seedtest.Undecided, interruption
	case len(run.accepted) > 0:
		return seedtest.Untested, acceptedReason
	default:
		return run.checked.Verdict, run.checked.Reason
	}
}

// mightBeSlow reports whether the run's only failure is that it didn't end within the real time that it had.
func (run *facts) mightBeSlow() bool {
	return run.isInRealTime && run.stop.Ending == hung && len(run.failures) == 1 && run.has(hang)
}

func (run *facts) formatLackOfTime() string {
	const reason = "there was not enough real time: raise -timeout or -castaway.realtime"
	if run.isInRealTime {
		return reason + ". The run was stopped too early to tell whether it hangs: " + run.stop.Text
	}
	return reason
}

// judgeTogether returns the final results of a suite whose seeds needed real time. passed holds the seeds that count
// as passed. It's a pure function, which returns copies.
func judgeTogether(seeds, passed []*result) (judged []*result) {
	others := peers{
		areComplete: true, hasPassed: len(passed) > 0,
		hasPassedInRealTime: slices.ContainsFunc(passed, func(x *result) bool { return x.isInRealTime }),
	}
	for _, x := range seeds {
		final := *x
		final.judge(others)
		judged = append(judged, &final)
	}
	return judged
}

// judge is the only function that sets the verdict of a child process. It adds the signature by which shrinking
// recognizes the same failure.
func (x *result) judge(others peers) {
	x.Verdict, x.Reason = x.verdict(others)
	main := x.mainFailure()
	x.Signature = []string{string(main.Kind), main.Place}
}

func (run *facts) has(kind failureKind) bool {
	return slices.ContainsFunc(run.failures, func(f failure) bool { return f.Kind == kind })
}

// mainFailure returns the failure that a report is about, and that shrinking must preserve. That's the first one,
// unless Castaway has a bug or the process crashed. It returns the zero value if the run has no failure.
func (run *facts) mainFailure() failure {
	for _, kind := range []failureKind{castawayBug, crash} {
		if i := slices.IndexFunc(run.failures, func(f failure) bool { return f.Kind == kind }); i >= 0 {
			return run.failures[i]
		}
	}
	if len(run.failures) == 0 {
		return failure{}
	}
	return run.failures[0]
}
