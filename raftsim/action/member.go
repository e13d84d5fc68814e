package action

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Crash simulates a power failure of Member. Its disk keeps all synced data and a random subset of the unsynced
// sectors. If Torn is set, those sectors may also be only partially written.
type Crash struct {
	Member Target
	Torn   bool
}

func (a Crash) String() string {
	if a.Torn {
		return "crash " + a.Member.String() + " torn"
	}
	return "crash " + a.Member.String()
}

func (a Crash) validate(s Scope) error { return a.Member.Validate(s) }

func (a Crash) retarget(r renamer) Action { return Crash{r.one(a.Member), a.Torn} }

// Kill kills a member's process. Nothing that it has written is lost, because the machine keeps
// running.
type Kill struct{ Member Target }

func (a Kill) String() string { return "kill " + a.Member.String() }

func (a Kill) validate(s Scope) error { return a.Member.Validate(s) }

func (a Kill) retarget(r renamer) Action { return Kill{r.one(a.Member)} }

// Restart starts Member from its disk if it is down. AllMembers restarts every member that is down. Leader is
// invalid, because a member that has crashed is no longer the leader.
type Restart struct{ Member Target }

func (a Restart) String() string { return formatOptionalTarget("restart", a.Member) }

func (a Restart) validate(s Scope) error {
	if a.Member == Leader {
		return errors.New("restart: the leader is running: name a member, or none to restart all that are down")
	}
	return validateOrAll(s, a.Member)
}

func (a Restart) retarget(r renamer) Action { return Restart{r.one(a.Member)} }

// Pause suspends a member's process. Its clock keeps running, and messages to it wait until it resumes.
type Pause struct{ Member Target }

func (a Pause) String() string { return "pause " + a.Member.String() }

func (a Pause) validate(s Scope) error { return a.Member.Validate(s) }

func (a Pause) retarget(r renamer) Action { return Pause{r.one(a.Member)} }

// Resume continues Member after a Pause. AllMembers resumes every paused member.
type Resume struct{ Member Target }

func (a Resume) String() string { return formatOptionalTarget("resume", a.Member) }

func (a Resume) validate(s Scope) error { return validateOrAll(s, a.Member) }

func (a Resume) retarget(r renamer) Action { return Resume{r.one(a.Member)} }

// Timeout makes a member's election timer expire now. With lease reads, a member that has heard
// from its leader recently still waits.
type Timeout struct{ Member Target }

func (a Timeout) String() string { return "timeout " + a.Member.String() }

func (a Timeout) validate(s Scope) error { return a.Member.Validate(s) }

func (a Timeout) retarget(r renamer) Action { return Timeout{r.one(a.Member)} }

// Transfer makes the leader transfer its leadership to a member (thesis §3.10).
type Transfer struct{ To Target }

func (a Transfer) String() string { return "transfer " + a.To.String() }

func (a Transfer) validate(s Scope) error { return a.To.Validate(s) }

func (a Transfer) retarget(r renamer) Action { return Transfer{r.one(a.To)} }

// ClockRate makes a member's clock run fast by Rate parts per million, or slow if Rate is negative.
type ClockRate struct {
	Member Target
	Rate   int64
}

func (a ClockRate) String() string {
	return fmt.Sprintf("clock %v rate %s", a.Member, unit.FormatRate(a.Rate))
}

func (a ClockRate) validate(s Scope) error {
	if a.Rate < -unit.MaxDrift || a.Rate > unit.MaxDrift {
		return fmt.Errorf("clock: a rate of %d millionths is not between -%d and %d",
			a.Rate, unit.MaxDrift, unit.MaxDrift)
	}
	return a.Member.Validate(s)
}

func (a ClockRate) retarget(r renamer) Action { return ClockRate{r.one(a.Member), a.Rate} }

// ClockJump moves a member's monotonic clock forward or backward, as a hypervisor may do after it
// has suspended a virtual machine. After a jump backward, the clock stands still until it reaches
// its old value.
type ClockJump struct {
	Member Target
	By     unit.Time
}

func (a ClockJump) String() string {
	return fmt.Sprintf("clock %v jump %s", a.Member, formatSigned(a.By))
}

func (a ClockJump) validate(s Scope) error {
	if a.By < -unit.MaxDuration || a.By > unit.MaxDuration {
		return fmt.Errorf("clock: %d ns is more than 1 h", a.By)
	}
	return a.Member.Validate(s)
}

func (a ClockJump) retarget(r renamer) Action { return ClockJump{r.one(a.Member), a.By} }

// SetWallClock moves a member's wall clock forward or backward, as NTP does. This has no effect on the member, because
// elections, timeouts, and leases use the monotonic clock, as they have in etcd since 3.1.
type SetWallClock struct {
	Member Target
	By     unit.Time
}

func (a SetWallClock) String() string {
	return fmt.Sprintf("clock %v wall %s", a.Member, formatSigned(a.By))
}

func (a SetWallClock) validate(s Scope) error { return ClockJump(a).validate(s) }

func (a SetWallClock) retarget(r renamer) Action { return SetWallClock{r.one(a.Member), a.By} }

// formatSigned formats t with an explicit sign, such as "+20ms" or "-1s".
func formatSigned(t unit.Time) string {
	if t < 0 {
		return t.String()
	}
	return "+" + t.String()
}
