package failure

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/internal/stacks"
)

func TestStacks(t *testing.T) {
	var sender, waiter *stacks.Goroutine
	never := make(chan bool)
	runInBubbleUntil(t, func() {
		a, _ := newRafts()
		go a.applier()
		synctest.Wait()
		go a.GetState()
		<-never
	}, func(dump []byte) bool {
		all := stacks.Parse(dump)
		if all[0].State != "running" || all[0].Bubble != 0 {
			t.Fatalf("the first goroutine is %+v, want the caller", all[0])
		}
		sender, waiter = findGoroutine(all, "applier"), findGoroutine(all, "GetState")
		return sender != nil && waiter != nil && waiter.State == "sync.Cond.Wait (durable)"
	})
	if sender.State != "chan send (durable)" || sender.Bubble == 0 || sender.Bubble != waiter.Bubble || sender.ID == waiter.ID {
		t.Errorf("got %+v and %+v", sender, waiter)
	}
	f := sender.Frames[0]
	if filepath.Base(f.File) != "programs_test.go" || !strings.Contains(sourceText(f), "rf.applyCh <- i") {
		t.Errorf("got the frame %+v", f)
	}
	if name := sender.Creator.FuncName(); name != "TestStacks" {
		t.Errorf("%s has started it, want TestStacks", name)
	}
}

// findGoroutine returns the goroutine of the newest bubble that is inside the given method, or nil.
func findGoroutine(all []stacks.Goroutine, method string) *stacks.Goroutine {
	all = inNewestBubble(all)
	i := slices.IndexFunc(all, func(g stacks.Goroutine) bool {
		return slices.ContainsFunc(g.Frames, func(f stacks.Frame) bool { return f.FuncName() == "(*raft)."+method })
	})
	if i < 0 {
		return nil
	}
	return &all[i]
}

func TestNames(t *testing.T) {
	for function, want := range map[string]string{
		"6.5840/raft1.(*Raft).ticker":                               "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.func1.2":                       "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.(*Raft).startElection.func3":   "(*Raft).startElection",
		"6.5840/raft1.(*Raft).ticker.func1.(*Raft).startElection.2": "(*Raft).startElection",
		"example.com/raft.Make":                                     "Make",
		"example.com/raft.call[...]":                                "call",
		"example.com/raft.call[...].func1":                          "call",
		"example.com/raft.Log[...].Last":                            "Last",
		"example.com/raft.(*Log[...]).Append-range1":                "(*Log[...]).Append",
		"github.com/somebody/some.thing/raft.(*Raft).sendHeartbeat": "(*Raft).sendHeartbeat",
	} {
		if got := (stacks.Frame{Function: function}).FuncName(); got != want {
			t.Errorf("%s is called %s, want %s", function, got, want)
		}
	}
}
