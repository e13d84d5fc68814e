package compat

import (
	"bytes"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"pgregory.net/rapid"
)

// maxDepth is the maximum nesting depth of generated transactions.
const maxDepth = 3

// generateTxn returns a random transaction, but never an open-ended delete followed by a put in the deleted range.
// etcd fails to reject that overlap and panics: immediately if the put ignores the value or lease, and otherwise when
// the key is read after a compaction.
func generateTxn(t *rapid.T) *pb.TxnRequest {
	r := generateTxnAt(t, 1)

	// Going backward, puts has the keys that are put after op. The range end "\x00" means open-ended.
	var puts [][]byte
	for _, op := range slices.Backward(flatten(r)) {
		if put := op.GetRequestPut(); put != nil {
			puts = append(puts, put.Key)
		}

		del := op.GetRequestDeleteRange()
		isDeleted := func(put []byte) bool { return bytes.Compare(put, del.Key) >= 0 }
		if string(del.GetRangeEnd()) == "\x00" && slices.ContainsFunc(puts, isDeleted) {
			del.RangeEnd = nil
		}
	}
	return r
}

// flatten returns the operations in both branches of r and of its nested transactions, in depth-first order.
func flatten(r *pb.TxnRequest) (all []*pb.RequestOp) {
	for _, op := range slices.Concat(r.Success, r.Failure) {
		all = append(all, op)
		if nested := op.GetRequestTxn(); nested != nil {
			all = append(all, flatten(nested)...)
		}
	}
	return all
}

// generateTxnAt returns a random transaction at the given nesting depth, where 1 is the outermost.
func generateTxnAt(t *rapid.T, depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for range uniformBelow(t, 3) {
		r.Compare = append(r.Compare, generateCompare(t))
	}
	r.Success = generateOps(t, depth)
	r.Failure = generateOps(t, depth)
	if oneIn64(t) {
		padTxn(t, r)
	}
	return r
}

// generateOps returns up to four random operations for one branch of a transaction at the given nesting depth.
func generateOps(t *rapid.T, depth int) (ops []*pb.RequestOp) {
	for range pick(t, 0, 1, 1, 2, 2, 4) {
		ops = append(ops, generateOp(t, depth))
	}
	return ops
}

// generateOp returns a random operation for a transaction at the given nesting depth.
func generateOp(t *rapid.T, depth int) *pb.RequestOp {
	// A range also takes the place of a transaction that would be too deep, and of most empty operations.
	switch kind := uniformBelow(t, 20); {
	case kind < 7:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: generatePut(t)}}
	case kind < 10:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: generateDelete(t)}}
	case kind >= 15 && kind < 19 && depth < maxDepth:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: generateTxnAt(t, depth+1)}}
	case kind < 19 || !oneIn8(t):
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: generateRange(t)}}
	default:
		return &pb.RequestOp{} // edge case: an operation without a request
	}
}

// padTxn pads the Compare, Success or Failure list of r to test etcd's limit of 128 operations. Nested transactions
// share that limit, so it also uses lengths of 100 and about 28.
func padTxn(t *rapid.T, r *pb.TxnRequest) {
	n := pick(t, 128, 129, 100, 28, 29)
	read := &pb.RequestOp{
		Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("a"), CountOnly: true}},
	}

	switch uniformBelow(t, 3) {
	case 0:
		for len(r.Success) < n {
			r.Success = append(r.Success, read)
		}
	case 1:
		for len(r.Failure) < n {
			r.Failure = append(r.Failure, read)
		}
	default:
		// No version is -1, so these comparisons don't change the outcome.
		for len(r.Compare) < n {
			r.Compare = append(r.Compare, &pb.Compare{
				Key: []byte("a"), Target: pb.Compare_VERSION, Result: pb.Compare_NOT_EQUAL,
				TargetUnion: &pb.Compare_Version{Version: -1},
			})
		}
	}
}

// generateCompare returns a random condition for a transaction, which is occasionally malformed.
func generateCompare(t *rapid.T) *pb.Compare {
	c := &pb.Compare{
		Key:      generateKey(t),
		Target:   pb.Compare_CompareTarget(generateEnum(t, 5)),
		Result:   pb.Compare_CompareResult(generateEnum(t, 4)),
		RangeEnd: generateRangeEnd(t),
	}

	target := c.Target
	if oneIn64(t) {
		target = pb.Compare_CompareTarget(generateEnum(t, 5)) // edge case: TargetUnion may not match Target
	}
	number := generateComparedValue(t)
	switch target {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: number}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: number}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: number}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: number}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: generateValue(t)}
	}
	return c
}

// generateComparedValue returns a random version, revision or lease ID for a transaction's comparison.
func generateComparedValue(t *rapid.T) int64 {
	if oneIn2(t) {
		return generateRevision(t)
	}
	return pick(t, someNumbers...)
}
