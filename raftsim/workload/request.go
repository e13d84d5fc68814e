package workload

import "github.com/castaway-kv/castaway/kv"

// ifCreatedAt returns a transaction that runs ops if key has the given create revision, which is 0 for a missing key.
func ifCreatedAt(key string, created kv.Revision, ops ...kv.Request) kv.TxnRequest {
	compare := kv.Compare{Key: key, Target: kv.TargetCreate, Number: int64(created)}
	return kv.TxnRequest{Compare: []kv.Compare{compare}, Success: ops}
}

// createOrGet returns a transaction that creates key with value and lease, or reads key if it already exists.
func createOrGet(key, value string, lease kv.LeaseID) kv.Request {
	txn := ifCreatedAt(key, 0, kv.PutRequest{Key: key, Value: value, Lease: lease})
	txn.Failure = []kv.Request{kv.Get(key)}
	return txn
}
