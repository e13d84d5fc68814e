package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

// message is on its way between a client and the store. Other targets of faults take the same form.
type message struct {
	client *client
	// ctx ends when the client no longer waits for the message.
	ctx context.Context // that of the call
	// body is a kv.Request or a query, its result if the response is slow, or a touch. With a stream, it is a
	// watch.CreateRequest, a watch.Response or a resumption.
	body   any
	traits outcome.Traits
	stream *stream
	// results is where the client waits.
	results chan result

	// content is a hash of the body. identity also tells equal messages of one client apart.
	content, identity mix.Hash
	// goroutine is the ID of the sender, or 0 if that was not needed.
	goroutine int
	// origin says which line and goroutine sent the message. recorded is its request in the record, with the result
	// once there is one. Both are zero unless the run is recorded.
	origin   steps.Origin
	recorded *steps.Returned
	// Before heldUntil, the default move does not serve the message. A deviation can, from releasableFrom on.
	heldUntil, releasableFrom time.Duration
	// isLate is set once the client has given up on a request that may still arrive.
	isLate bool
}

// holdUntil holds m back until end. Not even a deviation serves m before the run's clock has advanced, because the
// delay would then have had no effect.
func (r *Run) holdUntil(m *message, end time.Duration) {
	m.heldUntil = end
	m.releasableFrom = r.now() + resolution
}

// contextTraits returns the traits that a request has because of its context.
func contextTraits(ctx context.Context) outcome.Traits {
	md, _ := metadata.FromOutgoingContext(ctx)
	traits := outcome.RequiresLeader.If(len(md[rpctypes.MetadataRequireLeaderKey]) > 0)

	deadline, ok := ctx.Deadline()
	left := time.Until(deadline)
	return traits | outcome.Deadline.If(ok && left <= outcome.MaxOutage) |
		outcome.Patient.If(!ok || left > outcome.RequestTimeout+resolution)
}

// beforeDeadline returns how much of d can pass before the client gives up on m.
func (m *message) beforeDeadline(d time.Duration) time.Duration {
	if deadline, ok := m.ctx.Deadline(); ok && m.stream == nil {
		return max(0, min(d, time.Until(deadline).Round(resolution)-resolution))
	}
	return d
}

// A client that has sent the same request maxRepeats times, without a change of the store or the time, is polling. It
// then waits for pollDelay, because otherwise neither time nor another client would ever get a turn.
const maxRepeats, pollDelay = 10, 100 * time.Millisecond

// repeatKey returns the key of a request in client.repeats.
func (r *Run) repeatKey(m *message) mix.Hash { return r.hashNow(m.content, nil) }

// collectMessages updates the pending messages. All other goroutines must be blocked.
func (r *Run) collectMessages() {
	isAbandoned := func(m *message) bool { return m.ctx.Err() != nil || (m.stream != nil && m.stream.isBroken) }
	r.pending = slices.DeleteFunc(r.pending, isAbandoned)
	incoming := slices.DeleteFunc(r.incoming, isAbandoned)
	r.incoming = nil
	r.nameClients()
	sortMessages(incoming)

	for _, m := range incoming {
		x := m.client
		x.sent++
		_, hasDeadline := m.ctx.Deadline()
		isBeyondOutage := hasDeadline && m.traits&(outcome.Request|outcome.Deadline) == outcome.Request
		if isBeyondOutage && !x.isReliable && r.couldHave(outcome.LostRequest) {
			r.trace.Caveats |= LongDeadline
		}

		// A lease's ID must not depend on what other clients have done.
		if grant, ok := m.body.(kv.LeaseGrantRequest); ok && grant.ID == 0 {
			grant.ID = kv.LeaseID(x.sent<<16 | x.number)
			m.body = grant
		}

		m.identity = m.content
		m.identity.Word(uint64(x.sent))
		if x.repeats[r.repeatKey(m)] >= maxRepeats {
			r.trace.HasPolled = true
			// Stop short of the request's deadline. If no time is left before it, wait in full, so that a loop that
			// ends only at its deadline gets there.
			delay := cmp.Or(m.beforeDeadline(pollDelay), pollDelay)
			r.holdUntil(m, r.now()+delay)
		}
	}
	r.pending = slices.Concat(r.watchResponses(), incoming, r.pending)
}

// sortMessages puts the messages that have arrived together into an order that does not depend on Go's scheduler.
func sortMessages(list []*message) {
	compare := func(a, b *message) int {
		return cmp.Or(a.client.number-b.client.number, cmp.Compare(a.content, b.content), a.goroutine-b.goroutine)
	}
	slices.SortFunc(list, compare)

	// Equal requests of one client are ordered by the IDs of their goroutines. Finding an ID is slow, so only the
	// senders of such requests are asked for theirs.
	for i := 1; i < len(list); i++ {
		if a, b := list[i-1], list[i]; a.client == b.client && a.content == b.content && a.stream == nil {
			a.results <- result{askGoroutine: &a.goroutine}
			b.results <- result{askGoroutine: &b.goroutine}
			synctest.Wait()
		}
	}
	slices.SortFunc(list, compare)
}

// encodeRequest returns the content of a request for a hash.
func encodeRequest(request kv.Request) []byte {
	if txn, ok := request.(kv.TxnRequest); ok {
		txn.Compare = sorted(txn.Compare)
		txn.Success = sorted(txn.Success)
		txn.Failure = sorted(txn.Failure)
		request = txn
	}
	return kv.AppendRequest(nil, request)
}

// sorted orders the parts of a transaction, its responses or its events. Programs often take them from a map, as
// concurrency.STM does, and such runs must not count as different.
func sorted[T any](parts []T) []T {
	if len(parts) < 2 {
		return parts
	}

	byText := func(a, b T) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) }
	return slices.SortedFunc(slices.Values(parts), byText)
}
