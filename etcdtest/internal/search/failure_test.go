package search

import (
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// readRecording returns the saved output of a process.
func readRecording(t *testing.T, name string) string {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}

	// A frame of the standard library is recognized by its directory, which depends on where Go is installed.
	f := runtime.FuncForPC(reflect.ValueOf(strings.ToLower).Pointer())
	file, _ := f.FileLine(f.Entry())
	return strings.ReplaceAll(string(text), "STDLIB/", strings.TrimSuffix(file, "strings/strings.go"))
}

func TestPatternOfRaceMatchesNoOtherFunction(t *testing.T) {
	recorded := readRecording(t, "races.txt") // a build with the race detector is slow

	// Each race is between the write in book and a read with one of these stacks.
	const recordedRead = "  example.com/seats.count()\n      /home/me/seats/seats.go:11 +0x10b\n"
	var races []string
	for _, read := range []string{
		recordedRead,
		"  example.com/seats.book()\n      /home/me/seats/seats.go:17 +0x10b\n", // the same line, as in n++
		"  example.com/seats.counts()\n      /home/me/seats/seats.go:110 +0x10b\n",
		"  example.com/seats.(*Hall).count()\n      /home/me/seats/seats.go:70 +0x10b\n",
		"  example.com/seats.sum[go.shape.int]()\n      /home/me/seats/seats.go:80 +0x10b\n",
		"  example.com/seats.S3Upload()\n      /home/me/seats/s3.go:5 +0x10b\n",
		"  example.com/seats.S4Upload()\n      /home/me/seats/s4.go:5 +0x10b\n",
		"  [failed to restore the stack]\n",
	} {
		races = append(races, describeRaces(strings.Replace(recorded, recordedRead, read, 1))[0].Text)
	}

	for i, known := range races {
		if moved := strings.ReplaceAll(known, ".go:1", ".go:2"); !patternOf(known).Matches(moved) {
			t.Errorf("%q depends on line numbers", patternOf(known))
		}
		for j, race := range races {
			if got := patternOf(known).Matches(race); got != (i == j) {
				t.Errorf("%q matches this race: %t\n%s", patternOf(known), got, race)
			}
		}
	}
}
