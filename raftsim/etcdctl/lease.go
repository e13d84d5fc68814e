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
	var id kv.LeaseID
	readID := func(options ...syntax.Option) error {
		return parseSoleArgument(r, "the id of a lease", leaseIDSetter(&id), options...)
	}

	switch name {
	case "grant":
		var ttl kv.TTL
		idOption := syntax.Option{Name: "id", Set: leaseIDSetter(&id)} // etcdctl lacks it
		err := parseSoleArgument(r, "a time to live in seconds", intSetter(&ttl), idOption)
		return kv.LeaseGrantRequest{ID: id, TTL: ttl}, err
	case "revoke":
		err := readID()
		return kv.LeaseRevokeRequest{ID: id}, err
	case "keep-alive":
		// --once is accepted but ignored: the command always sends a single keep-alive.
		err := readID(syntax.Option{Name: "once", Flag: new(bool)})
		return kv.LeaseKeepAliveRequest{ID: id}, err
	case "timetolive":
		var keys bool
		err := readID(syntax.Option{Name: "keys", Flag: &keys})
		return kv.LeaseTimeToLiveRequest{ID: id, Keys: keys}, err
	default:
		return kv.LeaseListRequest{}, r.ExpectEnd()
	}
}

// parseSoleArgument reads options and one argument, which may be a negative number. It passes the argument to set.
func parseSoleArgument(r *syntax.Reader, expected string, set func(string) error, options ...syntax.Option) error {
	args, err := (&syntax.OptionSet{Dashes: true, Options: options}).Parse(r)
	if err != nil {
		return err
	}
	if len(args) != 1 {
		return wrongArguments(expected, args)
	}
	return set(args[0])
}
