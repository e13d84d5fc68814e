//go:build unix

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// longScenario runs far longer than any test waits.
const longScenario = "castaway 1\nmembers 9\nclient a b c register r think 1ms\nrun 3600s\n"

// A signal ends any command immediately, and leaves only complete lines in its output.
func TestSignals(t *testing.T) {
	tests := []struct {
		name, args string
		// input is written to the FIFO named "input", which is closed only if closeInput is set.
		input      string
		closeInput bool
		// prints delays the signal until the command has printed something.
		prints bool
		signal syscall.Signal
		want   int
	}{
		{"run", "run input", longScenario, true, false, syscall.SIGINT, 130},
		{"run in full", "run -v input", longScenario, true, true, syscall.SIGINT, 130},
		{"run as JSON", "run --json input", longScenario, true, true, syscall.SIGTERM, 143},
		{"run with a report", "run -v --report page.html input", longScenario, true, true, syscall.SIGINT, 130},
		{"run with many seeds", "run --seeds 9 input", longScenario, true, false, syscall.SIGINT, 130},
		{"run without its input", "run input", "castaway 1\n", false, false, syscall.SIGTERM, 143},
		{"link", "link input", longScenario, true, false, syscall.SIGINT, 130},
		{"diff", "diff input same", longScenario, true, false, syscall.SIGTERM, 143},
		{"check", "check input", `{"process": 0, "type": "invoke", "f": "read"}` + "\n", false, false, syscall.SIGINT, 130},
		{"fuzz score", "fuzz score --bug commit-old-term --starts 1000000", "", false, true, syscall.SIGINT, 130},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := newCastawayCmd(t, test.args)
			if err := os.WriteFile(filepath.Join(c.Dir, "same"), []byte(longScenario), 0o644); err != nil {
				t.Fatal(err)
			}

			stdout := startWithOutput(t, c)
			if test.input != "" {
				input := writeInput(t, c, test.input)
				if test.closeInput {
					input.Close() //nolint:errcheck // the command would miss its end
				}
			}

			var got bytes.Buffer
			if test.prints {
				if _, err := io.CopyN(&got, stdout, 1); err != nil {
					t.Fatal(err)
				}
			}

			sendSignal(t, c, test.signal)
			if _, err := io.Copy(&got, stdout); err != nil {
				t.Fatal(err)
			}
			if status := waitForStatus(t, c); status != test.want {
				t.Errorf("%v ends with status %d, want %d", test.signal, status, test.want)
			}
			checkLines(t, got.String(), strings.Contains(test.args, "--json"))
			if _, err := os.Stat(filepath.Join(c.Dir, "page.html")); err == nil {
				t.Error("there is a report of half a run")
			}
		})
	}
}

// Neither a signal nor a closed pipe changes the status of a command that has found a failure.
func TestStatusAfterFailure(t *testing.T) {
	const failing = "castaway 1\nrun 1s\nexpect verdict violation\n"
	t.Run("signal", func(t *testing.T) {
		c := newCastawayCmd(t, "run - --report input") // opening the FIFO blocks
		c.Stdin = strings.NewReader(failing)
		if _, err := io.CopyN(io.Discard, startWithOutput(t, c), 1); err != nil {
			t.Fatal(err)
		}
		sendSignal(t, c, syscall.SIGINT)
		if status := waitForStatus(t, c); status != 1 {
			t.Errorf("status %d, want 1", status)
		}
	})

	t.Run("closed pipe", func(t *testing.T) {
		c := newCastawayCmd(t, "run input")
		c.Stderr = nil
		stdout := startWithOutput(t, c)
		if err := errors.Join(stdout.(io.Closer).Close(), writeInput(t, c, failing).Close()); err != nil {
			t.Fatal(err)
		}
		if status := waitForStatus(t, c); status != 1 {
			t.Errorf("status %d, want 1", status)
		}
	})
}

// A second signal ends a command whose graceful shutdown is blocked on a full output pipe.
func TestSecondSignal(t *testing.T) {
	c := newCastawayCmd(t, "fuzz --jobs 1 --save-every 1ms --out campaign")
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close() //nolint:errcheck // the end of the test
	fd := int(writer.Fd())
	for err = syscall.SetNonblock(fd, true); err == nil; { // until the pipe is full
		_, err = syscall.Write(fd, make([]byte, 4096))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		t.Fatal(err)
	}
	if err := syscall.SetNonblock(fd, false); err != nil {
		t.Fatal(err)
	}

	c.Stdout = writer
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}

	for !exists(filepath.Join(c.Dir, "campaign", "shard-0-of-1.json")) {
		time.Sleep(time.Millisecond)
	}
	go func() { // two signals that are sent at once may arrive as one
		for c.Process.Signal(syscall.SIGTERM) == nil {
			time.Sleep(time.Millisecond)
		}
	}()
	if status := waitForStatus(t, c); status != 143 {
		t.Errorf("the second signal ends it with status %d, want 143", status)
	}
}

// newCastawayCmd returns the command with these arguments, in a directory of its own.
func newCastawayCmd(t *testing.T, args string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), "castaway", strings.Fields(args)...)
	c.Dir = t.TempDir()
	c.Stderr = os.Stderr
	if err := syscall.Mkfifo(filepath.Join(c.Dir, "input"), 0o600); err != nil {
		t.Fatal(err)
	}
	return c
}

// startWithOutput starts a command and returns its output.
func startWithOutput(t *testing.T, c *exec.Cmd) io.Reader {
	t.Helper()
	stdout, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	return stdout
}

// writeInput writes to the command's input FIFO once the command has opened it, and leaves it open.
func writeInput(t *testing.T, c *exec.Cmd, text string) io.Closer {
	t.Helper()
	input, err := os.OpenFile(filepath.Join(c.Dir, "input"), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { input.Close() }) //nolint:errcheck // it may be closed
	if _, err := io.WriteString(input, text); err != nil {
		t.Fatal(err)
	}
	return input
}

func sendSignal(t *testing.T, c *exec.Cmd, signal syscall.Signal) {
	t.Helper()
	if err := c.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}

// waitForStatus waits for the command's end.
func waitForStatus(t *testing.T, c *exec.Cmd) int {
	t.Helper()
	if err := c.Wait(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode()
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func checkLines(t *testing.T, text string, areJSON bool) {
	t.Helper()
	if text != "" && !strings.HasSuffix(text, "\n") {
		t.Errorf("the output ends with half a line: %q", text[strings.LastIndex(text, "\n")+1:])
	}
	for line := range strings.Lines(text) {
		if areJSON && !json.Valid([]byte(line)) {
			t.Errorf("this is not JSON: %s", line)
		}
	}
}
