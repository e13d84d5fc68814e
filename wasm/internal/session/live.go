package session

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// liveRun is the state of mirroring a cluster that runs outside the browser (castaway cluster). Runs are
// deterministic, so the session only replays that cluster's inputs, which arrive in batches of scenario text.
type liveRun struct {
	// until is the time up to which the mirrored cluster's inputs have been received. hash is that cluster's hash of
	// all events up to then.
	until unit.Time
	hash  string
	// bug is the name of the bug injected into the mirrored cluster, or "".
	bug string
}

var (
	errNotLive      = errors.New("no live run is open")
	errLiveReadOnly = errors.New("this run is live: open it as a scenario to change it")
)

// follow starts mirroring a cluster that runs outside the browser. c.Text is a scenario with its inputs so far.
func (s *Session) follow(c *protocol.Command) error {
	part, err := scenario.Parse(c.Text)
	if err != nil {
		return err
	}
	if err := s.startRun(part); err != nil {
		return err
	}
	s.live = &liveRun{until: part.Length(), hash: c.Hash, bug: part.Bug()}
	// The schedule grows without bound, so the scenario text shows only the cluster's configuration.
	config := part.Config()
	config.Schedule = nil
	config.Clients = slices.DeleteFunc(config.Clients, func(c raftsim.Client) bool { return c.Manual })
	if err := s.regenerateScenario(&config, unit.MaxDuration); err != nil {
		return err
	}
	s.result.end = unit.MaxDuration
	return s.catchUp(c.SeekToEnd)
}

// extend adds the mirrored cluster's latest inputs, the scenario in c.Text (if any), and continues simulating. It does
// nothing if the session is no longer mirroring a cluster.
func (s *Session) extend(c *protocol.Command) error {
	if s.live == nil {
		return nil
	}
	if c.Text != "" {
		part, err := scenario.Parse(c.Text)
		if err != nil {
			return err
		}
		if err := s.appendInputs(part); err != nil {
			return err
		}
		s.live.until, s.live.hash = part.Length(), c.Hash
	}
	return s.catchUp(c.SeekToEnd)
}

// appendInputs adds the clients and actions in newInputs to the timeline. They come from the external cluster that the
// session mirrors.
func (s *Session) appendInputs(newInputs *scenario.Scenario) error {
	config, known := newInputs.Config(), s.timeline.World().Config()
	if config.Members != known.Members || config.Seed != known.Seed || newInputs.Length() < s.live.until {
		return errors.New("this part does not belong to the run")
	}
	clients := slices.DeleteFunc(config.Clients, func(c raftsim.Client) bool {
		return slices.ContainsFunc(known.Clients, func(k raftsim.Client) bool { return k.Name == c.Name })
	})
	actions := slices.DeleteFunc(config.Schedule, func(a action.Scheduled) bool { return a.At <= s.live.until })
	return s.timeline.Extend(clients, actions)
}

// catchUp simulates the inputs received from the mirrored cluster, and moves the playhead along if seekToEnd is set.
// It returns an error if the simulation's hash differs from the cluster's.
func (s *Session) catchUp(seekToEnd bool) error {
	until := s.live.until
	if seekToEnd {
		s.seekAndCheck(until)
	}
	w := s.timeline.World()
	if !seekToEnd && w.Now() < until {
		var err error
		if w, err = s.timeline.WorldOf(s.timeline.Branch(), until, maxEvents); err != nil {
			return err
		}
		s.seeking = w.Now() < until && w.Violation() == nil
	}
	if !s.seeking && s.live.hash != "" && s.live.hash != view.Hash(w) {
		return fmt.Errorf("the playground's run has diverged from the cluster's: the hashes differ at %v", until)
	}
	return nil
}

// detach stops mirroring an external cluster, and turns its run so far into an ordinary, editable scenario.
func (s *Session) detach() error {
	if s.live == nil {
		return errNotLive
	}
	config := s.timeline.World().Config()
	if err := s.regenerateScenario(&config, s.live.until); err != nil {
		return err
	}
	s.live = nil
	return nil
}

// regenerateScenario replaces the scenario text by one generated from config, without changing the timeline.
func (s *Session) regenerateScenario(config *raftsim.Config, length unit.Time) error {
	text, err := scenario.Write(config, length, s.live.bug)
	if err != nil {
		return err
	}
	next, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	br := s.currentBranch()
	br.scenario = next
	s.sentSave = false
	return nil
}

// timeLimit returns how far the run may be simulated. When mirroring an external cluster, that is the time up to which
// its inputs have arrived. Otherwise it is unit.MaxDuration.
func (s *Session) timeLimit() unit.Time {
	if s.live != nil {
		return s.live.until
	}
	return unit.MaxDuration
}
