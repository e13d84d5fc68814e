package explore

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/kv/figure"
	"github.com/castaway-kv/castaway/internal/kv/move"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Bounds limit what happens in one schedule.
type Bounds struct {
	// Faults is the greatest number of timeouts, expired leases and compactions together.
	Faults int
	// Stall is the length of the only stall, or 0 for none. It ends earlier just before a deadline, or by a departure
	// at another step.
	Stall time.Duration
	// Skip lists the kinds of faults that never happen.
	Skip []faults.Kind
}

// String returns a phrase such as "with at most 1 fault and no stall".
func (b Bounds) String() string {
	text := "with no fault"
	if b.Faults > 0 {
		text = "with at most " + english.Count(b.Faults, "fault")
	}

	var skipped []string
	for _, kind := range faultKinds {
		if slices.Contains(b.Skip, kind) {
			skipped = append(skipped, string(kind))
		}
	}
	if len(skipped) > 0 {
		text += " (without " + english.List(skipped) + ")"
	}

	if b.Stall == 0 {
		return text + " and no stall"
	}
	return fmt.Sprint(text, " and 1 stall of ", b.Stall)
}

// faultKinds are the kinds in Bounds.Skip that make a difference.
var faultKinds = []faults.Kind{
	faults.LostRequest, faults.LostResponse, faults.LateWrite, faults.SlowResponse,
	faults.LeaseOutage, faults.Compaction,
}

// Config configures a run.
type Config struct {
	Bounds   Bounds
	Schedule Schedule
	// Endpoint is the URL in the list of members.
	Endpoint string
	// Progress grows as long as steps are made or virtual time passes.
	Progress *atomic.Int64
	// OnStep, unless it is nil, is called for each step before a client notices it. That makes the run slower.
	OnStep func(Step)
	// Abort is called if the run can't have a verdict, and must not return.
	Abort func(reason string)
}

// Run serves the clients of a synctest bubble according to a schedule. It is safe for concurrent use.
type Run struct {
	config Config
	start  time.Time
	// wake tells the goroutine that makes the steps that it may no longer have to wait.
	wake chan struct{}

	// mu guards the fields below, and those of clients, messages and streams.
	mu      sync.Mutex
	machine *machine.Machine
	// uncompacted serves the watches of reliable clients. It is like machine, but ignores an operator's compactions.
	uncompacted      *machine.Machine
	clients, unnamed []*client
	// numTested counts the clients that are not reliable.
	numTested int
	streams   []*stream
	// incoming holds the messages since the last step, in a random order. pending holds the earlier ones, the newest
	// first, and delayed the requests whose clients have timed out.
	incoming, pending, delayed []*message
	// owners holds the client that has been granted each lease.
	owners map[kv.LeaseID]*client
	// remaining is what the faults and the stall so far have left of the bounds.
	remaining Bounds
	// historyHash is the sum of a hash of each change of the store, with its revision, and of each call of Observe.
	historyHash      mix.Hash
	watchesNeighbour bool
	nextTick         time.Duration
	// waited is the length of the moves of the kind Wait since the last other one. waitEnd is when the last of them
	// ends, or 0.
	waited, waitEnd time.Duration

	steps int
	// departures are those of the schedule that are still to come.
	departures []Departure
	// isDeparture is set if the current step is one.
	isDeparture bool
	trace       Trace
	isStopped   bool
}

// maxSteps is the length of a schedule that is taken to be endless.
const maxSteps = 10_000

// Start begins a run with an empty store. The caller must be in a bubble, and call Stop.
func Start(config Config) *Run {
	r := &Run{
		config: config, start: time.Now(), wake: make(chan struct{}, 1),
		machine: machine.New(machine.DefaultConfig(1)), uncompacted: machine.New(machine.DefaultConfig(1)),
		owners: map[kv.LeaseID]*client{}, nextTick: tickInterval,
		remaining: config.Bounds, departures: config.Schedule.Departures,
	}
	r.machine.Promote(0, 0) // only a leader's machine expires leases
	go r.run()
	return r
}

// Stop ends the run. Calls in flight and later ones are never served.
func (r *Run) Stop() Trace {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isStopped = true
	r.notify()
	r.trace.HasDiverged = r.trace.HasDiverged || len(r.departures) > 0
	return r.trace
}

// EndFaults ends a stall, discards the delayed requests, and allows no further fault.
func (r *Run) EndFaults() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.remaining, r.delayed = Bounds{}, nil
	for _, m := range r.pending {
		m.stalledUntil = 0
	}
	r.notify()
}

// WaitForFaults calls EndFaults a minute after the start.
func (r *Run) WaitForFaults() {
	time.Sleep(time.Minute - r.now())
	r.EndFaults()
}

// Observe adds something that a client has learned outside the store to the state of the run.
func (r *Run) Observe(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.historyHash += r.hashNow(0, []byte(text))
}

func (r *Run) now() time.Duration { return time.Since(r.start) }

// notify ends a wait for the next message.
func (r *Run) notify() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// run makes steps until the run is stopped.
func (r *Run) run() {
	for ; ; r.config.Progress.Add(1) {
		synctest.Wait()
		r.mu.Lock()
		if r.isStopped {
			r.mu.Unlock()
			return
		}

		r.passTime()
		r.collectMessages()
		// Keep-alives interrupt a wait at times that are no step.
		if choices := r.choices(); choices[0].kind != move.Wait || r.now() >= r.waitEnd {
			r.step(choices)
		}
		timeout := r.nextTimer() - r.now()
		r.mu.Unlock()

		if timeout > 0 {
			select {
			case <-r.wake:
			case <-time.After(timeout):
			}
		}
	}
}

// The program's timers are invisible, but a fault between two of them may matter. So while all clients wait, there is a
// step after firstWait, and then whenever the time has doubled. It is seldom that of a timer.
const firstWait = 750 * time.Millisecond

// tickInterval is etcd's time between the progress notifications of an idle watcher.
const tickInterval = 10 * time.Minute

// passTime does what is due without a choice: leases that nobody has renewed expire, and watchers report progress.
func (r *Run) passTime() {
	r.isDeparture = false
	for _, request := range slices.Collect(r.machine.DueProposals(r.now())) {
		if revoke, ok := request.(kv.LeaseRevokeRequest); ok {
			r.expire(revoke.ID, "its TTL is over")
		}
	}

	if r.now() >= r.nextTick {
		r.nextTick += tickInterval
		for _, s := range r.streams {
			s.watchStream.Tick()
		}
	}
}

// nextTimer returns when a wait must end at the latest.
func (r *Run) nextTimer() time.Duration {
	next := min(r.waitEnd, r.machine.Wake(), r.now()+10*time.Second) // for Progress and the ticks
	for _, m := range r.pending {
		if m.stalledUntil > r.now() {
			next = min(next, m.stalledUntil)
		}
	}
	return next
}

// step makes the choice that the schedule has for this step.
func (r *Run) step(choices []choice) {
	chosen := choices[0]
	switch r.isDeparture = len(r.departures) > 0 && r.departures[0].Step == r.steps; {
	case r.isDeparture:
		chosen = r.depart(choices)
	case len(r.departures) == 0 && len(choices) > 1 && !r.trace.HasDiverged:
		fork := Fork{Step: r.steps, State: r.hash(choices)}
		for _, c := range choices[1:] {
			fork.Moves[c.rank]++
		}
		r.trace.Forks = append(r.trace.Forks, fork)
	}

	r.steps++
	if r.steps > maxSteps {
		r.config.Abort(fmt.Sprintf("the test has not ended after %d steps. If a client polls or retries forever, "+
			"give it a limit or a longer pause", maxSteps))
	}
	r.apply(chosen)

	if chosen.kind != move.Wait {
		r.waited, r.waitEnd = 0, 0
		return
	}
	length := max(r.waited, firstWait)
	r.waited += length
	r.waitEnd = r.now() + length
}

// depart returns the choice of the next departure, or the default if the program has diverged.
func (r *Run) depart(choices []choice) choice {
	index := r.departures[0].Move
	r.departures = r.departures[1:]

	expected := r.config.Schedule.State
	isOtherState := len(r.departures) == 0 && expected != 0 && expected != r.hash(choices)
	if isOtherState || index >= len(choices) {
		r.trace.HasDiverged, r.departures, r.isDeparture = true, nil, false
		return choices[0]
	}

	r.trace.LastDeparture = choices[index].kind
	return choices[index]
}

// hash returns a hash of everything that the future of a deterministic program depends on; see the package's comment.
func (r *Run) hash(choices []choice) mix.Hash {
	h := r.historyHash
	h.Word(uint64(r.now()))            //nolint:gosec // not negative
	h.Word(uint64(r.remaining.Faults)) //nolint:gosec // likewise
	h.Word(uint64(r.remaining.Stall))  //nolint:gosec // likewise
	h.Word(uint64(r.waited))           //nolint:gosec // likewise
	for _, x := range r.clients {
		h.Word(x.observed.Sum())
	}

	for _, m := range slices.Concat(r.pending, r.delayed) {
		h.Word(uint64(m.client.number)) //nolint:gosec // positive
		h.Word(m.identity.Sum())
		h.Word(uint64(m.stalledUntil)) //nolint:gosec // not negative
	}
	h.Word(uint64(len(choices)))
	return h
}

// execute applies a request to the store.
func (r *Run) execute(x *client, request kv.Request) figure.Step {
	store := r.machine.Store()
	step := figure.Step{Client: x.name, Request: request, After: store, Owners: r.ownerName}
	if r.config.OnStep != nil {
		step.Before = store.Clone()
	}

	before := store.Revision()
	step.Response, step.Err = r.machine.Apply(r.now(), request)
	if _, isCompaction := request.(kv.CompactRequest); !kv.ReadOnly(request) && (!isCompaction || !x.isOperator) {
		_, _ = r.uncompacted.Apply(r.now(), request) // with the same result
	}
	if grant, ok := step.Response.(kv.LeaseGrantResponse); ok {
		r.owners[grant.ID] = x
	}

	_, isTxn := request.(kv.TxnRequest)
	if store.Revision() > before || step.Err == nil && !isTxn && !kv.ReadOnly(request) {
		r.historyHash += r.hashNow(0, encodeRequest(request))
	}
	return step
}

// hashNow returns a hash of h and data, with the present time and revision.
func (r *Run) hashNow(h mix.Hash, data []byte) mix.Hash {
	h.Bytes(data)
	h.Word(uint64(r.now()))                      //nolint:gosec // not negative
	h.Word(uint64(r.machine.Store().Revision())) //nolint:gosec // likewise
	return h
}

func (r *Run) ownerName(id kv.LeaseID) string { return cmp.Or(r.owners[id], &client{}).name }
