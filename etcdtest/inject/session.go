package inject

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Config configures the random faults of a session. Its functions may be nil.
type Config struct {
	// Seed determines the faults and their times.
	Seed uint64
	// Length is how long a round of faults lasts, counted from the first request; 0 means no limit.
	Length time.Duration
	// Kinds are the kinds of faults that may be chosen.
	Kinds faults.Set
	// Only selects some of the faults. The others still take their time.
	Only seedtest.Selection

	// IsAimed is set if the caller aims the faults. Such runs share one seed, so they skip the check with porcupine,
	// which is meant for a sample of the seeds.
	IsAimed bool
	// OnEvent is called for each event of the cluster, as in simserver.Start.
	OnEvent func(*trace.Event)
	// OnFault is called before each random fault.
	OnFault func(f seedtest.Fault, length time.Duration)
}

// Session is a simulated cluster with its random faults, and those that the test chooses. It is safe for concurrent
// use, except that StartFaults must not overlap with its other methods about rounds.
type Session struct {
	*simserver.Cluster
	// NeedsFaults is set if the run tests nothing without a fault. StartFaults sets it.
	NeedsFaults atomic.Bool

	config Config
	// The lock of the cluster guards chosen, injected and processes.
	chosen   *chosenFaults
	injected []seedtest.Fault
	// processes holds the processes that can crash, by the names of their clients.
	processes map[string]Process
	// idleFaults counts those of the injected faults that have met no traffic.
	idleFaults atomic.Int64

	// remaining is the permanent fault while it lasts, or nil.
	remaining atomic.Pointer[outage]
	// round is the latest round of random faults, or nil.
	round atomic.Pointer[round]
}

// NewSession serves w as simserver.Start does, still without random faults. The caller must call Close and StopFaults.
func NewSession(w *raftsim.World, config Config) *Session {
	s := &Session{config: config, chosen: newChosenFaults(w), processes: map[string]Process{}}
	if config.Kinds.Has(faults.Wipe) {
		saveEmptyBackup(w)
	}

	s.Cluster = simserver.Start(w, func(e *trace.Event) {
		s.chosen.observe(e)
		if config.OnEvent != nil {
			config.OnEvent(e)
		}
	})

	return s
}

// saveEmptyBackup takes the backup for faults.Wipe, as soon as the cluster has a leader.
func saveEmptyBackup(w *raftsim.World) {
	var a action.Action = action.SaveSnapshot{Name: "empty", Member: action.Leader}
	if w.Leader() == 0 {
		a = action.When{Event: "entry-applied", Action: a}
	}
	_ = w.Schedule(action.Scheduled{At: w.Now() + 1, Action: a}) // fails only if the run has ended
}

// StartFaults ends the current round of random faults, if any, and begins the one with the given number. Each round
// numbers its faults separately, so that an ID does not depend on the length of an earlier round.
func (s *Session) StartFaults(number int) {
	s.StopFaults()
	s.NeedsFaults.Store(!s.config.Only.IsNone() && !s.config.Kinds.IsEmpty())

	// Round 0 has the plain seed and IDs. Later ones derive a seed, and have IDs such as "2.1".
	seed := s.config.Seed
	idPrefix := ""
	if number > 0 {
		seed = mix.Bits(mix.Bits(seed) + uint64(number))
		idPrefix = fmt.Sprint(number, ".")
	}
	s.round.Store(startRound(s, seed, idPrefix))
}

// EndTransientFaults ends the random faults, except for a permanent one.
func (s *Session) EndTransientFaults() {
	if r := s.round.Load(); r != nil {
		r.endTransient()
		r.streams.Wait()
	}
}

// StopFaults ends all random faults.
func (s *Session) StopFaults() {
	s.EndTransientFaults()
	if r := s.round.Load(); r != nil {
		r.endAll()
		r.permanentFault.Wait()
	}
}

// WaitForFaults lets the random faults have their first minute, and an outage that outlasts a lease its full length.
// Then it calls EndTransientFaults. Without a request, it waits for a minute.
func (s *Session) WaitForFaults() {
	if !s.IsInjecting() {
		return
	}

	r := s.round.Load()
	ctx, cancel := context.WithTimeout(r.transient, denseTime)
	defer cancel()
	if s.AwaitActivity(ctx) == nil {
		select {
		case <-r.sparse:
		case <-r.transient.Done():
		}
	}

	// Further long faults can begin meanwhile, but each kind has only a few.
	for rest := r.untilLongFaultsEnd(); rest > 0 && r.sleep(rest); {
		rest = r.untilLongFaultsEnd()
	}
	s.EndTransientFaults()
	if len(s.Faults()) > 0 {
		s.Recorder().Add(steps.Event("the random faults end" + s.FormatRemainingFault()))
	}
}

// FormatRemainingFault returns a clause such as ", except for isolated-member (isolate S2)" while a permanent fault
// lasts, and otherwise "".
func (s *Session) FormatRemainingFault() string {
	if f := s.remaining.Load(); f != nil && f.Begin != nil {
		return fmt.Sprintf(", except for %s (%s)", f.Kind, f.Begin)
	}
	return ""
}

// IsInjecting reports whether a round has been started and not finished.
func (s *Session) IsInjecting() bool {
	r := s.round.Load()
	return r != nil && r.transient.Err() == nil
}

// Inject applies the commands of a fault that the test has not chosen.
func (s *Session) Inject(list ...simserver.Command) {
	_ = s.Apply(list...) // fails only if the client has just left, or the cluster has stopped
}

// AddFault records a fault that is about to begin, and that the test has not chosen.
func (s *Session) AddFault(f seedtest.Fault, length time.Duration) {
	s.Locked(func() { s.injected = append(s.injected, f) })
	if s.config.OnFault != nil {
		s.config.OnFault(f, length)
	}
}

// Faults returns the random faults that have begun.
func (s *Session) Faults() (list []seedtest.Fault) {
	s.Locked(func() { list = slices.Clone(s.injected) })
	return list
}

// Result checks the run so far. The caller raises its verdict if the program has failed.
func (s *Session) Result() Result {
	r := Result{
		Seed: s.config.Seed, Verdict: seedtest.Passed, Faults: s.Faults(),
		Summary: s.Summary(), Storms: s.Storms(),
	}
	r.HasRandomFaults = len(r.Faults) > int(s.idleFaults.Load())
	r.HasFaults = r.HasRandomFaults

	s.Observe(func(w *raftsim.World) { s.chosen.describe(w, &r) })
	r.EndedBeforeFaults = s.NeedsFaults.Load() && !r.HasFaults
	for _, id := range s.config.Only {
		if !slices.Contains(r.Selection(), id) {
			r.Miss(id, "the run had no fault number "+id)
		}
	}

	s.noteRequestedKinds(&r)

	err := s.Check()
	if err == nil && !s.config.IsAimed && s.config.Seed%crossCheckInterval == 0 {
		r.IsCrossChecked, err = s.CrossCheck()
	}
	switch {
	case errors.Is(err, simserver.ErrBug):
		r.Raise(seedtest.Bug, err.Error())
	case errors.Is(err, simserver.ErrNoRequests) && s.config.IsAimed && len(r.Faults) > 0:
		// The program did send requests, but the fault kept them all from reaching the cluster.
	case errors.Is(err, simserver.ErrNoRequests):
		r.Raise(seedtest.Untested, err.Error())
	case err != nil:
		r.Raise(seedtest.Undecided, err.Error())
	}
	return r
}

// crossCheckInterval is the distance between the seeds whose histories porcupine checks too.
const crossCheckInterval = 20

// noteRequestedKinds treats the kinds that a test has turned on like the faults that it has chosen: some run must have
// each of them.
func (s *Session) noteRequestedKinds(r *Result) {
	for _, kind := range s.config.Kinds.With {
		if slices.ContainsFunc(r.Faults, func(f seedtest.Fault) bool { return f.Kind == string(kind) }) {
			r.Happened = append(r.Happened, string(kind))
		} else if s.config.Kinds.Has(kind) && s.config.Only == nil {
			r.Miss(string(kind), fmt.Sprintf("no %s fault occurred", kind))
		}
	}
}
