package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// injection schedules faults or requests at a given time. The bindings say which members and
// messages it refers to.
type injection func(a *adversary, b *bindings, at unit.Time)

// on applies a fault to the selected member, if there is one.
func on(x selector, do func(a *adversary, id action.Target, at unit.Time)) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if id := x.resolve(a, b); id != 0 {
			do(a, action.Target(id), at)
		}
	}
}

// crash cuts the power of a member and restarts it after up to limit.
func crash(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Crash{Member: id, Torn: a.draw("torn", 4) > 0})
		a.plan(at+ms+a.duration(limit), action.Restart{Member: id})
	})
}

// crashMidWrite cuts the power during a write and restarts the member at once.
func crashMidWrite(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Crash{Member: id, Torn: true})
		a.plan(at+ms, action.Restart{Member: id})
	})
}

// crashOnly cuts the power of a member and does not restart it.
func crashOnly(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) { a.plan(at, action.Crash{Member: id}) })
}

func kill(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Kill{Member: id})
		a.plan(at+ms+a.duration(limit), action.Restart{Member: id})
	})
}

func restartAll(a *adversary, _ *bindings, at unit.Time) { a.plan(at, action.Restart{}) }

func pause(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Pause{Member: id})
		a.plan(at+ms+a.duration(limit), action.Resume{Member: id})
	})
}

func timeOut(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) { a.plan(at, action.Timeout{Member: id}) })
}

func transferTo(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) { a.plan(at, action.Transfer{To: id}) })
}

// after delays an injection.
func after(by unit.Time, do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) { do(a, b, at+by) }
}

// later delays an injection by a random duration of up to limit.
func later(limit unit.Time, do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		do(a, b, at+unit.Time(a.draw("later", int(limit/unit.Microsecond)))*unit.Microsecond)
	}
}

// afterElectionTimeout delays an injection by about the shortest election time-out.
func afterElectionTimeout(do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		shortest := a.w.Config().Timing.Election.Min
		do(a, b, at+shortest/2+unit.Time(a.draw("around", int(shortest/unit.Microsecond)))*unit.Microsecond)
	}
}

// maybe skips an injection in half of the cases.
func maybe(do injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if a.draw.yes("maybe") {
			do(a, b, at)
		}
	}
}

// slowDisk makes the disk of a member slow for up to limit.
func slowDisk(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.SlowDisk{Member: id, Factor: int64(5 << a.draw("factor", 6))})
		a.plan(at+ms+a.duration(limit), action.SlowDisk{Member: id, Factor: 1})
	})
}

func failSync(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.FailSync{Member: id})
		a.plan(at+ms+a.duration(limit), action.Restart{Member: id})
	})
}

// loseSync makes a disk report a sync that it has not done, which shows only after a power
// failure.
func loseSync(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.LoseSync{Member: id})
		a.plan(at+ms+a.duration(limit), action.Crash{Member: id})
		a.plan(at+2*ms+a.duration(limit), action.Restart{Member: id})
	})
}

// damageDisk flips a bit on disk and restarts the member, so that it reads the damage.
func damageDisk(x selector, limit unit.Time) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		part, place := action.DiskPart(a.draw("part", 2)), int64(a.draw("bit", 2)*(1+a.draw("byte", 800)))-1
		a.plan(at, action.FlipBit{Member: id, Part: part, FromEnd: place})
		a.plan(at+a.duration(limit), action.Crash{Member: id})
		a.plan(at+ms+a.duration(limit), action.Restart{Member: id})
	})
}

func wipe(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Wipe{Member: id})
		a.plan(at+ms, action.Restart{Member: id})
	})
}

// skewClock makes a member's clock run as slow or as fast as its drift allows.
func skewClock(x selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		[]injection{slowClock(x), fastClock(x)}[a.draw("fast", 2)](a, b, at)
	}
}

func slowClock(x selector) injection { return setClockRate(x, -1) }

func fastClock(x selector) injection { return setClockRate(x, 1) }

func setClockRate(x selector, sign int64) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.ClockRate{Member: id, Rate: sign * max(a.w.Config().Clocks.Drift/2, 1000)})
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
func readAt(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.invoke(id, at, kv.RangeRequest{Span: kv.Span{Key: "k0"}})
	})
}

// writeAt sends a write to a member.
func writeAt(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.written++
		a.invoke(id, at, kv.PutRequest{Key: "k0", Value: fmt.Sprint("by hand ", a.written)})
	})
}

func (a *adversary) invoke(id action.Target, at unit.Time, r kv.Request) {
	a.plan(at, action.Invoke{Client: manualClients[a.draw("hand", len(manualClients))], Member: id, Request: r})
}

// pauseClient pauses the client that the trigger was about, or a random one.
func pauseClient(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		client := b.client
		if client == "" {
			all := a.w.Config().Clients
			client = all[a.draw("client", len(all))].Name
		}
		a.plan(at, action.PauseClient{Client: client, For: ms + unit.Time(a.draw("pause", int(limit/ms)))*ms})
	}
}
