package goruntime

import (
	"context"
	"io"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"testing"
)

// Tests returns the tests that m will run, which the caller may modify. ok is false if package testing lacks one of the
// private fields that this file uses. RunCleanups and HasParallelSubtests must then not be called.
func Tests(m *testing.M) (tests []testing.InternalTest, ok bool) {
	list := privateField[[]testing.InternalTest](m, "tests")
	cancel, cleanups, subtests := fieldsOf(new(testing.T))
	if list == nil || cancel == nil || cleanups == nil || subtests == nil {
		return nil, false
	}
	return *list, true
}

// RunCleanups cancels the context of t and runs its cleanup functions, as package testing would do later.
func RunCleanups(t *testing.T) {
	cancel, cleanups, _ := fieldsOf(t)
	(*cancel)()
	for len(*cleanups) > 0 { // a cleanup may add another one
		last := len(*cleanups) - 1
		cleanup := (*cleanups)[last]
		*cleanups = (*cleanups)[:last]
		cleanup()
	}
}

// HasParallelSubtests reports whether subtests wait for the function of t to return.
func HasParallelSubtests(t *testing.T) bool {
	_, _, subtests := fieldsOf(t)
	return len(*subtests) > 0
}

func fieldsOf(t *testing.T) (cancel *context.CancelFunc, cleanups *[]func(), subtests *[]*testing.T) {
	return privateField[context.CancelFunc](t, "cancelCtx"),
		privateField[[]func()](t, "cleanups"),
		privateField[[]*testing.T](t, "sub")
}

// privateField returns a pointer to an unexported field of a struct, or nil if it has no such field.
func privateField[T any](pointer any, name string) *T {
	f := reflect.ValueOf(pointer).Elem().FieldByName(name)
	if !f.IsValid() || f.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(f.Addr().UnsafePointer())
}

// DivertFailures calls divert for each line that Error or Fatal of a test in this process would print, instead of
// printing that line. The output alone can't tell those lines from the ones of Log. divert runs in the goroutine that
// fails the test.
//
// DivertFailures does nothing without the flag -test.v, or if package testing lacks the private fields.
func DivertFailures(t *testing.T, divert func(line string)) {
	printer := reflect.ValueOf(t).Elem().FieldByName("chatty")
	if printer.Kind() != reflect.Pointer || printer.IsNil() {
		return
	}

	accessible := reflect.NewAt(printer.Type().Elem(), printer.UnsafePointer()).Interface()
	if out := privateField[io.Writer](accessible, "w"); out != nil {
		*out = failureFilter{*out, divert}
	}
}

// failureFilter is the writer of DivertFailures. Package testing writes one line at a time.
type failureFilter struct {
	io.Writer
	divert func(line string)
}

var failingMethod = regexp.MustCompile(`^testing\.\(\*common\)\.(Error|Fatal)f?$`)

func (f failureFilter) Write(line []byte) (int, error) {
	if !isInFailingMethod() {
		return f.Writer.Write(line)
	}
	f.divert(string(line))
	return len(line), nil
}

// isInFailingMethod reports whether the caller prints for Error or Fatal. Only the innermost method counts, because a
// deferred Log runs on top of Fatal.
func isInFailingMethod() bool {
	var counters [16]uintptr
	frames := FromCallers(counters[:runtime.Callers(2, counters[:])]).Frames
	i := slices.IndexFunc(frames, func(f Frame) bool { return f.Function == "testing.(*common).log" })
	return i >= 0 && i+1 < len(frames) && failingMethod.MatchString(frames[i+1].Function)
}
