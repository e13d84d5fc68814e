package inject

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Config configures the random faults of a session. Its functions may be nil.
type Config struct {
	// Seed determines the faults and their times.
	Seed uint64
	// Length is how long a round of faults lasts, counted from the first request; 0 means no limit. A LeaseOutage that
	// begins in the first half can last longer, unless EndOnTime is set.
	Length    time.Duration
	EndOnTime bool
	// Skip lists the kinds of faults that are never chosen.
	Skip []faults.Kind
	// Only selects some of the faults. The others still take their time.
	Only seedtest.Selection

	// OnEvent is called for each event of the cluster, as in simserver.Start.
	OnEvent func(*trace.Event)
	// OnFault is called before each random fault, and OnEnd after each round.
	OnFault func(f seedtest.Fault, length time.Duration)
	OnEnd   func()
}

// SkipsAll reports whether skip leaves no kind of fault.
func SkipsAll(skip []faults.Kind) bool {
	return !slices.ContainsFunc(faults.Kinds(), func(k faults.Kind) bool { return !slices.Contains(skip, k) })
}

// Session is a simulated cluster with its random faults, and those that the test chooses. It is safe for concurrent
// use, except that StartFaults must not overlap with itself, StopFaults or WaitForFaults.
type Session struct {
	*simserver.Cluster
	// NeedsFaults is set if the run tests nothing without a fault. StartFaults sets it.
	NeedsFaults atomic.Bool

	config Config
	// The lock of the cluster guards chosen and injected.
	chosen   *chosenFaults
	injected []seedtest.Fault

	// round is done once the current round has ended its faults. cancelRound makes it do that.
	round       sync.WaitGroup
	cancelRound context.CancelFunc
	isInjecting atomic.Bool
}

// NewSession serves w as simserver.Start does, still without random faults. The caller must call Close and StopFaults.
func NewSession(w *raftsim.World, config Config) *Session {
	s := &Session{config: config, chosen: newChosenFaults(w), cancelRound: func() {}}
	s.Cluster = simserver.Start(w, func(e *trace.Event) {
		s.chosen.observe(e)
		if config.OnEvent != nil {
			config.OnEvent(e)
		}
	})
	return s
}

// StartFaults ends the current round of random faults, if any, and begins the one with the given number. Each round
// numbers its faults separately, so that an ID does not depend on the length of an earlier round.
func (s *Session) StartFaults(round int) {
	s.StopFaults()
	s.NeedsFaults.Store(!s.config.Only.IsNone() && !SkipsAll(s.config.Skip))

	i := injector{cluster: s.Cluster, config: s.config}
	idPrefix := ""
	// Round 0 has the plain seed and IDs. Later ones derive a seed, and have IDs such as "2.1".
	if round > 0 {
		i.config.Seed = mix.Bits(mix.Bits(s.config.Seed) + uint64(round))
		idPrefix = fmt.Sprint(round, ".")
	}
	i.admit = func(f fault) bool { return s.admit(fmt.Sprint(idPrefix, f.Number), f) }

	ctx, cancel := context.WithCancel(context.Background())
	s.cancelRound = cancel
	s.isInjecting.Store(true)
	s.round.Go(func() {
		i.inject(ctx)
		s.isInjecting.Store(false)
		if s.config.OnEnd != nil {
			s.config.OnEnd()
		}
	})
}

// admit records f and returns true, unless Config.Only omits it.
func (s *Session) admit(id string, f fault) bool {
	if !s.config.Only.Includes(id) {
		return false
	}

	injected := seedtest.Fault{ID: id, Text: fmt.Sprintf("%s: %v", f.Kind, f)}
	begin, _ := s.ParseAction(f.Begin) // nil for several commands, none of which has a condition
	s.Observe(func(*raftsim.World) {
		s.injected = append(s.injected, injected)
		s.chosen.random = append(s.chosen.random, begin)
	})
	if s.config.OnFault != nil {
		s.config.OnFault(injected, f.Length)
	}
	return true
}

// StopFaults ends the current round, if any, and its faults.
func (s *Session) StopFaults() {
	s.cancelRound()
	s.round.Wait()
}

// WaitForFaults blocks until the current round is over. It returns after PhaseLength if there is no request.
func (s *Session) WaitForFaults(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, PhaseLength)
	defer cancel()
	if s.AwaitActivity(ctx) == nil {
		s.round.Wait()
	}
}

// IsInjecting reports whether a round is in progress, or waits for the first request.
func (s *Session) IsInjecting() bool { return s.isInjecting.Load() }

// Faults returns the random faults that have begun.
func (s *Session) Faults() (list []seedtest.Fault) {
	s.Observe(func(*raftsim.World) { list = slices.Clone(s.injected) })
	return list
}

// Result checks the run so far. The caller raises its verdict if the program has failed.
func (s *Session) Result() Result {
	r := Result{
		Outcome: seedtest.Outcome{Seed: s.config.Seed, Verdict: seedtest.Passed, Faults: s.Faults()},
		Summary: s.Summary(), Narrative: s.Narrative(),
	}

	s.Observe(func(w *raftsim.World) { s.chosen.describe(w, &r) })
	r.EndedBeforeFaults = s.NeedsFaults.Load() && !r.HasFaults
	for _, id := range s.config.Only {
		if !slices.Contains(r.Selection(), id) {
			r.Miss(id, "the run has had no fault with the number "+id)
		}
	}

	switch err := s.Check(); {
	case errors.Is(err, simserver.ErrBug):
		r.Raise(seedtest.Bug, err.Error())
	case errors.Is(err, simserver.ErrNoRequests):
		r.Raise(seedtest.Untested, err.Error())
	case err != nil:
		r.Raise(seedtest.Undecided, err.Error())
	}
	return r
}
