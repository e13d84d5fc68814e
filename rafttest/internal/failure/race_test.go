package failure

import (
	"os"
	"runtime/debug"
	"slices"
	"testing"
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
	f := Crash(output)
	t.Logf("%+v", f)
	if f.Property != "DataRace" || f.Mistake != dataRace.Name {
		t.Errorf("got %s, %q", f.Property, f.Mistake)
	}
	if want := []string{"raft.go:17 in (*Raft).startElection", "raft.go:11 in (*Raft).GetState"}; !slices.Equal(f.Locations, want) {
		t.Errorf("got the lines %q, want %q", f.Locations, want)
	}
}
