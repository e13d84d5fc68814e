package link

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Size limits of a share link.
const (
	// MaxText is the maximum length in bytes of a URL that shares a run.
	MaxText = 200_000
	// MaxMarks is the maximum number of event hashes that a share link stores for verifying a replay.
	MaxMarks = 64
	// MaxEngine is the maximum length in bytes of the Castaway version string in a share link.
	MaxEngine = 100
	// evenMarks is the number of evenly spaced times at which a run's event hash is sampled for its share link.
	evenMarks = 8
)

// Link is a scenario together with hashes of its run, which let a recipient verify the replay.
type Link struct {
	Scenario *scenario.Scenario
	// Engine is the version of Castaway that created the link. It may be empty.
	Engine string
	// Marks holds hashes of the run's events up to several virtual times, in order. A replay must reproduce them.
	Marks []Mark
}

// Mark is the hash of a run's events up to virtual time At. A replay compares it to detect divergence.
type Mark struct {
	At unit.Time
	// Hash is the low 32 bits of World.Hash, which are enough to detect a diverging replay.
	Hash uint32
}

// Make runs s to its end and returns a shareable link to that run. The link records engineVersion, the Castaway
// version, which must be at most MaxEngine bytes long.
func Make(s *scenario.Scenario, engineVersion string) (*Link, error) {
	if len(engineVersion) > MaxEngine {
		return nil, fmt.Errorf("link: a version of %d bytes is longer than %d", len(engineVersion), MaxEngine)
	}
	w, err := raftsim.New(s.Config())
	if err != nil {
		return nil, err
	}

	m := NewMarker(s)
	for w.HasStepBy(s.Length()) {
		w.Step()
		m.Observe(w)
	}
	return &Link{Scenario: s, Engine: engineVersion, Marks: m.Marks}, nil
}

// Marker samples the event hash of a running simulation at fixed virtual times. A Link stores these samples (marks),
// so that its recipient can verify a replay.
type Marker struct {
	// Marks holds the samples of the simulation's event hash taken so far, in order of time.
	Marks []Mark
	// times lists the remaining virtual times at which to record the run's hash.
	times []unit.Time
}

// NewMarker returns a Marker that records the event hash of a run of s at each time in MarkTimes(s).
func NewMarker(s *scenario.Scenario) *Marker { return &Marker{times: MarkTimes(s)} }

// MarkTimes returns the sorted times at which a link records hashes: the end of each eighth of the run, and the
// scenario's `mark` statements, up to MaxMarks in total.
func MarkTimes(s *scenario.Scenario) []unit.Time {
	var times []unit.Time
	for i := range evenMarks {
		times = append(times, s.Length()/evenMarks*unit.Time(i+1))
	}
	// The division rounds down, but the last mark must be at the very end.
	times[evenMarks-1] = s.Length()

	for _, named := range s.Marks() {
		if named.At <= s.Length() && len(times) < MaxMarks {
			times = append(times, named.At)
		}
	}
	slices.Sort(times)
	return slices.Compact(times)
}

// Observe records w's hash for each of the MarkTimes that w has now completed. Call it after every simulation step,
// for example as scenario.Options.AfterStep.
func (m *Marker) Observe(w *raftsim.World) {
	for len(m.times) > 0 && !w.HasStepBy(m.times[0]) {
		m.Marks = append(m.Marks, Mark{m.times[0], uint32(w.Hash())})
		m.times = m.times[1:]
	}
}
