package rafttest

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// taskVariable tells a process which runs to make. It contains a task as JSON.
const taskVariable = "CASTAWAY_RAFTTEST"

// task is what one process does.
type task struct {
	Test string
	// From and To are the first seed and the one after the last.
	From, To uint64
	Members  int
	// NoCrashes is as in settings.
	NoCrashes bool
	// Plan replaces the plan of the seed, if it is set.
	Plan *faults.Plan
	// Out is the file for the results: a line of JSON for the beginning of each run, and one for its end.
	Out string
	// Quiet makes state machines ask their members for nothing and take no snapshots: a Raft that holds its lock while it applies entries
	// would always stand still.
	Quiet bool
	// Stream writes every event at once, so that they are known if the process doesn't survive the run.
	Stream bool
}

// line is a line of the results. Without any of the other fields, the run with this seed has ended.
type line struct {
	Seed uint64
	// Begins is the number of members of a run that begins.
	Begins int `json:",omitempty"`
	// Event and Fault are written with Task.Stream.
	Event *trace.Event `json:",omitempty"`
	Fault *trace.Fault `json:",omitempty"`
	// Stuck says why the run never ends.
	Stuck *trace.Finding `json:",omitempty"`
	// Run is the whole run if something was found.
	Run *trace.Run `json:",omitempty"`
	// ElectionsOnly and Undecided are as in cluster.
	ElectionsOnly bool `json:",omitempty"`
	Undecided     bool `json:",omitempty"`
	// Problem says why no run can be made.
	Problem string `json:",omitempty"`
}

// taskFor returns the task of this process, if it has one for the test.
func taskFor(test string) (task, bool) {
	var t task
	err := json.Unmarshal([]byte(os.Getenv(taskVariable)), &t)
	return t, err == nil && t.Test == test
}

// work makes the runs of a task.
func work(t *testing.T, start Start, task task) {
	t.Helper()
	out, err := os.OpenFile(task.Out, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	lines := json.NewEncoder(out)
	write := func(l line) {
		if err := lines.Encode(l); err != nil {
			t.Fatal(err)
		}
	}
	go virtual.Watchdog(true, func(f *trace.Finding) {
		write(line{Stuck: f})
		os.Exit(0)
	})
	for seed := task.From; seed < task.To; seed++ {
		plan := task.plan(seed)
		write(line{Seed: seed, Begins: plan.Members})
		var c *cluster
		run, err := bubble(t, start, seed, plan, func(made *cluster) {
			c = made
			c.noCrashes = task.NoCrashes
			if task.Stream {
				c.story.stream = write
				for _, f := range c.story.faults { // those that last the whole time
					write(line{Fault: &f})
				}
			}
		})
		if err != nil {
			write(line{Problem: err.Error()})
			return
		}
		l := line{Seed: seed, ElectionsOnly: c.electionsOnly, Undecided: c.undecided}
		if run.Finding != nil {
			l.Run = run
		}
		write(l)
		if run.Finding != nil && !run.Finding.Differs {
			return
		}
	}
}

// plan returns the plan of a seed.
func (t *task) plan(seed uint64) faults.Plan {
	plan := faults.Draw(seed, t.Members)
	if t.Plan != nil {
		plan = *t.Plan
	}
	if t.Quiet {
		plan.Faults = slices.DeleteFunc(slices.Clone(plan.Faults), func(f faults.Fault) bool { return f.Do == faults.Asks || f.Do == faults.Snapshots })
	}
	return plan
}

// readLines reads the results of a process. The last line may be incomplete if the process was killed.
func readLines(name string) (list []line, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	lines := json.NewDecoder(file)
	for {
		var l line
		if err := lines.Decode(&l); err != nil {
			if err == io.EOF || err == io.ErrUnexpectedEOF { //nolint:errorlint // the decoder returns them as they are
				return list, nil
			}
			return list, err
		}
		list = append(list, l)
	}
}

// results is what a process has done.
type results struct {
	// runs counts those that have ended, and found are those that found something.
	runs  int
	found []*trace.Run
	// next is the first seed that was not run.
	next uint64
	// problem says why no run can be made.
	problem string
	// electionsOnly is as in cluster.
	electionsOnly bool
	// undecided counts the runs of which nobody knows whether the answers of clients were right.
	undecided int
	// races is what the race detector has found, or nil.
	races *trace.Finding
}

// collect reads the results from the lines of a process and from what it has printed.
func collect(t task, lines []line, output []byte) results {
	r := results{next: t.From}
	var run *trace.Run // the one that has not ended
	for _, l := range lines {
		switch {
		case l.Problem != "":
			r.problem = l.Problem
		case l.Begins != 0:
			run = &trace.Run{Seed: l.Seed, Members: l.Begins}
			r.next = l.Seed + 1
		case l.Event != nil:
			run.Events = append(run.Events, *l.Event)
			run.Length = l.Event.At
		case l.Fault != nil:
			run.Faults = append(run.Faults, *l.Fault)
		case l.Stuck != nil:
			run.Finding = l.Stuck
		default:
			r.runs++
			r.electionsOnly = r.electionsOnly || l.ElectionsOnly
			if l.Undecided {
				r.undecided++
			}
			if l.Run != nil {
				r.found = append(r.found, l.Run)
			}
			run = nil
		}
	}
	if run != nil {
		if run.Finding == nil {
			run.Finding = failure.Crash(output)
		}
		r.runs++
		r.found = append(r.found, run)
	} else if bytes.Contains(output, []byte("WARNING: DATA RACE")) {
		r.races = failure.Crash(output)
	}
	return r
}
