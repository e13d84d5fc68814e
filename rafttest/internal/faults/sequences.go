package faults

// sequences lists, by the seed modulo 32, generators for three members whose faults other faults would disturb.
var sequences = map[uint64]func(*rng) []Fault{
	7: twoWinners, 23: twoWinners, 15: lateVotes, 31: lateVotes,
	5: exactFigure8, 21: onlyReplica, lateSnapshotsSeed: lateSnapshots,
}

// lateSnapshotsSeed has a name because its sequence chooses how often snapshots are taken.
const lateSnapshotsSeed = 13

// repeat returns the faults of a round again and again, about every period election timeouts.
func (r *rng) repeat(period float64, round ...Fault) (list []Fault) {
	for at := r.Float64(); at < PhaseLength-period/2; at += period + r.Float64() {
		for _, f := range round {
			f.After += at
			list = append(list, f)
		}
	}
	return list
}

// twoWinners hides an election from one member, and restarts the voter or the winner while the other stays down. If
// the restarted member has lost its vote, it elects the third one in the same term.
func twoWinners(r *rng) []Fault {
	// down is how long the voter and the winner are down, in election timeouts.
	down := r.pick([2]float64{0.02, 2}, [2]float64{2, 0.02})
	return r.repeat(4,
		Fault{Action: CrashAll, For: 0.05},
		Fault{When: OnCampaign, Action: IsolateExceptOne, For: 0.3},
		Fault{When: OnVote, Action: Crash, For: down[0]},
		Fault{When: OnElected, Action: Crash, For: down[1]})
}

// lateVotes delays a candidate's votes until its next election, which nobody hears of. If it counts them, it leads a
// term that another member can win.
func lateVotes(r *rng) []Fault {
	return r.repeat(3,
		Fault{Action: CrashAll, For: 0.05},
		Fault{When: OnCampaign, Action: DelayReplies, For: 0.05, Strength: 5},
		Fault{When: OnVote, Action: IsolateOutbound, Target: Peer, For: 2})
}

// exactFigure8 follows Figure 8 of the paper: two leaders are isolated with entries of their own. The first returns,
// and can replicate only its old entries before the second returns.
func exactFigure8(r *rng) []Fault {
	return r.repeat(7.5,
		Fault{When: OnPropose, Action: Isolate, For: 1.5},
		Fault{When: OnElected, Action: Isolate, For: 3 + r.Float64()},
		Fault{After: 2, When: OnAppend, Action: IsolateOutbound, Target: Peer, For: 4},
		Fault{After: 2, When: OnAppend, Action: Burst, Target: Peer, Strength: 1})
}

// onlyReplica lets a leader commit with only its predecessor, which overwrites its log and restarts. The next election
// depends on what that member has saved.
func onlyReplica(r *rng) []Fault {
	return r.repeat(6,
		Fault{When: OnPropose, Action: Isolate, For: 1.5 + r.Float64()},
		Fault{When: OnVote, Action: Crash, For: 2},
		Fault{When: OnElected, Action: Burst, Strength: float64(1 + r.IntN(5))},
		Fault{When: OnOverwrite, Action: Crash, For: 0.02},
		Fault{When: OnOverwrite, Action: IsolateOutbound, Target: Peer, For: 3})
}

// lateSnapshots sends a snapshot to a follower that has later entries, but whose replies are slow. The leader then
// commits these entries, and can't send them again.
func lateSnapshots(r *rng) []Fault {
	late := r.skewedBetween(0.3, 0.8)
	return append(r.repeat(2.5,
		Fault{Action: Burst, Strength: 4},
		Fault{When: OnApply, Action: IsolateExceptOne, For: 0.5},
		Fault{When: OnApply, Action: Burst, Strength: 1},
		Fault{When: OnSnapshot, Action: IsolateOutbound, Target: Peer, For: 2}),
		Fault{Action: Snapshots, Strength: 1},
		Fault{Action: DelayRequests, For: PhaseLength, Strength: late / 8},
		Fault{Action: DelayReplies, For: PhaseLength, Strength: late})
}

// returningLeaders lets a leader replicate many entries to a minority, and reelects it once it has lost them. Its old
// indices, and the replies that are still in flight, then point beyond its log. This needs five members.
func returningLeaders(r *rng) []Fault {
	return r.repeat(4,
		Fault{When: OnPropose, Action: Isolate, Target: Minority, For: 1.7 + r.Float64()},
		Fault{When: OnPropose, Action: DelayReplies, For: 0.05, Strength: 10},
		Fault{When: OnPropose, Action: Burst, Strength: 4},
		Fault{When: OnOverwrite, Action: Crash, Target: Peer, For: 1},
		Fault{When: OnOverwrite, Action: Favor, For: 2.5})
}
