package audit

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
)

// machineReplay applies requests to a machine, and compares the results with the specification and the model.
type machineReplay struct {
	*auditor
	machine *machine.Machine
	spec    kvcheck.Sequential
	model   model
	now     time.Duration
	// stray is a clone of the machine that gets other requests, or nil. frozen is one that gets none, and frozenState
	// its snapshot.
	stray, frozen *machine.Machine
	frozenState   []byte
	// deferred lists the responses that had deferred reads, and hashes the store's hash at some revisions.
	deferred []deferredResponse
	hashes   []revisionHash
}

type deferredResponse struct {
	unfinished, finished kv.Response
	numReads             int
}

type revisionHash struct {
	revision kv.Revision
	hash     uint64
}

// replayMachine applies requests to one machine with random limits, and checks each result.
func (a *auditor) replayMachine(requests []kv.Request, config machine.Config) {
	a.restart("machine")
	config.Budget = a.limit(16 << a.choose(8))
	config.Lease.MinTTL = kv.TTL(1 + a.choose(3))
	// A negative quota means no limit, and 0 the default.
	config.Quota = a.pick(-1, 0, 0, int64(1+a.choose(512<<a.choose(8))))
	if a.oneIn(2) {
		config.User = new(counter)
	}
	a.setting = fmt.Sprintf(" (budget %d, quota %d)", config.Budget, config.Quota)

	x := machineReplay{
		auditor: a, machine: machine.New(config), spec: kvcheck.NewSequential(),
		model: model{config: config, leases: map[kv.LeaseID]modelLease{}, alarmAt: lease.Never},
		now:   time.Duration(a.choose(2)) * lease.Never / 2, // late enough for the longest TTL to overflow
	}
	x.setPrimary(true)

	for _, r := range requests {
		a.begin(r)
		x.advanceClock()
		x.apply(r)
		x.interrupt()
		// The stray clone gets other requests, which would damage any memory that it wrongly shares.
		if x.stray != nil {
			budget := x.stray.Budget()
			_, _ = x.stray.ApplyWithin(x.now, requests[a.choose(len(requests))], &budget)
		}
	}

	x.checkState()
	x.checkClones()
	for _, d := range x.deferred {
		finished, numReads, err := finish(d.unfinished)
		a.noError("a deferred read after later requests", err)
		a.equal("a deferred response after later requests", finished, d.finished)
		a.equal("the number of its deferred reads", numReads, d.numReads)
	}
}

// advanceClock moves the clock, often to a nanosecond around the next proposal, and checks what is proposed.
func (x *machineReplay) advanceClock() {
	_, next := x.model.nextProposal(0)
	x.equal("the time of the next proposal", x.machine.Wake(), next)
	if x.oneIn(6) && next-x.now < time.Minute {
		x.now = max(x.now, next+time.Duration(x.choose(3)-1))
	} else if x.oneIn(2) {
		x.now += time.Duration(x.choose(100<<x.choose(5))) * time.Millisecond
	}

	if !x.oneIn(2) {
		x.checkProposals()
	}
}

// checkProposals compares some or all of the proposals that are due with the model's, and applies most of them.
func (x *machineReplay) checkProposals() {
	var proposals []kv.Request
	stopped := false
	for r := range x.machine.DueProposals(x.now) {
		want, at := x.model.nextProposal(x.now)
		if at > x.now || r != want {
			x.failf("%v is proposed at %v, want %v at %v", r, x.now, want, at)
		}
		x.model.proposed(r, x.now)
		proposals = append(proposals, r)
		stopped = x.oneIn(4)
		if stopped {
			break
		}
	}
	if want, at := x.model.nextProposal(x.now); at <= x.now && !stopped {
		x.failf("%v is not proposed at %v, although it is due at %v", want, x.now, at)
	}

	for _, r := range proposals {
		if !x.oneIn(3) { // the others are lost
			x.apply(r)
		}
	}
}

func (x *machineReplay) setPrimary(isPrimary bool) {
	gracePeriod := time.Duration(x.choose(3)) * time.Second / 2
	x.model.setPrimary(isPrimary, x.now+gracePeriod)
	if isPrimary {
		x.machine.Promote(x.now, gracePeriod)
	} else {
		x.machine.Demote()
	}
}

// interrupt does some of the things that happen to a machine between two requests.
func (x *machineReplay) interrupt() {
	m := x.machine
	if x.oneIn(3) {
		m.Work()
	}
	if !x.model.isPrimary && x.oneIn(3) {
		x.setPrimary(true)
	}

	switch x.choose(40) {
	case 0:
		x.setPrimary(x.oneIn(2))
	case 1, 2: // split off new clones, and continue with either the clone or the original
		x.checkClones()
		x.stray = m.Clone()
		x.frozen = m.CloneState()
		x.frozenState = x.save(m)
		if x.oneIn(2) {
			x.machine = x.stray
			x.stray = m
		}
	case 3: // restore a snapshot, into the same machine or a new one
		if x.oneIn(2) {
			x.machine = machine.New(x.model.config)
		}
		x.noError("restoring a snapshot", x.machine.Restore(bytes.NewReader(x.save(m))))
		// A restored machine is not the primary, and has no alarm to propose.
		x.model.setPrimary(false, 0)
		x.model.alarmAt = lease.Never
	case 4, 5:
		x.checkState()
	case 6, 7:
		x.hashes = append(x.hashes, revisionHash{m.Store().Revision(), m.Store().Hash()})
	case 8:
		for _, a := range x.model.alarms { // as an operator would, or most of the replay would be refused
			x.apply(kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm})
		}
	}
}

// checkClones checks that the clones and their original have not affected each other.
func (x *machineReplay) checkClones() {
	if x.stray == nil {
		return
	}
	x.noError("a clone", errors.Join(machine.CheckInvariants(x.stray), machine.CheckInvariants(x.frozen)))
	if !bytes.Equal(x.save(x.frozen), x.frozenState) {
		x.failf("a clone has changed, although it got no requests")
	}
}

// apply applies r and checks everything about its result.
func (x *machineReplay) apply(r kv.Request) {
	m := x.machine
	before := x.machine.Store().Revision()
	x.equal("the size", m.Size(), m.Store().Size()+leaseCost*int64(len(x.model.leases)))

	// These expectations depend on the state before the request.
	refusal := x.model.admit(x.now, r, m.Size())
	x.checkGrowth(r)
	bounds := x.boundWork(r)

	budget := m.Budget()
	unfinished, err := m.ApplyWithin(x.now, r, &budget)
	response := unfinished
	numDeferred := 0
	if err == nil {
		response, numDeferred, err = finish(unfinished)
	}

	_, isCompaction := r.(kv.CompactRequest)
	switch {
	case refusal != nil:
		x.wantError("the request", err, refusal)
	case isOperation(r) && errors.Is(err, kv.ErrTooLarge): // the specification has no limit on bytes
		x.equal("that it is too large", len(kv.AppendRequest(nil, r)) > kv.MaxRequestBytes, true)
	case isOperation(r) || isCompaction:
		x.noError("the result", x.spec.Step(r, response, err))
	default:
		x.checkAgainstModel(r, response, err)
	}

	x.equal("the list of alarms", append([]kv.MemberAlarm(nil), m.Alarms()...), x.model.alarms)
	changed := m.Store().Revision() != before
	// The response to a revocation does not show whether it has deleted keys.
	if _, isRevocation := r.(kv.LeaseRevokeRequest); err != nil || !isRevocation {
		x.equal("that the response shows a write", kv.Wrote(response), changed)
	}
	if err != nil {
		return
	}

	x.checkWork(bounds, response, changed, int(m.Budget()-budget), numDeferred)
	if numDeferred > 0 {
		x.deferred = append(x.deferred, deferredResponse{unfinished, response, numDeferred})
	}
	if x.oneIn(8) {
		x.checkFinisher(unfinished, response, numDeferred)
	}
}

// checkAgainstModel checks the result of a request that is not on keys.
func (x *machineReplay) checkAgainstModel(r kv.Request, response kv.Response, err error) {
	// Only the model covers alarms and commands. Lease requests must also match the specification.
	switch r.(type) {
	case kv.AlarmRequest, kv.CommandRequest:
	default:
		x.noError("the result", x.spec.Step(r, response, err))
	}

	want, wantErr := x.model.apply(x.now, r, kv.Header{Revision: x.machine.Store().Revision()})
	x.wantError("the request", err, wantErr)
	if ttl, ok := response.(kv.LeaseTimeToLiveResponse); ok {
		ttl.Keys = nil // the specification has checked them
		response = ttl
		x.equal("that the lease exists", ttl.Exists(), ttl.Granted > 0)
	}
	x.equal("the response", response, want)
}

// read returns the pairs in span.
func (x *machineReplay) read(span kv.Span) []kv.KeyValue {
	response, _ := x.machine.Store().Range(kv.RangeRequest{Span: span}) // an empty key has none
	return response.KVs
}

// finish executes the deferred reads of r, and counts them.
func finish(r kv.Response) (finished kv.Response, numReads int, err error) {
	finished, err = mvcc.Finisher{Run: func(read func()) error {
		numReads++
		read()
		return nil
	}}.Finish(r)
	return finished, numReads, err
}
