package compat

import (
	"errors"
	"time"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// Served plays a program's steps to `castaway serve` by its gRPC API, in a synctest bubble. A bare state machine plays
// them too, and provides the revisions for the closing steps.
type Served struct {
	*Castaway
	node   *server.Node
	api    *api.Server
	remote *Remote
}

// NewServed starts a server that keeps nothing and grants the same times to live as the judge does.
func NewServed() (*Served, error) {
	node, err := server.Open(server.Config{ElectionTimeout: electionTicks * tickMs * time.Millisecond})
	if err != nil {
		return nil, err
	}
	s, err := api.New(node, api.Config{})
	if err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return &Served{Castaway: NewCastaway(), node: node, api: s, remote: NewRemote(s.Conn())}, nil
}

// Do plays a step.
func (s *Served) Do(step Step) (Outcome, error) {
	if _, err := s.Castaway.Do(step); err != nil {
		return Outcome{}, err
	}
	return s.remote.Do(step)
}

// Close stops the server.
func (s *Served) Close() error {
	s.remote.Close()
	return errors.Join(s.api.Stop(), s.node.Close())
}
