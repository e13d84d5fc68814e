package compat

import (
	"fmt"
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"
)

// Generated requests draw their arguments from these small pools, so that they interact and hit edge cases such as
// empty keys, inverted ranges and negative numbers. Each pool starts with its simplest value, which shrinking
// prefers.
var (
	someKeys      = []string{"a", "b", "c", "a\x00", "ab", "\x00", "\xff", "b200", "b333", ""}
	someEnds      = []string{"", "c", "\x00", "b", "a\x00", "\xff", "b333", "a", "\x00\x00"}
	someValues    = []string{"", "1", "2", "10"}
	someLeases    = []int64{1, 1, 1, 2, 2, 3, -7, math.MaxInt64}
	someTTLs      = []int64{60, 100, 5, 60, 100, 5, 0, -1, 9_000_000_000, 9_000_000_001, math.MaxInt64, math.MinInt64}
	someNumbers   = []int64{0, 1, 2, 3, -1, math.MaxInt64, math.MinInt64}
	someWatchIDs  = []int64{0, 1, 2, -1, -3, 7}
	someRevisions = []int64{0, -1, -2, 1_000_000, math.MaxInt64, math.MinInt64}
)

// Streams is the number of watch streams over which a generated Program spreads its watch requests.
const Streams = 2

// Generate returns a random sequence of up to 40 etcd requests, sometimes preceded by transactions that fill the
// store.
func Generate(t *rapid.T) Program {
	// The property-testing library rapid favours short slices, so vary the minimum length to get long ones too.
	atLeast := pick(t, 1, 10, 20, 30)
	steps := Program(rapid.SliceOfN(rapid.Custom(generateStep), atLeast, 40).Draw(t, "steps"))
	if !oneIn8(t) {
		return steps
	}
	return append(fill(1+uniformBelow(t, 6)), withoutTies(steps)...)
}

// fill returns transactions that put 100 keys each, in scrambled order, to exercise code that only large stores
// reach.
func fill(transactions int) (steps Program) {
	const each = 100
	n := transactions * each
	for i := range transactions {
		txn := &pb.TxnRequest{}
		for j := range each {
			k := (i*each + j) * 37 % n // 37 is coprime to n, so each key occurs exactly once
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "b%03d", k), Value: fmt.Appendf(nil, "v%d", k)}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		steps = append(steps, Step{Request: txn})
	}
	return steps
}

// withoutTies changes all range requests in steps to sort by key, in place. Other sort targets have ties, whose order
// in etcd is unspecified.
func withoutTies(steps Program) Program {
	for _, step := range steps {
		switch r := step.Request.(type) {
		case *pb.RangeRequest:
			sortByKey(r)
		case *pb.TxnRequest:
			for _, op := range flatten(r) {
				if read := op.GetRequestRange(); read != nil {
					sortByKey(read)
				}
			}
		}
	}
	return steps
}

// sortByKey makes r sort by key, unless its sort target is deliberately above the valid range.
func sortByKey(r *pb.RangeRequest) {
	if r.SortTarget <= pb.RangeRequest_VALUE {
		r.SortTarget = pb.RangeRequest_KEY
	}
}

// uniformBelow returns a uniformly distributed number less than n. rapid's own generators favour small numbers.
func uniformBelow(t *rapid.T, n int) int {
	const bits = 10
	// Booleans are unbiased, so build a fraction from random bits and scale it to n.
	var x int
	for range bits {
		x <<= 1
		if rapid.Bool().Draw(t, "bit") {
			x |= 1
		}
	}
	return x * n >> bits
}

// pick returns a random one of the values.
func pick[T any](t *rapid.T, values ...T) T { return values[uniformBelow(t, len(values))] }

// generateStep returns a random etcd request for a test program.
func generateStep(t *rapid.T) (step Step) {
	// The width of a case's range is its weight.
	switch kind := uniformBelow(t, 101); {
	case kind < 24:
		step.Request = generatePut(t)
	case kind < 34:
		step.Request = generateDelete(t)
	case kind < 48:
		step.Request = generateRange(t)
	case kind < 68:
		step.Request = generateTxn(t)
	case kind < 73:
		step.Request = &pb.CompactionRequest{Revision: generateRevision(t), Physical: oneIn4(t)}
	case kind < 87:
		step = generateWatch(t)
	case kind < 100:
		step.Request = generateLease(t)
	default:
		step.Request = generateAlarm(t)
	}
	return step
}

// generateKey returns a random key, which is empty once in 500 times.
func generateKey(t *rapid.T) []byte {
	k := pick(t, someKeys...)
	if k == "" && !oneIn64(t) {
		k = someKeys[0]
	}
	return []byte(k)
}

// generateRangeEnd returns a random range end or, half of the time, nil, which selects a single key.
func generateRangeEnd(t *rapid.T) []byte {
	if oneIn2(t) {
		return []byte(pick(t, someEnds...))
	}
	return nil
}

// generateValue returns a random value for a key, from a small fixed set.
func generateValue(t *rapid.T) []byte { return []byte(pick(t, someValues...)) }

// generateRevision returns a revision from 1 to 20, which a short test is likely to reach, or an edge case such as -1.
func generateRevision(t *rapid.T) int64 {
	if oneIn8(t) {
		return pick(t, someRevisions...)
	}
	if oneIn2(t) {
		return int64(1 + uniformBelow(t, 8))
	}
	return int64(1 + uniformBelow(t, 20))
}

// generateLeaseID returns a random lease ID from a small fixed set, so that requests often refer to the same lease.
func generateLeaseID(t *rapid.T) int64 { return pick(t, someLeases...) }

// oneIn2 returns true with probability 1/2. rapid shrinks the result to false.
func oneIn2(t *rapid.T) bool { return uniformBelow(t, 2) == 1 }

// oneIn4 returns true with probability 1/4.
func oneIn4(t *rapid.T) bool { return uniformBelow(t, 4) == 3 }

// oneIn8 returns true with probability 1/8.
func oneIn8(t *rapid.T) bool { return uniformBelow(t, 8) == 7 }

// oneIn64 returns true with probability 1/64.
func oneIn64(t *rapid.T) bool { return uniformBelow(t, 64) == 63 }

// generatePut returns a random put request, which is occasionally invalid.
func generatePut(t *rapid.T) *pb.PutRequest {
	r := &pb.PutRequest{
		Key: generateKey(t), Value: generateValue(t), PrevKv: oneIn4(t), IgnoreValue: oneIn2(t) && oneIn8(t),
		IgnoreLease: oneIn2(t) && oneIn8(t),
	}
	if oneIn4(t) {
		r.Lease = generateLeaseID(t)
	}

	// etcd rejects a put that has both IgnoreValue and a value, or IgnoreLease and a lease. Generate those only rarely.
	if r.IgnoreValue && !oneIn8(t) {
		r.Value = nil
	}
	if r.IgnoreLease && !oneIn8(t) {
		r.Lease = 0
	}
	return r
}

// generateDelete returns a request to delete a random key or key range.
func generateDelete(t *rapid.T) *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: generateKey(t), RangeEnd: generateRangeEnd(t), PrevKv: oneIn4(t)}
}

// generateRange returns a random range request, sometimes with a revision, a limit or a sort order.
func generateRange(t *rapid.T) *pb.RangeRequest {
	r := &pb.RangeRequest{Key: generateKey(t), RangeEnd: generateRangeEnd(t)}
	if oneIn4(t) {
		r.Revision = generateRevision(t)
	}
	if oneIn4(t) {
		r.Limit = pick(t, someNumbers...)
	}
	if oneIn4(t) {
		r.SortOrder = pb.RangeRequest_SortOrder(generateEnum(t, 3))
		r.SortTarget = pb.RangeRequest_SortTarget(generateEnum(t, 5))
	}

	for _, bound := range []*int64{&r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision} {
		if oneIn8(t) {
			*bound = generateRevision(t)
		}
	}
	r.KeysOnly, r.CountOnly, r.Serializable = oneIn8(t), oneIn8(t), oneIn4(t)
	return r
}

// generateEnum returns a valid value of a protobuf enum with n values or, with probability 1/64, an invalid value.
func generateEnum(t *rapid.T, n int32) int32 {
	if oneIn64(t) {
		return pick(t, n, -1)
	}
	return int32(uniformBelow(t, int(n)))
}

// generateLease returns a random lease request: grant, revoke, keep-alive, time-to-live or list.
func generateLease(t *rapid.T) proto.Message {
	id := generateLeaseID(t)
	// 0 to 3 select a grant, so half of the requests are grants.
	switch uniformBelow(t, 8) {
	default:
		return &pb.LeaseGrantRequest{ID: id, TTL: pick(t, someTTLs...)}
	case 4:
		return &pb.LeaseRevokeRequest{ID: id}
	case 5:
		return &pb.LeaseKeepAliveRequest{ID: id}
	case 6:
		return &pb.LeaseTimeToLiveRequest{ID: id, Keys: oneIn2(t)}
	case 7:
		return &pb.LeaseLeasesRequest{}
	}
}

// generateAlarm generates a request to list, raise or disarm an alarm. Unknown actions and types would crash etcd.
func generateAlarm(t *rapid.T) *pb.AlarmRequest {
	return &pb.AlarmRequest{
		Action: pick(t, pb.AlarmRequest_GET, pb.AlarmRequest_ACTIVATE, pb.AlarmRequest_DEACTIVATE,
			pb.AlarmRequest_DEACTIVATE),
		MemberID: pick(t, uint64(1), 0, 2),
		Alarm:    pick(t, pb.AlarmType_NOSPACE, pb.AlarmType_NONE, pb.AlarmType_CORRUPT),
	}
}

// generateWatch returns a random create, cancel, progress or empty request for a random watch stream.
func generateWatch(t *rapid.T) Step {
	r := &pb.WatchRequest{}
	step := Step{Request: r, Stream: uniformBelow(t, Streams)}
	// The last of the 32 kinds leaves the request empty.
	switch kind := uniformBelow(t, 32); {
	case kind < 22:
		r.RequestUnion = &pb.WatchRequest_CreateRequest{CreateRequest: generateWatchCreate(t)}
	case kind < 26:
		r.RequestUnion = &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{
			WatchId: pick(t, someWatchIDs...),
		}}
	case kind < 31:
		r.RequestUnion = &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
	}
	return step
}

// generateWatchCreate returns a request to watch a random key or key range, with random options.
func generateWatchCreate(t *rapid.T) *pb.WatchCreateRequest {
	r := &pb.WatchCreateRequest{
		Key: generateKey(t), RangeEnd: generateRangeEnd(t), PrevKv: oneIn4(t), ProgressNotify: oneIn8(t),
		Fragment: oneIn8(t),
	}

	if oneIn2(t) {
		r.StartRevision = generateRevision(t)
	}
	if oneIn4(t) {
		r.WatchId = pick(t, someWatchIDs...)
	}
	for range pick(t, 0, 0, 0, 0, 2, 2) {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_FilterType(generateEnum(t, 2)))
	}
	return r
}
