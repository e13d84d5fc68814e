package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// injection is a function that schedules faults or client requests.
type injection func(injector)

// injector is what an injection works with: the adversary, the members and messages of the events that triggered it,
// and the time at which its faults begin.
type injector struct {
	*adversary
	*bindings
	at unit.Time
}

// schedule adds act to the run's schedule. It does nothing if the fault phase is over by then, the schedule is full, or
// the Raft implementation does not tolerate act.
func (in injector) schedule(act action.Action) {
	if in.at < in.faultsEnd && len(in.w.Config().Schedule) < maxFaults && in.core.allows(act) {
		_ = in.w.Schedule(action.Scheduled{At: max(in.at, in.w.Now()+1), Action: act}) // invalid actions are skipped
	}
}

// after returns an injector for a later time.
func (in injector) after(delay unit.Time) injector {
	in.at += delay
	return in
}

// soon returns an injector for a time that is a millisecond later, plus a random duration of up to limit.
func (in injector) soon(limit unit.Time) injector { return in.after(ms + in.randomDuration(limit)) }

// onMember returns an injection that calls fn with the member that x selects, if there is such a member.
func onMember(x memberSelector, fn func(in injector, id action.Target)) injection {
	return func(in injector) {
		if id := in.resolve(x); id != 0 {
			fn(in, action.Target(id))
		}
	}
}

// temporary returns an injection of a Fault at member x, and of its Repair after a random delay of up to limit.
func temporary[Fault, Repair memberAction](x memberSelector, limit unit.Time) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(Fault{id})
		in.soon(limit).schedule(Repair{id})
	})
}

// These injections kill a member's process, suspend it, or make an fsync fail.
var (
	kill     = temporary[action.Kill, action.Restart]
	pause    = temporary[action.Pause, action.Resume]
	failSync = temporary[action.FailSync, action.Restart]
)

// crash returns an injection that cuts the power of member x, and restarts it after a random delay of up to limit.
func crash(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.Crash{Member: id, Torn: in.rng("torn", 4) > 0})
		in.soon(limit).schedule(action.Restart{Member: id})
	})
}

// crashMidWrite returns an injection that crashes member x with a torn write, and restarts it a millisecond later.
func crashMidWrite(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.Crash{Member: id, Torn: true})
		in.after(ms).schedule(action.Restart{Member: id})
	})
}

// crashOnly returns an injection that crashes member x without restarting it.
func crashOnly(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) { in.schedule(action.Crash{Member: id}) })
}

// restartAll schedules a restart of all stopped members.
func restartAll(in injector) { in.schedule(action.Restart{}) }

// forceTimeout returns an injection that fires the election timer of member x.
func forceTimeout(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.Timeout{Member: id})
	})
}

// transferTo returns an injection that transfers leadership to member x.
func transferTo(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) { in.schedule(action.Transfer{To: id}) })
}

// after wraps inj so that its faults occur after the given delay.
func after(delay unit.Time, inj injection) injection {
	return func(in injector) { inj(in.after(delay)) }
}

// afterUpTo wraps inj so that its faults occur after a random delay of up to maxDelay.
func afterUpTo(maxDelay unit.Time, inj injection) injection {
	return func(in injector) {
		inj(in.after(unit.Time(in.rng("later", int(maxDelay/unit.Microsecond))) * unit.Microsecond))
	}
}

// repeated injects inj once for each of maxDelays, after a random delay of up to that time.
func repeated(inj injection, maxDelays ...unit.Time) injection {
	return func(in injector) {
		for _, maxDelay := range maxDelays {
			afterUpTo(maxDelay, inj)(in)
		}
	}
}

// afterElectionTimeout wraps inj so that its faults are delayed by 0.5 to 1.5 times the minimum election timeout.
func afterElectionTimeout(inj injection) injection {
	return func(in injector) {
		shortest := in.w.Config().Timing.Election.Min
		afterUpTo(shortest, inj)(in.after(shortest / 2))
	}
}

// maybe wraps inj so that its faults occur only with probability 1/2.
func maybe(inj injection) injection {
	return func(in injector) {
		if in.rng.CoinFlip("maybe") {
			inj(in)
		}
	}
}

// slowDisk returns an injection that slows down the disk of member x for a random duration of up to limit.
func slowDisk(x memberSelector, limit unit.Time) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.SlowDisk{Member: id, Factor: int64(5 << in.rng("factor", 6))})
		in.soon(limit).schedule(action.SlowDisk{Member: id, Factor: 1})
	})
}

// slowSnapshots returns an injection that makes member x take factor times as long to sync a snapshot.
func slowSnapshots(x memberSelector, factor int64) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.SlowDisk{Member: id, Factor: factor, SnapshotsOnly: true})
	})
}

// loseSync returns an injection that makes the disk of member x acknowledge an fsync without persisting the data. To
// expose the loss, x crashes and restarts within roughly maxDelay.
func loseSync(x memberSelector, maxDelay unit.Time) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.LoseSync{Member: id})
		in.soon(maxDelay).schedule(action.Crash{Member: id})
		in.after(2*ms + in.randomDuration(maxDelay)).schedule(action.Restart{Member: id})
	})
}

// damageDisk returns an injection that flips a bit on the disk of member x. The member then crashes and restarts
// within roughly maxDelay, so that it reads the damaged data.
func damageDisk(x memberSelector, maxDelay unit.Time) injection {
	return onMember(x, func(in injector, id action.Target) {
		part, place := randomDiskPosition(in.rng)
		in.schedule(action.FlipBit{Member: id, Part: part, FromEnd: place})
		in.after(in.randomDuration(maxDelay)).schedule(action.Crash{Member: id})
		in.soon(maxDelay).schedule(action.Restart{Member: id})
	})
}

// wipe returns an injection that erases the disk of member x and restarts x.
func wipe(x memberSelector) injection { return temporary[action.Wipe, action.Restart](x, 0) }

// skewClock returns an injection that either slows down or speeds up the clock of member x, at random.
func skewClock(x memberSelector) injection {
	return func(in injector) {
		in.rng.Pick("fast", slowClock(x), fastClock(x))(in)
	}
}

// slowClock returns an injection that makes the clock of member x run slow.
func slowClock(x memberSelector) injection { return setClockRate(x, -1) }

// fastClock returns an injection that makes the clock of member x run fast.
func fastClock(x memberSelector) injection { return setClockRate(x, 1) }

// setClockRate returns an injection that makes the clock of member x run slow (sign -1) or fast (sign 1), by half the
// configured drift and at least 0.1%.
func setClockRate(x memberSelector, sign int64) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.ClockRate{Member: id, Rate: sign * max(in.w.Config().Clocks.Drift/2, 1000)})
	})
}

// together returns an injection that schedules all faults in list at the same time.
func together(list ...injection) injection {
	return func(in injector) {
		for _, do := range list {
			do(in)
		}
	}
}

// manualClients names the clients that have no workload. They send only the reads and writes that the fuzzer schedules
// along with its faults.
var manualClients = []string{"h1", "h2", "h3"}

// readAt returns an injection that sends a linearizable read to member x, whether or not x is the leader.
func readAt(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.invoke(id, kv.Get("k0"))
	})
}

// writeAt returns an injection that sends a put with a unique value to member x.
func writeAt(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.writeCount++
		// The value contains the bytes with which each record of the WAL begins.
		in.invoke(id, kv.PutRequest{Key: "k0", Value: fmt.Sprint("cast", in.writeCount)})
	})
}

// invoke schedules request r to be sent to member id. The sender is a random client that has no workload.
func (in injector) invoke(id action.Target, r kv.Request) {
	in.schedule(action.Invoke{Client: in.rng.Pick("client", manualClients...), Member: id, Request: r})
}

// pauseClient returns an injection that pauses a client for up to limit. It picks the client whose event triggered the
// injection, or a random client if the event involved none.
func pauseClient(limit unit.Time) injection {
	return func(in injector) {
		client := in.client
		if client == "" {
			client = in.rng.Pick("client", in.w.Config().Clients...).Name
		}
		in.schedule(action.PauseClient{Client: client, For: millis(in.rng, "pause", 1, int(limit/ms))})
	}
}

// targets returns a target list with a single member.
func targets[ID raft.ID | action.Target](id ID) []action.Target {
	return []action.Target{action.Target(id)}
}
