package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// Exit statuses of all commands. docs/reference/cli.md describes them.
const (
	StatusOK = iota
	StatusFailed
	StatusBadInput
	StatusUndecided
	StatusBug
	StatusEnvironment
)

// ExitStatus is an error that only selects the exit status, after the command has printed its result. If a signal
// cancels a command's context, its cause wraps the status for that signal.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprint("exit status ", int(s)) }

// These errors only select the exit status. They are not printed, because the command's output explains the result.
var (
	ErrCheckFailed error = ExitStatus(StatusFailed)
	ErrUndecided   error = ExitStatus(StatusUndecided)
)

type failureError struct{ error }

func (f failureError) Unwrap() error { return f.error }

// Failure marks err as caused by the environment rather than by invalid input, so that the process exits with
// StatusEnvironment. Failure(nil) is nil.
func Failure(err error) error {
	if err == nil {
		return nil
	}
	return failureError{err}
}

// IsFailure reports whether err, or an error that it wraps, was returned by Failure.
func IsFailure(err error) bool { return errors.As(err, new(failureError)) }

// StatusOf returns the exit status of a command that returns err and has not called MarkFailed.
func StatusOf(err error) int {
	status, isStatus := errors.AsType[ExitStatus](err)
	switch {
	case err == nil:
		return StatusOK
	case isStatus:
		return int(status)
	case IsFailure(err):
		return StatusEnvironment
	}
	return StatusBadInput
}

// MarkFailed makes the command with this context exit with StatusFailed, whatever error or signal follows. An error is
// still printed. Call it from any goroutine as soon as a check has failed, before printing or saving anything.
func MarkFailed(ctx context.Context) {
	_, found := trackFailure(ctx)
	if !found.Swap(true) && found.brokenPipes != nil {
		signal.Notify(found.brokenPipes, syscall.SIGPIPE) // writing to a closed pipe then returns an error
	}
}

// failureMark is set by MarkFailed.
type failureMark struct {
	atomic.Bool
	// brokenPipes is nil unless the command owns the process. Nobody reads from it.
	brokenPipes chan os.Signal
}

type failureKey struct{}

// trackFailure returns the mark of a command's context, and adds one if necessary.
func trackFailure(ctx context.Context) (context.Context, *failureMark) {
	if found, ok := ctx.Value(failureKey{}).(*failureMark); ok {
		return ctx, found
	}
	found := new(failureMark)
	return context.WithValue(ctx, failureKey{}, found), found
}

// override returns StatusFailed if the mark is set, and otherwise status. StatusBug stays, since that bug may be the
// cause of the failure.
func (m *failureMark) override(status int) int {
	if m.Load() && status != StatusBug {
		return StatusFailed
	}
	return status
}
