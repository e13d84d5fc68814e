package inject

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

func newSession(t *testing.T, members int, config Config) *Session {
	w, err := simserver.NewElected(simserver.DefaultConfig(members))
	if err != nil {
		t.Fatal(err)
	}
	s := NewSession(w, config)
	t.Cleanup(func() {
		s.StopFaults()
		s.Close()
	})
	return s
}

// timedFault is a fault with its time since the start of the round.
type timedFault struct {
	seedtest.Fault
	at, length time.Duration
}

// record returns the random faults that a program gets, and checks that the cluster works after them.
func record(t *testing.T, config Config, program func(*Session)) (list []timedFault) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		begun := make(chan timedFault, 1000)
		config.OnFault = func(f seedtest.Fault, length time.Duration) { begun <- timedFault{f, time.Since(began), length} }
		s := newSession(t, 3, config)
		s.StartFaults(0)
		time.Sleep(time.Millisecond)
		program(s)
		s.StopFaults()

		for len(begun) > 0 {
			list = append(list, <-begun)
		}
		if err := s.Operate(kv.PutRequest{Key: "k"}); err != nil {
			t.Errorf("after the faults: %v", err)
		}
	})
	return list
}

func send(s *Session, request kv.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, _ = s.Member(1).Do(ctx, request)
}

// holdLease returns a program that only holds a lease.
func holdLease(ttl kv.TTL) func(*Session) {
	return func(s *Session) {
		send(s, kv.LeaseGrantRequest{TTL: ttl})
		s.WaitForFaults()
	}
}

// allBut returns the kinds of faults except for some.
func allBut(kinds ...faults.Kind) []faults.Kind {
	return slices.DeleteFunc(faults.Kinds(), func(k faults.Kind) bool { return slices.Contains(kinds, k) })
}

// Shrinking relies on this: skipping faults changes neither the other faults nor their times.
func TestSkippingChangesNothingElse(t *testing.T) {
	config := Config{Seed: 1, Kinds: faults.Set{Without: allBut(faults.Crash, faults.Partition, faults.QuorumLoss)}}
	all := record(t, config, holdLease(1000))
	if len(all) < 5 {
		t.Fatalf("too few faults: %v", all)
	}

	last := all[len(all)-1]
	config.Only = seedtest.Selection{last.ID}
	alone := record(t, config, holdLease(1000))
	if len(alone) != 1 || alone[0].Fault != last.Fault || (alone[0].at-last.at).Abs() > time.Microsecond {
		t.Errorf("alone, %v is %v", last, alone)
	}

	config.Seed = 2
	config.Only = nil
	if slices.Equal(all, record(t, config, holdLease(1000))) {
		t.Error("two seeds give the same faults")
	}
}

// WaitForFaults lets an outage outlast a long lease. Kinds that are skipped don't occur.
func TestLongOutage(t *testing.T) {
	const ttl, seeds = 100, 20
	for _, skip := range [][]faults.Kind{nil, {faults.LeaseOutage}} {
		outages := 0
		for seed := range uint64(seeds) {
			var took time.Duration
			// The minute counts from the arrival of the only request, which a late write would postpone.
			list := record(t, Config{Seed: seed, Kinds: faults.Set{Without: append(skip, faults.LateWrite)}}, func(s *Session) {
				began := time.Now()
				holdLease(ttl)(s)
				took = time.Since(began)
			})

			end := denseTime
			secondOutage := time.Duration(0)
			if i := slices.IndexFunc(list, func(f timedFault) bool { return f.length > ttl*time.Second }); i >= 0 {
				outages++
				end = list[i].at + list[i].length
				secondOutage = maxCallWait + maxDelay + maxLength
			}
			if took < end-time.Second || took > end+secondOutage+time.Second {
				t.Errorf("seed %d: the faults end after %v instead of %v: %v", seed, took, end, list)
			}
		}

		if (skip == nil && outages < seeds/5) || (skip != nil && outages > 0) {
			t.Errorf("without %v, %d of %d seeds have an outage", skip, outages, seeds)
		}
	}
}

// A seed that holds a write until its lease has expired still gets its other faults, only later.
func TestQuietTimePostponesFaults(t *testing.T) {
	config := Config{Seed: 1, Kinds: faults.Set{Without: allBut(faults.Crash, faults.Partition, faults.QuorumLoss)}}
	usual := record(t, config, holdLease(1000))

	const quietTime = 100 * time.Second
	postponed := record(t, config, func(s *Session) {
		send(s, kv.LeaseGrantRequest{TTL: 1000})
		s.round.Load().quietly(func() { time.Sleep(quietTime) })
		s.WaitForFaults()
	})
	if len(usual) < 5 || len(postponed) != len(usual) {
		t.Fatalf("%v has become %v", usual, postponed)
	}
	for i, f := range postponed {
		if f.ID != usual[i].ID || (f.at-usual[i].at-quietTime).Abs() > time.Millisecond {
			t.Errorf("%v has become %v", usual[i], f)
		}
	}
}

// Faults wait for the program's requests, however rare those are.
func TestFaultsFollowRequests(t *testing.T) {
	const interval = 10 * time.Minute
	hitLate := 0
	for seed := range uint64(3) {
		list := record(t, Config{Seed: seed}, func(s *Session) {
			for tick, i := time.Tick(interval), 0; i < 7; i++ {
				<-tick
				send(s, kv.PutRequest{Key: "k"})
			}
		})

		for _, f := range list {
			if f.at < interval || f.at%interval > time.Second {
				t.Errorf("seed %d: %s is spent on an idle cluster at %v", seed, f.Text, f.at)
			}
			if f.at > time.Hour {
				hitLate++
			}
		}
	}

	if hitLate == 0 {
		t.Error("no fault comes after an hour")
	}
}

// After its first minute, a program that only polls gets three minutes to recover, and then further faults.
func TestPolling(t *testing.T) {
	list := record(t, Config{Seed: 1, Kinds: faults.Set{Without: faults.Permanent()}}, func(s *Session) {
		for began := time.Now(); time.Since(began) < 10*time.Minute; time.Sleep(time.Second) {
			send(s, kv.RangeRequest{Key: "k"})
		}
	})
	i := slices.IndexFunc(list, func(f timedFault) bool { return f.at > denseTime+2*time.Second })
	if i < 3 || list[i].at < denseTime+3*time.Minute {
		t.Errorf("the faults: %v", list)
	}
}

func TestLength(t *testing.T) {
	list := record(t, Config{Seed: 1, Length: 10 * time.Second}, func(s *Session) {
		for range 30 {
			send(s, kv.PutRequest{Key: "k"})
			time.Sleep(time.Second)
		}
	})
	if len(list) == 0 || list[len(list)-1].at > 11*time.Second {
		t.Errorf("the faults: %v", list)
	}
}

func TestAllCommandsAreValid(t *testing.T) {
	for members := 1; members <= 5; members++ {
		synctest.Test(t, func(t *testing.T) {
			s := newSession(t, members, Config{})
			if err := s.Join("c1"); err != nil {
				t.Fatal(err)
			}

			g := generator{
				Rand: rand.New(rand.NewPCG(1, 2)), maxTTL: maxTTL,
				Clients: []string{"c1"}, Watchers: []string{"c1"}, SpareMembers: []action.Target{1}, HasTokens: true,
				Leases: []simserver.Lease{{Client: "c1", TTL: time.Second}},
			}
			for id := range members {
				g.members = append(g.members, action.Target(id+1))
			}

			startup := weightedKind{faults.StartupOutage, 1, (*generator).startupOutage}
			for _, k := range slices.Repeat(slices.Concat(transientKinds, permanentKinds, []weightedKind{startup}), 8) {
				f := k.generate(&g)
				if f.Begin == nil && members >= 3 {
					t.Errorf("%d members: no %s", members, k.kind)
				}
				if f.Member != 0 && members < 3 {
					t.Errorf("%d members have no majority after %v", members, f)
				}
				for _, command := range slices.Concat(f.Begin, f.End) {
					if err := errors.Join(s.Apply(command), s.Exec(command.String())); err != nil {
						t.Errorf("%d members: %s: %v", members, command, err)
					}
				}
			}
		})
	}
}

func TestEachKindHasAGenerator(t *testing.T) {
	generated := []faults.Kind{faults.StartupOutage, faults.ProgramPause, faults.Replacement, faults.LongOutage} // the last is only aimed
	for _, k := range slices.Concat(transientKinds, permanentKinds) {
		generated = append(generated, k.kind)
	}
	for _, k := range callFaults {
		generated = append(generated, k.kind)
	}
	if missing := allBut(generated...); len(missing) > 0 || len(callFaults) >= writerStream {
		t.Errorf("there are generators for %v, and none for %v", generated, missing)
	}
}
