package core

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// highestRevision returns the revision of a state's keys or that of its users and roles, whichever is higher.
func highestRevision(state *machine.Machine) kv.Revision {
	return max(state.Store().Revision(), kv.Revision(new(state.Auth()).Revision()))
}

// minLongRevision is the first number with 15 digits. Lua's JSON encoder rounds to 14.
const minLongRevision = 1e14

// unusedRevision returns a revision above any that a store can have reached before it was rolled back. used is the
// highest one that is known.
//
// A fixed increment isn't enough, because the lost part may include an earlier jump, as when one backup is restored
// twice. So stores jump to the reading of a clock that runs faster than they commit writes on average. It ticks 100,000
// times per second from 2026 on, which keeps it below minLongRevision until 2057. A store that has a long revision
// already got it from a clock that counts microseconds since 1970, and stays with that one.
func unusedRevision(used kv.Revision, now time.Time) kv.Revision {
	micros := kv.Revision(now.UnixMicro())
	clock := (micros - kv.Revision(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro())) / 10
	limit := kv.Revision(minLongRevision)
	if used >= minLongRevision {
		clock, limit = micros, MaxImportedRevision
	}

	const minPlausibleClock = 1e12 // April 2026
	if clock > max(used, minPlausibleClock) && clock < limit {
		return clock
	}

	// Either the clock is wrong or the store is ahead of it. Add what etcd recommends for a restore, and the clock's
	// last ten digits so that two rollbacks to the same state still get different revisions.
	return used + 1e9 + kv.Revision(uint64(clock)%1e10)
}
