package bugs

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
)

// Symptom is a kind of harm, by which the lists of known bugs are grouped.
type Symptom struct {
	Title string
	// Properties names the properties whose violation shows as this symptom.
	Properties []string
}

// Symptoms returns the groups of known bugs. Each bug is in exactly one of them.
func Symptoms() []Symptom {
	return []Symptom{
		{"Two leaders in one term", []string{property.ElectionSafety}},
		{"Committed writes are lost", []string{property.LeaderCompleteness, property.CommittedIsDurable}},
		{
			"A member or the whole cluster is stuck",
			[]string{property.Liveness, property.Stability, property.SyncedIsKept, property.ToleranceIsKept},
		},
		{"Members disagree", []string{property.LogMatching, property.StateMachineSafety}},
		{"Clients get wrong responses", []string{
			property.Linearizability, property.LeaseIsKept, property.Fencing, property.WatchIsComplete,
		}},
	}
}

// Bugs returns the known bugs whose example scenario has the symptom.
func (s Symptom) Bugs() []Bug {
	isOther := func(b Bug) bool { return !slices.Contains(s.Properties, b.Violates) }
	return lists.Without(All(), isOther)
}
