package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/web"
)

func TestMain(m *testing.M) {
	cli.ProgressDelay = 0
	play.SuggestsReport = os.Getenv("SUGGEST_REPORT") != ""
	testscript.Main(m, map[string]func(){"castaway": main, "etcd": main, "buggy-castaway": mainWithBug})
}

// mainWithBug is main, with a panic at the place that $BUG names.
func mainWithBug() {
	root := newRootCommand()
	root.PersistentPreRun = func(*cobra.Command, []string) {
		switch os.Getenv("BUG") {
		case "goroutine":
			go func() { panic("injected") }()
			select {}
		case "handler":
			handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("injected") })
			_, _ = http.Get(httptest.NewServer(api.CrashOnPanic(handler)).URL) // it crashes
		default:
			panic("injected")
		}
	}
	cli.Main(root)
}

func TestScripts(t *testing.T) {
	races := t.TempDir()
	t.Cleanup(func() { reportRaces(t, races) })
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Setup: func(env *testscript.Env) error {
			// Without the other option, each program sleeps a second before it exits.
			env.Setenv("GORACE", "atexit_sleep_ms=10 log_path="+filepath.Join(races, "race"))
			for _, path := range []string{"examples/cas-counter.scenario", "server/testdata/directory.export"} {
				data, err := os.ReadFile("../../" + path)
				if err != nil {
					return err
				}
				if err := os.WriteFile(filepath.Join(env.WorkDir, filepath.Base(path)), data, 0o644); err != nil {
					return err
				}
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"status": scriptStatus,
			"capped": scriptCapped,
			"write":  scriptWrite,
			"await":  scriptAwait,
		},
		Condition: func(condition string) (bool, error) {
			if condition != "tmpfs" {
				return false, fmt.Errorf("unknown condition %q", condition)
			}
			err := exec.Command("unshare", "-rm", "mount", "-t", "tmpfs", "tmpfs", "/tmp").Run()
			return err == nil, nil
		},
	})
}

// reportRaces fails a test if the race detector wrote anything to a directory. A script may
// ignore the exit status and the standard error of a program with a race, or kill it.
func reportRaces(t *testing.T, dir string) {
	reports, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range reports {
		report, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Errorf("a program that the scripts ran has a data race:\n%s", report)
	}
}

// scriptStatus implements "status N PROGRAM ARG…", which runs a program and expects exit status N.
func scriptStatus(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: status N PROGRAM ARG…")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)

	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit status %d; want %d", got, want)
	}
}

// scriptAwait implements "await FILE", which waits until the file exists.
func scriptAwait(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: await FILE")
	}
	for ; ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(ts.MkAbs(args[0])); err == nil {
			return
		}
	}
}

// scriptWrite implements "write FILE TEXT [TIMES]". TEXT may contain Go escape sequences.
func scriptWrite(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: write FILE TEXT [TIMES]")
	}
	text, err := strconv.Unquote(`"` + args[1] + `"`)
	ts.Check(err)
	times := 1
	if len(args) > 2 {
		times, err = strconv.Atoi(args[2])
		ts.Check(err)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(strings.Repeat(text, times)), 0o644))
}

// A binary without the playground explains how to build one with it.
func TestPlayWithoutPlayground(t *testing.T) {
	if _, built := web.Page(); built {
		t.Skip("the playground is built in")
	}
	var stderr bytes.Buffer
	status := cli.Execute(context.Background(), newRootCommand(), []string{"play", "--no-open"}, strings.NewReader(""), io.Discard, &stderr)
	const want = "this binary was built without the playground: " +
		"run `make install` in a clone of the repository to get one that has it\n"
	if status != cli.StatusEnvironment || stderr.String() != want {
		t.Errorf("status %d, %q", status, stderr.String())
	}
}

// Help and suggestions offer the playground only if it is built in. make test PART=command checks a binary that has it.
func TestHelpOffersPlayground(t *testing.T) {
	offer := regexp.MustCompile(`\bplay\b|--page`)
	commands := []string{"--help", "plai"}
	for _, cmd := range newRootCommand().Commands() {
		if cmd.Name() != "play" {
			commands = append(commands, cmd.Name()+" --help")
		}
	}

	var out bytes.Buffer
	for _, command := range commands {
		cli.Execute(t.Context(), newRootCommand(), strings.Fields(command), strings.NewReader(""), &out, &out)
	}
	if _, built := web.Page(); offer.Match(out.Bytes()) != built {
		t.Errorf("playground built in: %v, but help offers %q", built, offer.FindAll(out.Bytes(), -1))
	}
}

// A closed output pipe is neither a failed check nor invalid input.
func TestRunWithClosedOutput(t *testing.T) {
	reader, writer := io.Pipe()
	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	status := cli.Execute(context.Background(), newRootCommand(), []string{"run", "-"}, strings.NewReader("castaway 1\nrun 1s\n"), writer, &stderr)
	if status != cli.StatusEnvironment || !strings.Contains(stderr.String(), "closed pipe") {
		t.Errorf("status %d, %q", status, stderr.String())
	}
}

// An interrupt cancels the command's context. Shrinking then ends with the smallest scenario so far.
func TestShrinkInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	cli.SetGracefulShutdown(false)
	name := filepath.Join(t.TempDir(), "shrunk.scenario")
	var out bytes.Buffer
	args := []string{"fuzz", "shrink", "../../examples/bugs/commit-old-term.scenario", "--save", name}
	if status := cli.Execute(ctx, newRootCommand(), args, nil, &out, t.Output()); status != cli.StatusOK {
		t.Fatalf("exit status %d", status)
	}
	if !cli.SetGracefulShutdown(false) {
		t.Error("an interrupt would end the process instead of canceling the context")
	}

	saved, err := os.ReadFile(name)
	if err != nil || !bytes.Equal(saved, out.Bytes()) || !bytes.Contains(saved, []byte("\nbug commit-old-term\n")) {
		t.Errorf("printed\n%s\nand saved (%v)\n%s", &out, err, saved)
	}
}
