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

// liveRun is the state of a session that displays an external `castaway cluster` process. That process streams its
// requests and faults as scenario text, and the session reproduces its run by replaying them deterministically.
type liveRun struct {
	// until is the simulated time up to which the external cluster has reported its requests and faults.
	until unit.Time
	// hash is the event hash that the external cluster last reported. It detects a diverging replay.
	hash string
	// bug is the name of the bug injected into the external cluster, or "" if there is none.
	bug string
}

var (
	errNotLive      = errors.New("no live run is open")
	errLiveReadOnly = errors.New("this run is live: open it as a scenario to change it")
)

// follow starts replaying the run of an external `castaway cluster` process in the browser. c.Text is a scenario with
// the requests and faults that the process has executed so far.
func (s *Session) follow(c *protocol.Command) error {
	if err := s.open(c.Text); err != nil {
		return err
	}
	part := s.currentBranch().scenario
	s.live = &liveRun{until: part.Length(), hash: c.Hash, bug: part.Bug()}

	// An external cluster's list of requests and faults grows without bound, so omit it from the displayed scenario.
	config := part.Config()
	config.Schedule = nil
	config.Clients = slices.DeleteFunc(config.Clients, func(c raftsim.Client) bool { return c.Manual })
	if err := s.regenerateScenario(&config, unit.MaxDuration); err != nil {
		return err
	}
	s.result.end = unit.MaxDuration
	return s.catchUp(c.SeekToEnd)
}

// extend continues replaying the run of an external `castaway cluster` process. c.Text, if set, is a scenario with
// that process's latest requests and faults. It does nothing if the session follows no such process.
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
		s.live.until = part.Length()
		s.live.hash = c.Hash
	}
	return s.catchUp(c.SeekToEnd)
}

// appendInputs schedules the clients and actions of newInputs that the local simulation doesn't have yet. newInputs
// comes from an external `castaway cluster` process, whose run the session replays.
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

// catchUp advances the browser's replay of an external `castaway cluster` process towards the last time that the
// process reported. If seekToEnd is set, the playback position moves there too. It returns an error if the replay has
// diverged, that is, if the two runs' event hashes differ.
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

	// The hashes are comparable only once the replay has caught up.
	if !s.seeking && s.live.hash != "" && s.live.hash != view.Hash(w) {
		return fmt.Errorf("the playground's run has diverged from the cluster's: the hashes differ at %v", until)
	}
	return nil
}

// detach stops following an external `castaway cluster` process, and turns its run so far into an editable scenario.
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
	s.currentBranch().scenario = next
	s.sentSave = false
	return nil
}

// timeLimit returns the latest time that may be simulated, normally unit.MaxDuration. While the session replays an
// external `castaway cluster` process, it is the last time that the process reported.
func (s *Session) timeLimit() unit.Time {
	if s.live != nil {
		return s.live.until
	}
	return unit.MaxDuration
}
