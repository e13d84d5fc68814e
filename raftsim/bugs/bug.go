package bugs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
)

// Bug is a bug from a real Raft implementation that can be planted in a simulated cluster.
type Bug struct {
	// Name in scenarios and on the command line.
	Name string
	// Summary describes the bug in a sentence or two.
	Summary string
	// Source is where the bug occurred or was reported. Several places are separated by "; ".
	Source string
	// Rule is the field of raftsim.Rules or raftsim.Config that the bug replaces.
	Rule string
	// Violates names the property that the bug's example scenario violates. Other runs may violate another one first.
	Violates string
	// BeyondModel means that correct rules don't survive this either. The violation is
	// excused, because it follows a fault that no replicated system can survive.
	BeyondModel bool
	// Note says how this differs from the original bug, or is empty.
	Note string

	apply func(*raftsim.Config)
}

// Apply plants the bug in a run. It turns off the core's own invariants. Many of them would
// notice the wrong rule at once and end the run before its consequences show.
func (b *Bug) Apply(c *raftsim.Config) {
	c.SkipInvariants = true
	b.apply(c)
}

// All returns all bugs, ordered by topic.
func All() []Bug {
	return slices.Concat(electionBugs(), replicationBugs(), membershipBugs(), readBugs(), serviceBugs(), diskBugs())
}

// codePrefix is the prefix of the names that Bug.Code returns.
const codePrefix = "hidden-"

// Code returns an opaque alias for the bug, for exercises in which the name would give away the solution.
func (b *Bug) Code() string {
	var h mix.Hash
	h.String(b.Name)
	return fmt.Sprintf("%s%06x", codePrefix, h.Sum()>>40)
}

// Find returns the bug with a name or a code. It returns false if there is none.
func Find(name string) (Bug, bool) {
	all := All()
	i := slices.IndexFunc(all, func(b Bug) bool {
		return b.Name == name || strings.HasPrefix(name, codePrefix) && b.Code() == name
	})
	if i < 0 {
		return Bug{}, false
	}
	return all[i], true
}
