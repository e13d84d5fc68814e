package faults

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// Length is how long faults go on, in election time-outs.
const Length = 24

// Plan is all that a seed decides besides the delays of single messages.
type Plan struct {
	Members int
	Faults  []Fault
}

// Draw returns the plan of a seed. members is 0 if the seed chooses.
func Draw(seed uint64, members int) Plan {
	r := &source{rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // it must repeat
	p := Plan{Members: members}
	if five := r.one(3); members == 0 {
		p.Members = 3
		if five {
			p.Members = 5
		}
	}
	if every := 1 + r.IntN(8); r.one(2) {
		p.Faults = append(p.Faults, Fault{Do: Snapshots, Strength: float64(every)})
	}
	if r.one(4) {
		p.Faults = append(p.Faults, Fault{Do: Asks})
	}
	if r.one(5) {
		p.Faults = append(p.Faults, Fault{Do: Echoes})
	}
	for range 1 + r.IntN(2) {
		a := pick(r, attacks...)
		p.Faults = append(p.Faults, a.draw(r)...)
		if a.five && members == 0 {
			p.Members = 5
		}
	}
	p.Faults = slices.DeleteFunc(p.Faults, func(f Fault) bool { return f.After >= Length }) // they would never happen
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.After, b.After) })
	for i := range p.Faults {
		p.Faults[i].Number = i + 1
	}
	return p
}

// attacks are ways to break a Raft. Some need five members, unless the caller has decided how many there are.
var attacks = []struct {
	draw func(*source) []Fault
	five bool
}{
	{anything, false},
	{anything, false},
	{lostPromises, false},
	{lostPromises, false},
	{oldLeaders, false},
	{oldLeaders, false},
	{figure8, false},
	{figure8, true},
	{lateMessages, false},
	{lateMessages, false},
	{lagging, false},
	{returningLeaders, true},
}

// source draws random numbers.
type source struct{ *rand.Rand }

func (r *source) one(in int) bool { return r.IntN(in) == 0 }

// between draws a duration. Short ones are as likely as long ones.
func (r *source) between(from, to float64) float64 {
	x := r.Float64()
	return from + (to-from)*x*x
}

func pick[T any](r *source, list ...T) T { return list[r.IntN(len(list))] }

// anything draws faults of all kinds at any time.
func anything(r *source) (list []Fault) {
	for range 4 + r.IntN(12) {
		list = append(list, Fault{
			After: r.Float64() * Length, When: pick(r, Anytime, Anytime, BecomesCandidate, BecomesLeader, Votes, Accepts, Proposes, Commits),
			Do:  pick(r, CutOff, CutOff, CutOff, CutOut, CutIn, KeepOne, Crash, Crash, Crash, CrashAll, LateRequests, LateReplies, LateVotes, Lose, Double),
			Who: pick(r, Self, Self, Peer, Other, Half), For: r.between(0.05, 5), Strength: r.Float64(),
		})
	}
	return list
}

// lostPromises restarts members just after they have voted or accepted entries, while several candidates ask for the same term.
func lostPromises(r *source) []Fault {
	list := []Fault{{Do: LateVotes, For: Length, Strength: r.between(0.2, 1.5)}}
	if r.one(2) {
		list = append(list, Fault{Do: Double, For: Length, Strength: r.Float64()})
	}
	for at := r.Float64(); at < Length; at += 0.8 + 2*r.Float64() {
		list = append(list,
			Fault{After: at, When: pick(r, Anytime, Anytime, Accepts, Commits), Do: pick(r, CutOff, Crash), Who: Self, For: 1 + 2*r.Float64()},
			Fault{After: at + 0.01, When: pick(r, Votes, Votes, Votes, Accepts), Do: Crash, Who: Self, For: r.between(0.01, 0.2)})
	}
	return list
}

// oldLeaders cuts leaders off and lets them come back.
func oldLeaders(r *source) (list []Fault) {
	length := r.between(1, 5)
	for at := r.Float64(); at < Length; at += 0.5 + r.Float64()*length {
		list = append(list, Fault{
			After: at, When: pick(r, BecomesLeader, Proposes, Accepts, Commits), Do: pick(r, CutOff, CutOff, CutOff, KeepOne, CutIn, CutOut), Who: pick(r, Self, Self, Self, Half),
			For: length * (0.5 + r.Float64()),
		})
	}
	if r.one(2) {
		list = append(list, Fault{Do: LateReplies, For: Length, Strength: r.between(0.3, 3)})
	}
	return list
}

// returningLeaders lets a leader replicate entries to one member only, while the others elect another leader. Then the first one can lead
// again, with a log that was cut since.
func returningLeaders(r *source) (list []Fault) {
	for at := r.Float64(); at < Length; {
		alone := 1.5 + 1.5*r.Float64()
		list = append(list, Fault{After: at, When: pick(r, BecomesLeader, Proposes), Do: KeepOne, For: alone})
		for at += alone + 0.3; r.IntN(3) > 0; at += 1.2 {
			list = append(list, Fault{After: at, When: pick(r, Anytime, Proposes), Do: CutOff, For: 1 + r.Float64()})
		}
	}
	return list
}

// figure8 makes leaders fail when only some members have their entries, again and again.
func figure8(r *source) (list []Fault) {
	fails := pick(r, Crash, CutOff)
	for at := r.Float64(); at < Length; at += 0.6 + 1.2*r.Float64() {
		if r.one(2) {
			list = append(list, Fault{After: at, When: BecomesLeader, Do: KeepOne, Who: Self, For: 0.5 + r.Float64()})
		}
		list = append(list, Fault{After: at, When: pick(r, Proposes, Proposes, Accepts, BecomesLeader), Do: fails, Who: pick(r, Self, Self, Self, Peer), For: 0.8 + 2.5*r.Float64()})
	}
	return list
}

// lateMessages delays and doubles messages, so that they arrive in another order, some of them much later.
func lateMessages(r *source) (list []Fault) {
	late := r.between(0.3, 4)
	for range 1 + r.IntN(3) {
		list = append(list, Fault{After: r.Float64() * 2, Do: pick(r, LateRequests, LateReplies, LateReplies, Double, Double, LateVotes), For: Length, Strength: late})
	}
	for at := 1 + r.Float64(); at < Length; at += 1 + 3*r.Float64() {
		list = append(list, Fault{After: at, When: pick(r, Anytime, Accepts, Commits, BecomesLeader), Do: pick(r, Crash, CutOff), Who: pick(r, Self, Self, Other), For: 0.5 + 2*r.Float64()})
	}
	return list
}

// lagging keeps one member away while the others go on, and then lets it meet new leaders.
func lagging(r *source) (list []Fault) {
	for at := r.Float64(); at < Length-3; at += 4 + 2*r.Float64() {
		away := 2 + 2*r.Float64()
		list = append(list,
			Fault{After: at, Do: pick(r, CutOff, Crash), Who: Other, For: away},
			Fault{After: at + away - 0.1, When: pick(r, Anytime, Accepts, Commits), Do: pick(r, CutOff, Crash), Who: Self, For: 1 + 2*r.Float64()})
	}
	return list
}
