package main

import (
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// lockPrefix begins the keys of wasm/npm/src/recipes/lock.ts. They aren't the program's data, so a range only includes
// them if it starts among them.
const lockPrefix = "castaway/lock/"

// skippedPrefix returns the prefix that a request on span has to leave out, or "".
func skippedPrefix(span kv.Span) string {
	if span.Key < lockPrefix && span.Contains(lockPrefix) {
		return lockPrefix
	}
	return ""
}

// skipLocks returns a request whose ranges leave out the locks. It modifies the lists of a transaction.
func skipLocks(request kv.Request) kv.Request {
	switch r := request.(type) {
	case kv.RangeRequest:
		if r.Except = skippedPrefix(r.Span); r.Except != "" { // otherwise, a get would allocate a copy
			return r
		}
	case kv.DeleteRangeRequest:
		r.Except = skippedPrefix(r.Span)
		return r
	case kv.TimedRequest:
		r.Request = skipLocks(r.Request)
		return r
	case kv.TxnRequest:
		for i := range r.Compare {
			r.Compare[i].Except = skippedPrefix(r.Compare[i].Span())
		}
		for _, branch := range [...][]kv.Request{r.Success, r.Failure} {
			for i := range branch {
				branch[i] = skipLocks(branch[i])
			}
		}
	}
	return request
}

// withoutLocks returns a copy of events without those of locks. Other watches may share the original.
func withoutLocks(events []kv.Event) []kv.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e kv.Event) bool {
		return strings.HasPrefix(e.KV.Key, lockPrefix)
	})
}

// lockLeases returns the leases of all who hold or await a lock. Their keys end with the ID of their lease, unlike
// those that a program may have put under the same prefix.
func lockLeases(state *machine.Machine) (ids []kv.LeaseID) {
	found, _ := state.Store().Range(kv.RangeRequest{Span: kv.Prefix(lockPrefix)}) // the current revision is readable
	for _, pair := range found.KVs {
		if pair.Lease != 0 && strings.HasSuffix(pair.Key, "/"+strconv.FormatInt(int64(pair.Lease), 10)) {
			ids = append(ids, pair.Lease)
		}
	}
	return ids
}
