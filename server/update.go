package server

import (
	"context"

	"github.com/castaway-kv/castaway/kv"
)

// Update atomically replaces the value of a key with the result of change, and returns the revision of the write.
// change receives the current value, and whether the key exists. The key keeps its lease.
//
// Update writes with a compare-and-swap on the key's mod revision. If another writer came first, it calls change again
// with the new value, so change must have no side effects. An error from change ends Update without a write.
//
// Update never retries after an error. If MayHaveApplied holds for it, the outcome is unknown, and a retry could apply
// the change twice.
func Update(
	ctx context.Context, b Backend, key string, change func(value string, exists bool) (string, error),
) (kv.Revision, error) {
	get := kv.Get(key)
	response, err := b.Do(ctx, get)
	if err != nil {
		return 0, err
	}

	for {
		var current kv.KeyValue // a missing key compares as mod revision 0
		found := response.(kv.RangeResponse).KVs
		if len(found) > 0 {
			current = found[0]
		}

		value, err := change(current.Value, len(found) > 0)
		if err != nil {
			return 0, err
		}
		if err := ctx.Err(); err != nil {
			return 0, err
		}

		response, err = b.Do(ctx, kv.TxnRequest{
			Compare: []kv.Compare{{Key: key, Target: kv.TargetMod, Number: int64(current.ModRevision)}},
			Success: []kv.Request{kv.PutRequest{Key: key, Value: value, Lease: current.Lease}},
			Failure: []kv.Request{get},
		})
		if err != nil {
			return 0, err
		}

		txn := response.(kv.TxnResponse)
		if txn.Succeeded {
			return txn.Revision, nil
		}
		// The failure branch has read the new value.
		response = txn.Responses[0]
	}
}
