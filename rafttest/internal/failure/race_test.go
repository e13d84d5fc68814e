package failure

import (
	"os"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// withRaceDetector reports whether this test was built with -race.
func withRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func raceForTerm() {
	a, _ := newRafts()
	done := make(chan bool)
	go func() {
		a.RequestVote()
		done <- true
	}()
	a.term++
	<-done
}

// TestDataRace reads what a program built with -race has printed, so that it also runs without gcc. TestCrash has a
// real race.
func TestDataRace(t *testing.T) {
	output, err := os.ReadFile("testdata/race.txt")
	if err != nil {
		t.Fatal(err)
	}
	f := Crash(string(output))
	want := []string{"raft.go:17 in (*Raft).startElection", "raft.go:11 in (*Raft).GetState"}
	if f.Property != trace.NoDataRace || !slices.Equal([]string{f.Events[0].Code[0], f.Last().Code[0]}, want) {
		t.Errorf("got %+v, want the lines %q", f, want)
	}
}
