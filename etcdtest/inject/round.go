package inject

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// denseTime is how long after the first request the faults are dense. Later, their pauses are sparseFactor times as
// long, so that any program can finish its work.
const denseTime, sparseFactor = time.Minute, 5

// round injects random faults until it is finished.
type round struct {
	*Session
	seed     uint64
	idPrefix string

	// transient limits the faults that heal by themselves, and permanent the one that does not. endAll ends both.
	transient, permanent context.Context // signals, not the contexts of requests
	endTransient, endAll context.CancelFunc
	// streams counts the goroutines that end with transient, and permanentFault the one that ends with permanent.
	streams, permanentFault sync.WaitGroup
	// sparse is closed when denseTime has passed.
	sparse chan struct{}
	// isQuiet is set while suspendWriter postpones all other faults. They would nearly always stop the successor of the
	// suspended writer too. A round is quiet at most once. Afterwards, quietTime is the length of that period, and
	// quietEnd is closed.
	isQuiet   atomic.Bool
	quietTime atomic.Int64
	quietEnd  chan struct{}

	// The lock of the cluster guards the rest. longOutageEnd is when the last fault ends that may outlast a long lease.
	longOutageEnd time.Time
	// touches counts the calls of BeforeTouch, and pauses those that were chosen for a fault.
	touches, pauses int
}

// startRound starts the streams of faults: one of outages, and one for each kind of fault that hits a call.
func startRound(s *Session, seed uint64, idPrefix string) *round {
	r := &round{Session: s, seed: seed, idPrefix: idPrefix, sparse: make(chan struct{}), quietEnd: make(chan struct{})}
	r.permanent, r.endAll = context.WithCancel(context.Background())
	r.transient, r.endTransient = context.WithCancel(r.permanent)

	r.streams.Go(r.keepTime)
	r.streams.Go(r.injectOutages)
	r.streams.Go(r.suspendWriter)
	for i, k := range callFaults {
		if s.config.Kinds.Has(k.kind) {
			r.streams.Go(func() { r.injectCallFaults(1+i, k) })
		}
	}
	return r
}

// keepTime makes the faults sparse, and finishes the round after Config.Length. Both count from the first request.
func (r *round) keepTime() {
	if r.AwaitActivity(r.transient) != nil {
		return
	}

	if r.config.Length > 0 {
		defer time.AfterFunc(r.config.Length, r.endTransient).Stop()
	}
	if r.sleepOutsideQuiet(denseTime) {
		close(r.sparse)
	}
	<-r.transient.Done()
}

// quietly calls during, and postpones the other faults by the time that this takes. Only Config.Length still runs.
func (r *round) quietly(during func()) {
	began := time.Now()
	r.isQuiet.Store(true)
	during()

	r.quietTime.Store(int64(time.Since(began)))
	r.isQuiet.Store(false)
	close(r.quietEnd)
}

// awaitQuietEnd waits while the faults are postponed, and returns by how much they have been postponed so far.
func (r *round) awaitQuietEnd() time.Duration {
	if r.isQuiet.Load() {
		<-r.quietEnd
	}
	return time.Duration(r.quietTime.Load())
}

// sleepOutsideQuiet waits for d, of which the quiet time is no part. It returns false if the round is finished first.
func (r *round) sleepOutsideQuiet(d time.Duration) bool {
	before := r.awaitQuietEnd()
	end := time.Now().Add(d)
	r.sleep(d)
	if delay := r.awaitQuietEnd() - before; delay > 0 {
		r.sleep(time.Until(end.Add(delay)))
	}
	return r.transient.Err() == nil
}

func (r *round) isSparse() bool {
	select {
	case <-r.sparse:
		return true
	default:
		return false
	}
}

// Each stream of faults has a number. Stream 0 has the outages, and callFaults[i] is stream 1+i. These constants are
// the streams of suspendWriter, strikeAgain and BeforeTouch. The unused numbers leave room, so that a new kind does not
// change the faults of all seeds.
const writerStream, recoveryStream, pauseStream, maxStreams = 17, 18, 19, 20

// newRNG returns the number and the random source of a stream's fault with the given index. The numbers of the streams
// interleave: stream 0 has 1, 21, 41, and stream 1 has 2, 22, 42. So a fault's number does not depend on the progress
// of other streams.
func (r *round) newRNG(stream, index int) (number int, rng *rand.Rand) {
	number = 1 + stream + index*maxStreams
	return number, rand.New(rand.NewPCG(r.seed, uint64(number)))
}

// streamRNG returns the random source for the choices that concern a whole stream.
func (r *round) streamRNG(stream int) *rand.Rand {
	return rand.New(rand.NewPCG(^r.seed, uint64(stream)))
}

// admit records a fault that is about to begin and returns true, unless Config.Only omits it.
func (r *round) admit(number int, kind faults.Kind, text string, length time.Duration) bool {
	f := seedtest.Fault{ID: fmt.Sprint(r.idPrefix, number), Kind: string(kind), Text: fmt.Sprintf("%s: %s", kind, text)}
	if !r.config.Only.Includes(f.ID) {
		return false
	}

	r.AddFault(f, length)
	return true
}

// outlast keeps WaitForFaults from cutting short a fault that begins now.
func (r *round) outlast(length time.Duration) {
	r.Locked(func() { r.longOutageEnd = time.Now().Add(max(length, time.Until(r.longOutageEnd))) })
}

func (r *round) untilLongFaultsEnd() (rest time.Duration) {
	r.Locked(func() { rest = time.Until(r.longOutageEnd) })
	return rest
}

// pause waits between two faults of a stream. It returns false if the round is finished first.
func (r *round) pause(d time.Duration) bool {
	if r.isSparse() {
		d *= sparseFactor
	}
	return r.sleepOutsideQuiet(d)
}

// newGenerator returns a generator that aims at what the clients are doing now.
func (r *round) newGenerator(rng *rand.Rand) *generator {
	return &generator{Rand: rng, Activity: r.Activity(), members: r.Members(), maxTTL: maxRegularTTL}
}

// Members returns the members that have not been removed.
func (s *Session) Members() (list []action.Target) {
	s.Observe(func(w *raftsim.World) {
		for _, id := range w.MemberIDs() {
			if !w.Member(id).Removed {
				list = append(list, action.Target(id))
			}
		}
	})
	return list
}

// awaitCallCount waits until the program has made n calls in all, and returns false if that takes longer than limit.
func (r *round) awaitCallCount(n int, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(r.transient, limit)
	defer cancel()
	return r.AwaitTraffic(ctx, func(t simserver.Traffic) bool { return t.Calls >= n })
}

// sleep waits for d, and returns false if the round is finished first.
func (r *round) sleep(d time.Duration) bool { return simserver.Sleep(r.transient, d) }
