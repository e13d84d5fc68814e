package rafttest_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// childEnv tells a test that it runs as its own child process, and in which way.
const childEnv = "CASTAWAY_TEST_CHILD"

// failingChild runs t in a child process that must fail, and returns its output.
func failingChild(t *testing.T, mode string) string {
	t.Helper()
	goruntime.SkipIfUnknown(t)
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.parallel=1")
	// Without a go command, the test is not built again, which would take most of the time.
	child.Env = append(os.Environ(), childEnv+"="+mode, "PATH=", "TMPDIR="+t.TempDir())
	output, err := child.CombinedOutput()
	if err == nil {
		t.Errorf("%s: the test has passed:\n%s", mode, output)
	}
	return string(output)
}

// The finding is printed before the shrinking, which has a time limit.
func TestShrinking(t *testing.T) {
	if mode := os.Getenv(childEnv); mode != "" {
		*rafttest.MaxShrinkTime = 24 * time.Hour
		if mode == "no time" {
			*rafttest.MaxShrinkTime = 0
		}
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			if state, _ := n.Saved(); state != nil {
				panic("a restart")
			}
			return peers.Start("")(n)
		}, rafttest.Seeds(10))
		return
	}

	announced := regexp.MustCompile(`^TestShrinking fails with seed \d+\. NoPanic is violated\. Shrinking for up to`)
	for mode, wantStopped := range map[string]bool{"no time": true, "enough time": false} {
		output := failingChild(t, mode)
		if !announced.MatchString(output) || strings.Contains(output, "Shrinking stopped early") != wantStopped {
			t.Errorf("%s:\n%s", mode, output)
		}
	}
}

// A Raft that can't be started has violated nothing.
func TestSetupErrorIsNoFinding(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		rafttest.Run(t, rafttest.Labrpc(func() {}), rafttest.Seeds(1))
		return
	}
	if output := failingChild(t, "setup"); !strings.Contains(output, "rafttest.Labrpc") || strings.Contains(output, "violated") {
		t.Error(output)
	}
}

// The first busy loop ends the search, although the next seed would show a violation.
func TestBusyLoopEndsSearch(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			for n.Members() == 5 { // it never waits
			}
			panic("three members")
		}, rafttest.Seeds(10))
		return
	}

	want := regexp.MustCompile(`could not be tested.*search_test.go:\d+ .* keeps the CPU busy.* The seed is 0`)
	if output := failingChild(t, "loop"); !want.MatchString(output) {
		t.Errorf("want %s:\n%s", want, output)
	}
}

// The report of a panic names its member and the go statement, and selects only that member's variables.
func TestPanicNamesMember(t *testing.T) {
	if mode := os.Getenv(childEnv); mode != "" {
		*rafttest.MaxShrinkTime = 0
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			go func() {
				time.Sleep(time.Second)
				if n.ID() == 1 && mode == "goroutine" {
					panic("an empty batch")
				}
			}()
			return panicsInStop{peers.Start("")(n).(*peers.Raft), n.ID() == 2 && mode == "Stop"}
		}, rafttest.Seeds(10))
		return
	}

	output := failingChild(t, "goroutine")
	want := regexp.MustCompile(`member 1 panics: an empty batch\n.* ← the go statement at search_test.go:\d+`)
	_, selected, _ := strings.Cut(output, "Selected events")
	selected, _, _ = strings.Cut(selected, "Last known values")
	showsOthers := regexp.MustCompile(`member [^1] has \w+=`).MatchString(selected)
	if !want.MatchString(output) || !strings.Contains(selected, "member 1 has") || showsOthers {
		t.Errorf("want %s, and the changes of member 1:\n%s", want, output)
	}

	if output := failingChild(t, "Stop"); !strings.Contains(output, "member 2 panics: stopped") {
		t.Error(output)
	}
}

type panicsInStop struct {
	*peers.Raft
	panics bool
}

func (r panicsInStop) Stop() {
	if r.panics {
		panic("stopped")
	}
	r.Raft.Stop()
}
