package explore

import (
	"cmp"
	"fmt"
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
	// isSilent makes the client wait for a timeout. Otherwise it gets an error at once, as when its connection breaks.
	isSilent bool
	rank     rank
}

// rank orders the departures of a schedule: those that are easier to understand come first.
type rank int

const (
	otherOrder rank = iota
	instantFault
	// timing is that of stalls, silent timeouts, and all moves in the middle of a wait.
	timing
	numRanks
)

// choices returns the possible moves by their rank, the default first.
func (r *Run) choices() []choice {
	var ready, others []choice
	for _, m := range r.pending {
		switch {
		case m.stalledUntil <= r.now():
			ready = append(ready, choice{kind: move.Serve, message: m})
			others = append(others, r.faultsOf(m)...)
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

	isMidWait := ready[0].kind == move.Wait && r.waited > 0
	for i, c := range others {
		others[i].rank = instantFault
		if isMidWait || c.isSilent || c.kind == move.Stall || c.kind == move.StallResponse {
			others[i].rank = timing
		}
	}
	slices.SortStableFunc(others, func(a, b choice) int { return cmp.Compare(a.rank, b.rank) })
	return append(ready, others...)
}

// allows reports whether the bounds allow another fault of a kind.
func (r *Run) allows(kind faults.Kind) bool {
	return r.remaining.Faults > 0 && !slices.Contains(r.remaining.Skip, kind)
}

// faultsOf returns the moves other than Serve and Stall that can hit a message now.
func (r *Run) faultsOf(m *message) (list []choice) {
	offer := func(kind move.Kind, isSilent, isPossible bool) {
		if isPossible && !m.client.isReliable {
			list = append(list, choice{kind: kind, message: m, isSilent: isSilent})
		}
	}
	request, isRequest := m.body.(kv.Request)
	_, isTxn := request.(kv.TxnRequest)
	isWrite := isRequest && !kv.ReadOnly(request)

	// clientv3 repeats a read other than a transaction, so the program only notices its loss by a deadline. Without a
	// short one, the wait for etcd's own timeout counts as the stall.
	canFail := isWrite || isTxn
	canWait := isRequest && m.hasShortDeadline() || canFail && r.remaining.Stall > 0
	offerTimeout := func(kind move.Kind, isPossible bool) {
		offer(kind, false, isPossible && canFail)
		offer(kind, true, isPossible && canWait)
	}

	offerTimeout(move.LoseResponse, isWrite && r.allows(faults.LostResponse))
	// A delayed request only arrives by a departure, so that move covers the loss of a write too.
	canDelay := isWrite && r.allows(faults.LateWrite)
	offerTimeout(move.Delay, canDelay)
	offerTimeout(move.LoseRequest, !canDelay && r.allows(faults.LostRequest))

	offer(move.LoseResponse, false, hasEvents(m.body) && r.allows(faults.LostResponse))
	offer(move.Compact, false, needsHistory(m.body) && r.allows(faults.Compaction))
	allowsSlowResponse := !slices.Contains(r.remaining.Skip, faults.SlowResponse)
	offer(move.StallResponse, false, isRequest && allowsSlowResponse && r.canStall(m))
	return list
}

// requestTimeout is the time after which etcd fails a request by itself.
const requestTimeout = 7 * time.Second

// hasShortDeadline reports whether the client would give up on m before etcd does.
func (m *message) hasShortDeadline() bool {
	deadline, ok := m.ctx.Deadline()
	return ok && time.Until(deadline) <= requestTimeout
}

// needsHistory reports whether a compaction could make a difference to the body of a message.
func needsHistory(body any) bool {
	switch body := body.(type) {
	case kv.RangeRequest:
		return body.Revision > 0
	case kv.TxnRequest:
		for _, request := range slices.Concat(body.Success, body.Failure) {
			if needsHistory(request) {
				return true
			}
		}
	case watch.CreateRequest:
		return body.Start > 0
	}
	return hasEvents(body)
}

func hasEvents(body any) bool {
	response, ok := body.(watch.Response)
	return ok && len(response.Events) > 0
}

// canStall reports whether there is time for a stall. It ends before the deadline, because a timeout counts as a fault.
func (r *Run) canStall(m *message) bool {
	return !m.client.isReliable && m.beforeDeadline(r.remaining.Stall) > 0
}

// apply makes a move.
func (r *Run) apply(c choice) {
	m := c.message
	switch c.kind {
	case move.Serve:
		r.serve(m)
	case move.LoseResponse, move.LoseRequest, move.Delay:
		r.remaining.Faults--
		if m.stream != nil {
			r.disconnect(m)
		} else {
			r.timeOut(m, c.kind, c.isSilent)
		}
	case move.Arrive:
		r.delayed = without(r.delayed, m)
		r.describeRequest(m, c.kind, r.execute(m.client, m.body.(kv.Request)))
	case move.Expire:
		r.remaining.Faults--
		r.expire(c.lease, "as if the client had been paused for its TTL")
	case move.Compact:
		r.remaining.Faults--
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
func (r *Run) timeOut(m *message, kind move.Kind, isSilent bool) {
	step := figure.Step{Request: m.body.(kv.Request), Owners: r.ownerName}
	if kind == move.LoseResponse {
		step = r.execute(m.client, step.Request)
	}
	if kind == move.Delay {
		r.delayed = append(r.delayed, m)
	}
	r.describeRequest(m, kind, step)

	r.observe(m, fmt.Append(nil, isSilent))
	fail := func() { m.results <- result{err: rpctypes.ErrGRPCTimeout} }
	if !isSilent {
		fail()
	} else if !m.hasShortDeadline() {
		r.remaining.Stall = 0
		time.AfterFunc(requestTimeout, fail)
	}
}

// expire revokes a lease without telling its owner.
func (r *Run) expire(id kv.LeaseID, cause string) {
	x := r.owners[id]
	step := r.execute(x, kv.LeaseRevokeRequest{ID: id})
	if r.config.OnStep != nil {
		step.Move = move.Expire
		row := step.Row()
		row.Response = cause
		r.describe(&message{client: x}, row)
	}
}

// compact lets two revisions pass and compacts the store, before m gets there, or its watch has resumed.
func (r *Run) compact(m *message) {
	neighbour := &client{isOperator: true}
	if !r.watchesNeighbour { // otherwise the program might not expect a foreign key
		r.execute(neighbour, kv.PutRequest{Key: simserver.NeighbourKey})
		r.execute(neighbour, kv.Delete(simserver.NeighbourKey))
	}
	revision := r.machine.Store().Revision()
	r.execute(neighbour, kv.CompactRequest{Revision: revision})
	r.describe(&message{client: m.client}, compactionRow(revision))
	r.isDeparture = false

	if hasEvents(m.body) {
		r.disconnect(m)
	} else {
		r.serve(m)
	}
}

// disconnect loses the watch events of m with their connection. clientv3 asks for them again, and then gets them in one
// response with any later ones.
func (r *Run) disconnect(m *message) {
	r.describe(m, figure.Row{Kind: figure.PushRow, Title: "its watch is disconnected", Tone: figure.Unknown})
	r.respond(m, result{err: rpctypes.ErrGRPCStopped})
	m.stream.isBroken = true
}

// stall holds m back for a while, before or after the store executes it.
func (r *Run) stall(m *message, kind move.Kind) {
	m.stalledAt, m.stalledUntil = r.now(), r.now()+m.beforeDeadline(r.remaining.Stall)
	r.remaining.Stall = 0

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
