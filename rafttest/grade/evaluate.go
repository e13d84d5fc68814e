package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// outcome is a row of the table, and the page about it if something is wrong.
type outcome struct {
	row
	page []byte
}

// try tests a submission. dir is a directory for temporary files. It returns an error only for what the submission is not to blame for.
func (g *grader) try(ctx context.Context, s submission, dir string) (outcome, error) {
	root := s.path
	if archive(root) != "" {
		root = filepath.Join(dir, "submission")
		if err := os.Mkdir(root, 0o700); err != nil {
			return outcome{}, err
		}
		if err := unpack(s.path, root); err != nil {
			return unbuilt("The archive can't be read: "+err.Error()+".", ""), nil
		}
	}
	root, err := absolute(root)
	if err != nil {
		return outcome{}, err
	}
	raft, err := findRaft(root, g.pkg)
	if err != nil {
		return unbuilt("There is nothing to test: "+err.Error()+".", ""), nil
	}
	program, output, err := g.build(ctx, raft, dir)
	switch {
	case ctx.Err() != nil:
		return g.late(nil), nil
	case err != nil:
		return outcome{}, err
	case program == "":
		text := strings.ReplaceAll(string(output), root+string(filepath.Separator), "")
		return unbuilt(firstError(text), text), nil
	}
	return g.runTest(ctx, program, dir)
}

// runTest runs the program that build has made.
func (g *grader) runTest(ctx context.Context, program, dir string) (outcome, error) {
	temp := filepath.Join(dir, "temp")
	if err := os.Mkdir(temp, 0o700); err != nil {
		return outcome{}, err
	}
	result, page := filepath.Join(dir, "result.json"), filepath.Join(dir, "page.html")
	cmd := limited(ctx, program, "-test.failfast", "-castaway.json="+result, "-castaway.report="+page, fmt.Sprintf("-castaway.seeds=%d", g.runs))
	cmd.Dir = temp
	// One processor for each submission, so that all are treated alike. Nothing else from the environment, where there may be secrets.
	cmd.Env = []string{"GOMAXPROCS=1", "GOTRACEBACK=crash", "PATH=" + os.Getenv("PATH"), "HOME=" + temp, "TMPDIR=" + temp, "TMP=" + temp}
	output, failed := outputOf(cmd)
	if cmd.Process == nil {
		return outcome{}, failed
	}
	if ctx.Err() != nil {
		return g.late(output), nil
	}
	r, err := readResult(result)
	switch {
	case err == nil && r.Problem != "":
		return unbuilt(r.Problem, ""), nil
	case err != nil, r.Runs == 0, r.Found == nil && failed != nil: // it has ended itself
		return ended(broken, r.Runs, failure.Crash(output), output), nil
	case r.Found == nil:
		return outcome{row: row{Result: passed, Runs: r.Runs}}, nil
	}
	text, _ := os.ReadFile(page) // without it, the row still says what is wrong
	return outcome{found(r), text}, nil
}

// readResult reads what the tests have written with -castaway.json. Only the last one can have found something.
func readResult(name string) (all trace.Result, err error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return all, err
	}
	for lines := json.NewDecoder(bytes.NewReader(text)); ; {
		var r trace.Result
		if err := lines.Decode(&r); err == io.EOF {
			return all, nil
		} else if err != nil {
			return all, err
		}
		all.Runs += r.Runs
		all.Found, all.Problem = r.Found, r.Problem
	}
}

// found returns the row about a run that found something.
func found(r trace.Result) row {
	f := r.Found.Finding
	x := row{
		Result: broken, Property: f.Property, Mistake: f.Mistake, Sentence: f.Sentence,
		Seed: strconv.FormatUint(r.Found.Seed, 10), Runs: r.Runs,
	}
	if f.Differs {
		x.Result = differs
	}
	var numbers []string
	for _, f := range r.Found.Faults {
		numbers = append(numbers, strconv.Itoa(f.Number))
	}
	x.Faults = cmp.Or(strings.Join(numbers, ","), "0")
	return x
}

// unbuilt is the outcome of a submission that the test can't be built with.
func unbuilt(sentence, output string) outcome {
	return ended(doesNotBuild, 0, &trace.Finding{Sentence: sentence}, []byte(output))
}

// late is the outcome of a submission whose time is over. output has its stacks, if it was running.
func (g *grader) late(output []byte) outcome {
	f := failure.Spinning(output)
	if f == nil {
		f = &trace.Finding{Sentence: fmt.Sprintf("There is no result after %v.", g.timeout)}
	}
	return ended(timedOut, 0, f, nil)
}

// ended is the outcome of a submission whose test has not written a page.
func ended(result string, runs int, f *trace.Finding, output []byte) outcome {
	r := row{Result: result, Property: f.Property, Mistake: f.Mistake, Sentence: f.Sentence, Runs: runs}
	return outcome{r, notice(r, f, output)}
}

// firstError returns the first line of a compiler's output that names an error.
func firstError(output string) string {
	for line := range strings.Lines(output) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			return line
		}
	}
	return "go test has failed without a message."
}
