package view

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/display"
)

// effectiveLeader returns the leader that can commit entries, or 0. It reaches a majority, in which no member has a
// later term.
func effectiveLeader(members []display.Member) int {
	for _, m := range members {
		isAhead := func(other display.Member) bool { return !other.Isolated && other.Term > m.Term }
		if m.Role == display.RoleLeader && !m.Isolated && !slices.ContainsFunc(members, isAhead) {
			return m.ID
		}
	}
	return 0
}
