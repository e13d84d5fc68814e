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
		time.Sleep(time.Hour)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := echo.Run(ctx, Reexec(t.Name(), 0), ""); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
