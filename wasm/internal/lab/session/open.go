package session

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/view"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// open replaces the run by the one that c names. After an error, the old one goes on.
func (s *Session) open(c *protocol.Command) (err error) {
	l := &link.Link{}
	switch c.Kind {
	case protocol.CmdOpenLink:
		l, err = link.Parse(c.Text)
	case protocol.CmdExample:
		l.Scenario, err = visit.Example(c.Text)
	default:
		l.Scenario, err = scenario.Parse(c.Text)
	}
	if err != nil {
		return err
	}
	r, err := visit.New(l.Scenario, c.Kind == protocol.CmdFollow, s.awaitIdle)
	if err != nil {
		return err
	}

	if c.Kind != protocol.CmdEdit {
		s.done, s.undone = nil, nil
	}
	s.Close()
	s.run = r
	s.detours = nil
	s.builder = view.Builder{}
	s.isSaved = false
	if c.IsOwn {
		l.Marks = nil
	}
	s.linkVerifier = newLinkVerifier(l)

	switch {
	case c.Time > 0:
		s.seek(unit.Time(c.Time))
	case c.Kind == protocol.CmdFollow:
		s.catchUp(c.Hash)
	case c.Kind == protocol.CmdExample || r.Question() != "":
		s.seek(visit.Opening)
	case r.HasMoves() || (r.IsOwn() && r.Start() == 0):
		s.seek(r.End())
	case len(l.Scenario.Captions())+len(l.Scenario.Goals()) > 0: // its author leads the reader to the violation
		s.seek(r.Start())
	default:
		s.seekViolation()
	}
	return nil
}

// decode reads a file as the command line does, because a browser's decoders don't recognize UTF-16 by its mark.
func (s *Session) decode(encoded string) (err error) {
	s.result.Text, err = text.Read(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)), scenario.MaxBytes)
	return err
}

// seekViolation adds the jobs that go to the scenario's violation, or else to its start.
func (s *Session) seekViolation() {
	// A long run is only searched to its end if something is known to be wrong with it.
	const maxSteps = 50_000
	r := s.run
	isSuspect := r.Bug() != "" || r.Settings().ExpectsOtherVerdict()

	s.repeat(func() bool { return r.Seek(r.End()) || (r.World().Steps() > maxSteps && !isSuspect) })
	s.repeat(func() bool { return r.Checker().Prepare(r.World()) })
	s.then(func() error {
		v := r.Checker().Verdict(r.World())
		s.seek(unit.Time(cmp.Or(v.Harm, v.Cause, &protocol.Cause{Time: int64(r.Start())}).Time))
		return nil
	})
}

// extend adds the latest requests and faults of a live cluster. A part that comes after CmdDetach is ignored.
func (s *Session) extend(c *protocol.Command) error {
	if !s.run.IsLive {
		return nil
	}
	part, err := scenario.Parse(c.Text)
	if err == nil {
		err = s.run.Extend(part)
	}
	if c.Finishes {
		s.catchUp(c.Hash)
	}
	return err
}

// catchUp adds the jobs that go to the present of a live cluster, and compare the run's hash with its own.
func (s *Session) catchUp(hash string) {
	s.seek(s.run.End())
	s.then(func() error {
		if hash != "" && s.now() == s.run.End() && hash != view.Hash(s.run.World()) {
			return fmt.Errorf("the playground's run has diverged from the cluster's: the hashes differ at %v", s.now())
		}
		return nil
	})
}
