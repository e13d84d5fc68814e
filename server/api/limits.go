package api

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"runtime"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

const (
	// maxCallsPerConn bounds the requests in progress and the open streams of one connection.
	maxCallsPerConn = 1 << 16
	// maxMetadataBytes bounds the headers of a gRPC call, and maxHeaderBytes those of an HTTP request.
	maxMetadataBytes = 16 << 10
	maxHeaderBytes   = 64 << 10
	// streamWindowBytes is the HTTP/2 flow-control window of a stream, and so the most that a request occupies while
	// it waits to be read. gRPC widens the window for a message that is being read. With static windows, gRPC sends no
	// pings to estimate the bandwidth.
	streamWindowBytes = 64 << 10
	connWindowBytes   = 2 << 20
	// A request of at most freeRequestBytes and freeElements needs no grant, apart from its place among the calls.
	freeRequestBytes = 4 << 10
	freeElements     = 64
	// elementBytes is the memory that one message in a transaction takes once it is decoded and translated.
	elementBytes = 256
	// maxSmallResponseBytes separates small responses from large ones.
	maxSmallResponseBytes = 64 << 10
	// maxSmallBodyBytes is the largest HTTP body that shares the budget of gRPC requests.
	maxSmallBodyBytes = 256 << 10
	// maxFewKeys is the most keys that the response to a write may have without taking a slot of the results.
	maxFewKeys = 256
	// pairBytes is the memory of a key-value pair in a result, whose strings the store shares.
	pairBytes = 64
	// chunkBytes is the unit in which a client's progress with a large message is measured.
	chunkBytes = admission.ChunkBytes
	// slotBytes is the amount for which one call counts where only the number of calls is limited. It sets the rate at
	// which the client of such a call must read, if others are waiting.
	slotBytes = 1 << 20
	// cloneBytes is slotBytes for a snapshot, whose client must read 1 MiB per second if others are waiting.
	cloneBytes = 60 << 20
)

// budgets holds the resources that clients compete for. A call takes them in the order of the fields, so calls can't
// deadlock. The exception is scans, which is safe because a call that holds one of its slots never waits for a budget.
// newBudgets has the amounts.
type budgets struct {
	// calls counts requests in progress and open streams, and an HTTP request once more for every freeRequestBytes of
	// its headers. There is no waiting for it.
	calls *admission.Budget
	// anonymousCalls replaces calls for clients without a valid credential, while authentication is enabled.
	// Checking a credential can be slow, so the first few calls of a connection take uncheckedCalls instead.
	anonymousCalls, uncheckedCalls *admission.Budget
	// requests is the memory for encoded requests, and decoded that for decoded transactions. bodies replaces requests
	// for large HTTP bodies, which take so long to decode that they would hold up all other requests.
	requests, bodies, decoded *admission.Budget
	// scans has a slot for each request that may visit many keys. The node runs few long reads at a time, in order of
	// arrival, so this bounds how many of one connection's are ahead of another's.
	scans *admission.Budget
	// results has a slot for each write that keeps a result of many keys until the client has made room for it.
	results *admission.Budget
	// clones has a slot for each snapshot or hash.
	clones *admission.Budget
	// passwords has a slot for each password that is being hashed or checked, for half of the CPUs.
	passwords *admission.Budget
	// small, large and streamed are the memory for encoded responses that clients have yet to read. They are separate
	// so that neither large responses nor stalled streams can hold up a small response.
	small, large, streamed *admission.Budget
}

func newBudgets() budgets {
	budget := func(total, share, guaranteed int64) *admission.Budget {
		return admission.NewBudget(admission.Limits{Total: total, Share: share, Guaranteed: guaranteed})
	}
	return budgets{
		calls:          budget(2*maxCallsPerConn, maxCallsPerConn, 64),
		anonymousCalls: budget(4096, 1024, 32),
		uncheckedCalls: budget(0, 0, 32),
		requests: admission.NewBudget(admission.Limits{
			Total: 128 << 20, Share: 32 << 20, Guaranteed: 64 << 10,
			WaiterHolds: streamWindowBytes, AllWaitersHold: 512 << 20,
		}),
		bodies: admission.NewBudget(admission.Limits{
			Total: 64 << 20, Share: 32 << 20, WaiterHolds: streamWindowBytes, AllWaitersHold: 128 << 20,
		}),
		decoded:   budget(64<<20, 16<<20, 256<<10),
		scans:     budget(64*slotBytes, 16*slotBytes, slotBytes),
		results:   budget(64*slotBytes, 16*slotBytes, 0),
		clones:    budget(2*cloneBytes, cloneBytes, 0),
		passwords: budget(int64(max(1, runtime.GOMAXPROCS(0)/2))*slotBytes, slotBytes, 0),
		small:     budget(128<<20, 32<<20, 256<<10),
		large:     budget(256<<20, 64<<20, 1<<20),
		streamed:  budget(256<<20, 64<<20, 2<<20),
	}
}

// stop ends all waiting for the budgets.
func (b *budgets) stop() {
	for _, budget := range []*admission.Budget{
		b.calls, b.anonymousCalls, b.uncheckedCalls, b.requests, b.bodies, b.decoded, b.scans, b.results, b.clones,
		b.passwords, b.small, b.large, b.streamed,
	} {
		budget.Stop()
	}
}

// acquireCall takes n places for a call, and reports whether there was room.
func (s *service) acquireCall(ctx context.Context, c *admission.Conn, n int64) (admission.Grant, bool) {
	if state := s.backend.Status().Auth; state.Enabled() {
		if place, ok := s.budgets.uncheckedCalls.TryAcquire(c, n); ok {
			return place, true
		}
		if _, err := s.admit(ctx, anyUser); err != nil {
			return s.budgets.anonymousCalls.TryAcquire(c, n)
		}
	}
	return s.budgets.calls.TryAcquire(c, n)
}

// forResponse returns the budget for the only response to a request.
func (b *budgets) forResponse(bytes int64) *admission.Budget {
	if bytes <= maxSmallResponseBytes {
		return b.small
	}
	return b.large
}

// acquire waits for an amount of a budget. Its errors are gRPC statuses.
func acquire(ctx context.Context, b *admission.Budget, c *admission.Conn, amount int64) (admission.Grant, error) {
	grant, err := b.Acquire(ctx, c, amount)
	return grant, admissionError(err)
}

// admissionError converts an error from a budget to a gRPC status error. It returns nil for nil.
func admissionError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, admission.ErrExhausted):
		return rpctypes.ErrGRPCRequestTooManyRequests
	case errors.Is(err, admission.ErrStopping):
		return rpctypes.ErrGRPCStopped
	case errors.Is(err, net.ErrClosed):
		return wireError(context.Canceled)
	}
	return wireError(err)
}

// scan executes a read of many keys, and returns its result with a grant for the response. read returns the result and
// the memory that the response needs.
//
// That amount is only known afterwards, and results that wait for a grant take memory too. So if there is no room, scan
// drops the result, waits, and reads again.
func scan[R any](
	ctx context.Context, b *budgets, c *admission.Conn, read func() (R, int64, error),
) (R, admission.Grant, error) {
	attempt := func() (result R, bytes int64, err error) {
		slot, err := acquire(ctx, b.scans, c, slotBytes)
		if err != nil {
			return result, 0, err
		}
		defer slot.Release()
		return read()
	}

	var none R
	var grant admission.Grant
	// granted is the size of grant. The first attempt has none.
	for granted := int64(0); ; {
		result, bytes, err := attempt()
		if err == nil && bytes <= 2*granted { // the result may have grown a little in the meantime
			return result, grant, nil
		}

		grant.Release()
		if err != nil {
			return none, grant, err
		}

		if grant, ok := b.forResponse(bytes).TryAcquire(c, bytes); ok {
			return result, grant, nil
		}
		if grant, err = acquire(ctx, b.forResponse(bytes), c, bytes); err != nil {
			return none, grant, err
		}
		granted = bytes
	}
}

// doScan executes a request of a lock or an election with a slot of the scans. These calls can't hold one throughout,
// because they wait for other clients.
func (s *service) doScan(ctx context.Context, request kv.Request) (kv.Response, error) {
	slot, err := acquire(ctx, s.budgets.scans, admission.FromContext(ctx), slotBytes)
	if err != nil {
		return nil, err
	}
	defer slot.Release()
	return s.backend.Do(ctx, request)
}

// demand is what a request may take, as far as that can be told without executing it.
type demand struct {
	// keys is the most keys or leases that its response can have.
	keys int64
	// scans is set if it may read many keys or versions, even if it returns few. writes is set if it may change
	// anything.
	scans, writes bool
}

// estimate returns the demand of an etcdserverpb request.
func estimate(request any) (d demand) {
	const unbounded = math.MaxInt32
	switch r := request.(type) {
	case *pb.RangeRequest:
		isRange := len(r.GetRangeEnd()) > 0
		d = demand{keys: 1, scans: isRange || r.GetRevision() > 0}
		if isRange && !r.CountOnly {
			// A limit of 0 or less means none.
			d.keys = min(cmp.Or(max(r.Limit, 0), unbounded), unbounded)
		}
	case *pb.DeleteRangeRequest:
		d = demand{keys: 1, writes: true}
		if len(r.GetRangeEnd()) > 0 && r.PrevKv {
			d.keys = unbounded
		}
	case *pb.TxnRequest:
		// Either branch may run, so add up both.
		for _, ops := range [...][]*pb.RequestOp{r.GetSuccess(), r.GetFailure()} {
			for _, op := range ops {
				x := estimate(operationOf(op))
				d = demand{d.keys + x.keys, d.scans || x.scans, d.writes || x.writes}
			}
		}

		comparesRange := func(c *pb.Compare) bool { return len(c.GetRangeEnd()) > 0 }
		if !d.writes && slices.ContainsFunc(r.GetCompare(), comparesRange) {
			d.scans = true
		}
	case *pb.LeaseLeasesRequest:
		d.scans = true
	case *pb.LeaseTimeToLiveRequest:
		d.scans = r.Keys
	default:
		// All other requests count as small writes, which are never executed twice.
		d = demand{keys: 1, writes: true}
	}
	return d
}
