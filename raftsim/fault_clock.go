package raftsim

import "fmt"

// ClockRate changes the rate of a member's clock: from now on it gains Rate millionths.
type ClockRate struct {
	Member Target
	Rate   int64
}

func (a ClockRate) String() string {
	return fmt.Sprintf("clock %v rate %s", a.Member, formatRate(a.Rate))
}

func (a ClockRate) validate(c *Config) error {
	if a.Rate < -MaxDrift || a.Rate > MaxDrift {
		return fmt.Errorf("clock: a rate of %d millionths is not between -%d and %d", a.Rate, MaxDrift, MaxDrift)
	}
	return a.Member.validate(c)
}

func (a ClockRate) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause { return w.setClock(h, a.Rate, 0) })
}

func (a ClockRate) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// ClockJump moves a member's monotonic clock forward or backward, as a hypervisor may do after it
// has suspended a virtual machine. After a jump backward, the clock stands still until it reaches
// its old value.
type ClockJump struct {
	Member Target
	By     Time
}

func (a ClockJump) String() string { return fmt.Sprintf("clock %v jump %s", a.Member, signed(a.By)) }

func (a ClockJump) validate(c *Config) error {
	if a.By < -MaxSpan || a.By > MaxSpan {
		return fmt.Errorf("clock: %d ns are more than 1 h", a.By)
	}
	return a.Member.validate(c)
}

func (a ClockJump) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause { return w.setClock(h, h.clock.rate, a.By) })
}

func (a ClockJump) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// SetWallClock sets a member's wall clock forward or backward, as NTP does. No member reads that
// clock: elections, time-outs and leases use the monotonic one. etcd has done the same since 3.1.
type SetWallClock struct {
	Member Target
	By     Time
}

func (a SetWallClock) String() string { return fmt.Sprintf("clock %v wall %s", a.Member, signed(a.By)) }

func (a SetWallClock) validate(c *Config) error { return ClockJump(a).validate(c) }

func (a SetWallClock) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause {
		w.done(SetWallClock{Target(h.id), a.By})
		return NoCause
	})
}

func (a SetWallClock) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// signed formats a time with its sign.
func signed(t Time) string {
	if t < 0 {
		return t.String()
	}
	return "+" + t.String()
}

// setClock changes the rate and the value of a member's clock. With lease reads, a larger drift
// than Clocks.Drift is beyond the fault model, and so is any jump: forward, it ends a follower's
// support of a lease early, and backward, it extends the leader's lease (thesis §6.4.1).
func (w *World) setClock(h *host, rate int64, by Time) Cause {
	drifts := by != 0 || 2*rate > w.config.Clocks.Drift || -2*rate > w.config.Clocks.Drift
	if drifts && w.config.Options.LeaseRead && !w.allowBeyondModel(h, "its clock went further wrong than lease reads allow") {
		return CauseModel
	}
	if by != 0 {
		w.done(ClockJump{Target(h.id), by})
	} else {
		w.done(ClockRate{Target(h.id), rate})
	}
	h.clock.jump(w.now, by)
	h.clock.setRate(w.now, rate)
	w.arm(h)
	return NoCause
}
