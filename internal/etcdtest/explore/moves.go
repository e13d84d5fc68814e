package explore

import (
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/kv/figure"
	"github.com/castaway-kv/castaway/internal/kv/move"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// choice is a move that is possible now. Expire has a lease, Wait nothing, and the others a message.
type choice struct {
	kind    move.Kind
	message *message
	lease   kv.LeaseID
}

// choices returns the possible moves, the default first. The first orders of them are neither faults nor stalls.
func (r *Run) choices() (all []choice, orders int) {
	var ready, others []choice
	for _, m := range r.pending {
		switch {
		case m.stalledUntil <= r.now():
			ready = append(ready, choice{kind: move.Serve, message: m})
			for _, kind := range r.faultsOf(m) {
				others = append(others, choice{kind: kind, message: m})
			}
		case m.stalledAt < r.now(): // before time has passed, it would not have been a stall
			others = append(others, choice{kind: move.Serve, message: m})
		}
	}

	switch {
	case len(ready) == 0:
		ready = []choice{{kind: move.Wait}}
	case len(ready) == 1 && r.canStall(ready[0].message): // otherwise, serving the others first comes to the same
		others = append(others, choice{kind: move.Stall, message: ready[0].message})
	}

	for _, m := range r.delayed {
		others = append(others, choice{kind: move.Arrive, message: m})
	}
	if r.allows(faults.LeaseOutage) {
		for _, id := range r.machine.Leases().List() {
			if !r.owners[id].isReliable {
				others = append(others, choice{kind: move.Expire, lease: id})
			}
		}
	}
	return append(ready, others...), len(ready)
}

// allows reports whether the bounds allow another fault of a kind.
func (r *Run) allows(kind faults.Kind) bool {
	return r.left.Faults > 0 && !slices.Contains(r.left.Skip, kind)
}

// faultsOf returns the moves other than Serve and Stall that can hit a message now.
func (r *Run) faultsOf(m *message) (kinds []move.Kind) {
	offer := func(kind move.Kind, isPossible bool) {
		if isPossible && !m.client.isReliable {
			kinds = append(kinds, kind)
		}
	}
	request, isRequest := m.body.(kv.Request)
	isWrite := isRequest && !kv.ReadOnly(request)

	offer(move.LoseResponse, isWrite && r.allows(faults.LostResponse))
	// A delayed request only arrives by a departure, so that move covers the loss of a write too.
	canDelay := isWrite && r.allows(faults.LateWrite)
	offer(move.Delay, canDelay)
	// clientv3 repeats a read, so the program only notices its loss by a deadline.
	isNoticed := isWrite || isRequest && m.hasShortDeadline()
	offer(move.LoseRequest, isNoticed && !canDelay && r.allows(faults.LostRequest))

	isProtected := func(other *message) bool { return other.client.isReliable && other.needsHistory() }
	offer(move.Compact, m.needsHistory() && r.allows(faults.Compaction) && !slices.ContainsFunc(r.pending, isProtected))
	offer(move.StallResponse, isRequest && r.canStall(m) && !slices.Contains(r.left.Skip, faults.SlowResponse))
	return kinds
}

// requestTimeout is the time after which etcd fails a request by itself.
const requestTimeout = 7 * time.Second

// hasShortDeadline reports whether the client would give up on m before etcd does.
func (m *message) hasShortDeadline() bool {
	deadline, ok := m.ctx.Deadline()
	return ok && time.Until(deadline) <= requestTimeout
}

// needsHistory reports whether a compaction could make a difference to m.
func (m *message) needsHistory() bool {
	switch body := m.body.(type) {
	case kv.RangeRequest:
		return body.Revision > 0
	case watch.CreateRequest:
		return body.Start > 0
	case watch.Response:
		return len(body.Events) > 0
	}
	return false
}

func (r *Run) canStall(m *message) bool { return !m.client.isReliable && r.stallLength(m) > 0 }

// stallLength returns how long m would stall. It ends before the deadline, because a timeout counts as a fault.
func (r *Run) stallLength(m *message) time.Duration {
	if deadline, ok := m.ctx.Deadline(); ok && m.stream == nil {
		return min(r.left.Stall, time.Until(deadline)-time.Millisecond)
	}
	return r.left.Stall
}

// apply makes a move.
func (r *Run) apply(c choice) {
	m := c.message
	switch c.kind {
	case move.Serve:
		r.serve(m)
	case move.LoseResponse, move.LoseRequest, move.Delay:
		r.left.Faults--
		r.timeOut(m, c.kind)
	case move.Arrive:
		r.delayed = without(r.delayed, m)
		r.describeRequest(m, c.kind, r.execute(m.client, m.body.(kv.Request)))
	case move.Expire:
		r.left.Faults--
		r.expire(c.lease)
	case move.Compact:
		r.left.Faults--
		r.compact(m)
	case move.Stall, move.StallResponse:
		r.stall(m, c.kind)
	case move.Wait:
	}
}

func without(list []*message, m *message) []*message {
	return slices.DeleteFunc(list, func(other *message) bool { return other == m })
}

// serve brings a message to its destination, and a response back.
func (r *Run) serve(m *message) {
	switch body := m.body.(type) {
	case kv.Request:
		m.client.repeats[r.repeatKey(m)]++
		step := r.execute(m.client, body)
		r.describeRequest(m, move.Serve, step)
		r.respond(m, newResult(step))
	case result:
		r.describe(m, figure.Row{Kind: figure.PushRow, Title: "gets the slow response"})
		r.respond(m, body)
	case watch.CreateRequest:
		r.describe(m, figure.Row{Kind: figure.ReadRow, Request: formatWatch(body), Tone: figure.Muted})
		r.createWatcher(m, body)
	case watch.Response:
		r.describe(m, watchRow(body))
		r.deliver(m, body)
	}
}

// respond ends a message with what its client gets.
func (r *Run) respond(m *message, result result) {
	r.observe(m, result.content)
	m.results <- result
}

// observe ends a message, and adds it to what its client has seen. content encodes the response, if any.
func (r *Run) observe(m *message, content []byte) {
	r.pending = without(r.pending, m)
	h := &m.client.observed
	h.Word(m.identity.Sum())
	h.Bytes(content)
	h.Word(uint64(r.now())) //nolint:gosec // not negative
}

// timeOut makes one of the moves after which a client does not know whether its request has taken effect.
func (r *Run) timeOut(m *message, kind move.Kind) {
	step := figure.Step{Request: m.body.(kv.Request), Owners: r.ownerName}
	if kind == move.LoseResponse {
		step = r.execute(m.client, step.Request)
	}
	if kind == move.Delay {
		r.delayed = append(r.delayed, m)
	}
	r.describeRequest(m, kind, step)

	// With a short deadline, the client waits for that. Otherwise the error comes at once, as after a disconnect.
	r.observe(m, nil)
	if !m.hasShortDeadline() {
		m.results <- result{err: rpctypes.ErrGRPCTimeout}
	}
}

// expire revokes a lease without telling its owner.
func (r *Run) expire(id kv.LeaseID) {
	m := &message{client: r.owners[id]}
	r.describeRequest(m, move.Expire, r.execute(m.client, kv.LeaseRevokeRequest{ID: id}))
}

// compact lets two revisions pass and compacts the store, before m gets there. If m has watch events, they are lost
// with their connection, and clientv3 asks for them again.
func (r *Run) compact(m *message) {
	neighbour := &client{}
	if !r.watchesNeighbour { // otherwise the program might not expect a foreign key
		r.execute(neighbour, kv.PutRequest{Key: simserver.NeighbourKey})
		r.execute(neighbour, kv.DeleteRangeRequest{Span: kv.Span{Key: simserver.NeighbourKey}})
	}
	revision := r.machine.Store().Revision()
	r.execute(neighbour, kv.CompactRequest{Revision: revision})
	r.describe(&message{client: m.client}, compactionRow(revision))
	r.isDeparture = false

	if _, hasEvents := m.body.(watch.Response); !hasEvents {
		r.serve(m)
		return
	}
	r.describe(m, figure.Row{Kind: figure.PushRow, Title: "its watch is disconnected", Tone: figure.Unknown})
	r.respond(m, result{err: rpctypes.ErrGRPCStopped})
	m.stream.isBroken = true
}

// stall holds m back for a while, before or after the store executes it.
func (r *Run) stall(m *message, kind move.Kind) {
	m.stalledAt, m.stalledUntil = r.now(), r.now()+r.stallLength(m)
	r.left.Stall = 0

	if kind == move.Stall {
		r.describe(m, figure.Row{Kind: figure.PendingRow, Title: "stalls", Tone: figure.Unknown})
		return
	}
	step := r.execute(m.client, m.body.(kv.Request))
	r.describeRequest(m, kind, step)
	response := newResult(step)
	m.body = response
	m.identity.Bytes(response.content)
}
