package gotest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/castaway-kv/castaway/internal/tail"
)

// Child is the protocol between a harness and its child processes. The parent writes a task into a file, as a line of
// JSON, and the child appends records to that file. They survive a crash of the child.
type Child[Task, Record any] struct {
	// Task is that of this process, or nil if it is not such a child.
	Task *Task

	variable string
	file     *os.File
}

// NewChild returns the protocol that passes the name of its file in an environment variable. Call it once, during
// initialization: it removes the variable, so that the child's own children don't inherit the task.
func NewChild[Task, Record any](variable string) *Child[Task, Record] {
	c := &Child[Task, Record]{variable: variable}
	name := os.Getenv(variable)
	if name == "" {
		return c
	}

	var err error
	if c.file, err = os.OpenFile(name, os.O_RDWR|os.O_APPEND, 0); err == nil {
		err = errors.Join(json.NewDecoder(c.file).Decode(&c.Task), os.Unsetenv(variable))
	}
	if err != nil {
		panic(fmt.Sprintf("castaway: can't read the task in %s: %v", variable, err))
	}
	return c
}

// Write sends a record to the parent. It is safe for concurrent use, also across the border of a synctest bubble.
func (c *Child[Task, Record]) Write(r Record) {
	if err := json.NewEncoder(c.file).Encode(r); err != nil {
		panic(fmt.Sprintf("castaway: can't report to the parent process: %v", err))
	}
}

// Exit is what a child process has left behind.
type Exit[Record any] struct {
	Records []Record
	// Output is the end of its standard output and standard error.
	Output string
	State  *os.ProcessState
}

// startDir is the working directory before any test has changed it, or "" if that is unknown.
var startDir, _ = os.Getwd()

// Run gives a task to a command from [Reexec], and waits for it to exit. A child that fails or crashes is not an error.
// If ctx ends first, Run kills the child, and returns what it has left behind with the error of ctx.
func (c *Child[Task, Record]) Run(ctx context.Context, command *exec.Cmd, task Task) (exit Exit[Record], err error) {
	if ctx.Err() != nil {
		return exit, ctx.Err()
	}

	file, err := os.CreateTemp("", "castaway-task-")
	if err != nil {
		return exit, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // temporary
	if err := errors.Join(json.NewEncoder(file).Encode(task), file.Close()); err != nil {
		return exit, err
	}

	var output tail.Buffer
	command.Stdout = &output
	command.Stderr = &output
	command.Dir = startDir
	command.Env = append(command.Env,
		c.variable+"="+file.Name(), "GORACE=atexit_sleep_ms=0 "+os.Getenv("GORACE"), gogcEnv())
	command.WaitDelay = time.Second // a process that the test has started may keep the output open
	defer shareInputs(command)()
	if err := command.Start(); err != nil {
		return exit, err
	}

	stopKill := context.AfterFunc(ctx, func() { _ = command.Process.Kill() })
	_ = command.Wait() // the state has the result
	wasKilled := !stopKill()

	records, err := readRecords[Record](file.Name())
	if wasKilled {
		err = ctx.Err()
	}
	return Exit[Record]{records, string(output.Bytes()), command.ProcessState}, err
}

// gogcEnv returns the variable that makes a short-lived Go process trade memory for CPU time.
func gogcEnv() string { return "GOGC=" + cmp.Or(os.Getenv("GOGC"), "400") }

// readRecords parses the lines after the task. It ignores an incomplete last one, which a crash may leave.
func readRecords[Record any](name string) (records []Record, err error) {
	text, err := os.ReadFile(name)
	_, text, _ = bytes.Cut(text, []byte("\n"))
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var r Record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, err
}
