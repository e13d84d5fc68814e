package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// injection schedules faults or requests at a given time. The bindings say which members and
// messages it refers to.
type injection func(a *adversary, b *bindings, at unit.Time)

// onMember applies a fault to the selected member, if there is one.
func onMember(x memberSelector, do func(a *adversary, id action.Target, at unit.Time)) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if id := x.resolve(a, b); id != 0 {
			do(a, action.Target(id), at)
		}
	}
}

// crash simulates a power loss at a member, and restarts it after a random delay of up to limit.
func crash(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Crash{Member: id, Torn: a.rng("torn", 4) > 0})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// crashMidWrite crashes a member with a torn write, and restarts it immediately.
func crashMidWrite(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Crash{Member: id, Torn: true})
		a.schedule(at+ms, action.Restart{Member: id})
	})
}

// crashOnly crashes a member and leaves it down.
func crashOnly(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) { a.schedule(at, action.Crash{Member: id}) })
}

func kill(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Kill{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

func restartAll(a *adversary, _ *bindings, at unit.Time) { a.schedule(at, action.Restart{}) }

func pause(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Pause{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Resume{Member: id})
	})
}

func forceTimeout(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Timeout{Member: id})
	})
}

func transferTo(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) { a.schedule(at, action.Transfer{To: id}) })
}

// after delays an injection.
func after(by unit.Time, do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) { do(a, b, at+by) }
}

// afterUpTo delays an injection by a random duration of up to limit.
func afterUpTo(limit unit.Time, do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		do(a, b, at+unit.Time(a.rng("later", int(limit/unit.Microsecond)))*unit.Microsecond)
	}
}

// afterElectionTimeout delays an injection by about the shortest election timeout.
func afterElectionTimeout(do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		shortest := a.w.Config().Timing.Election.Min
		do(a, b, at+shortest/2+unit.Time(a.rng("around", int(shortest/unit.Microsecond)))*unit.Microsecond)
	}
}

// maybe skips an injection with probability 1/2.
func maybe(do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if a.rng.coinFlip("maybe") {
			do(a, b, at)
		}
	}
}

// slowDisk makes the disk of a member slow for up to limit.
func slowDisk(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.SlowDisk{Member: id, Factor: int64(5 << a.rng("factor", 6))})
		a.schedule(at+ms+a.randomDuration(limit), action.SlowDisk{Member: id, Factor: 1})
	})
}

func failSync(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.FailSync{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// loseSync makes a disk report a sync that it has not done, which shows only after a power
// failure.
func loseSync(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.LoseSync{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Crash{Member: id})
		a.schedule(at+2*ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// damageDisk flips a bit on disk and restarts the member, so that it reads the damage.
func damageDisk(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		part, place := action.DiskPart(a.rng("part", 2)), int64(a.rng("bit", 2)*(1+a.rng("byte", 800)))-1
		a.schedule(at, action.FlipBit{Member: id, Part: part, FromEnd: place})
		a.schedule(at+a.randomDuration(limit), action.Crash{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

func wipe(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Wipe{Member: id})
		a.schedule(at+ms, action.Restart{Member: id})
	})
}

// skewClock makes a member's clock run as slow or as fast as its drift allows.
func skewClock(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		[]injection{slowClock(x), fastClock(x)}[a.rng("fast", 2)](a, b, at)
	}
}

func slowClock(x memberSelector) injection { return setClockRate(x, -1) }

func fastClock(x memberSelector) injection { return setClockRate(x, 1) }

func setClockRate(x memberSelector, sign int64) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.ClockRate{Member: id, Rate: sign * max(a.w.Config().Clocks.Drift/2, 1000)})
	})
}

// together runs several injections at the same time.
func together(list ...injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		for _, do := range list {
			do(a, b, at)
		}
	}
}

// manualClients names the clients that send the adversary's requests.
var manualClients = []string{"h1", "h2", "h3"}

// readAt sends a read to a member, whether it leads or not.
func readAt(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.invoke(id, at, kv.RangeRequest{Span: kv.Span{Key: "k0"}})
	})
}

// writeAt sends a write to a member.
func writeAt(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.writeCount++
		a.invoke(id, at, kv.PutRequest{Key: "k0", Value: fmt.Sprint("by hand ", a.writeCount)})
	})
}

func (a *adversary) invoke(id action.Target, at unit.Time, r kv.Request) {
	a.schedule(at, action.Invoke{Client: manualClients[a.rng("client", len(manualClients))], Member: id, Request: r})
}

// pauseClient pauses the client that the trigger was about, or a random one.
func pauseClient(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		client := b.client
		if client == "" {
			all := a.w.Config().Clients
			client = all[a.rng("client", len(all))].Name
		}
		a.schedule(at, action.PauseClient{Client: client, For: ms + unit.Time(a.rng("pause", int(limit/ms)))*ms})
	}
}

// targets returns a target list with a single member.
func targets(id raft.ID) []action.Target { return []action.Target{action.Target(id)} }
