package rafttest

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// worker is the protocol between Run and its child processes.
var worker = gotest.NewChild[workerTask, workerRecord]("CASTAWAY_RAFTTEST")

// workerTask describes the runs that one child process executes.
type workerTask struct {
	// Call says which call of Run is meant; see gotest.IdentifyCall.
	Call string
	// The worker runs the seeds in [From, To).
	From, To uint64
	Members  int
	// NoCrashes isolates members instead of crashing them.
	NoCrashes bool
	// Plan, if set, replaces the faults that the seed generates. It is used to retry a failing run with fewer faults.
	Plan *faults.Plan
	// Dir is the directory of failedSeedFile.
	Dir string
	// Pauses enables the faults that pause goroutines.
	Pauses bool
	// Stream writes every event immediately, so that the trace survives a crash of the process.
	Stream bool
	// Inspect records the variables of the members, and the lines of their code.
	Inspect bool
}

// workerRecord is what a worker sends to its parent. Unless one of StartedMembers, Event, Fault, Stall and
// SetupError is set, it marks the end of a run.
type workerRecord struct {
	Seed uint64
	// StartedMembers is the cluster size. It is set only in the record that marks the start of a run.
	StartedMembers int `json:",omitempty"`
	// Event and Fault carry one item of the run's trace. Events are written only if workerTask.Stream is set.
	Event *trace.Event `json:",omitempty"`
	Fault *trace.Fault `json:",omitempty"`
	// Stall is set if virtual time has stopped advancing, and says where and why.
	Stall      string `json:",omitempty"`
	IsBusyLoop bool   `json:",omitempty"`
	// Run is the full trace. It is set only if the run failed.
	Run *trace.Run `json:",omitempty"`
	// Coverage is what the run has exercised.
	Coverage trace.Coverage `json:",omitzero"`
	// Undecided says why the run has no verdict, if it has none.
	Undecided string `json:",omitempty"`
	// SetupError is set if the Raft can't be started at all.
	SetupError string `json:",omitempty"`
}

// runWorker is the body of a child process of Run. It tests the seeds of task, and stops at the first run that has a
// violation or no verdict.
func runWorker(t *testing.T, start Start, task workerTask) {
	t.Helper()
	write := worker.Write
	write(workerRecord{}) // the first record only shows that the test has called Run
	go watchForStall(t.Context(), func(stall goruntime.Stall) {
		write(workerRecord{Stall: failure.FormatStall(stall), IsBusyLoop: stall.Cause == goruntime.Busy})
		os.Exit(0)
	})

	parent := os.Getppid() // it changes if the test is killed, as by its timeout
	task.forEachSeed(func(seed uint64) (f *trace.Finding, ok bool) {
		if os.Getppid() != parent || (task.Plan == nil && task.isSuperseded()) {
			return nil, false
		}

		plan := faults.Generate(seed, task.Members)
		if task.Plan != nil {
			plan = *task.Plan
		}
		write(workerRecord{Seed: seed, StartedMembers: plan.Members})

		var c *cluster
		run, err := simulate(t, start, seed, plan, func(made *cluster) {
			c = made
			c.noCrashes = task.NoCrashes
			c.mayPause = task.Pauses
			c.inspects = task.Inspect
			c.recorder.stream = write
			c.recorder.streamEvents = task.Stream
			for _, f := range c.recorder.faults { // settings that apply to the whole run
				write(workerRecord{Fault: &f})
			}
		})
		if err != nil {
			write(workerRecord{SetupError: err.Error()})
			return nil, false
		}

		l := workerRecord{Seed: seed, Coverage: c.finalCoverage(), Undecided: c.undecided}
		// A follow-up's warning is not new.
		if run.Finding.IsViolation() || (run.Finding != nil && seed < task.To) {
			l.Run = run
		}
		write(l)
		return run.Finding, c.undecided == "" && !run.Finding.IsViolation()
	})
}

// failedSeedFile is the name of a file that all workers read. Once a seed has failed, it holds that seed.
const failedSeedFile = "failed"

// isSuperseded reports whether a seed before the task has failed, whose report must not wait for this worker.
func (t *workerTask) isSuperseded() bool {
	text, _ := os.ReadFile(filepath.Join(t.Dir, failedSeedFile))
	seed, err := strconv.ParseUint(string(text), 10, 64)
	return err == nil && seed < t.From
}

// forEachSeed calls run for the seeds of the task until it returns false. If a run breaks a rule of Figure 2 without
// violating safety, variants of it follow, to provoke a violation. These are its follow-ups.
// Their number is limited, because a correct Raft may deviate in every run.
func (t *workerTask) forEachSeed(run func(seed uint64) (f *trace.Finding, ok bool)) {
	followUps := uint64(12) // halved for each further seed that gets them
	for seed := t.From; seed < t.To; seed++ {
		f, ok := run(seed)
		if !ok {
			return
		}
		// A task with a plan repeats one known run, and needs no follow-ups.
		if f == nil || t.Plan != nil {
			continue
		}

		for i := range followUps {
			if _, ok := run(seed + (i+1)*faults.FollowUp); !ok {
				return
			}
		}
		followUps /= 2
	}
}

// workerResults summarizes the runs of one child process.
type workerResults struct {
	// runs counts the test runs that ended or crashed.
	runs int
	// passed lists the seeds whose own runs have ended with a verdict and without a violation.
	passed []uint64
	// findings holds the traces of the runs with a violation or a warning.
	findings []*trace.Run
	// nextSeed is the first seed that was not run.
	nextSeed uint64
	// setupError is set if the Raft or the worker can't be started at all.
	setupError string
	coverage   trace.Coverage
	// undecided names a run without a verdict, and says why.
	undecided string
	// stall is set if virtual time stalled in or after the last run, and says why.
	stall string
	// isBusyLoop is set if the stall is in running code. Unlike a wait, it uses a CPU, and so ends the search.
	isBusyLoop bool
	// dataRace is the first report of the race detector, or nil.
	dataRace *trace.Finding
}

// collectResults summarizes the records of a worker. If the worker died during a run, the cause is taken
// from output, its stdout and stderr.
func collectResults(t workerTask, lines []workerRecord, output string) workerResults {
	r := workerResults{nextSeed: t.From}
	var run *trace.Run // the run in progress
	for _, l := range lines {
		switch {
		case l.SetupError != "":
			r.setupError = l.SetupError
			return r // the run has no end, but the worker has not died in it
		case l.StartedMembers != 0:
			run = &trace.Run{Seed: l.Seed, Members: l.StartedMembers}
			if l.Seed < t.To { // not a follow-up
				r.nextSeed = l.Seed + 1
			}
		case l.Event != nil:
			run.Events = append(run.Events, l.Event)
			run.Length = l.Event.At
		case l.Fault != nil:
			run.Faults = append(run.Faults, *l.Fault)
		case l.Stall != "":
			r.stall = l.Stall
			r.isBusyLoop = l.IsBusyLoop
			if run != nil { // the watchdog may also fire between runs
				r.stall = fmt.Sprintf("%s The seed is %d.", l.Stall, run.Seed)
			}
			return r
		default:
			// This record marks the end of a run.
			r.runs++
			r.coverage.Add(l.Coverage)
			if l.Undecided != "" {
				r.undecided = fmt.Sprintf("With seed %d, %s", l.Seed, l.Undecided)
			}
			if l.Undecided == "" && l.Seed < t.To && (l.Run == nil || !l.Run.Finding.IsViolation()) {
				r.passed = append(r.passed, l.Seed)
			}
			if l.Run != nil {
				r.findings = append(r.findings, l.Run)
			}
			run = nil
		}
	}

	if run != nil { // it has no end, so the process has died in it
		run.Finding = failure.Crash(output)
		run.Finding.Last().MemberName = clientName(run.Finding.Last().Member, run.Members)
		r.runs++
		r.findings = append(r.findings, run)
	} else if goruntime.HasRace(output) {
		r.dataRace = failure.Crash(output)
	}
	return r
}
