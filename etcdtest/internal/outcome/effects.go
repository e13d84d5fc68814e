package outcome

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// TraitsOf returns the traits that follow from the content of a request.
func TraitsOf(request kv.Request) Traits {
	const proposal = Write | Proposal
	var t Traits
	switch r := request.(type) {
	case kv.RangeRequest:
		t = Local.If(r.Serializable) | Linearizable.If(!r.Serializable) | NeedsHistory.If(r.Revision > 0)
	case kv.PutRequest:
		t = proposal | Growing | Unrepeated
	case kv.DeleteRangeRequest, kv.CompactRequest:
		t = proposal | Unrepeated
	case kv.TxnRequest:
		t = transactionTraits(r)
	case kv.LeaseGrantRequest:
		t = proposal | Growing
	case kv.LeaseKeepAliveRequest:
		t = Write | Unrepeated
	case kv.LeaseListRequest:
		t = Local
	default:
		t = proposal.If(!kv.ReadOnly(r))
	}
	return t | Message | Request
}

func transactionTraits(txn kv.TxnRequest) Traits {
	var parts Traits
	for _, op := range slices.Concat(txn.Success, txn.Failure) {
		parts |= TraitsOf(op)
	}

	t := Unrepeated | parts&(NeedsHistory|Growing)
	switch {
	case !kv.ReadOnly(txn):
		return t | Write | Proposal
	case parts.Has(Linearizable):
		return t | Linearizable
	}
	return t | Local
}

// NeighbourKey is the key of an imaginary program that shares the cluster. Its events must be kept from watchers.
const NeighbourKey = "\xffcastaway/neighbour"

// PassRevision is a write of that program, which makes room for a compaction beyond the last revision that a client
// knows. No read can see its key, which is created and deleted in the same revision. etcd allows that only for a
// deletion without an upper bound, so the compare makes sure that this hits no other key.
var PassRevision = kv.TxnRequest{
	Compare: []kv.Compare{{Key: NeighbourKey, End: "\x00", Target: kv.TargetVersion, Operator: kv.Equal}},
	Success: []kv.Request{
		kv.PutRequest{Key: NeighbourKey}, kv.DeleteRangeRequest{Key: NeighbourKey, End: "\x00"},
	},
}

// WithoutNeighbour returns the events other than those of PassRevision. It does not modify its argument.
func WithoutNeighbour(events []kv.Event) []kv.Event {
	isForeign := func(e kv.Event) bool { return e.KV.Key == NeighbourKey }
	if !slices.ContainsFunc(events, isForeign) {
		return events
	}
	return lists.Without(events, isForeign)
}

// Split returns r as a lagging watcher may get it from a store at the given revision: one response for each revision,
// all with the store's revision in their header. etcd splits a backlog after 1,000 revisions, but promises only not to
// split a revision.
func Split(r watch.Response, store kv.Revision) (parts []watch.Response) {
	if len(r.Events) == 0 {
		return []watch.Response{r}
	}

	for i, e := range r.Events {
		if i == 0 || e.KV.ModRevision != r.Events[i-1].KV.ModRevision {
			parts = append(parts, watch.Response{ID: r.ID, Revision: max(r.Revision, store)})
		}
		last := &parts[len(parts)-1]
		last.Events = append(last.Events, e)
	}
	parts[len(parts)-1].Fragment = r.Fragment
	return parts
}

// AfterCompaction returns r as it is sent after a compaction. etcd looks up the previous pairs only then, so the events
// up to that revision have none.
func AfterCompaction(r watch.Response, compacted kv.Revision) watch.Response {
	r.Events = slices.Clone(r.Events)
	for i, e := range r.Events {
		if e.KV.ModRevision <= compacted {
			r.Events[i].Prev = nil
		}
	}
	return r
}
