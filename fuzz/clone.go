package fuzz

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ClonesAreIndependent is the property that a clone and its original continue identically, and that nothing which
// happens to one of them affects the other.
const ClonesAreIndependent = property.ClonesAreIndependent

const (
	// meanCloneInterval is the average number of steps between two clones. It is short, because much of a member's
	// state exists only for a few steps, such as the votes of an election.
	meanCloneInterval = 40
	// maxHeadStart limits the steps that a disturbed world takes before the one that it was split from continues.
	maxHeadStart = 60
)

// CheckClones checks ClonesAreIndependent on a run of config, up to the time end. It returns a description of the
// violation and its time, or "". config must be valid, and have no Core, because other cores can't be cloned.
//
// It runs config twice, step by step, and compares the hashes. One of the two runs is cloned repeatedly, and each time
// either the clone or the original carries on. The other copy receives extra requests and faults, and it runs both
// before and alongside the first so that it overwrites any memory they wrongly share.
func CheckClones(config raftsim.Config, end unit.Time) (detail string, at unit.Time) {
	return checkClones(config, end, math.MaxInt64)
}

// checkClones is CheckClones for at most the first maxSteps steps of the run.
func checkClones(config raftsim.Config, end unit.Time, maxSteps int64) (detail string, at unit.Time) {
	config.Monitor = nil // a clone has none
	x := Case{Config: config}
	reference, err := raftsim.New(x.Clone().Config)
	if err != nil {
		return err.Error(), 0
	}
	w, _ := raftsim.New(x.Clone().Config)
	seed := config.Seed
	if config.Benign { // its scenario has no seed
		seed = 0
	}
	rng := mix.NewSource(seed)

	// other is the disturbed world. Its failures are ignored: its actions are in no scenario, so that they could not
	// be reproduced.
	var other *raftsim.World
	for reference.HasStepBy(end) && reference.Steps() < maxSteps {
		if rng("clone", meanCloneInterval) == 0 {
			other = w.Clone()
			if !rng.CoinFlip("original continues") {
				w, other = other, w
			}
			disturb(other, rng)
			for range rng("head start", maxHeadStart) {
				_ = tryStep(other)
			}
		}

		reference.Step()
		if p := tryStep(w); p != nil {
			return fmt.Sprintf("step %d panics only if the run is cloned: %v", reference.Steps(), p), reference.Now()
		}
		if w.Hash() != reference.Hash() || w.Now() != reference.Now() {
			return fmt.Sprintf("step %d has different events if the run is cloned", reference.Steps()), reference.Now()
		}
		if other != nil {
			_ = tryStep(other)
		}
	}
	return "", 0
}

// tryStep runs one step of w, and returns the value of its panic, if any.
func tryStep(w *raftsim.World) (panicValue any) {
	defer func() { panicValue = recover() }()
	w.Step()
	return nil
}

// disturb makes w take another course than the world that it was split from. It schedules some random requests and
// faults, and drops or hastens some messages.
func disturb(w *raftsim.World, rng mix.Source) {
	schedule := func(a action.Action) {
		_ = w.Schedule(action.Scheduled{At: w.Now() + 1, Action: a}) // invalid actions are skipped
	}
	inFlight := w.Inspector().InFlight()
	for _, m := range lists.First(inFlight, maxHeadStart) { // a congested link can hold thousands
		if m.Message != nil && rng("message", 4) == 0 {
			schedule(action.MessageFault{Fault: rng.Pick("fault", action.Drop, action.Deliver), Message: m.Name})
		}
	}

	for i := range 1 + rng("actions", 4) {
		client := fmt.Sprint("disturber", i)
		if w.Driver().AddClient(raftsim.Client{Name: client, Manual: true, Timeout: unit.Second}) == nil {
			schedule(randomAction(w, client, rng))
		}
	}
}

// randomAction returns a request of client to a random member, or a fault of that member.
func randomAction(w *raftsim.World, client string, rng mix.Source) action.Action {
	member := action.Target(rng.Pick("member", w.MemberIDs()...))
	switch rng("action", 12) {
	case 0:
		return action.Timeout{Member: member}
	case 1:
		return action.Reconfigure{Remove: []action.Target{member}}
	case 2:
		return action.ClockJump{Member: member, By: 10 * unit.Second} // leases expire, and all timers fire
	case 3:
		return action.StartWatch{Client: client, Member: member, Watch: action.Watch{Span: kv.Prefix(""), Start: 1}}
	case 4:
		return action.Disconnect{Client: rng.Pick("client", w.Config().Clients...).Name}
	default:
		return action.Invoke{Client: client, Member: member, Request: randomRequest(w, rng)}
	}
}

// randomRequest returns a request that changes much of the store or, more often, one that was recently sent in w.
func randomRequest(w *raftsim.World, rng mix.Source) kv.Request {
	if n := w.Record().NumOps(); n > 0 && rng("repeat", 3) > 0 {
		return w.Record().Op(n - 1 - rng("age", min(n, 16))).Request
	}

	return rng.Pick[kv.Request]("request",
		kv.PutRequest{Key: fmt.Sprint("k", rng("key", 10)), Value: "disturbed"},
		kv.DeleteRangeRequest{Span: kv.Prefix("")},
		kv.CompactRequest{Revision: w.CommittedStore().Revision()},
		kv.LeaseGrantRequest{TTL: 1},
		kv.AlarmRequest{Action: kv.RaiseAlarm, Member: uint64(1 + rng("member", 3)), Alarm: kv.NoSpace},
		kv.AlarmRequest{Action: kv.DisarmAlarm, Member: uint64(1 + rng("member", 3)), Alarm: kv.NoSpace},
	)
}
