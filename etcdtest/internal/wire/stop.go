package wire

import "slices"

// Stop is the reason why a run stopped, whether or not it had failed by then.
type Stop struct {
	Ending Ending
	Text   string `json:",omitempty"`
}

// Ending is the way in which a run has stopped.
type Ending string

// The endings.
const (
	// Unreached means that the child ended before it called Run.
	Unreached Ending = ""
	// Running means that the run has begun. If that's the child's last word, its output shows why it stopped.
	Running Ending = "running"
	// Completed means that the test function returned.
	Completed Ending = "completed"

	// Crashed, Hung, and Stuck are failures too. A hung run takes too long, and a stuck one spins or deadlocks.
	Crashed Ending = "crashed"
	Hung    Ending = "hung"
	Stuck   Ending = "stuck"

	// Stalled means that the run needs real time, or more of it.
	Stalled Ending = "stalled"
	// StalledByDead means that the run waits for a mutex that a crashed Process might have held.
	StalledByDead Ending = "stalled-by-dead"
	// CutOff means that the timeout of go test left too little time.
	CutOff Ending = "cut-off"
	// Undecided covers every other run that can't be followed to its end.
	Undecided Ending = "undecided"
)

// IsInterruption reports whether the rest of the run is unknown, through no fault of the program.
func (e Ending) IsInterruption() bool {
	return !slices.Contains([]Ending{Completed, Crashed, Hung, Stuck}, e)
}
