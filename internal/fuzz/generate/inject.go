package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// injection is a function that schedules faults or client requests at the given time. b holds the members and messages
// of the events that triggered the injection, so that it can target them.
type injection func(a *adversary, b *bindings, at unit.Time)

// onMember returns an injection that calls fn with the member that x selects, if there is such a member.
func onMember(x memberSelector, fn func(a *adversary, id action.Target, at unit.Time)) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if id := x.resolve(a, b); id != 0 {
			fn(a, action.Target(id), at)
		}
	}
}

// crash returns an injection that cuts the power of member x, and restarts it after a random delay of up to limit.
func crash(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Crash{Member: id, Torn: a.rng("torn", 4) > 0})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// crashMidWrite returns an injection that crashes member x with a torn write, and restarts it a millisecond later.
func crashMidWrite(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Crash{Member: id, Torn: true})
		a.schedule(at+ms, action.Restart{Member: id})
	})
}

// crashOnly returns an injection that crashes member x without restarting it.
func crashOnly(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) { a.schedule(at, action.Crash{Member: id}) })
}

// kill returns an injection that kills the process of member x, and restarts it after a random delay of up to limit.
func kill(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Kill{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// restartAll schedules a restart of all stopped members.
func restartAll(a *adversary, _ *bindings, at unit.Time) { a.schedule(at, action.Restart{}) }

// pause returns an injection that suspends the process of member x for a random duration of up to limit.
func pause(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Pause{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Resume{Member: id})
	})
}

// forceTimeout returns an injection that fires the election timer of member x.
func forceTimeout(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Timeout{Member: id})
	})
}

// transferTo returns an injection that transfers leadership to member x.
func transferTo(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) { a.schedule(at, action.Transfer{To: id}) })
}

// after wraps inj so that its faults occur after the given delay.
func after(delay unit.Time, inj injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) { inj(a, b, at+delay) }
}

// afterUpTo wraps inj so that its faults occur after a random delay of up to maxDelay.
func afterUpTo(maxDelay unit.Time, inj injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		inj(a, b, at+unit.Time(a.rng("later", int(maxDelay/unit.Microsecond)))*unit.Microsecond)
	}
}

// afterElectionTimeout wraps inj so that its faults are delayed by 0.5 to 1.5 times the minimum election timeout.
func afterElectionTimeout(inj injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		shortest := a.w.Config().Timing.Election.Min
		inj(a, b, at+shortest/2+unit.Time(a.rng("around", int(shortest/unit.Microsecond)))*unit.Microsecond)
	}
}

// maybe wraps inj so that its faults occur only with probability 1/2.
func maybe(inj injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if a.rng.CoinFlip("maybe") {
			inj(a, b, at)
		}
	}
}

// slowDisk returns an injection that slows down the disk of member x for a random duration of up to limit.
func slowDisk(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.SlowDisk{Member: id, Factor: int64(5 << a.rng("factor", 6))})
		a.schedule(at+ms+a.randomDuration(limit), action.SlowDisk{Member: id, Factor: 1})
	})
}

// failSync returns an injection that makes an fsync fail at member x, and restarts x after a random delay of up to
// limit.
func failSync(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.FailSync{Member: id})
		a.schedule(at+ms+a.randomDuration(limit), action.Restart{Member: id})
	})
}

// loseSync returns an injection that makes the disk of member x acknowledge an fsync without persisting the data. To
// expose the loss, x crashes and restarts within roughly maxDelay.
func loseSync(x memberSelector, maxDelay unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.LoseSync{Member: id})
		a.schedule(at+ms+a.randomDuration(maxDelay), action.Crash{Member: id})
		a.schedule(at+2*ms+a.randomDuration(maxDelay), action.Restart{Member: id})
	})
}

// damageDisk returns an injection that flips a bit on the disk of member x. The member then crashes and restarts
// within roughly maxDelay, so that it reads the damaged data.
func damageDisk(x memberSelector, maxDelay unit.Time) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		part, place := action.DiskPart(a.rng("part", 2)), int64(a.rng("bit", 2)*(1+a.rng("byte", 800)))-1
		a.schedule(at, action.FlipBit{Member: id, Part: part, FromEnd: place})
		a.schedule(at+a.randomDuration(maxDelay), action.Crash{Member: id})
		a.schedule(at+ms+a.randomDuration(maxDelay), action.Restart{Member: id})
	})
}

// wipe returns an injection that erases the disk of member x and restarts x.
func wipe(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Wipe{Member: id})
		a.schedule(at+ms, action.Restart{Member: id})
	})
}

// skewClock returns an injection that either slows down or speeds up the clock of member x, at random.
func skewClock(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		[]injection{slowClock(x), fastClock(x)}[a.rng("fast", 2)](a, b, at)
	}
}

// slowClock returns an injection that makes the clock of member x run slow.
func slowClock(x memberSelector) injection { return setClockRate(x, -1) }

// fastClock returns an injection that makes the clock of member x run fast.
func fastClock(x memberSelector) injection { return setClockRate(x, 1) }

// setClockRate returns an injection that makes the clock of member x run slow (sign -1) or fast (sign 1), by half the
// configured drift and at least 0.1%.
func setClockRate(x memberSelector, sign int64) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.ClockRate{Member: id, Rate: sign * max(a.w.Config().Clocks.Drift/2, 1000)})
	})
}

// together returns an injection that schedules all faults in list at the same time.
func together(list ...injection) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		for _, do := range list {
			do(a, b, at)
		}
	}
}

// manualClients names the clients that have no workload. They send only the reads and writes that the fuzzer schedules
// along with its faults.
var manualClients = []string{"h1", "h2", "h3"}

// readAt returns an injection that sends a linearizable read to member x, whether or not x is the leader.
func readAt(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.invoke(id, at, kv.RangeRequest{Span: kv.Span{Key: "k0"}})
	})
}

// writeAt returns an injection that sends a put with a unique value to member x.
func writeAt(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.writeCount++
		// The value contains the bytes with which each record of the WAL begins.
		a.invoke(id, at, kv.PutRequest{Key: "k0", Value: fmt.Sprint("cast", a.writeCount)})
	})
}

// invoke schedules request r to be sent to member id at time t. The sender is a random client that has no workload.
func (a *adversary) invoke(id action.Target, t unit.Time, r kv.Request) {
	a.schedule(t, action.Invoke{Client: manualClients[a.rng("client", len(manualClients))], Member: id, Request: r})
}

// pauseClient returns an injection that pauses a client for up to limit. It picks the client whose event triggered the
// injection, or a random client if the event involved none.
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
