package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// outcome is the result of one submission: its table row and, unless it passed, an HTML report.
type outcome struct {
	row
	page []byte
}

// evaluate builds and tests a submission, with temporary files in dir. It returns an error only for problems that are
// not the submission's fault.
func (g *grader) evaluate(ctx context.Context, s submission, dir string) (outcome, error) {
	root := s.path
	if archiveSuffix(root) != "" {
		root = filepath.Join(dir, "submission")
		if err := os.Mkdir(root, 0o700); err != nil {
			return outcome{}, err
		}
		if err := unpack(s.path, root); err != nil {
			return untestable("The archive can't be read: " + err.Error() + "."), nil
		}
	}
	root, err := realPath(root)
	if err != nil {
		return outcome{}, err
	}

	constructor, _ := g.entryPoints()
	raft, err := g.findRaft(root, constructor)
	if err != nil {
		return untestable("There is nothing to test: " + err.Error() + "."), nil
	}
	hasModule := raft.module != ""
	if !hasModule {
		// Copy the sibling packages too, such as labrpc.
		src := root
		if raft.dir != root {
			src = filepath.Dir(raft.dir)
		}
		root = filepath.Join(dir, "module")
		if err := copyAsModule(src, root); err != nil {
			return untestable("The files can't be copied: " + err.Error() + "."), nil
		}
		raft.root, raft.module = root, root
		raft.dir = root + strings.TrimPrefix(raft.dir, src)
	}

	w := workspace{g.sandbox, raft, dir, filepath.Join(dir, "output")}
	program, output, err := g.build(ctx, w)
	switch {
	case ctx.Err() != nil:
		return g.timeoutOutcome(), nil
	case err != nil:
		return outcome{}, err
	case program == "":
		output = strings.ReplaceAll(output, root+string(filepath.Separator), "")
		r := row{Result: resultFailed, Sentence: firstError(output)}
		// Without a go.mod, the Go version and the import paths are our guesses, and may be what the compiler rejects.
		if !hasModule || !hasCompileError(ctx, w) {
			r.Result = resultUntestable
		}
		return fallbackOutcome(r, output), nil
	}
	return g.runTest(ctx, program, dir)
}

// runTest runs program, a submission's test binary, with temporary files in dir, and returns the graded outcome.
func (g *grader) runTest(ctx context.Context, program, dir string) (o outcome, err error) {
	temp := filepath.Join(dir, "temp")
	if err := os.Mkdir(temp, 0o700); err != nil {
		return outcome{}, err
	}
	result := filepath.Join(dir, "result.json")
	page := filepath.Join(dir, "page.html")
	// Every submission gets one CPU, for fairness. The rest of the environment is withheld: it may contain secrets.
	env := []string{"GOMAXPROCS=1", "PATH=" + os.Getenv("PATH"), "HOME=" + temp, "TMPDIR=" + temp, "TMP=" + temp}
	cmd := g.sandbox.command(ctx, temp, env, mount("--bind", dir),
		program, "-test.failfast", "-castaway.part="+g.part.String(),
		"-castaway.json="+result, "-castaway.report="+page, fmt.Sprintf("-castaway.seeds=%d", g.seeds))

	output, failed := runAndCapture(cmd)
	// A test that could not be started is not the submission's fault.
	if cmd.Process == nil {
		return outcome{}, failed
	}

	// The submission can write anything to its result, such as a failure without a finding. That must not end the
	// grading of the others.
	defer func() {
		if cause := recover(); cause != nil {
			o, err = untestable(fmt.Sprint("The test's result is invalid: ", cause)), nil
		}
	}()

	lines, _ := g.sandbox.readFile(dir, result) // without the file, there are no runs
	r, err := parseResult(lines)
	text, _ := g.sandbox.readFile(dir, page) // the row is useful even without a report
	switch {
	case r.Failure != nil && r.SetupError == "": // even if the runs after it have timed out
		return outcome{failureRow(r), text}, nil
	case ctx.Err() != nil:
		return g.timeoutOutcome(), nil
	case err == nil && r.SetupError+r.Untestable != "":
		return untestable(cmp.Or(r.SetupError, r.Untestable)), nil
	case err != nil, r.Runs == 0, failed != nil: // the test binary crashed or exited early
		return fallbackOutcome(findingRow(failure.Crash(output), r.Runs), output), nil
	}
	return outcome{g.passRow(r), text}, nil
}

// parseResult merges the per-test results that -castaway.json wrote. Because of -test.failfast, only the last test can
// have failed.
func parseResult(text []byte) (all trace.Result, err error) {
	for line := range bytes.Lines(text) {
		var r trace.Result
		if err := json.Unmarshal(line, &r); err != nil {
			return all, err
		}
		all.Runs += r.Runs
		all.Coverage.Add(r.Coverage)
		all.Warnings = append(all.Warnings, r.Warnings...)
		all.FailedRuns += r.FailedRuns
		all.Failure = cmp.Or(all.Failure, r.Failure)
		all.SetupError = r.SetupError
		all.Untestable = r.Untestable
	}
	return all, nil
}

// passRow converts r, in which no run has failed, to a row of results.csv.
func (g *grader) passRow(r trace.Result) row {
	x := row{Result: resultPassed, Runs: r.Runs, Exercised: strings.Join(r.Coverage.Exercised(), ", ")}
	missing := r.Coverage.Unexercised(g.part)
	if g.part == trace.Service && r.Coverage.Operations == 0 {
		missing = append(missing, "the service, because the test has no clients")
	}
	if len(missing) > 0 {
		x.Result = resultIncomplete
	}

	remarks := r.Coverage.Remarks(append(missing, r.Coverage.Unobserved()...))
	for _, w := range r.Warnings {
		remarks = append(remarks, fmt.Sprintf("%s (seed %d).", explain.Headline(w.Finding), w.Seed))
	}
	x.Remark = strings.Join(remarks, " ")
	return x
}

// findingRow quotes the events of a short finding, and only the last of a long one.
func findingRow(f *trace.Finding, runs int) row {
	const maxEvents = 3
	var quotes []string
	for i, e := range f.Events {
		if len(f.Events) <= maxEvents || i == len(f.Events)-1 {
			quotes = append(quotes, e.String())
		}
	}
	return row{Result: resultFailed, Property: string(f.Property), Sentence: strings.Join(quotes, "; "), Runs: runs}
}

// failureRow converts r, the result of a failed test, to a row of results.csv. r.Failure must not be nil.
func failureRow(r trace.Result) row {
	x := findingRow(r.Failure.Finding, r.Runs)
	x.FailedRuns = r.FailedRuns
	x.Exercised = strings.Join(r.Coverage.Exercised(), ", ")
	if r.Failure.Finding.Property == trace.NoPanic {
		x.Remark = "Parts that were exercised only in a run that panicked aren't counted."
	}
	x.Seed = strconv.FormatUint(r.Failure.Seed, 10)
	if first := cmp.Or(r.Failure.Deviations...); first != nil {
		x.Deviation = string(first.Property)
	}

	var numbers []string
	for _, f := range r.Failure.Faults {
		numbers = append(numbers, strconv.Itoa(f.Number))
	}
	// Faults are numbered from 1, so "0" selects none.
	x.Faults = cmp.Or(strings.Join(numbers, ","), "0")
	return x
}

// untestable returns the outcome of a submission that the test can't run, although it may be correct. summary gives
// the reason in one sentence.
func untestable(summary string) outcome {
	return fallbackOutcome(row{Result: resultUntestable, Sentence: summary}, "")
}

// timeoutOutcome returns the outcome of a submission whose build or test has timed out.
func (g *grader) timeoutOutcome() outcome {
	return untestable(fmt.Sprintf("The test didn't finish within %v.", g.timeout))
}

// firstError returns the first line of a compiler's output that names an error.
func firstError(output string) string {
	for line := range strings.Lines(output) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			return line
		}
	}
	return "go test failed without a message."
}
