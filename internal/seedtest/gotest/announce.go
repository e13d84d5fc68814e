package gotest

import (
	"fmt"
	"os"
	"path"
	"testing"
)

// Announce prints a line that must be seen although the test passes.
//
// Without -v, go test omits the log of such a test, and if it is given packages, all their output. So the line goes to
// the standard error of the go command itself, where the system allows that.
func Announce(t testing.TB, text string) {
	t.Helper()
	if testing.Verbose() {
		t.Log(text)
		return
	}

	out := os.Stderr
	if f := openGoCommandOutput(); f != nil {
		defer f.Close() //nolint:errcheck // nothing is buffered
		out = f
	}
	fmt.Fprintf(out, "%s: %s\n", t.Name(), text) //nolint:errcheck // nowhere to report it
}

// openGoCommandOutput returns the pipe or terminal of the parent process if that is the go command, or else nil.
func openGoCommandOutput() *os.File {
	parent := fmt.Sprint("/proc/", os.Getppid())
	name := parent + "/fd/2"
	if program, err := os.Readlink(parent + "/exe"); err != nil {
		name = "/dev/tty" // only Linux has /proc
	} else if path.Base(program) != "go" {
		return nil
	}

	// In a regular file, the go command would overwrite the line.
	if info, err := os.Stat(name); err != nil || info.Mode().IsRegular() {
		return nil
	}
	f, _ := os.OpenFile(name, os.O_WRONLY, 0) // nil after an error
	return f
}
