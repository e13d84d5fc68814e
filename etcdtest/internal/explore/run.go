package explore

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Config configures a run.
type Config struct {
	Bounds   Bounds
	Schedule Schedule
	// Endpoint is the URL in the list of members.
	Endpoint string
	// Progress grows as long as steps are made or virtual time passes.
	Progress *atomic.Int64
	// IsRecorded gives the run a Recorder, which makes it slower.
	IsRecorded bool
	// Abort is called if the run can't have a verdict, and must not return.
	Abort func(reason string)
}

// Run serves the clients of a synctest bubble according to a schedule. It is safe for concurrent use.
type Run struct {
	config Config
	// recorder is nil without Config.IsRecorded.
	recorder *steps.Recorder
	// outcomes are those of the bounds.
	outcomes []*outcome.Outcome

	start time.Time
	ticks atomic.Int64
	timer *time.Timer
	// wake tells the goroutine that makes the steps that it may no longer have to wait.
	wake, stopped chan struct{}

	// mu guards the fields below, and those of clients, messages and streams.
	mu      sync.Mutex
	machine *machine.Machine
	// uncompacted serves the watches of reliable clients. It is like machine, but ignores an operator's compactions. It
	// is nil until the first such watch or compaction; see uncompactedMachine.
	uncompacted *machine.Machine
	// changes holds the requests that have changed machine.
	changes []kv.Request

	clients, unnamed []*client
	// program sends the messages that belong to no connection.
	program *client
	// numTested counts the clients that are not reliable.
	numTested int
	streams   []*stream
	// incoming holds the messages since the last step, in a random order. pending holds the earlier ones, the newest
	// first, and delayed the requests whose clients have timed out.
	incoming, pending, delayed []*message
	leases                     map[kv.LeaseID]*lease

	// faultsLeft and mayDelay are what the schedule has left of the bounds. faultsEnd is when the last fault is over.
	faultsLeft int
	mayDelay   bool
	faultsEnd  time.Duration
	// historyHash is the sum of a hash of each change of the store, and of each call of Observe.
	historyHash      mix.Hash
	watchesNeighbour bool
	nextProgress     time.Duration
	// waited is the length of the waits since the last other move. waitEnd is when the last of them
	// ends, or 0.
	waited, waitEnd time.Duration

	steps int
	// deviations are those of the schedule that are still to come.
	deviations []Deviation
	trace      Trace
	// decisions is a hash of the choices that the current move has made so far. path is a hash of all choices of the
	// run.
	decisions, path mix.Hash
}

// lease is what the run knows of a lease.
type lease struct {
	// owner has been granted the lease.
	owner *client
	// isSession is set once clientv3 has renewed the lease in the background. Such renewals get no response before
	// silentUntil.
	isSession   bool
	silentUntil time.Duration
}

// maxSteps is the length of a schedule that is taken to be endless.
const maxSteps = 10_000

// threads guards GOMAXPROCS.
var threads sync.Mutex

// UseOneThread limits the process to one thread until restore is called. A run orders goroutines by their IDs, and with
// several threads, Go does not assign those in the order of the go statements.
func UseOneThread() (restore func()) {
	threads.Lock()
	before := runtime.GOMAXPROCS(1)
	return func() {
		runtime.GOMAXPROCS(before)
		threads.Unlock()
	}
}

// Start begins a run with an empty store. The caller must be in a bubble that has only had one thread, and call Stop.
func Start(config Config) *Run {
	r := &Run{
		config: config, outcomes: config.Bounds.outcomes(), start: time.Now(), timer: time.NewTimer(0),
		wake: make(chan struct{}, 1), stopped: make(chan struct{}),
		machine: machine.New(machine.DefaultConfig(1)),
		leases:  map[kv.LeaseID]*lease{}, nextProgress: progressInterval,
		faultsLeft: config.Bounds.Faults, mayDelay: true, deviations: config.Schedule.Deviations,
	}
	if config.IsRecorded {
		r.recorder = steps.NewRecorder(r.now)
	}
	r.program = &client{run: r}
	r.machine.Promote(0, 0) // only a leader's machine expires leases
	go r.run()
	return r
}

// Stop ends the run. Calls in flight and later ones are never served.
func (r *Run) Stop() Trace {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.stopped)
	r.trace.HasDiverged = r.trace.HasDiverged || len(r.deviations) > 0
	return r.trace
}

// EndFaults ends a delay, discards the delayed requests that may be lost, and allows no further fault.
func (r *Run) EndFaults() {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.faultsLeft = 0
	r.mayDelay = false
	r.delayed = r.boundToArrive()

	for _, m := range slices.Concat(r.pending, r.delayed) {
		m.heldUntil = 0
	}
	r.notify()
}

// WaitForFaults calls EndFaults a minute after the start, or at the end of a fault that has begun by then.
func (r *Run) WaitForFaults() {
	time.Sleep(time.Minute - r.now())

	r.mu.Lock()
	r.faultsLeft = 0
	rest := r.faultsEnd - r.now()
	r.mu.Unlock()

	time.Sleep(rest)
	r.EndFaults()
}

// Observe adds something that a client has learned outside the store to the state of the run.
func (r *Run) Observe(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.historyHash += r.hashNow(0, []byte(text))
}

// step makes the move that the schedule has for this step.
func (r *Run) step(choices []choice) {
	var others [numRanks]int
	for _, c := range choices[1:] {
		others[c.rank]++
	}

	if choices[0].target != nil {
		r.waited = 0 // the wait is over, so keep its length out of the hash of this step
	}

	r.decisions = 0
	index := r.decide(others)
	chosen := choices[index]
	if index > 0 {
		r.trace.LastDeviation = chosen.name()
	}

	if chosen.target != nil {
		if index > 0 {
			r.record(steps.Deviated{})
		}
		r.apply(chosen.target, chosen.outcome)
		r.waited = 0
		r.waitEnd = 0
		return
	}

	length := max(r.waited, firstWait)
	r.waited += length
	r.waitEnd = r.now() + length
}

// chooseVariant returns which of n variants of the current move is made, such as which error. Any but the first is a
// further deviation, so that variants don't keep the search from the other moves.
func (r *Run) chooseVariant(n int) int {
	if n < 2 {
		return 0
	}
	return r.decide([numRanks]int{detail: n - 1})
}

// decide returns the index of the choice at the next step of the schedule. others counts those beside the default.
func (r *Run) decide(others [numRanks]int) (index int) {
	fork := Fork{Step: r.steps, Moves: others, IsVariant: r.decisions != 0}
	switch n := fork.end(numRanks); {
	case len(r.deviations) > 0 && r.deviations[0].Step == r.steps:
		index = r.deviate(n)
	case len(r.deviations) == 0 && n > 1 && !r.trace.HasDiverged:
		fork.State = r.hash(n)
		r.trace.Forks = append(r.trace.Forks, fork)
	}
	r.decisions.Word(uint64(1 + index))
	r.path.Word(uint64(1 + index))

	r.steps++
	if r.steps > maxSteps {
		r.config.Abort(fmt.Sprintf("the test did not end within %d steps. If a client polls or retries forever, "+
			"give it a limit or a longer pause", maxSteps))
	}
	return index
}

// deviate returns the index of the next deviation among n choices, or 0 if the program has diverged.
func (r *Run) deviate(n int) int {
	index := r.deviations[0].Move
	r.deviations = r.deviations[1:]

	expected := r.config.Schedule.State
	isOtherState := len(r.deviations) == 0 && expected != 0 && expected != r.hash(n)
	if isOtherState || index >= n {
		r.trace.HasDiverged = true
		r.deviations = nil
		return 0
	}
	return index
}

// hash returns a hash of everything that the future of a deterministic program depends on; see the package's comment.
func (r *Run) hash(numChoices int) mix.Hash {
	h := r.historyHash
	h.Word(uint64(r.now()))
	h.Word(uint64(r.faultsLeft))
	h.String(strconv.FormatBool(r.mayDelay))
	h.Word(r.decisions.Sum())
	h.Word(r.program.observed.Sum())
	h.Word(uint64(r.waited))
	for _, x := range r.clients {
		h.Word(x.observed.Sum())
	}

	for _, m := range slices.Concat(r.pending, r.delayed) {
		h.Word(uint64(m.client.number))
		h.Word(m.identity.Sum())
		h.Word(uint64(m.heldUntil))
	}

	// The order in which goroutines wait for a mutex is part of the state, but the requests don't reveal it. Add all
	// choices so far, so that the reduction does not merge this state with that of another schedule.
	if len(goruntime.MutexWaits()) > 0 {
		h.Word(r.path.Sum())
		r.trace.Caveats |= MutexOrder
	}
	h.Word(uint64(numChoices))
	return h
}

// execute applies a request to r.machine, or a read to an earlier state of it.
func (r *Run) execute(member *machine.Machine, x *client, request kv.Request) (result execution) {
	store := member.Store()
	if r.recorder != nil {
		result.mismatch = firstMismatch(store, request)
	}

	before := store.Revision()
	_, isCompaction := request.(kv.CompactRequest)
	if isCompaction && x.isOperator {
		r.uncompactedMachine()
	} else if r.uncompacted != nil && !kv.ReadOnly(request) {
		_, _ = r.uncompacted.Apply(r.now(), request) // with the same result
	}

	result.response, result.err = member.Apply(r.now(), request)
	if grant, ok := result.response.(kv.LeaseGrantResponse); ok {
		r.leases[grant.ID] = &lease{owner: x}
	}
	if !x.isReliable && r.usesReliableLease(request) && r.couldHave(outcome.ExpiredLease) {
		r.trace.Caveats |= ReliableLease
	}

	_, isTxn := request.(kv.TxnRequest)
	isOtherWrite := result.err == nil && !isTxn && !kv.ReadOnly(request) // such as a grant, which makes no revision
	if store.Revision() > before || isOtherWrite {
		r.noteChange(request)
	}
	if r.recorder != nil && store.Revision() != before {
		result.events = slices.Clone(store.LatestEvents())
	}
	return result
}

// usesReliableLease reports whether a request can attach a key to a lease that a reliable client has granted.
func (r *Run) usesReliableLease(request kv.Request) bool {
	switch request := request.(type) {
	case kv.PutRequest:
		l := r.leases[request.Lease]
		return l != nil && l.owner.isReliable
	case kv.TxnRequest:
		return slices.ContainsFunc(slices.Concat(request.Success, request.Failure), r.usesReliableLease)
	}
	return false
}

// uncompactedMachine returns r.uncompacted, and creates it the first time.
func (r *Run) uncompactedMachine() *machine.Machine {
	if r.uncompacted == nil {
		r.uncompacted = r.laggingMember(0)
	}
	return r.uncompacted
}

// noteChange adds a request that has had an effect to the history. For a grant or a renewal, the hash includes the
// time, which determines when the lease expires. For any other request, it includes the revision.
func (r *Run) noteChange(request kv.Request) {
	var h mix.Hash
	h.Bytes(encodeRequest(request))
	switch request.(type) {
	case kv.LeaseGrantRequest, kv.LeaseKeepAliveRequest:
		h.Word(uint64(r.now()))
	default:
		h.Word(uint64(r.machine.Store().Revision()))
	}
	r.historyHash += h

	if _, isRenewal := request.(kv.LeaseKeepAliveRequest); !isRenewal {
		r.changes = append(r.changes, request)
	}
}

// hashNow returns a hash of h and data, with the present time and revision.
func (r *Run) hashNow(h mix.Hash, data []byte) mix.Hash {
	h.Bytes(data)
	h.Word(uint64(r.now()))
	h.Word(uint64(r.machine.Store().Revision()))
	return h
}
