package etcdctl

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
)

// leaseCommands are the words that can follow `lease`.
var leaseCommands = []string{"grant", "revoke", "keep-alive", "timetolive", "list"}

// parseLeaseCommand reads a subcommand of etcdctl's `lease`, such as `grant 60`.
func parseLeaseCommand(r *syntax.Reader) (kv.Request, error) {
	name, err := r.Choice("lease command", leaseCommands...)
	if err != nil {
		return nil, err
	}
	request, err := parseLeaseArguments(r, name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return request, nil
}

// parseLeaseArguments reads the arguments of the `lease` subcommand called name, such as "grant".
func parseLeaseArguments(r *syntax.Reader, name string) (kv.Request, error) {
	switch name {
	case "grant":
		return parseGrant(r)
	case "list":
		return kv.LeaseListRequest{}, r.ExpectEnd()
	}

	var keys, once bool
	x := syntax.OptionSet{Dashes: true}
	switch name {
	case "timetolive":
		x.Options = []syntax.Option{{Name: "keys", Flag: &keys}}
	case "keep-alive":
		x.Options = []syntax.Option{{Name: "once", Flag: &once}}
	}

	args, err := x.Parse(r)
	if err != nil {
		return nil, err
	}
	if len(args) != 1 {
		return nil, fmt.Errorf("expected the id of a lease, found %s", formatWordCount(args))
	}
	id, err := parseLeaseID(args[0])
	if err != nil {
		return nil, err
	}

	switch name {
	case "revoke":
		return kv.LeaseRevokeRequest{ID: id}, nil
	case "keep-alive":
		return kv.LeaseKeepAliveRequest{ID: id}, nil
	default:
		return kv.LeaseTimeToLiveRequest{ID: id, Keys: keys}, nil
	}
}

// parseGrant reads the arguments of `lease grant`: a TTL in seconds, and an optional --id, which etcdctl lacks.
func parseGrant(r *syntax.Reader) (kv.Request, error) {
	var grant kv.LeaseGrantRequest
	set := syntax.OptionSet{Dashes: true, Options: []syntax.Option{{Name: "id", Set: leaseIDSetter(&grant.ID)}}}
	args, err := set.Parse(r)
	if err != nil {
		return nil, err
	}
	if len(args) != 1 {
		return nil, fmt.Errorf("expected a time to live in seconds, found %s", formatWordCount(args))
	}

	ttl, err := syntax.ParseInt(args[0], math.MinInt64, math.MaxInt64)
	grant.TTL = kv.TTL(ttl)
	return grant, err
}
