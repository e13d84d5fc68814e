package faults

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// PhaseLength is the length of the part of a run in which faults are injected, in election timeouts.
const PhaseLength = 24

// Plan is the cluster size and the list of faults for one run. Delays of individual messages are chosen during the
// run.
type Plan struct {
	Members int
	Faults  []Fault
}

// Generate derives a fault plan from seed, for a cluster of the given size. If members is 0, the seed also chooses the
// size.
func Generate(seed uint64, members int) Plan {
	base := BaseSeed(seed)
	r := newRNG(base, 0)
	p := Plan{Members: cmp.Or(members, r.pick(5, 3, 3))}

	every := 1 + r.IntN(8)
	// The sequence lateSnapshots has a Snapshots fault of its own.
	if r.oneIn(2) && base%32 != lateSnapshotsSeed {
		p.Faults = append(p.Faults, Fault{Action: Snapshots, Strength: float64(every)})
	}
	if r.oneIn(4) {
		p.Faults = append(p.Faults, Fault{Action: SlowApply})
	}
	if r.oneIn(5) {
		p.Faults = append(p.Faults, Fault{Action: StopLeader}, Fault{Action: ReplayStale})
	}

	// Most seeds combine one or two strategies. Some get a fixed sequence instead, which other faults would disturb.
	count := 1 + r.IntN(2)
	if generate, ok := sequences[base%32]; ok {
		p.Members = cmp.Or(members, 3)
		p.Faults = append(p.Faults, generate(r)...)
		count = 0
	}
	for range count {
		a := r.pick(strategies...)
		p.Faults = append(p.Faults, a.generate(r)...)
		if a.prefersFive && members == 0 {
			p.Members = 5
		}
	}
	p.Faults = slices.DeleteFunc(p.Faults, func(f Fault) bool { return f.After >= PhaseLength }) // never injected
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.After, b.After) })

	p.Faults = append(p.Faults, pauses(base)...)
	// A follow-up has the faults of its base seed, and more that wait for a deviation from Figure 2.
	if seed != base {
		key := base + seed/FollowUp*1_000_000 // another key would change the runs that the guide shows
		p.Faults = append(p.Faults, exploitDeviation(newRNG(key, 1))...)
	}

	for i := range p.Faults {
		p.Faults[i].Number = i + 1
	}
	return p
}

// FollowUp is the distance between a seed and its follow-ups. Their runs are the same as the seed's until a member
// deviates from Figure 2. Then they inject more faults, to turn the deviation into a violation.
//
// It leaves room for first seeds such as a date or the ID of a CI run.
const FollowUp = 1_000_000_000_000

// BaseSeed returns the seed that seed is a follow-up of, or seed itself.
func BaseSeed(seed uint64) uint64 { return seed % FollowUp }

// exploitDeviation generates faults that remove the member which has deviated, or others, so that the rest must elect
// leaders from what they have.
func exploitDeviation(r *rng) (list []Fault) {
	// Half of the time, a fault starts together with the previous one.
	for at := 0.0; len(list) < 4; at += 2 * r.Float64() * float64(r.IntN(2)) {
		list = append(list, Fault{
			After: at, When: OnDeviation, Action: r.pick(Isolate, Crash, IsolateExceptOne),
			Target: r.pick(Self, Peer, Peer, Other, Minority), For: r.skewedBetween(0.3, 4),
		})
	}
	return list
}

// strategies lists the fault generators, each aimed at particular mistakes. A generator that is listed twice is chosen
// twice as often.
var strategies = []struct {
	generate func(*rng) []Fault
	// prefersFive makes the cluster have five members, unless the caller of Generate has fixed its size.
	prefersFive bool
}{
	{randomFaults, false},
	{randomFaults, false},
	{crashAfterAck, false},
	{crashAfterAck, false},
	{staleLeaders, false},
	{staleLeaders, false},
	{figure8, false},
	{figure8, true},
	{reorderedMessages, false},
	{reorderedMessages, false},
	{laggingFollower, false},
	{returningLeaders, true},
}

// rng adds helpers to a seeded random source.
type rng struct{ *rand.Rand }

// newRNG returns one of the independent random sources of a seed.
func newRNG(seed, stream uint64) *rng {
	return &rng{rand.New(rand.NewPCG(seed, stream))}
}

// oneIn returns true with probability 1/n.
func (r *rng) oneIn(n int) bool { return r.IntN(n) == 0 }

// skewedBetween returns a number in [from, to), biased toward from.
func (r *rng) skewedBetween(from, to float64) float64 {
	x := r.Float64()
	return from + (to-from)*x*x
}

// pick returns a uniformly random element of list.
func (r *rng) pick[T any](list ...T) T { return list[r.IntN(len(list))] }

// randomFaults generates faults of all kinds at random times.
func randomFaults(r *rng) (list []Fault) {
	for range 4 + r.IntN(12) {
		list = append(list, Fault{
			After: r.Float64() * PhaseLength,
			When:  r.pick(Immediately, Immediately, OnCampaign, OnElected, OnVote, OnAppend, OnPropose, OnApply),
			Action: r.pick(Isolate, Isolate, Isolate, IsolateOutbound, IsolateInbound, IsolateExceptOne, Crash, Crash,
				Crash, CrashAll, DelayRequests, DelayReplies, DelayVoteRequests, Drop, Duplicate),
			Target: r.pick(Self, Self, Peer, Other, Minority), For: r.skewedBetween(0.05, 5), Strength: r.Float64(),
		})
	}
	return list
}

// crashAfterAck generates faults that restart members just after they have voted or accepted entries, to expose state
// that was not persisted.
func crashAfterAck(r *rng) []Fault {
	list := []Fault{{Action: DelayVoteRequests, For: PhaseLength, Strength: r.skewedBetween(0.2, 1.5)}}
	if r.oneIn(2) {
		list = append(list, Fault{Action: Duplicate, For: PhaseLength, Strength: r.Float64()})
	}
	for at := r.Float64(); at < PhaseLength; at += 0.8 + 2*r.Float64() {
		list = append(list,
			Fault{
				After: at, When: r.pick(Immediately, Immediately, OnAppend, OnApply), Action: r.pick(Isolate, Crash),
				For: 1 + 2*r.Float64(),
			},
			Fault{
				After: at + 0.01, When: r.pick(OnVote, OnVote, OnVote, OnAppend), Action: Crash,
				For: r.skewedBetween(0.01, 0.2),
			})
	}
	return list
}

// staleLeaders generates faults that isolate leaders and reconnect them after they may have been replaced.
func staleLeaders(r *rng) (list []Fault) {
	length := r.skewedBetween(1, 5)
	for at := r.Float64(); at < PhaseLength; at += 0.5 + r.Float64()*length {
		list = append(list, Fault{
			After: at, When: r.pick(OnElected, OnPropose, OnAppend, OnApply),
			Action: r.pick(Isolate, Isolate, Isolate, IsolateExceptOne, IsolateInbound, IsolateOutbound),
			Target: r.pick(Self, Self, Self, Minority), For: length * (0.5 + r.Float64()),
		})
		if r.oneIn(3) { // a deposed leader then campaigns with whatever the snapshot has left of its log
			list = append(list, Fault{After: at, When: OnSnapshot, Action: Isolate, For: 2.5})
		}
	}
	if r.oneIn(2) {
		list = append(list, Fault{Action: DelayReplies, For: PhaseLength, Strength: r.skewedBetween(0.3, 3)})
	}
	return list
}

// figure8 generates faults that crash or isolate leaders whose entries are only partly replicated, as in Figure 8 of
// the Raft paper.
func figure8(r *rng) (list []Fault) {
	fails := r.pick(Crash, Isolate)
	for at := r.Float64(); at < PhaseLength; at += 0.6 + 1.2*r.Float64() {
		if r.oneIn(2) {
			list = append(list, Fault{After: at, When: OnElected, Action: IsolateExceptOne, For: 0.5 + r.Float64()})
		}
		list = append(list, Fault{
			After: at, When: r.pick(OnPropose, OnPropose, OnAppend, OnElected), Action: fails,
			Target: r.pick(Self, Self, Self, Peer), For: 0.8 + 2.5*r.Float64(),
		})
	}
	return list
}

// reorderedMessages generates faults that delay and duplicate messages, so that they arrive out of order.
func reorderedMessages(r *rng) (list []Fault) {
	late := r.skewedBetween(0.3, 4)
	for range 1 + r.IntN(3) {
		list = append(list, Fault{
			After: r.Float64() * 2, For: PhaseLength, Strength: late,
			Action: r.pick(DelayRequests, DelayReplies, DelayReplies, Duplicate, Duplicate, DelayVoteRequests),
		})
	}
	for at := 1 + r.Float64(); at < PhaseLength; at += 1 + 3*r.Float64() {
		list = append(list, Fault{
			After: at, When: r.pick(Immediately, OnAppend, OnApply, OnElected), Action: r.pick(Crash, Isolate),
			Target: r.pick(Self, Self, Other), For: 0.5 + 2*r.Float64(),
		})
	}
	return list
}

// laggingFollower generates faults that make a follower fall behind, and force an election when it returns.
func laggingFollower(r *rng) (list []Fault) {
	for at := r.Float64(); at < PhaseLength-3; at += 4 + 2*r.Float64() {
		away := 2 + 2*r.Float64()
		if r.oneIn(3) {
			list = append(list, Fault{After: at, When: OnSnapshot, Action: Crash, For: 0.1})
		}
		list = append(list,
			Fault{After: at, Action: r.pick(Isolate, Crash), Target: Other, For: away},
			Fault{
				After: at + away - 0.1, When: r.pick(Immediately, OnAppend, OnApply), Action: r.pick(Isolate, Crash),
				For: 1 + 2*r.Float64(),
			})
	}
	return list
}
