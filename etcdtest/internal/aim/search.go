package aim

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Config says what a Search tries.
type Config struct {
	Kinds faults.Set
	// Only, unless it is empty, restricts the first fault of each run, and the second.
	Only Filters
	// The first faults are dealt to Shards searches, of which this is number Shard. Shards may be 0 for one.
	Shard, Shards int
}

// Search chooses the plans of a test, and keeps track of what they have tested. It is not safe for concurrent use.
type Search struct {
	config Config
	// waited is Trace.Waited without faults.
	waited time.Duration
	// rows has the sites in the order of their discovery.
	rows   []*row
	bySite map[Site]*row
	queue  []queuedPlan
	// passed counts the runs that have passed with all their faults.
	passed int
}

// row is what a search knows of a site.
type row struct {
	Usage
	// faultFreeCount is the site's Count in the run without faults, and isOriginal whether it has occurred there at
	// all.
	faultFreeCount int
	isOriginal     bool
	// plans counts the plans that end at this site.
	plans int
	// followedUp has the kinds of first faults after which the site has got second ones.
	followedUp []faults.Kind
	// cells has the state of each kind of fault at this site: the constant tested, or another of the states below. A
	// kind that does not apply has no entry.
	cells map[faults.Kind]string
	// interruptions has, for each kind, the reason why a run has ended early or without a verdict. The cell can still
	// be tested, if another run with that kind has passed.
	interruptions map[faults.Kind]string
}

// queuedPlan is a plan that runs before those of a higher rank.
type queuedPlan struct {
	Plan
	rank int
}

// The states of a cell. All but the first three complete the sentence "Not tested because …".
const (
	tested       = "ok"
	accepted     = "known"
	inOtherShard = "shard"
	overBudget   = "the budget was used up (see -castaway.aimed and -timeout)"
	tooLate      = "the call is made only after the faults have ended"
	notHit       = "the call wasn't made again, or the test ended first"
	cutShort     = "the test or the client ended during the fault (call WaitForFaults first)"
	doesNotWait  = "the test calls neither WaitForFaults nor Eventually"
	memberNeeded = "the clients couldn't recover without the member that serves the watch"
	onePage      = "the response fit in one message (GetStream needs more than ten keys for a second)"
	tooDeep      = "the call is made only after two faults or a long outage"

	// With these, the fault has found its call, but has not had its effect.
	noEvent       = "no event arrived"
	noWrite       = "the watched keys were not written during the gap"
	noLaterWrite  = "the watched keys were not written while the member was isolated"
	notCompacted  = "the compaction didn't make the watch or read fail"
	noLease       = "the client had no lease when the fault began"
	leaseTooLong  = "a lease lasts longer than any fault"
	leaseSurvived = "a lease did not expire"
	callerStopped = "the caller did not continue after the pause"
)

// NewSearch begins a search, given the trace of a run without faults.
func NewSearch(config Config, faultFree *Trace) *Search {
	s := &Search{config: config, waited: faultFree.Waited, bySite: map[Site]*row{}}
	for _, u := range faultFree.Sites {
		r := s.rowOf(u)
		r.faultFreeCount = u.Count
		r.isOriginal = true
		s.addFirstFaults(r)
	}
	return s
}

func (s *Search) rowOf(u Usage) *row {
	if s.bySite[u.Site] == nil {
		s.bySite[u.Site] = &row{Usage: u, cells: map[faults.Kind]string{}, interruptions: map[faults.Kind]string{}}
		s.rows = append(s.rows, s.bySite[u.Site])
	}
	return s.bySite[u.Site]
}

// kindsAt returns the kinds that the fault with the given index in a plan may have at a site.
func (s *Search) kindsAt(u *Usage, index int) []aimedKind {
	return lists.Filter(aimedKinds, func(k aimedKind) bool {
		return k.appliesTo(u) && s.config.Kinds.Has(k.kind) && s.config.Only.allow(index, k.kind, u)
	})
}

func (s *Search) addFirstFaults(r *row) {
	for _, k := range s.kindsAt(&r.Usage, 0) {
		hash := crc32.ChecksumIEEE(fmt.Append(nil, r.Site, k.kind))
		switch {
		case s.config.Shards > 1 && int(hash%uint32(s.config.Shards)) != s.config.Shard:
			r.cells[k.kind] = inOtherShard
			continue
		case r.Count == 0 && s.waited == 0: // EndFaults can't be made to wait
			r.cells[k.kind] = tooLate
			continue
		}

		s.addForms(nil, &r.Usage, Shot{Kind: k.kind})

		// Add a plan for the site's middle call, if that can test something new. For a watch, the variant is a gap up
		// to its last event: the program may ignore the first event, or a later event may make up for the missed one.
		hasLongerGap := k.kind == faults.WatchGap && r.LastEvent > max(r.FirstEvent, reactionTime)
		hasLaterCall := r.Count > 1 && k.kind != faults.LongOutage
		if k.hasVariant || hasLongerGap || hasLaterCall {
			s.addForms(nil, &r.Usage, Shot{Kind: k.kind, Skip: r.Count / 2, IsVariant: true})
		}

		// A regression test aims at each of the site's first calls, because an edit to the program can change which
		// call is the first or the middle one.
		const maxCalls = 8
		for skip := 1; len(s.config.Only) == 1 && skip < min(r.Count, maxCalls); skip++ {
			s.addForms(nil, &r.Usage, Shot{Kind: k.kind, Skip: skip})
		}
	}
}

// addForms is like add, but queues a plan for each place where a lease holder can be paused. pause.go explains them.
func (s *Search) addForms(earlier []Shot, u *Usage, shot Shot) {
	s.add(earlier, u, shot)
	if shot.Kind != faults.ProgramPause || !u.HasLease || !u.is(read, write) {
		return
	}

	after, early := shot, shot
	after.FollowsResponse, early.PrecedesDeadline = true, true
	s.add(earlier, u, after)
	if u.HasNewDeadline && stall.FollowsTimeout(u.Frames) {
		s.add(earlier, u, early)
	}
}

// add queues a plan that consists of the earlier shots, followed by shot at the site of u.
func (s *Search) add(earlier []Shot, u *Usage, shot Shot) {
	r := s.bySite[u.Site]
	if shot.Kind == faults.LongOutage && s.waited == 0 { // such a test often has a time limit of its own
		r.cells[shot.Kind] = doesNotWait
		return
	}
	r.cells[shot.Kind] = cmp.Or(r.cells[shot.Kind], overBudget)

	// Each site gets one fault before any gets two, and all kinds come before all variants.
	const afterAllKinds = 1000
	rank := afterAllKinds + r.plans
	if !shot.IsVariant {
		rank = r.plans
		r.plans++
	}

	shot.ID = fmt.Sprint(len(earlier) + 1)
	shot.Site = u.Site
	shot.Period = u.Period
	shot.EventDelay = u.FirstEvent
	if shot.IsVariant {
		shot.EventDelay = u.LastEvent
	}
	shot.NeedsLease = u.HasLease
	// A test that turns long outages off allows its program to give up after some minutes, so keep its pauses short.
	shot.AwaitsStandby = s.config.Kinds.Has(faults.LongOutage)

	plan := Plan{Shots: append(slices.Clip(earlier), shot), Wait: u.Last + reactionTime}
	s.queue = append(s.queue, queuedPlan{plan, rank})
}

// Next removes up to n plans from the queue. Their results can add more.
func (s *Search) Next(n int) (plans []Plan) {
	slices.SortStableFunc(s.queue, func(a, b queuedPlan) int { return a.rank - b.rank })
	for ; len(plans) < n && len(s.queue) > 0; s.queue = s.queue[1:] {
		plans = append(plans, s.queue[0].Plan)
	}
	return plans
}

// PutBack queues a plan again that Next has returned, but that has not run.
func (s *Search) PutBack(p Plan) { s.queue = append(s.queue, queuedPlan{Plan: p}) }

// Passed returns the number of runs that have passed with all the faults that were asked for.
func (s *Search) Passed() int { return s.passed }

// IsComplete reports whether all plans have run.
func (s *Search) IsComplete() bool { return len(s.queue) == 0 }

// CoversKind reports whether a kind of fault has been tested at some site. A cell of another shard is assumed to be
// tested there, unless this shard has met an obstacle that all shards share.
func (s *Search) CoversKind(kind faults.Kind) bool {
	states := lists.Map(s.rows, func(r *row) string { return r.cells[kind] })
	isHindered := slices.Contains(states, doesNotWait) || slices.Contains(states, overBudget)
	return slices.ContainsFunc(states, isCovered) || (slices.Contains(states, inOtherShard) && !isHindered)
}

// HasWaitedLonger reports whether WaitForFaults has taken longer in a run than without faults. t may be nil.
func (s *Search) HasWaitedLonger(t *Trace) bool { return t != nil && t.Waited > s.waited }

// AddUntested records why the run of a plan has been interrupted. That is a gap even if another plan for the same cell
// passes.
func (s *Search) AddUntested(p Plan, reason string) {
	last := p.LastShot()
	s.bySite[last.Site].interruptions[last.Kind] = reason
	s.addMiss(last, reason)
}

// addMiss records why a shot has tested nothing. If another plan with the same site and kind passes, the cell still
// counts as tested.
func (s *Search) addMiss(shot Shot, reason string) {
	// A cell is overBudget until one of its plans has run. Keep a pass, or an earlier reason.
	if r := s.bySite[shot.Site]; r.cells[shot.Kind] == overBudget {
		r.cells[shot.Kind] = reason
	}
}

// AddAccepted records that the test has failed after some shots of a plan, in a way that it has accepted.
func (s *Search) AddAccepted(p Plan, hits int) {
	last := p.LastShot()
	if hits < len(p.Shots) {
		s.addMiss(last, notHit)
	} else {
		s.bySite[last.Site].cells[last.Kind] = accepted
	}
}

// AddPass records the trace of a plan under which the test has passed.
func (s *Search) AddPass(p Plan, t *Trace) {
	last := p.LastShot()
	isReached := slices.ContainsFunc(t.Sites, func(u Usage) bool { return u.Site == last.Site && u.Count > 0 })
	r := s.bySite[last.Site]
	hasMissed := t.Hits < len(p.Shots)
	switch {
	case !isReached && r.Count == 0 && len(p.Shots) == 1:
		s.abandon(r)
	case hasMissed && isReached && last.Kind == faults.WatchLag:
		s.addMiss(last, noEvent)
	case hasMissed && isReached && last.Kind == faults.IsolatedMember:
		s.addMiss(last, memberNeeded)
	case hasMissed && isReached && r.awaitsPages(last):
		s.addMiss(last, onePage)
	case hasMissed:
		s.addMiss(last, notHit)
	case t.Unfinished > 0:
		s.AddUntested(p, cutShort)
	case t.NoEffect != "":
		s.addMiss(last, t.NoEffect)
	default:
		if r.cells[last.Kind] != accepted {
			r.cells[last.Kind] = tested
		}
		if len(p.Shots) >= len(s.config.Only) {
			s.passed++
		}
	}

	// A short critical section is over before the usual outage begins, so try one that begins at once.
	isTooLate := !hasMissed && t.NoEffect == noLease && last.Kind == faults.LeaseOutage
	if isTooLate && !last.FollowsResponse && r.is(read, write) {
		again := last
		again.FollowsResponse = true
		s.add(p.Shots[:len(p.Shots)-1], &r.Usage, again)
	}

	s.AddRecovery(p, t)
}

// AddRecovery learns the sites of a run, whether or not it passed, and aims second faults at its recovery code. That's
// every call beyond those of the run without faults. t is nil if the run crashed.
func (s *Search) AddRecovery(p Plan, t *Trace) {
	if t == nil {
		return
	}

	// A second fault would end an isolation when it heals its own partition.
	last := p.LastShot()
	isFinal := last.Kind == faults.LongOutage || last.Kind == faults.IsolatedMember
	allowsSecondFault := len(p.Shots) == 1 && t.Hits == 1 && !isFinal
	for _, u := range t.Sites {
		r := s.rowOf(u)
		if allowsSecondFault && u.Count > r.faultFreeCount {
			s.addSecondFaults(last, r, &u)
		}
	}
}

// abandon drops the plans for a site that runs only after WaitForFaults has returned. Waiting longer can't help,
// because that delays the site just as much.
func (s *Search) abandon(r *row) {
	s.queue = slices.DeleteFunc(s.queue, func(p queuedPlan) bool { return p.Shots[0].Site == r.Site })
	for kind, cell := range r.cells {
		if cell == overBudget {
			r.cells[kind] = tooLate
		}
	}
}

// restartingKinds are the faults after which a program has to repeat its start-up.
var restartingKinds = []faults.Kind{faults.LeaseOutage, faults.Compaction, faults.ProgramCrash}

// addSecondFaults aims at the calls of a site that a first fault has caused, unless similar plans exist.
func (s *Search) addSecondFaults(first Shot, r *row, u *Usage) {
	isNewCause := !slices.Contains(r.followedUp, first.Kind)
	isStartUp := r.faultFreeCount > 0 && r.Last-r.First < reactionTime
	isRestart := isStartUp && slices.Contains(restartingKinds, first.Kind) && isNewCause

	kinds := s.kindsAt(u, 1)
	switch {
	case isRestart, len(s.config.Only) == 2: // the site gets all kinds
	case r.isOriginal || !isNewCause:
		return
	case len(r.followedUp) > 0:
		// This recovery code has had all faults after another cause. But what its failure leaves behind depends on the
		// cause: a retry is needed after a lost request, and not after a lost response.
		kinds = slices.DeleteFunc(kinds, func(k aimedKind) bool { return k.kind != faults.LostRequest })
	}

	r.followedUp = append(r.followedUp, first.Kind)
	u.Period = 0 // the site's longest wait is due to the first fault, and is no period of the program
	for _, k := range kinds {
		s.addForms([]Shot{first}, u, Shot{Kind: k.kind, Skip: r.faultFreeCount})
	}
}
