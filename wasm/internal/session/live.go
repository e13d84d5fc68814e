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
)

// live is the run of a cluster outside the page. A run is the same wherever it is made, so that the page needs only what
// people and programs did to the cluster. It gets that part by part.
type live struct {
	// until is the time up to which the run is known, and hash the cluster's hash of all events up to it.
	until unit.Time
	hash  string
	// bug is the one that is planted in the cluster, "" for none.
	bug string
}

var (
	errNotLive = errors.New("no live run is open")
	errLive    = errors.New("this run is live: open it as a scenario to change it")
)

// follow starts the run of a live cluster with its first part.
func (s *Session) follow(c *protocol.Command) error {
	part, err := scenario.Parse(c.Text)
	if err != nil {
		return err
	}
	if err := s.begin(part); err != nil {
		return err
	}
	s.live = &live{until: part.Length(), hash: c.Hash, bug: part.Bug()}
	// What happens to the cluster grows without end, so that only the cluster itself is shown as text.
	config := part.Config()
	config.Schedule = nil
	config.Clients = slices.DeleteFunc(config.Clients, func(c raftsim.Client) bool { return c.Manual })
	if err := s.rewrite(&config, scenario.MaxRun); err != nil {
		return err
	}
	s.answer.end = scenario.MaxRun
	return s.catchUp(c.SeekToEnd)
}

// extend adds the next part, if there is one, and simulates what is known. A part that arrives after another run was opened
// is ignored.
func (s *Session) extend(c *protocol.Command) error {
	if s.live == nil {
		return nil
	}
	if c.Text != "" {
		part, err := scenario.Parse(c.Text)
		if err != nil {
			return err
		}
		if err := s.add(part); err != nil {
			return err
		}
		s.live.until, s.live.hash = part.Length(), c.Hash
	}
	return s.catchUp(c.SeekToEnd)
}

// add adds the clients and the actions of a part that are new.
func (s *Session) add(part *scenario.Scenario) error {
	config, known := part.Config(), s.timeline.World().Config()
	if config.Members != known.Members || config.Seed != known.Seed || part.Length() < s.live.until {
		return errors.New("this part does not belong to the run")
	}
	clients := slices.DeleteFunc(config.Clients, func(c raftsim.Client) bool {
		return slices.ContainsFunc(known.Clients, func(k raftsim.Client) bool { return k.Name == c.Name })
	})
	actions := slices.DeleteFunc(config.Schedule, func(a action.Scheduled) bool { return a.At <= s.live.until })
	return s.timeline.Extend(clients, actions)
}

// catchUp simulates the known part of the run, with the playhead or without it. Where the run is not the same as in the
// cluster, it returns an error.
func (s *Session) catchUp(present bool) error {
	until := s.live.until
	if present {
		s.travel(until)
	}
	w := s.timeline.World()
	if !present && w.Now() < until {
		var err error
		if w, err = s.timeline.WorldOf(s.timeline.Branch(), until, maxEvents); err != nil {
			return err
		}
		s.onTheWay = w.Now() < until && w.Violation() == nil
	}
	if !s.onTheWay && s.live.hash != "" && s.live.hash != hashOf(w) {
		return fmt.Errorf("the run on this page is not the same as in the cluster: at %s they have different hashes", until.String())
	}
	return nil
}

// keep makes an ordinary run of what is known of a live one.
func (s *Session) keep() error {
	if s.live == nil {
		return errNotLive
	}
	config := s.timeline.World().Config()
	if err := s.rewrite(&config, s.live.until); err != nil {
		return err
	}
	s.live = nil
	return nil
}

// rewrite replaces the text of the run, which stays the same.
func (s *Session) rewrite(config *raftsim.Config, length unit.Time) error {
	text, err := scenario.Write(config, length, s.live.bug)
	if err != nil {
		return err
	}
	next, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	p := s.current()
	p.scenario = next
	p.judge.endsWith(next)
	s.sent.saved = ""
	return nil
}

// end returns the time beyond which the run must not be simulated.
func (s *Session) end() unit.Time {
	if s.live != nil {
		return s.live.until
	}
	return scenario.MaxRun
}
