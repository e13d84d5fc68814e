package compat

import (
	"errors"
	"time"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// Served executes test programs on our full server through gRPC, in a synctest bubble. The embedded state machine
// mirrors each request, to provide Revision, Compacted and Check.
type Served struct {
	*Castaway
	node   *server.Node
	api    *api.Server
	remote *Remote
}

// NewServed starts an in-memory server with the same minimum lease TTL as StartEtcd.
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

// Do executes step on both the embedded state machine and the server, and returns the server's outcome.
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
