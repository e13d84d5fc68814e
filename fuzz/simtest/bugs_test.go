package simtest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/overlaytest"
)

// scriptInOtherFile belongs to TestScenarioFailures.
const scriptInOtherFile = `
	run 2s
	members 0 # constant`

// The guide's test with rapid finds these bugs, and both of the scenarios that it saves replay with their hashes.
func TestKnownBugs(t *testing.T) {
	found := []string{
		"truncate-without-conflict", "readindex-too-early", "local-leader-read", "lease-read-transfer",
		"ack-before-fsync", "log-before-term", "torn-tail-rejected", "heartbeat-truncates", "conflict-tail-kept",
	}

	var replays []string
	for _, bug := range found[:depth.Count(1, len(found))] {
		// Without rapid's shrinking, which is limited by time, the result is the same on every machine.
		out, _ := runInjected(t, bug, "^TestProperty$", "-rapid.seed=1000", "-rapid.shrinktime=0s", "-rapid.nofailfile")
		hash, file, _ := strings.Cut(between(out, "rapid found (hash ", "\n"), "): ")
		replays = append(replays, hash+":"+file,
			between(out, "smallest failing run found (hash ", ")")+":"+between(out, "castaway run ", "\n"))
	}

	checkReplays(t, replays)
	if depth.Complete() {
		inNode, _ := filepath.Abs("../../tools/scripts/in-node")
		cmd := exec.Command("go", "test", "-exec", "'"+inNode+"'", "-count=1", "-v", "-run", "^TestReplays$", "-args")
		cmd.Args = append(cmd.Args, replays...)
		cmd.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
		if out, err := cmd.CombinedOutput(); err != nil || strings.Count(string(out), "replayed") != len(replays) {
			t.Errorf("in WebAssembly: %v\n%s", err, out)
		}
	}
}

// TestReplays is the part of TestKnownBugs that runs in WebAssembly.
func TestReplays(t *testing.T) { checkReplays(t, flag.Args()) }

// checkReplays runs scenarios, each given as "HASH:FILE".
func checkReplays(t *testing.T, replays []string) {
	for _, replay := range replays {
		want, file, _ := strings.Cut(replay, ":")
		if got := replayHash(t, file); got != want {
			t.Errorf("%s has the hash %s, want %s", file, got, want)
		}
		t.Log("replayed ", file)
	}
}

// If Castaway's own checkers are wrong in either direction, porcupine makes each kind of test fail.
func TestBrokenChecker(t *testing.T) {
	if !depth.Complete() {
		t.Skip("it rebuilds this package, so it runs in make soak")
	}

	const file, after = "raftsim/check/verdict.go", "v.Commands = checkCommands(w, end)"
	edits := map[string][]overlaytest.Edit{}
	for name, statement := range map[string]string{
		"store accepts":    "v.Store.Result = linearize.Linearizable",
		"store rejects":    "v.Store.Result = linearize.Violation",
		"commands accepts": "v.Commands.Result = linearize.Linearizable",
		"commands rejects": "v.Commands.Result = linearize.Violation",
	} {
		edits[name] = append(edits[name], overlaytest.Replace(file, after, "OLD; if INJECTED { "+statement+" }"))
	}
	program := overlaytest.Build(t, overlaytest.Write(t, "../..", t.TempDir(), edits), ".", "test", "-c")

	for _, test := range [][3]string{
		{"store accepts", "TestScript", "bug"},
		{"store accepts", "TestProperty", "readindex-too-early"},
		{"store rejects", "TestScript", "correct"},
		{"store rejects", "TestRequests"},
		{"store rejects", "TestSkippedFault", "1s"},
		{"commands accepts", "TestStaleQuery"},
		{"commands rejects", "TestRun"},
	} {
		args := []string{"-rapid.seed=1000", "-rapid.shrinktime=0s", "-rapid.nofailfile", "-castaway.seeds=10"}
		cmd := exec.Command(program, append(args, "-test.v", fmt.Sprintf("-test.run=^%s$", test[1]))...)
		cmd.Env = slices.Concat(os.Environ(),
			[]string{overlaytest.Variable + "=" + test[0], "BUG=" + test[2], "TMPDIR=" + t.TempDir()})
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "this is a bug in Castaway") {
			t.Errorf("%v:\n%s", test, out)
		}
	}
}
