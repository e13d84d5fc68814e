package etcdtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/tail"
)

// result is what a child process has found.
type result struct {
	task
	outcome outcome
	// text explains the outcome, unless the test's own output does.
	text string
	// places are the lines of the program that identify the failure; see failsLike.
	places    []string
	faults    []faults.Fault
	narrative string
	summary   simserver.Summary
	had       seedFaults
	// scenario is "" if the run was not saved.
	scenario string
	// output is what the seed has printed and logged. outsideOutput is what the process has printed besides.
	output, outsideOutput string
	// failsAroundRun is set if the seed has not failed, but the test in the child has, or has not called Run.
	failsAroundRun bool
	elapsed        time.Duration
}

func (x *result) isFailure() bool {
	return x.outcome != passed && x.outcome != untested && x.outcome != stalled && x.outcome != unreached
}

// failsLike reports whether x has the failure of original: the same outcome, at the same lines.
func (x *result) failsLike(original *result) bool {
	return x.outcome == original.outcome && !slices.ContainsFunc(original.places, func(place string) bool {
		return !slices.Contains(x.places, place)
	})
}

// spawn runs a seed in a child process. Unless only is nil, it injects only the faults with these numbers.
func (r *runner) spawn(t task, only []int) *result {
	t.Test, t.Call = r.t.Name(), r.call
	x := &result{task: t}
	var err error
	if x.Dir, err = os.MkdirTemp("", "castaway-seed-"); err != nil {
		x.outcome, x.text = unstarted, err.Error()
		return x
	}
	defer os.RemoveAll(x.Dir) //nolint:errcheck // temporary

	var output tail.Buffer
	command := r.command(&x.task, only)
	command.Stdout, command.Stderr = &output, &output
	began := time.Now()
	err = command.Run()
	x.elapsed = time.Since(began)
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited && !errors.Is(err, exec.ErrWaitDelay) {
		x.outcome, x.text = unstarted, fmt.Sprintf("can't start a process: %v; try -castaway.isolate=false", err)
		return x
	}
	x.readRecords()
	x.interpret(string(output.Bytes()), command.ProcessState)
	return x
}

// startDir is the working directory before any test has changed it, or "" if that is unknown.
var startDir, _ = os.Getwd()

// command returns the command that performs t.
func (r *runner) command(t *task, only []int) *exec.Cmd {
	flags := []string{"-test.v", seedtest.SeedFlag(t.Seed)}
	if only != nil {
		flags = append(flags, seedtest.FaultsFlag(only))
	}
	for _, name := range []string{"test.short", "test.fullpath", "test.gocoverdir"} {
		if f := flag.Lookup(name); f != nil && f.Value.String() != f.DefValue {
			flags = append(flags, "-"+name+"="+f.Value.String())
		}
	}
	var timeout time.Duration // so that no child outlives go test
	if deadline, ok := r.t.Deadline(); ok {
		timeout = max(time.Until(deadline), time.Second)
	}
	command := seedtest.Reexec(t.Test, timeout, flags...)
	text, _ := json.Marshal(t) // can't fail
	// One thread is faster in a bubble, and makes the order of goroutines more repeatable.
	command.Env = append(command.Env, taskEnv+"="+string(text), "GOMAXPROCS=1",
		"GOGC="+cmp.Or(os.Getenv("GOGC"), "400"), "GODEBUG=randseednop=0,"+os.Getenv("GODEBUG"),
		"GORACE=atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	command.Dir = startDir
	command.WaitDelay = time.Second // a process that the test has started may keep the output open
	return command
}

// readRecords reads the files of the child. They may be missing or incomplete.
func (x *result) readRecords() {
	text, _ := os.ReadFile(filepath.Join(x.Dir, recordsFile))
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var r record
		if decoder.Decode(&r) != nil {
			break
		}
		if r.Outcome != unreached {
			x.outcome, x.text = r.Outcome, r.Text
		}
		x.narrative = cmp.Or(r.Narrative, x.narrative)
		if r.Fault != nil {
			x.faults = append(x.faults, *r.Fault)
		}
		if r.Summary != nil {
			x.summary, x.had = *r.Summary, r.Had
		}
	}
	text, _ = os.ReadFile(filepath.Join(x.Dir, scenarioFile))
	x.scenario = string(text)
}

var (
	// framingLine matches what go test -v prints around the messages of tests.
	framingLine = regexp.MustCompile(`(?m)^(=== \w+.*| *--- (PASS|FAIL|SKIP): .*|PASS|FAIL)\n`)
	// logLine matches the start of a message of t.Log or t.Error, and captures its file and line.
	logLine = regexp.MustCompile(`(?m)^ {4}(\S+\.go:\d+): `)
	indent  = regexp.MustCompile(`(?m)^ {4}`)
	// goLine matches a file and line.
	goLine = regexp.MustCompile(`\S+\.go:\d+`)
)

// interpret completes x from the output and the exit status of the child.
func (x *result) interpret(output string, state *os.ProcessState) {
	before, inside, began := strings.Cut(output, beginMarker)
	if !began && x.outcome != unreached { // the output was too long to keep its beginning
		before, inside = "", output
	}
	inside, after, ended := strings.Cut(inside, endMarker)
	x.outsideOutput = cleanOutput(before + after)
	lastPanic, panicked := goruntime.LastPanic(inside)
	switch {
	case x.outcome == unreached:
		x.failsAroundRun = !x.NoSeed || !state.Success()
	case x.outcome == castawayBug:
	case !ended && panicked:
		x.interpretPanic(lastPanic)
		inside = goruntime.BeforePanic(inside)
	case !ended:
		x.outcome, x.text = crashed, fmt.Sprintf("the process has ended during the test (%v)", state)
	case !x.isFailure() && goruntime.HasRace(inside):
		x.outcome, x.text = failed, "the race detector has found a data race"
	case x.outcome == failed && x.text == "":
		untilFailure, _, _ := strings.Cut(inside, failedMarker)
		x.places = failurePlaces(untilFailure)
	case x.isFailure():
		x.places = goLine.FindAllString(x.text, 1)
	default:
		x.failsAroundRun = !state.Success() && state.ExitCode() != abortStatus
	}
	x.output = cleanOutput(inside)
}

// failurePlaces returns the lines that may have failed a test, given its output until just after that. Messages of
// t.Error look like those of t.Log, and some of those may follow. So it returns the line of the last message, and of
// the two before it unless they occur repeatedly.
func failurePlaces(output string) (places []string) {
	var all []string
	for _, match := range logLine.FindAllStringSubmatch(output, -1) {
		all = append(all, match[1])
	}
	for range 3 {
		if n := len(all); n > 0 {
			last := all[n-1]
			all = slices.DeleteFunc(all, func(p string) bool { return p == last })
			if places == nil || len(all) == n-1 {
				places = append(places, last)
			}
		}
	}
	return places
}

// interpretPanic completes x from a panic or a fatal error of the runtime.
func (x *result) interpretPanic(p goruntime.Panic) {
	x.outcome, x.text = crashed, "panic: "+p.Message
	if p.CrossesBubble() { // for example, a goroutine from init has used a channel of the bubble
		x.outcome, x.text = stalled, "a goroutine from outside the test takes part ("+p.Message+")"
	}
	if f, ok := stall.ProgramFrame(p.Goroutine); ok {
		x.places = []string{f.String()}
	} else if x.outcome == crashed && slices.ContainsFunc(p.Goroutine.Frames, stall.IsCastaway) {
		x.outcome, x.text = castawayBug, simserver.ErrBug.Error()+": "+x.text
	}
	for _, f := range p.Goroutine.Frames {
		if !f.IsStandard() && x.outcome != stalled && (x.outcome == castawayBug || !stall.IsCastaway(f)) {
			x.text += "\n    at " + f.String()
		}
	}
}

// maxOutputLines is how many lines of a seed's output are shown at most, from the beginning and from the end.
const maxOutputLines = 100

// cleanOutput returns the output of go test -v without its framing, and without the middle if it is long.
func cleanOutput(text string) string {
	lines := strings.SplitAfter(indent.ReplaceAllString(framingLine.ReplaceAllString(text, ""), ""), "\n")
	if omitted := len(lines) - 2*maxOutputLines; omitted > 1 {
		lines[maxOutputLines] = fmt.Sprintf("… %d lines omitted; -castaway.isolate=false shows all\n", omitted)
		lines = append(lines[:maxOutputLines+1], lines[len(lines)-maxOutputLines:]...)
	}
	return strings.Join(lines, "")
}
