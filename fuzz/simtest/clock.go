package simtest

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
)

// Only a synctest bubble can change the clock that a machine sees. But the runtime ends the process if a channel
// crosses the boundary of a bubble, which happens in correct machines with a pool or a shared worker. So bubbles exist
// only in a child process, which runs the user's test up to the same call of Run or FSM.Test.

var clockChild = gotest.NewChild[clockTask, string]("CASTAWAY_SIMTEST")

// clockTimeout ends a child whose clock stands still, because a goroutine waits for something outside the bubble.
const clockTimeout = time.Minute

const (
	// longYear changes the time in each unit from seconds to years.
	longYear = (398*24+1)*time.Hour + 61*time.Second
	// maxYear keeps the clock from overflowing, in 2262.
	maxYear = 2250
)

var waits = map[statement]time.Duration{
	waitSecond:  1_001_001_001, // changes the time in each unit
	waitYear:    longYear,
	waitCentury: 99*365*24*time.Hour + longYear,
}

// Now returns the time of a workload's turn as a date, for deadlines and timestamps in commands. Runs begin in 2030.
// That lies between the clocks that [Run] tries, so it notices a state machine that compares such a date with its own
// clock. A time that you compute from turn.Now alone would be in 1970, and in the past for all of them.
func Now(turn *raftsim.Turn) time.Time {
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(turn.Now))
}

type clockTask struct {
	// Call says which call is meant; see gotest.IdentifyCall.
	Call string
	Seed uint64
	// Steps holds the statement and argument of each step. JSON would alter a string that is not UTF-8.
	Steps [][2][]byte
}

// auditSeries is a call of Run or FSM.Test, which a child process can repeat.
type auditSeries struct {
	series
	// call identifies the call to a child process.
	call       string
	newAuditor func(seed uint64, p *probe) *auditor
	// clockGap says why the clock was not checked, or is nil. It continues the sentence "the child process …".
	clockGap atomic.Pointer[string]
}

var crashLine = regexp.MustCompile(`(?m)^(fatal error|panic): .+`)

// auditClockInChild returns the result of auditClock in a child process. If there is none, it sets s.clockGap.
func (s *auditSeries) auditClockInChild(t *testing.T, seed uint64, script []step) (finding string) {
	if s.clockGap.Load() != nil {
		return ""
	}

	task := clockTask{Call: s.call, Seed: seed}
	for _, x := range script {
		task.Steps = append(task.Steps, [2][]byte{[]byte(x.statement), []byte(x.argument)})
	}

	child := gotest.Reexec(s.testName, clockTimeout, gotest.SeedFlag(seed), fmt.Sprint("-test.short=", testing.Short()))
	exit, err := clockChild.Run(t.Context(), child, task)
	if len(exit.Records) > 0 {
		return exit.Records[0]
	}

	gap := "did not reach this call"
	switch crash := crashLine.FindString(exit.Output); {
	case err != nil:
		gap = "failed: " + err.Error()
	case crash != "":
		gap = fmt.Sprintf("ended with %q. Usual cause: instances share a channel or goroutine, "+
			"which testing/synctest forbids", crash)
	case !exit.State.Success():
		gap = "failed: " + exit.State.String()
	}
	s.suite.AwaitTurn(seed) // the lower seeds still check the clock
	s.clockGap.CompareAndSwap(nil, &gap)
	return ""
}

// serveClockTask reports whether this process is a child of auditClockInChild. If this is the call that its task is
// for, it performs that, and skips the rest of the user's test.
func (s *auditSeries) serveClockTask(t *testing.T) bool {
	task := clockChild.Task
	if task == nil || task.Call != s.call {
		return task != nil
	}

	var script []step
	for _, x := range task.Steps {
		script = append(script, step{statement: statement(x[0]), argument: string(x[1])})
	}

	respond := func(finding string) {
		clockChild.Write(finding)
		t.SkipNow()
	}

	p := newProbe()
	defer func() {
		if p.exit != "" {
			respond("with a simulated clock, the state machine ends its goroutine\n" + p.exit)
		}
	}()
	respond(s.newAuditor(task.Seed, p).auditClock(t, script))
	return true
}

// warnOfClock says so if the clock could not be checked.
func (s *auditSeries) warnOfClock(t *testing.T) {
	t.Helper()
	if gap := s.clockGap.Load(); gap != nil {
		gotest.Announce(t, notChecked+"dependence on the clock, because the child process that varies it "+*gap+".")
	}
}

// auditClock tries the treatments that need a clock. Each instance's clock starts in the year 2000, and advances only
// in a wait.
func (a *auditor) auditClock(t *testing.T, script []step) (finding string) {
	defer func() { a.abilities, a.enclose = a.abilities&^withClock, nil }()
	a.abilities |= withClock
	a.enclose = func(execute func()) {
		isFinished := false
		defer func() {
			switch deadlock := recover(); {
			case a.probe.exit != "":
				runtime.Goexit() // continue it outside the bubble
			case deadlock == nil:
			case isFinished:
				// synctest panics if goroutines remain, but a machine might have no way to stop them.
				a.probe.hasGoroutines = true
			default:
				// The machine waits for a goroutine outside the bubble, whose response is a fatal error. A panic at
				// the same moment can deadlock Go's runtime, so exit without one.
				fmt.Fprintln(os.Stderr, "\npanic:", deadlock)
				os.Exit(2)
			}
		}()

		synctest.Test(t, func(t *testing.T) {
			defer func() {
				if a.probe.exit != "" {
					t.SkipNow() // or package testing would end the process
				}
			}()
			execute()
			isFinished = true
		})
	}

	list := a.treatments()
	for i, suspect := range list {
		if suspect.needs&withClock != 0 && a.compare(suspect.edit(script)) != nil {
			return a.try(list[:i+1], script) // it relies on all earlier ones
		}
	}
	return ""
}
