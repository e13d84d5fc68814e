package simtest

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
)

const staleRead = `
	rules paper noop
	at 0s timeout S1
	at 100ms isolate S1
	at 1s client you put x 1
	at 2s client you@S1 get x
	run 4s`

// scripts holds the tests that TestScript can run.
var scripts = map[string]func(*testing.T){
	"typo": func(t *testing.T) {
		Scenario(t, `
			# a comment
			at 1s crsh leader # typo
			run 2s`)
	},
	"first line": func(t *testing.T) {
		Scenario(t, `members 0 # first line
			run 2s`)
	},
	"version": func(t *testing.T) {
		Scenario(t, `

			castaway 2 # version
			run 2s`)
	},
	"duplicate": func(t *testing.T) {
		Scenario(t, `castaway 1
			run 2s # original
			run 3s # duplicate`)
	},
	"variant": func(t *testing.T) {
		Scenario(t, `
			run 2s
			variant small
			with members 0 # variant`)
	},
	"constant":    func(t *testing.T) { Scenario(t, scriptInOtherFile) },
	"built":       func(t *testing.T) { Scenario(t, fmt.Sprintf("run 2s\nmembers %d", 0)) }, // # built
	"built blank": func(t *testing.T) { Scenario(t, "\nrun 2s\n"+"run 3s\n") },
	"empty":       func(t *testing.T) { Scenario(t, "") },
	"expectation": func(t *testing.T) {
		Scenario(t, `
			at 1s client you put x 1
			at 2s crash leader
			at 2s client you get y
			at 3s restart
			run 4s
			expect value "x" '2' # expectation`, Seeds(3))
	},
	"bug":     func(t *testing.T) { Scenario(t, staleRead, Bug("local-leader-read"), Seeds(10)) },
	"rule":    func(t *testing.T) { Scenario(t, staleRead, Bug("rule quorum true"), Seeds(2)) },
	"no lock": func(t *testing.T) { Scenario(t, staleRead, Bug("lock-without-fencing")) },
	"no lock in Run": func(t *testing.T) {
		Run(t, func(uint64) raftsim.Config { return raftsim.DefaultConfig(1) }, Bug("lock-without-fencing"))
	},
	"unknown bug": func(t *testing.T) { Scenario(t, staleRead, Bug("no-such-bug")) },
	"check":       func(t *testing.T) { Scenario(t, staleRead, Check(neverWritten), Seeds(2)) },
	"allowed check": func(t *testing.T) {
		Scenario(t, staleRead+"\nexpect verdict violation", Check(neverWritten), Seeds(1))
	},
	"check after violation": func(t *testing.T) {
		Scenario(t, "run 1s\nexpect violated CommittedIsDurable\nbenign\nat 0s timeout S1", Bug("quorum-miscounted"),
			Check(func(*raftsim.World) error { return os.ErrInvalid }))
	},
	"fatal check": func(t *testing.T) {
		Scenario(t, staleRead, Seeds(2), Check(func(w *raftsim.World) error {
			if w.Config().Seed == 1 {
				t.Fatal("my assertion")
			}
			return nil
		}))
	},
	"idle":     func(t *testing.T) { Scenario(t, "run 1s") },
	"refused":  func(t *testing.T) { Scenario(t, "at 0s client you put x 1\nrun 1ms") },
	"skipped":  func(t *testing.T) { Scenario(t, "seed 3\nclient A register x\nat 1ms crash leader\nrun 1s") },
	"no seeds": func(t *testing.T) { Scenario(t, staleRead, Seeds(0)) },
	"one variant": func(t *testing.T) {
		Scenario(t, "run 1s\nexpect leader any\nvariant up\nvariant down\nwith at 0s crash S1 S2", Seeds(2))
	},

	"correct":      func(t *testing.T) { Scenario(t, staleRead, Seeds(10)) },
	"pinned":       func(t *testing.T) { Scenario(t, "seed 18446744073709551615\n"+staleRead) },
	"no history":   func(t *testing.T) { Scenario(t, "at 1s crash leader\r\nrun 2s\r\nexpect leader any\r\n", Seeds(2)) },
	"long history": func(t *testing.T) { Scenario(t, "members 1\nclient A B register x think 0s\nrun 40s", Seeds(1)) },
	"sometimes": func(t *testing.T) {
		Scenario(t, "client A register x\nat 200ms crash leader\nrun 1s", Seeds(10))
	},
	"expected violation": func(t *testing.T) {
		Scenario(t, "run 1s\nexpect violated CommittedIsDurable\nbenign\nat 0s timeout S1", Bug("quorum-miscounted"))
	},
}

// TestScript runs the script that BUG names, for the tests below.
func TestScript(t *testing.T) {
	if script := scripts[os.Getenv("BUG")]; script != nil {
		script(t)
	}
}

// lineOf returns the position of the line in file that ends with the given comment.
func lineOf(t *testing.T, file, comment string) position {
	code, err := os.ReadFile(file)
	before, _, ok := strings.Cut(string(code), "# "+comment)
	if !ok {
		t.Fatalf("%s lacks %q: %v", file, comment, err)
	}
	return position{file, 1 + strings.Count(before, "\n")}
}

func TestScenarioFailures(t *testing.T) {
	at := func(comment string) string { return lineOf(t, "scenario_test.go", comment).String() + ": " }
	for name, want := range map[string]string{
		"typo":                  at("typo") + `at: .*did you mean "crash"`,
		"first line":            at("first line") + "members",
		"version":               at("version") + `version "2"`,
		"duplicate":             at("duplicate") + fmt.Sprint("run is already on line ", lineOf(t, "scenario_test.go", "original").line),
		"variant":               at("variant") + `variant "small"`,
		"constant":              lineOf(t, "bugs_test.go", "constant").String() + ": members",
		"built":                 at("built") + `members.*\n\s+members 0\n`,
		"built blank":           `run is already on line 2\n\s+run 3s\n`,
		"empty":                 "the length of the run is missing",
		"expectation":           at("expectation") + `seed 0: expect value x 2: it is "1"(?s:.*)put x 1\n.*get y\n\s+run 4s`,
		"bug":                   `not linearizable(?s:.*)bug local-leader-read(?s:.*)Porcupine's visualization: /`,
		"rule":                  "smallest(?s:.*)rule quorum true",
		"no lock":               "NO VERDICT.*isn't injected",
		"no lock in Run":        "isn't injected",
		"unknown bug":           `unknown bug "no-such-bug"`,
		"check":                 "neverWritten is violated(?s:.*)smallest(?s:.*)The replay passes",
		"allowed check":         "expect verdict violation does not hold",
		"check after violation": "is violated: invalid argument",
		"fatal check":           `seed 1: the run calls runtime.Goexit(?s:.*)-castaway.seed=1\n`,
		"idle":                  "NO VERDICT.*nothing was tested",
		"refused":               "NO VERDICT.*no operation had a response",
		"skipped":               "NO VERDICT: seed 3: at 1ms crash leader",
		"no seeds":              "there is no seed to test",
		"one variant":           `FAIL: TestScript/down(?s:.*)at 0s crash S1 S2`,
	} {
		out, _ := runInjected(t, name, "^TestScript$")
		if !regexp.MustCompile(want).MatchString(out) || strings.Contains(out, "TestScript/up") {
			t.Errorf("%s: there is no %s in\n%s", name, want, out)
		}
		if strings.Contains(out, "The replay passes") && !strings.Contains(name, "check") {
			t.Errorf("%s: the replay must fail too:\n%s", name, out)
		}
		if strings.Contains(out, "smallest") && replayHash(t, between(out, "castaway run ", "\n")) != between(out, "(hash ", ")") {
			t.Errorf("%s: the scenario runs with another hash:\n%s", name, out)
		}
	}
}

func TestScenarioPasses(t *testing.T) {
	for name, want := range map[string]string{
		"correct":            "10 runs passed. Porcupine reached a verdict in 10 of 10.",
		"pinned":             "1 run passed",
		"no history":         "^=== RUN.*\n.*in 0 of 2",
		"long history":       "Not checked: porcupine's second opinion(?s:.*)in 0 of 1",
		"sometimes":          `\?  seeds .*crash leader: this was skipped(?s:.*)10 runs passed`,
		"expected violation": "1 run passed",
	} {
		child := gotest.Reexec("TestScript", 0, "-test.v")
		child.Env = append(child.Env, "BUG="+name)
		if out, err := child.CombinedOutput(); err != nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: %v, want %s in\n%s", name, err, want, out)
		}
	}
}
