package goruntime

import (
	"errors"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	const body = "\nexample.com/raft.(*Raft).applier(0xc000012008, {0x1, 0x2})\n\tC:/my src/raft.go:7 +0x91\n" +
		"...5 frames elided...\nexample.com/raft.run(...)\n\t/src/raft.go:8\n" +
		"created by example.com/raft.(*Raft).start in goroutine 1\n\t/src/raft.go:9 +0x1\n"
	want := []Goroutine{{
		ID: 7, State: OnSend, bubble: 1, durable: true,
		Frames: []Frame{
			{"example.com/raft.(*Raft).applier", "C:/my src/raft.go", 7}, {"example.com/raft.run", "/src/raft.go", 8},
		},
		Creator: Frame{"example.com/raft.(*Raft).start", "/src/raft.go", 9},
	}}

	for _, header := range []string{
		"goroutine 7 [chan send (durable), synctest bubble 1]:",
		"goroutine 7 gp=0xc0 m=nil [chan send (durable), 2 minutes, locked to thread, synctest bubble 1]:",
		"goroutine 7 [chan send (durable), synctest bubble 1] {rafttest: member}:",
		`goroutine 7 [chan send (durable), synctest bubble 1] {a: "[running, synctest bubble 2]:"}:`,
	} {
		if got := Parse("other output\n\n" + header + body); !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngot %+v", header, got)
		}
	}
}

// changeDumps imitates a version of Go whose stack dumps have another text in place of old.
func changeDumps(t *testing.T, old, text string) {
	t.Cleanup(func() { SetDump(runtime.Stack) })
	SetDump(func(b []byte, all bool) int {
		return copy(b, strings.ReplaceAll(string(b[:runtime.Stack(b, all)]), old, text))
	})
}

func TestDumpIsReadCompletelyOrNotAtAll(t *testing.T) {
	SkipIfUnknown(t)
	all, err := Goroutines()
	if err != nil || !all[0].IsTest() || all[0].Frames[1].Source() != "all, err := Goroutines()" {
		t.Fatalf("got %+v, %v", all, err)
	}

	for old, text := range map[string]string{
		"goroutine ": "task ", "goroutine 1 [": "goroutine 1 <", "[running": "[active", ".go:": ".go#", "\n\n": "\n",
	} {
		changeDumps(t, old, text)
		if all, err := Goroutines(); all != nil || !errors.Is(err, ErrUnreadable) {
			t.Errorf("with %q for %q: got %d goroutines, %v", text, old, len(all), err)
		}
	}
}

// A bystander is not blamed for a panic.
func TestPanicWithUnreadableStack(t *testing.T) {
	p, ok := LastPanic("panic: oh\n\ngoroutine #7:\na.f()\n\ta.go:1\n\ngoroutine 8 [sleep]:\na.g()\n\ta.go:2\n")
	if !ok || p.Message != "oh" || len(p.Goroutine.Frames) > 0 {
		t.Errorf("got %+v, %t", p, ok)
	}
	if p, _ := LastPanic("fatal error: close of synctest channel from outside bubble\n\ntask 7:\n"); !p.CrossesBubble() {
		t.Errorf("got %+v", p)
	}
}

func TestLaterPanics(t *testing.T) {
	p, _ := LastPanic("panic: a [recovered]\n\tpanic: a\n\tpanic: b\n\tits second line\n" +
		"\tpanic: runtime error: c [recovered, repanicked]\n\tfatal error: d\n" +
		"\ngoroutine 8 [running]:\na.g()\n\ta.go:2\n")
	if p.Message != "a" || !slices.Equal(p.LaterMessages, []string{"b", "c", "d"}) {
		t.Errorf("got %+v", p)
	}
}

func TestRethrownPanicIsOneFailure(t *testing.T) {
	for text, want := range map[string]int{
		"panic: lost the lock [recovered]\n\tpanic: worker 3: lost the lock\n": 0,
		"panic: lost the lock [recovered]\n\tpanic: close of closed channel\n": 1,
		"panic: lost the lock\n\tpanic: lost the lock of the journal\n":        1,
	} {
		if p, _ := LastPanic(text + "\ngoroutine 8 [running]:\na.g()\n\ta.go:2\n"); len(p.LaterMessages) != want {
			t.Errorf("%q has the later messages %q, want %d", text, p.LaterMessages, want)
		}
	}
}

func TestPrivateFields(t *testing.T) {
	if privateField[int](t, "cleanups") != nil || privateField[int](t, "missing") != nil {
		t.Error("a field with another type or name is accepted")
	}
	SkipIfUnknown(t)
	if _, ok := Tests(new(testing.M)); !ok {
		t.Error("package testing has changed")
	}
}

func TestIsKnown(t *testing.T) {
	t.Setenv("CASTAWAY_TRY_GO", "")
	defer func(r string) { Release = r }(Release)
	for release, want := range map[string]bool{"go1.27": true, "go1.2": false, "go1.99": false, "": false} {
		Release = release
		if IsKnown() != want {
			t.Errorf("%q: want %t", release, want)
		}
	}

	Release = "go1.99"
	t.Setenv("CASTAWAY_TRY_GO", "1")
	if !IsKnown() {
		t.Error("CASTAWAY_TRY_GO has no effect")
	}
}

// With a supported Go, the ID needs no stack dump.
func TestCurrentID(t *testing.T) {
	SkipIfUnknown(t)
	if !mayUseFastID() || CurrentID() != idFromDump() {
		t.Errorf("package goid does not know %s: upgrade it", runtime.Version())
	}
}
