package model

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// anyOwner is the owner of an operation if the history doesn't say on whose behalf it ran. It matches every owner.
const anyOwner = "an unknown owner"

// ownerResolver determines on whose behalf a lock operation runs, which history formats record in different ways.
type ownerResolver struct {
	// names maps Jepsen's process names to lock owners, if results name the owner, as in Jepsen's Hazelcast tests:
	// {:client "a" :fence 7 :uid 12}. A process with several owners has anyOwner.
	names map[string]string
	// valueIsOwner is set if the argument of each acquire and release names the lock's owner.
	valueIsOwner bool
	assumptions  *linearize.Assumptions
}

// newOwnerResolver detects how entries identify lock owners. An operation's value counts as its owner only if some
// value repeats, because distinct values are operation IDs.
func newOwnerResolver(entries []history.Entry, assumptions *linearize.Assumptions) ownerResolver {
	o := ownerResolver{names: map[string]string{}, assumptions: assumptions}
	seen := map[any]bool{}
	for i := range entries {
		e := &entries[i]
		if name, ok := clientOf(e); ok {
			if other, ok := o.names[e.Name]; ok && other != name {
				name = anyOwner
			}
			o.names[e.Name] = name
		}
		if e.Value != nil {
			v := toScalar(e.Value)
			o.valueIsOwner = o.valueIsOwner || seen[v]
			seen[v] = true
		}
	}

	// Owners that are named in results take precedence.
	o.valueIsOwner = o.valueIsOwner && len(o.names) == 0
	return o
}

// owner returns the name of the client that acquires or releases a lock in e. That is the process that issued e only
// if the history names no owners at all.
func (o ownerResolver) owner(e *history.Entry) (string, error) {
	if name, ok := clientOf(e); ok {
		return name, nil
	}

	name, isKnown := o.names[e.Name]
	switch {
	case isKnown && name != anyOwner:
		o.assumptions.Add("owner", e.Line, "an operation without an owner has the one that its process names elsewhere")
		return name, nil
	case len(o.names) > 0:
		if e.Outcome != linearize.Refused {
			o.assumptions.Add("owner", e.Line,
				"an operation may have had any owner if its process doesn't name exactly one")
		}
		return anyOwner, nil
	case !o.valueIsOwner:
		return e.Name, nil
	case e.Value == nil:
		return "", fmt.Errorf("%s names no owner, but other operations do: give a value to all or none of them", e.F)
	}
	o.assumptions.Add("owner", e.Line, `the value of an operation is the lock's owner; to name a lock, use "key"`)
	return history.Name(e.Value), nil
}

// noteUnusedValue records that the model ignores the value of e, if it has one.
func noteUnusedValue(e *history.Entry, assumptions *linearize.Assumptions) {
	if e.Value != nil {
		assumptions.Add("ignored-field", e.Line, `the value of an operation is only its ID; to name a lock, use "key"`)
	}
}

// clientOf returns the "client" field of e's result, and whether the result is a map with that field.
func clientOf(e *history.Entry) (string, bool) {
	m, ok := e.Result.(map[string]any)
	if !ok || m["client"] == nil {
		return "", false
	}
	return history.Name(m["client"]), true
}

// expectLockResult returns an error unless e's result is an acknowledgment or names its owner. It notes any parts of
// such a result besides the used ones, the ID of the operation, and Hazelcast's fence of 0 for "none".
func expectLockResult(e *history.Entry, assumptions *linearize.Assumptions, used ...string) error {
	if _, named := clientOf(e); !named {
		return expectAck(e)
	}

	result := e.Result.(map[string]any)
	used = append(used, "uid")
	if result["fence"] == int64(0) && !isAcquire(e) {
		used = append(used, "fence")
	}
	noteUnusedFields(result, "a result", e.ReturnLine, assumptions, used...)
	return nil
}
