package virtual

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/castaway-kv/castaway/rafttest/internal/failure"
)

// RunTests runs each test of m in its own bubble. It implements rafttest.VirtualTime.
func RunTests(m *testing.M) {
	tests := hidden[[]testing.InternalTest](m, "tests")
	if tests == nil {
		fmt.Fprintf(os.Stderr, "rafttest.VirtualTime does not work with %s yet. Remove it from TestMain to test in real time.\n", runtime.Version())
		os.Exit(2)
	}
	for i, test := range *tests {
		(*tests)[i].F = func(t *testing.T) { virtually(t, test.F) }
	}
	m.Run()
}

// virtually runs a test in virtual time, and waits for it in real time.
func virtually(t *testing.T, test func(*testing.T)) {
	e := exit{make(chan func()), make(chan bool)}
	exits.Store(t.Name(), e)
	began, took := time.Now(), startBubble(t, test)
	interval := time.Second
	for {
		select {
		case virtual := <-took:
			if virtual > 0 { // Run leaves the bubble at once
				_, _ = fmt.Fprintf(t.Output(), "%v of virtual time in %v\n",
					virtual.Round(time.Millisecond), time.Since(began).Round(time.Millisecond))
			}
			return
		case f := <-e.functions:
			e.returned <- returns(f)
		case <-time.After(interval):
			checkProgress(t, interval)
			interval *= 2 // because it costs time to look at many goroutines
		}
	}
}

// startBubble starts a test in a bubble. When it has returned, the result receives how long it took in virtual time.
//
// synctest.Test would also wait for all goroutines of the bubble, but students leave many behind. So the bubble is left as it is when
// the test has returned: its main goroutine waits for a channel outside, and time stands still in it. The test uses the t from outside,
// because the one of the bubble prints nothing before the bubble ends.
func startBubble(t *testing.T, test func(*testing.T)) (took chan time.Duration) {
	took, never := make(chan time.Duration), make(chan struct{})
	go synctest.Test(t, func(*testing.T) {
		began, returned := time.Now(), make(chan struct{})
		go func() {
			defer close(returned) // also after t.FailNow
			defer cleanUp(t)
			test(t)
		}()
		<-returned
		took <- time.Since(began)
		<-never
	})
	return took
}

// checkProgress ends a test whose virtual time stands still for ever. If something outside the process may still let it go on, it says so
// after some seconds.
func checkProgress(t *testing.T, interval time.Duration) {
	const explanation = "Virtual time stands still. %s\n        %s\n    %s\n"
	text := stacks()
	if f, sure := failure.Deadlock(text); sure {
		_, _ = fmt.Fprintf(t.Output(), explanation, f.Sentence, strings.Join(f.Code, "\n        "), f.Why)
		t.FailNow()
	}
	if f := failure.Outside(text); f != nil && interval > 2*time.Second {
		fmt.Fprintf(os.Stderr, t.Name()+": "+explanation, f.Sentence, f.Code[0], f.Why)
	}
}

// cleanUp does what else belongs to a test. It must happen in the bubble, because it closes channels that were made there.
func cleanUp(t *testing.T) {
	if cancel := hidden[context.CancelFunc](t, "cancelCtx"); cancel != nil {
		(*cancel)()
	}
	functions := hidden[[]func()](t, "cleanups")
	for functions != nil && len(*functions) > 0 {
		last := len(*functions) - 1
		f := (*functions)[last]
		*functions = (*functions)[:last]
		f()
	}
	if parallel := hidden[[]*testing.T](t, "sub"); parallel != nil && len(*parallel) > 0 {
		fmt.Fprintf(os.Stderr, "rafttest.VirtualTime can't run the subtests of %s in parallel. Remove t.Parallel from them.\n", t.Name())
		os.Exit(2)
	}
}

// hidden returns a field of a struct in package testing that is not exported, or nil if this version of Go has no such field.
func hidden[T any](pointer any, name string) *T {
	f := reflect.ValueOf(pointer).Elem().FieldByName(name)
	if !f.IsValid() || f.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(unsafe.Pointer(f.UnsafeAddr()))
}

// exit leads out of a bubble: what is sent to functions runs outside, and returned tells whether it has returned. If not, it has called
// t.FailNow.
type exit struct {
	functions chan func()
	returned  chan bool
}

// exits has the exit of each test in virtual time, by its name.
var exits sync.Map

// OutsideBubble runs f outside the bubble of VirtualTime, if the test is in one, because bubbles can't be nested.
func OutsideBubble(t *testing.T, f func()) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	found, ok := exits.Load(test)
	if !ok {
		f()
		return
	}
	e := found.(exit) //nolint:forcetypeassert // nothing else is stored
	e.functions <- f
	if !<-e.returned {
		runtime.Goexit()
	}
}

// returns runs f and reports whether it returns.
func returns(f func()) bool {
	done := make(chan bool)
	go func() {
		returned := false
		defer func() { done <- returned }()
		f()
		returned = true
	}()
	return <-done
}
