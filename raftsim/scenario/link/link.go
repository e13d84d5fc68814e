package link

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Limits of a link.
const (
	// MaxText is the maximum length of a link in bytes, including the address before it.
	MaxText = 200_000
	// MaxMarks is the maximum number of marks, and MaxEngine the maximum length of a
	// version.
	MaxMarks  = 64
	MaxEngine = 100
	// evenMarks is the number of evenly spaced marks that every link has.
	evenMarks = 8
)

// Link is a scenario together with hashes of its run, which let a recipient verify the replay.
type Link struct {
	Scenario *scenario.Scenario
	// Engine is the version that made the link. It may be empty.
	Engine string
	// Marks in order of time.
	Marks []Mark
}

// Mark is the hash of a run after all events up to a time.
type Mark struct {
	At unit.Time
	// Hash is the lower half of World.Hash, which is enough to detect a difference.
	Hash uint32
}

// Make runs a scenario to its end and returns a link to the run. It returns an error of
// raftsim.New, or one if the engine's version is too long.
func Make(s *scenario.Scenario, engine string) (*Link, error) {
	if len(engine) > MaxEngine {
		return nil, fmt.Errorf("link: a version of %d bytes is longer than %d", len(engine), MaxEngine)
	}
	w, err := raftsim.New(s.Config())
	if err != nil {
		return nil, err
	}
	m := NewMarker(s)
	for next, ok := w.NextStepTime(); ok && next <= s.Length(); next, ok = w.NextStepTime() {
		w.Step()
		m.Observe(w)
	}
	return &Link{Scenario: s, Engine: engine, Marks: m.Marks}, nil
}

// Marker records the marks of a run in progress.
type Marker struct {
	// Marks so far.
	Marks []Mark
	// times contains the times of the marks that are not recorded yet.
	times []unit.Time
}

// NewMarker returns a Marker that records a run of the scenario at its MarkTimes.
func NewMarker(s *scenario.Scenario) *Marker { return &Marker{times: MarkTimes(s)} }

// MarkTimes returns the sorted times at which a link records hashes: the end of each eighth of the run, and the
// scenario's `mark` statements, up to MaxMarks in total.
func MarkTimes(s *scenario.Scenario) []unit.Time {
	var times []unit.Time
	for i := range evenMarks {
		times = append(times, s.Length()/evenMarks*unit.Time(i+1))
	}
	times[evenMarks-1] = s.Length()
	for _, named := range s.Marks() {
		if named.At <= s.Length() && len(times) < MaxMarks {
			times = append(times, named.At)
		}
	}
	slices.Sort(times)
	return slices.Compact(times)
}

// Observe records the marks whose time has been reached. Call it after every step, for example as
// scenario.Options.AfterStep.
func (m *Marker) Observe(w *raftsim.World) {
	next, more := w.NextStepTime()
	for len(m.times) > 0 && (!more || next > m.times[0]) {
		m.Marks = append(m.Marks, Mark{m.times[0], uint32(w.Hash())})
		m.times = m.times[1:]
	}
}
