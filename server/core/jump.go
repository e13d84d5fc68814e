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

// clockTick is how often the clock of revisions advances. Counted from 2026, it stays below minLongRevision until 2057.
const clockTick = 10 * time.Microsecond

// jump is where a store continues after a repair, a restore, or an import.
type jump struct {
	to kv.Revision
	// lead is how long the clock will take to get there.
	lead time.Duration
}

// chooseJump returns a jump beyond any revision that a store can have reached before it lost writes. used is the
// highest one that is known.
//
// A fixed increment isn't enough, because the lost part may include an earlier jump, as when one backup is restored
// twice. So stores jump to the reading of a clock that runs faster than they commit writes on average. A store that has
// a long revision already got it from a clock that counts microseconds since 1970, and stays with that one.
func chooseJump(used kv.Revision, now time.Time) jump {
	micros := kv.Revision(now.UnixMicro())
	clock := (micros - kv.Revision(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro())) / 10
	limit := kv.Revision(minLongRevision)
	if used >= minLongRevision {
		clock, limit = micros, MaxImportedRevision
	}

	const minPlausibleClock = 1e12 // April 2026
	const second = kv.Revision(time.Second / clockTick)
	switch {
	case clock <= minPlausibleClock || clock >= limit || used >= clock+second:
		// The clock is wrong, or the store is far ahead of it. Add what etcd recommends for a restore, and the clock's
		// last ten digits so that two rollbacks to the same state still get different revisions.
		return jump{to: used + 1e9 + kv.Revision(uint64(clock)%1e10)}
	case used >= clock: // a burst of writes has overtaken the clock, and may have gone on for a while
		return jump{clock + 2*second, 2 * time.Second}
	}
	return jump{to: clock}
}

// delayFor returns how long to wait before a store shows the revisions from the jump up to last. The clock has passed
// them by then, so the next jump will too. The extra millisecond is the resolution of JavaScript's clock.
func (j jump) delayFor(last kv.Revision) time.Duration {
	return j.lead + time.Duration(last-j.to)*clockTick + time.Millisecond
}
