package workload

import (
	"errors"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// fakeCluster runs workloads against a single state machine, without Raft. It drops responses, rejects or delays
// requests, and pauses clients.
type fakeCluster struct {
	t         *rapid.T
	machine   *machine.Machine
	now       unit.Time
	clients   []fakeClient
	scheduled []scheduledCall
	// ops are the requests. applied contains the indexes of those that were executed, in order.
	ops     []record.Op
	applied []int
	// owners contains the first holder of each lock and token. holdings counts all holdings,
	// overlaps those that start while another client believes that it holds the lock.
	owners             map[trace.Claim]int
	holdings, overlaps int
}

type fakeClient struct {
	workload raftsim.Workload
	turn     *raftsim.Turn
	done     bool
}

// scheduledCall is a function to call at a given time.
type scheduledCall struct {
	at unit.Time
	do func()
}

var errUnavailable = errors.New("the fake cluster is unavailable")

func newFakeCluster(t *rapid.T, workloads ...raftsim.Workload) *fakeCluster {
	config := machine.DefaultConfig(1)
	config.Lease.MinTTL = 1
	s := &fakeCluster{t: t, machine: machine.New(config), owners: map[trace.Claim]int{}}
	s.machine.Promote(0, 0)
	for i, w := range workloads {
		turn := raftsim.NewTurn(uint64(s.randomInt("seed", 1<<30)))
		turn.Client = i
		turn.Name = string(rune('a' + i))
		s.clients = append(s.clients, fakeClient{workload: w, turn: turn})
		s.schedule(s.randomDuration("start", 100), func() { s.takeTurn(i) })
	}
	return s
}

func (s *fakeCluster) randomInt(label string, n int) int {
	return rapid.IntRange(0, n-1).Draw(s.t, label)
}

func (s *fakeCluster) randomDuration(label string, ms int) unit.Time {
	return unit.Time(s.randomInt(label, ms)) * unit.Millisecond
}

func (s *fakeCluster) schedule(after unit.Time, do func()) {
	s.scheduled = append(s.scheduled, scheduledCall{s.now + after, do})
}

// run runs until all clients have finished, or for ten minutes.
func (s *fakeCluster) run() {
	for len(s.scheduled) > 0 {
		k := 0
		for i := range s.scheduled {
			if s.scheduled[i].at < s.scheduled[k].at {
				k = i
			}
		}

		next := s.scheduled[k]
		if next.at > 600*unit.Second {
			break
		}

		s.scheduled = slices.Delete(s.scheduled, k, k+1)
		s.advanceTo(next.at)
		next.do()
	}

	for i := range s.clients {
		if !s.clients[i].done {
			s.t.Fatalf("client %d is not done: %v", i, s.clients[i].workload)
		}
	}
}

// advanceTo advances the time, and lets leases expire.
func (s *fakeCluster) advanceTo(to unit.Time) {
	for wake := s.machine.Wake(); unit.Time(wake) <= to; wake = s.machine.Wake() {
		for r := range s.machine.DueProposals(wake) {
			if _, err := s.machine.Apply(wake, r); err != nil {
				panic(err)
			}
		}
	}
	s.now = to
}

func (s *fakeCluster) takeTurn(i int) {
	c := &s.clients[i]
	c.turn.Now = s.now
	c.turn.Pause = 0
	if s.randomInt("clone", 8) == 0 {
		c.workload = c.workload.Clone()
	}

	before := c.turn.Claim
	request, more := c.workload.Next(c.turn)
	c.turn.Last = nil
	c.done = !more
	if c.turn.Claim != before {
		s.claim(i, c.turn.Claim)
	}

	switch {
	case !more:
		c.turn.Claim = trace.Claim{}
		return
	case request == nil:
		s.schedule(max(c.turn.Pause, retryPause), func() { s.takeTurn(i) })
		return
	}

	pause := c.turn.Pause
	if s.randomInt("asleep", 30) == 0 {
		pause += s.randomDuration("sleep", 6000)
	}
	s.schedule(pause, func() { s.send(i, request) })
}

// claim records that a client believes it holds a lock. No other client may have had the same
// token.
func (s *fakeCluster) claim(i int, claim trace.Claim) {
	if claim == (trace.Claim{}) {
		return
	}
	if owner, ok := s.owners[claim]; ok && owner != i {
		s.t.Fatalf("clients %d and %d both hold %v", owner, i, claim)
	}

	s.owners[claim] = i
	s.holdings++
	for k := range s.clients {
		if k != i && s.clients[k].turn.Claim.Key == claim.Key {
			s.overlaps++
		}
	}
}

// send sends a request. It either gets a response, or is rejected without effect, or times out and is applied early,
// late or never.
func (s *fakeCluster) send(i int, request kv.Request) {
	number := len(s.ops)
	s.ops = append(s.ops, record.Op{Client: i, Request: request, Called: s.now})
	there, back := s.randomDuration("there", 20), s.randomDuration("back", 20)
	end := func(response kv.Response, err error) func() { return func() { s.end(i, number, response, err) } }
	switch s.randomInt("fate", 20) {
	default:
		s.schedule(there, func() {
			response, err := s.apply(number)
			s.schedule(back, end(response, err))
		})
	case 1:
		s.schedule(there, end(nil, errUnavailable))
	case 2:
		s.schedule(unit.Second, end(nil, nil))
	case 3, 4:
		s.schedule(s.randomDuration("late", 3000), func() { _, _ = s.apply(number) })
		s.schedule(unit.Second, end(nil, nil))
	}
}

func (s *fakeCluster) apply(number int) (kv.Response, error) {
	response, err := s.machine.Apply(time.Duration(s.now), s.ops[number].Request)
	if err == nil {
		s.ops[number].Effect.Response = response
		s.applied = append(s.applied, number)
	}
	return response, err
}

func (s *fakeCluster) end(i, number int, response kv.Response, err error) {
	op := &s.ops[number]
	op.Response = response
	op.Err = err
	s.clients[i].turn.Last = &raftsim.LastResult{Request: op.Request, Called: op.Called, Response: response, Err: err}
	s.schedule(s.randomDuration("think", 50), func() { s.takeTurn(i) })
}

// countViolations returns the number of requests that violate an invariant.
func (s *fakeCluster) countViolations(x raftsim.Invariant) (n int) {
	for _, i := range s.applied {
		if op := &s.ops[i]; x.Observe(op.Request, op.Effect.Response) != "" {
			n++
		}
	}
	return n
}

// countOps returns the number of requests for which want returns true.
func (s *fakeCluster) countOps(want func(*record.Op) bool) (n int) {
	for i := range s.ops {
		if want(&s.ops[i]) {
			n++
		}
	}
	return n
}
