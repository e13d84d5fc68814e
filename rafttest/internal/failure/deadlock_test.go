package failure

import (
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// awaitStall runs a program in a bubble until done accepts its state. The bubble is then abandoned.
func awaitStall(t *testing.T, run func(), done func(goruntime.Stall) bool) goruntime.Stall {
	t.Helper()
	goruntime.SkipIfUnknown(t)
	started := make(chan struct{})
	go synctest.Test(t, func(*testing.T) {
		close(started)
		run()
		time.Sleep(time.Hour)
	})

	<-started
	for {
		all, err := goruntime.Goroutines()
		if err != nil {
			t.Fatal(err)
		}
		if s := goruntime.Diagnose(all); done(s) {
			return s
		}
		runtime.Gosched()
	}
}

// diagnose runs the program of d, and returns the results of Deadlock.
func (d deadlockCase) diagnose(t *testing.T) (f *trace.Finding, certain bool) {
	done, never := make(chan bool), make(chan bool)
	go synctest.Test(t, func(*testing.T) {
		locks.BeginRun()
		locks.NewMember(func() {}).Enter()
		d.run(newRafts())
		time.Sleep(time.Minute)
		all, _ := goruntime.Goroutines()
		f, certain = Deadlock(all, locks.Stuck(time.Second))
		done <- true
		<-never
	})
	<-done
	return f, certain
}

func TestDeadlock(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	for _, d := range deadlockCases {
		for _, setting := range []string{"tracebacklabels=0", "tracebacklabels=1"} {
			t.Run(d.name+"/"+setting, func(t *testing.T) {
				t.Setenv("GODEBUG", setting)
				found, _ := d.diagnose(t)
				t.Logf("%+v", found)
				if found.Property != "Liveness" || found.Mistake != d.mistake {
					t.Errorf("got the mistake %q, want %q", found.Mistake, d.mistake)
				}
				checkLocations(t, found, d.code)
			})
		}
	}
}

// Without readable stacks, no mistake is named, and only a cycle of known goroutines is certain.
func TestUnreadableDumpIsNoEvidence(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	defer func() { goruntime.Dump = runtime.Stack }()
	for _, damaged := range []string{"goroutine ", "["} {
		goruntime.Dump = func(b []byte, all bool) int {
			return copy(b, strings.ReplaceAll(string(b[:runtime.Stack(b, all)]), damaged, "?"))
		}
		for _, d := range deadlockCases {
			f, certain := d.diagnose(t)
			provable := damaged == "[" && slices.Contains([]string{"twice", "order", "upgrade"}, d.name)
			if certain != provable || f.Mistake != "" || !strings.Contains(f.Summary, "can't read the stack traces") {
				t.Errorf("%s without %q: got %+v, certain: %t", d.name, damaged, f, certain)
			}
		}
	}
}

// checkLocations checks that the i-th source line in a finding contains parts[i].
func checkLocations(t *testing.T, f *trace.Finding, parts []string) {
	t.Helper()
	if len(f.Locations) != len(parts) {
		t.Fatalf("got the lines %q, want %q", f.Locations, parts)
	}
	for i, location := range f.Locations {
		file, number, _ := strings.Cut(strings.Fields(location)[0], ":")
		line, _ := strconv.Atoi(number)
		if text := (goruntime.Frame{File: file, Line: line}).Source(); !strings.Contains(text, parts[i]) {
			t.Errorf("line %d is %s: %q, want %q", i, location, text, parts[i])
		}
	}
}

func TestBusyLoop(t *testing.T) {
	a, _ := newRafts()
	defer a.dead.Store(true)
	text := FormatStall(awaitStall(t, func() { go a.busy() }, func(s goruntime.Stall) bool {
		return strings.Contains(FormatStall(s), "keeps the CPU busy")
	}))
	if !strings.Contains(text, "in (*raft).busy") {
		t.Errorf("%q does not name the loop", text)
	}
}
