package check

import (
	"iter"

	"github.com/castaway-kv/castaway/internal/property"
)

// Properties returns the names of the properties that the simulator checks during a run: first the cluster-wide ones,
// then the internal invariants of each Raft node.
func Properties() (names []string) {
	for _, p := range property.All {
		if p.Scope != property.Run {
			names = append(names, p.Name)
		}
	}
	return names
}

// IsMemberInvariant reports whether each Raft node checks the named property itself. A run can turn those checks off;
// see raftsim.Config.SkipInvariants.
func IsMemberInvariant(name string) bool { return property.Named(name).Scope == property.Member }

// IsLiveness reports whether the named property requires that something happens in time. All others require that
// something never happens.
func IsLiveness(name string) bool { return property.Named(name).IsLiveness }

// Linearizability is the name of that property, as a plain string like the names of the cluster's properties.
const Linearizability = property.Linearizability

// SafetyProperties is what a verdict calls all properties of the cluster except for those of liveness.
const SafetyProperties = "Raft's safety properties"

// NotNoticed follows a verdict that one of Raft's safety properties is violated, while all that clients have seen is
// still correct.
const NotNoticed = "No client has noticed the violation yet"

// Meanings returns the names of all properties, including those of histories and workloads, each
// with a sentence that explains it.
func Meanings() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, p := range property.All {
			if !yield(p.Name, p.Meaning) {
				return
			}
		}
	}
}

// Meaning returns a sentence that explains the named property, such as "ElectionSafety", or "" if it is not built in.
func Meaning(name string) string { return property.Named(name).Meaning }
