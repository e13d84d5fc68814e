package gotest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

var echo = NewChild[string, string]("CASTAWAY_ECHO")

func TestChildCrashes(t *testing.T) {
	if echo.Task != nil {
		echo.Write(*echo.Task)
		echo.Write(os.Getenv("CASTAWAY_ECHO"))
		_, _ = echo.file.WriteString(`"torn`)
		fmt.Print("last words")
		os.Exit(7)
	}

	exit, err := echo.Run(t.Context(), Reexec(t.Name(), 0), "two\nlines")
	if err != nil || !slices.Equal(exit.Records, []string{"two\nlines", ""}) {
		t.Fatalf("got the records %q, and %v", exit.Records, err)
	}
	if exit.Output != "last words" || exit.State.ExitCode() != 7 {
		t.Errorf("got the output %q, and %v", exit.Output, exit.State)
	}
}

func TestChildIsKilled(t *testing.T) {
	if echo.Task != nil {
		echo.Write("begun")
		_ = os.Remove(*echo.Task)
		time.Sleep(time.Hour)
	}

	ctx, cancel := context.WithCancel(t.Context())
	untilBegun := t.TempDir()
	go func() {
		defer cancel()
		for err := error(nil); err == nil; time.Sleep(time.Millisecond) {
			_, err = os.Stat(untilBegun)
		}
	}()

	exit, err := echo.Run(ctx, Reexec(t.Name(), 0), untilBegun)
	if !errors.Is(err, context.Canceled) || len(exit.Records) != 1 {
		t.Errorf("got %q and %v", exit.Records, err)
	}
}
