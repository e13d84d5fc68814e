package simtest

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Only a synctest bubble can change the clock that a machine sees. But the runtime ends the process if a channel
// crosses the boundary of a bubble, which happens in correct machines with a pool or a shared worker. So bubbles exist
// only in a child process, which runs the user's test up to the same call of Run.

var clockChild = gotest.NewChild[clockTask, string]("CASTAWAY_SIMTEST")

// clockTimeout ends a child whose clock stands still, because a goroutine waits for something outside the bubble.
const clockTimeout = time.Minute

type clockTask struct {
	// Call says which call of Run is meant; see gotest.IdentifyCall.
	Call string
	Seed uint64
	// Steps holds the statement and argument of each step. JSON would alter a string that is not UTF-8.
	Steps [][2][]byte
}

var crashLine = regexp.MustCompile(`(?m)^(fatal error|panic): .+`)

// auditClockInChild returns the result of auditClock in a child process. If there is none, it sets r.clockGap.
func (r *runner) auditClockInChild(t *testing.T, seed uint64, script []step) (finding string) {
	if r.clockGap.Load() != nil {
		return ""
	}

	task := clockTask{Call: r.call, Seed: seed}
	for _, s := range script {
		task.Steps = append(task.Steps, [2][]byte{[]byte(s.statement), []byte(s.argument)})
	}

	child := gotest.Reexec(r.testName, clockTimeout, gotest.SeedFlag(seed), fmt.Sprint("-test.short=", testing.Short()))
	exit, err := clockChild.Run(t.Context(), child, task)
	if len(exit.Records) > 0 {
		return exit.Records[0]
	}

	gap := "did not reach this call of Run"
	switch crash := crashLine.FindString(exit.Output); {
	case err != nil:
		gap = "failed: " + err.Error()
	case crash != "":
		gap = fmt.Sprintf("ended with %q. Usual cause: instances share a channel or goroutine, "+
			"which testing/synctest forbids", crash)
	case !exit.State.Success():
		gap = "failed: " + exit.State.String()
	}
	r.suite.AwaitTurn(seed) // the lower seeds still check the clock
	r.clockGap.CompareAndSwap(nil, &gap)
	return ""
}

// serveClockTask is the child's side of auditClockInChild. It skips the rest of the user's test.
func (r *runner) serveClockTask(t *testing.T, task *clockTask) {
	var script []step
	for _, s := range task.Steps {
		script = append(script, step{statement: statement(s[0]), argument: string(s[1])})
	}

	respond := func(finding string) {
		clockChild.Write(finding)
		t.SkipNow()
	}

	p := &probe{calls: map[string]int{}}
	defer func() {
		if p.exit != "" {
			respond("with a simulated clock, the state machine ends its goroutine\n" + p.exit)
		}
	}()
	respond(r.newAuditor(task.Seed, p).auditClock(t, script))
}

// auditClock tries clockTreatments and lateRestore. Each instance's clock starts in the year 2000, and advances
// only in a wait.
func (a *auditor) auditClock(t *testing.T, script []step) (finding string) {
	bubbled := *a
	bubbled.enclose = func(execute func()) {
		isFinished := false
		defer func() {
			switch deadlock := recover(); {
			case a.probe.exit != "":
				runtime.Goexit() // continue it outside the bubble
			case deadlock == nil:
			case isFinished:
				// synctest panics if goroutines remain, but a machine has no method that could stop them.
				bubbled.hasGoroutines = true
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
	if finding := bubbled.try(clockTreatments, script); finding != "" {
		return finding
	}

	d := bubbled.compare(lateRestore.edit(script))
	if d == nil {
		return ""
	}
	if finding := bubbled.try(treatments, script); finding != "" {
		return finding
	}
	return bubbled.explain(d, lateRestore, treatments)
}
