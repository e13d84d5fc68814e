package etcdctl

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
)

// parseLeaseCommand reads a subcommand of etcdctl's `lease`, such as `grant 60`.
func parseLeaseCommand(r *syntax.Reader) (kv.Request, error) {
	name, err := r.Choice("lease command", "grant", "revoke", "keep-alive", "timetolive", "list")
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
	var v flagValues
	options := v.options("lease " + name)
	switch name {
	case "list":
		return kv.LeaseListRequest{}, r.ExpectEnd()
	case "grant":
		var ttl kv.TTL
		err := parseSoleArgument(r, "a time to live in seconds", intSetter(&ttl), options)
		return kv.LeaseGrantRequest{ID: v.lease, TTL: ttl}, err
	}

	err := parseSoleArgument(r, "the id of a lease", leaseIDSetter(&v.lease), options)
	switch name {
	case "revoke":
		return kv.LeaseRevokeRequest{ID: v.lease}, err
	case "keep-alive":
		return kv.LeaseKeepAliveRequest{ID: v.lease}, err
	default:
		return kv.LeaseTimeToLiveRequest{ID: v.lease, Keys: v.leaseKeys}, err
	}
}

// parseSoleArgument reads options and one argument, which may be a negative number. It passes the argument to set.
func parseSoleArgument(r *syntax.Reader, expected string, set func(string) error, options []syntax.Option) error {
	args, err := (&syntax.OptionSet{Dashes: true, Options: options}).Parse(r)
	if err != nil {
		return err
	}
	if len(args) != 1 {
		return wrongArguments(expected, args)
	}
	return set(args[0])
}
