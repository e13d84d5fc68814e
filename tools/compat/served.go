package compat

import (
	"errors"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/authconfig"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/extras"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Served executes test programs on our full server through gRPC, in a synctest bubble. The embedded state machine
// mirrors each permitted request on keys and leases, to provide Revision, Compacted and Check.
type Served struct {
	*Castaway
	node   *server.Node
	api    *api.Server
	remote *Remote
}

// NewServed starts an in-memory server with the same settings as StartEtcd.
func NewServed(p Program) (*Served, error) {
	authenticator, err := authconfig.New(authconfig.Config{Token: p.authToken(), TTL: tokenTTL, BcryptCost: bcryptCost})
	if err != nil {
		return nil, err
	}

	standIn, err := standalone.Open(standalone.Config{
		ElectionTimeout: electionTicks * tickMs * time.Millisecond, EtcdSchedule: true,
	})
	if err != nil {
		return nil, err
	}
	node := (*server.Node)(standIn)

	member := backend.Of(node)
	config := api.Config{Authenticator: authenticator}
	extras.Add(&config, member)
	s, err := api.New(member, config)
	if err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return &Served{Castaway: NewCastaway(), node: node, api: s, remote: NewRemote(s.Conn())}, nil
}

// Do executes step on both the embedded state machine and the server, and returns the server's outcome.
func (s *Served) Do(step Step) (Outcome, error) {
	o, err := s.remote.Do(step)
	_, isSetting := step.Request.(*wrapperspb.StringValue)
	isAuth := strings.HasPrefix(string(proto.MessageName(step.Request)), "etcdserverpb.Auth")
	isForStore := !isSetting && !isAuth
	if err == nil && isForStore && !o.IsDenied {
		_, err = s.Castaway.Do(step)
	}
	return o, err
}

// Close stops the server.
func (s *Served) Close() error {
	s.remote.Close()
	return errors.Join(s.api.Stop(), s.node.Close())
}
