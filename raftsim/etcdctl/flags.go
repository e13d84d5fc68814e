package etcdctl

import (
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Flags returns the flags of a command on keys or leases, such as "get" or "lease grant", for help texts and
// completion. They are the parser's own, so a new flag appears everywhere at once.
func Flags(command string) []syntax.Option { return new(flagValues).options(command) }

// flagValues receives the flags of one command.
type flagValues struct {
	get   kv.RangeRequest
	put   kv.PutRequest
	txn   txnBuilder
	watch action.Watch
	lease kv.LeaseID

	prefix, fromKey, prevKV, leaseKeys, json bool
}

// options returns the flags of command, which set the fields of v.
func (v *flagValues) options(command string) []syntax.Option {
	prefix := boolFlag("prefix", &v.prefix, "all keys that begin with the key")
	fromKey := boolFlag("from-key", &v.fromKey, "the key and all keys after it")
	prevKV := boolFlag("prev-kv", &v.prevKV, "also print what was stored before")
	writeOut := syntax.Option{
		Name: "write-out", Short: "w", Set: v.setOutput, Help: "also show revisions, versions, and leases",
	}

	switch command {
	case "get":
		get := &v.get
		return []syntax.Option{
			prefix, fromKey,
			intFlag("rev", &get.Revision, "read the store as it was at this revision"),
			intFlag("limit", &get.Limit, "at most this many keys"),
			{Name: "order", Set: enumSetter("order", sortOrders, &get.Order), Help: "ASCEND or DESCEND"},
			{
				Name: "sort-by", Set: enumSetter("target", sortTargets, &get.Target),
				Help: "KEY, VALUE, VERSION, CREATE, or MODIFY",
			},
			intFlag("min-mod-rev", &get.MinModRevision, "only keys last changed at this revision or later"),
			intFlag("max-mod-rev", &get.MaxModRevision, "only keys last changed at this revision or earlier"),
			intFlag("min-create-rev", &get.MinCreateRevision, "only keys created at this revision or later"),
			intFlag("max-create-rev", &get.MaxCreateRevision, "only keys created at this revision or earlier"),
			boolFlag("keys-only", &get.KeysOnly, "omit the values"),
			boolFlag("count-only", &get.CountOnly, "only count the keys"),
			{
				Name: "consistency", Set: v.setConsistency,
				Help: "l for a linearizable read, s for a serializable one",
			},
			writeOut,
		}
	case "put":
		return []syntax.Option{
			{Name: "lease", Set: leaseIDSetter(&v.put.Lease), Help: "attach the key to the lease with this ID"},
			prevKV,
			boolFlag("ignore-value", &v.put.IgnoreValue, "keep the key's value"),
			boolFlag("ignore-lease", &v.put.IgnoreLease, "keep the key's lease"),
			writeOut,
		}
	case "del":
		return []syntax.Option{prefix, fromKey, prevKV, writeOut}
	case "txn":
		t := &v.txn
		return []syntax.Option{
			{Name: "compare", Repeated: true, Set: t.addCompare, Help: `a condition such as 'value("counter") = "5"'`},
			{
				Name: "then", Repeated: true, Set: t.branchSetter(&t.Success, "--then"),
				Help: "what to do if all conditions are true, such as 'put counter 6'",
			},
			{Name: "else", Repeated: true, Set: t.branchSetter(&t.Failure, "--else"), Help: "what to do otherwise"},
			{Name: "key", Repeated: true, Set: t.setKey, Help: "the key for short conditions"},
			{Name: "action", Repeated: true, Set: t.addAction, Help: "a short form of --then"},
			writeOut,
		}
	case "watch":
		return []syntax.Option{
			prefix, fromKey,
			intFlag("rev", &v.watch.Start, "begin at this revision"),
			prevKV,
			boolFlag("require-leader", &v.watch.RequireLeader, "cancel the watch if the member has no leader"),
			boolFlag("once", &v.watch.Once, "don't resume the watch after its stream breaks"),
		}
	case "role grant-permission", "role revoke-permission":
		return []syntax.Option{prefix, fromKey}
	case "lease grant":
		return []syntax.Option{{Name: "id", Set: leaseIDSetter(&v.lease), Help: "choose its ID"}}
	case "lease keep-alive":
		// The request is always a single keep-alive. Only the Terminal page repeats it.
		return []syntax.Option{boolFlag("once", new(bool), "renew it once")}
	case "lease timetolive":
		return []syntax.Option{boolFlag("keys", &v.leaseKeys, "also print its keys")}
	}
	return nil
}

func boolFlag(name string, field *bool, help string) syntax.Option {
	return syntax.Option{Name: name, Flag: field, Help: help}
}

func intFlag[N ~int64](name string, field *N, help string) syntax.Option {
	return syntax.Option{Name: name, Set: intSetter(field), IsInt: true, Help: help}
}

func (v *flagValues) setConsistency(text string) error {
	if text != "l" && text != "s" {
		return syntax.UnknownWord("consistency", text, []string{"l", "s"})
	}
	v.get.Serializable = text == "s"
	return nil
}

func (v *flagValues) setOutput(text string) error {
	if text != "json" {
		return syntax.UnknownWord("output", text, []string{"json"})
	}
	v.json = true
	return nil
}
