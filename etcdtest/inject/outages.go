package inject

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

type commands []simserver.Command

func (list commands) String() string { return strings.Join(syntax.Names(list), "; ") }

// outage is a fault of members or connections, as opposed to one of a single call.
type outage struct {
	Kind faults.Kind
	// End is nil if nothing needs to be undone.
	Begin, End commands
	// Length is the time from Begin to End.
	Length time.Duration
	// Hint says how to survive a permanent fault, and is "" for others.
	Hint string
	// Member is the one that a permanent fault affects, or 0.
	Member action.Target
	// Trigger describes the call at which the outage begins, if it has waited for one. That call hangs for Delay
	// before Begin.
	Trigger string
	Delay   time.Duration
}

// String describes f on one line.
func (f outage) String() string {
	switch {
	case f.Hint != "":
		return f.Begin.String() + ", permanently (" + f.Hint + ")"
	case f.End == nil:
		return f.Begin.String()
	}

	text := fmt.Sprintf("%v; %v after %v", f.Begin, f.End, f.Length.Round(100*time.Millisecond))
	if f.Trigger != "" {
		text += ", beginning during " + f.Trigger
	}
	return text
}

// never is the index of a fault that a seed does not have.
const never = math.MaxInt

// injectOutages injects one outage at a time, until the round is finished.
func (r *round) injectOutages() {
	// Left to chance, a lease outage or a permanent fault would come too late, or in too few seeds. So some seeds
	// choose an index from which such an outage is due. It stays due until it finds a target.
	rng := r.streamRNG(0)
	leaseOutageFrom := never
	permanentFrom := never
	if rng.IntN(2) == 0 && r.config.Kinds.Has(faults.LeaseOutage) {
		leaseOutageFrom = 1 + rng.IntN(3)
	}
	if rng.IntN(3) == 0 {
		permanentFrom = 1 + rng.IntN(6)
	}

	isRunning := r.Traffic().Open > 0 // possible in a later round
	if rng.IntN(5) == 0 && !isRunning && r.config.Kinds.Has(faults.StartupOutage) {
		r.injectStartupOutage()
	}

	replacementAt := never
	if rng.IntN(2) == 0 && r.config.Kinds.Has(faults.Replacement) {
		replacementAt = 1 + rng.IntN(3)
	}
	strikesTwice := rng.IntN(2) == 0 // only in some seeds, because second outages leave less time for others

	for index := 1; r.AwaitActivity(r.transient) == nil; index++ {
		number, rng := r.newRNG(0, index)
		pause := logUniform(rng, 300*time.Millisecond, 8*time.Second)
		if index == 1 {
			pause = logUniform(rng, 100*time.Millisecond, 3*time.Second) // early, for short tests
		}
		if !r.pause(pause) || !r.awaitTraffic(rng) {
			return
		}
		r.awaitQuietEnd()

		g := r.newGenerator(rng)
		if index == replacementAt {
			r.injectReplacement(number, g.some(g.pick([]int{1, len(g.members)})))
			continue
		}

		// Once outages are sparse, the permanent one is due at once: the program could end before permanentFrom.
		isPermanentDue := index >= permanentFrom || (r.isSparse() && permanentFrom != never)
		if f := g.choose(permanentKinds, r.config.Kinds); f.Begin != nil && isPermanentDue {
			r.injectPermanent(number, f)
			permanentFrom = never
			continue
		}

		f := g.choose(transientKinds, r.config.Kinds)
		g.maxTTL = maxTTL
		if index >= leaseOutageFrom && len(g.leases()) > 0 {
			// Once in a round, an outage may outlast a long lease, or a limited number of retries.
			f = g.leaseOutage()
			f.Kind = faults.LeaseOutage
			f.Length = max(f.Length, g.pick([]time.Duration{0, 0, time.Minute}))
			r.outlast(f.Length + time.Millisecond) // a little longer, so that strikeAgain can extend the wait
			leaseOutageFrom = never
		}
		if f.Begin == nil {
			continue
		}

		r.injectOutage(number, f, func() {})
		r.awaitQuietEnd()
		// A lease outage always gets a second outage, even if the faults have become sparse. It is rare, and often ends
		// only after the dense time.
		if f.Kind == faults.LeaseOutage || (strikesTwice && !r.isSparse()) {
			r.strikeAgain(index, f)
		}
	}
}

// awaitTraffic waits until an outage would meet the program's traffic: a request that is in flight, a watch or a lease.
// It returns false if the round is finished first.
func (r *round) awaitTraffic(rng *rand.Rand) bool {
	before := r.Traffic()
	patience := logUniform(rng, 3*time.Minute, 6*time.Minute)
	// Within minDelay of a response, which takes a few steps of 1 ns, a client picks the member for its next request.
	// A connection that broke in the same instant would race with that.
	const minDelay = 300 * time.Nanosecond
	// The request is still on its way, or it is being committed.
	delay := minDelay + time.Duration(rng.IntN(2)*rng.IntN(int(15*time.Millisecond)))

	hasWork := func(t simserver.Traffic) bool { return t.Work > before.Work }
	if r.isSparse() {
		// A program that only waits or polls has had enough outages in the dense time. Wait until it does new work, or
		// for some minutes, so that it can recover even with a long backoff.
		ctx, cancel := context.WithTimeout(r.transient, patience)
		defer cancel()
		if r.AwaitTraffic(ctx, hasWork) {
			return r.sleep(delay)
		}
		before = r.Traffic()
	}

	hasAny := func(t simserver.Traffic) bool { return t.Calls > before.Calls || t.Open > 0 }
	return r.AwaitTraffic(r.transient, hasAny) && r.sleep(delay)
}

// injectStartupOutage begins an outage when the program first connects, however long it takes to start.
func (r *round) injectStartupOutage() {
	before := r.Traffic()
	call := r.Hold(r.transient, simserver.AnyCall.Matches, 0, math.MaxInt)
	if call == nil {
		return
	}

	number, rng := r.newRNG(0, 0)
	f := r.newGenerator(rng).startupOutage()
	f.Kind = faults.StartupOutage
	isInjected := r.injectOutage(number, f, call.Pass)

	// A client may connect long before the program uses it. The outage has then met no request, and does not count as a
	// test. But a client that was waiting sends its call only after its backoff, so give it time.
	hasClientTried := r.Traffic().Attempts > before.Attempts
	if isInjected && !hasClientTried && !r.awaitCallCount(before.Calls+1, maxLength) {
		r.idleFaults.Add(1)
	}
}

// injectOutage begins f, calls onBegin, and ends f on time or with the round. If f is omitted, it still takes its time,
// so that later outages stay as they were.
func (r *round) injectOutage(number int, f outage, onBegin func()) (isInjected bool) {
	end := time.Now().Add(f.Delay + f.Length)
	isInjected = r.admit(number, f.Kind, f.String(), f.Length)
	if !isInjected {
		f = outage{}
	}
	if f.Delay > 0 {
		r.sleep(f.Delay)
	}
	r.Inject(f.Begin...)
	onBegin()

	// The last command comes exactly on time, so that later outages don't depend on how long the others take.
	const leadTime = 200 * time.Millisecond
	last := max(len(f.End)-1, 0)
	if r.sleep(time.Until(end) - leadTime) {
		r.Inject(f.End[:last]...)
	}
	r.sleep(time.Until(end))
	r.Inject(f.End[last:]...)
	return isInjected
}

// injectPermanent begins f. The fault lasts until StopFaults, or until the clients can no longer do without its member.
// injectPermanent returns when f or the transient faults end, so no other outage begins meanwhile. It also blocks if
// Config.Only omits f, so that later outages stay as they were.
func (r *round) injectPermanent(number int, f outage) {
	if !r.admit(number, f.Kind, f.String(), 0) {
		f = outage{Member: f.Member}
	}
	r.Inject(f.Begin...)

	ctx, onEnd := context.WithCancel(r.transient)
	r.permanentFault.Go(func() {
		defer onEnd()
		r.keepPermanent(r.permanent, f, func() {})
	})
	<-ctx.Done()
}

// keepPermanent ends f when ctx ends or the clients need its member. Until then, it calls poll now and again.
func (s *Session) keepPermanent(ctx context.Context, f outage, poll func()) {
	s.remaining.Store(&f)
	defer s.remaining.Store(nil)
	for simserver.Sleep(ctx, 250*time.Millisecond) && (f.Member == 0 || s.CanSpare(f.Member)) {
		poll()
	}
	s.Inject(f.End...)
}

// CanIsolate reports whether the other members can form a quorum, and every client has one of them as an endpoint.
func (s *Session) CanIsolate(member action.Target) (ok bool) {
	s.Observe(func(w *raftsim.World) { ok = len(w.MemberIDs()) >= 3 })
	return ok && slices.Contains(s.Activity().SpareMembers, member)
}

// Isolate injects faults.IsolatedMember, and blocks until ctx ends or the clients need that member. Meanwhile, it calls
// poll several times per second.
func (s *Session) Isolate(ctx context.Context, member action.Target, poll func()) {
	f := isolation(member, "")
	f.Kind = faults.IsolatedMember
	s.Inject(f.Begin...)
	s.keepPermanent(ctx, f, poll)
}

// overlap is how long a member runs beside its successor; see faults.Replacement.
const overlap = 40 * time.Second

// injectReplacement replaces members one after another. If it is omitted, it still takes its time.
func (r *round) injectReplacement(number int, members []action.Target) {
	const removalTime = time.Second
	length := time.Duration(len(members)) * (overlap + removalTime)
	r.outlast(length)
	if !r.admit(number, faults.Replacement, "new members replace "+action.FormatTargets(members), length) {
		r.sleep(length)
		return
	}

	for _, old := range members {
		var add action.Reconfigure
		r.Observe(func(w *raftsim.World) { add.Add = []action.Target{action.Target(slices.Max(w.MemberIDs()) + 1)} })
		if r.transient.Err() != nil || r.Do(add) != nil || !r.sleep(overlap) {
			return
		}

		r.Inject(simserver.Act(action.Reconfigure{Remove: []action.Target{old}}))
		r.sleep(removalTime)
	}
}
