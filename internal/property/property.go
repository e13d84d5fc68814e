// Package property is the table of everything that Castaway checks about a simulated run: each property's name and
// meaning, the faults that excuse its violation, and the evidence that is shown for it.
//
// To add a property, give it a constant and a row in table.go, and run `make generate`. If a fault excuses it, add it
// to TestBreaks too. The checks themselves are elsewhere, as [Scope] explains. Package rafttest, which checks other
// people's Rafts, has a list of its own.
package property

import (
	"math/bits"
	"slices"
)

// Property is a row of the table.
type Property struct {
	Name string
	// Meaning is one sentence, for readers who don't know Raft.
	Meaning string
	Scope   Scope
	// IsLiveness is set if the property requires that something happens in time. All others require that something
	// never happens.
	IsLiveness bool
	// NeedsLeader is set if only a run with a leader can violate the property, so that any other run hasn't tested it.
	NeedsLeader bool
	// ExcusedBy has the mildest faults that can violate the property in a correct cluster. If one of those or a worse
	// one has happened, a violation isn't blamed on Raft.
	ExcusedBy Fault
	Evidence  Evidence
}

// Scope says who checks a property.
type Scope int

const (
	// Run is for what the simulator doesn't check by itself: the guarantees to clients (package linearize and
	// raftsim/check), the invariants of workloads, and the fuzzer's checks.
	Run Scope = iota
	// Cluster is for what the simulator checks across members after each step, mostly in raftsim/internal/safety.
	Cluster
	// Member is for what each Raft node checks about itself, in raft/invariant.go.
	Member
)

// Fault is a set of faults that Raft isn't designed to survive. Each of the first three is worse than the one before,
// and excuses all that it does.
type Fault uint

const (
	// WrongData means that a member serves data which the log doesn't explain.
	WrongData Fault = 1 << iota
	// NewCluster is a disaster recovery after which clients can see two different pasts. The simulator checks only the
	// new cluster, whose Raft has no excuse.
	NewCluster
	// Amnesia means that a member has forgotten a vote or an entry, as when its disk silently loses synced data. That
	// breaks what members rely on each other for, but not the rules that each member follows by itself.
	Amnesia

	// StaleLeader is a wrong clock under lease reads, which lets a deposed leader keep answering reads.
	StaleLeader
	// Divergence means that a member's store has taken another course. If it's the first to apply an entry, the record
	// of the applied log is wrong.
	Divergence
)

// Breaks returns the names of the properties that a single fault excuses, beginning with those that a milder one does.
func (f Fault) Breaks() (names []string) {
	if f == NewCluster || f == Amnesia {
		f |= f - 1 // the milder ones are the lower bits
	}
	rows := slices.Clone(All)
	slices.SortStableFunc(rows, func(a, b Property) int {
		return bits.TrailingZeros(uint(a.ExcusedBy&f)) - bits.TrailingZeros(uint(b.ExcusedBy&f))
	})
	for _, p := range rows {
		if p.ExcusedBy&f != 0 {
			names = append(names, p.Name)
		}
	}
	return names
}

// Evidence is a set of tables that explain a violation, besides that of the members. See raftsim/internal/evidence.
type Evidence uint

const (
	// Followers is what each leader knows about its followers.
	Followers Evidence = 1 << iota
	// Obstacles is who could reach whom, and what was waiting.
	Obstacles
	// Logs is the members' entries around the violation.
	Logs

	// The rest compare the violating member with a witness from earlier in the run.

	// MatchingLog is the first log that had an entry with the same index and term.
	MatchingLog
	// ReplacedLog is the member's own log before it replaced the entry.
	ReplacedLog
	// Results is what the first member to apply the entry got.
	Results
)

// Named returns the row with a name. A property of the user's, such as the invariant of a workload, has only its logs
// as evidence.
func Named(name string) Property {
	if i := slices.IndexFunc(All, func(p Property) bool { return p.Name == name }); i >= 0 {
		return All[i]
	}
	return Property{Name: name, Evidence: Logs}
}
