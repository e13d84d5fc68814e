// Package seedtest says how to run a failed test again, and keeps files about it.
package seedtest

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// Save writes a file that outlives the test, and returns its name, or why it can't be written. With go test -artifacts, it is
// where the artifacts go.
func Save(t testing.TB, suffix string, data []byte) string {
	dir := os.TempDir()
	if kept := flag.Lookup("test.artifacts"); kept != nil && kept.Value.String() == "true" {
		dir = t.ArtifactDir()
	}
	file, err := os.CreateTemp(dir, "castaway-"+strings.ReplaceAll(t.Name(), "/", "-")+"-*"+suffix)
	if err != nil {
		return fmt.Sprintf("it can't be written: %v", err)
	}
	_, err = file.Write(data)
	if closed := file.Close(); err == nil {
		err = closed
	}
	if err != nil {
		return fmt.Sprintf("it can't be written: %v", err)
	}
	return file.Name()
}

// Pattern returns the value of go test's flag -run that selects only the test with the given name.
func Pattern(name string) string {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.ReplaceAll(strings.Join(parts, "/"), "'", ".") // the shell sees quotes
}

// Flags returns the flags that this process got and that are not those of go test.
func Flags() (list []string) {
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			list = append(list, fmt.Sprintf("-%s=%v", f.Name, f.Value))
		}
	})
	return list
}

// Command returns the command that runs only the test with the given name. It has the flags that this process got, except those whose
// names are in without.
func Command(name string, without ...string) string {
	text := "go test -run '" + Pattern(name) + "'"
	if info, ok := debug.ReadBuildInfo(); ok {
		if path, ok := strings.CutSuffix(info.Path, ".test"); ok && path != "command-line-arguments" { // go test FILE
			text += " " + path
		}
	}
	flags := slices.DeleteFunc(Flags(), func(f string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(f, "-"), "=")
		return slices.Contains(without, name)
	})
	return strings.Join(append([]string{text}, flags...), " ")
}
