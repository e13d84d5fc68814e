package inject

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

func startCluster(t *testing.T, members int) *simserver.Cluster {
	w, err := simserver.NewElected(simserver.DefaultConfig(members))
	if err != nil {
		t.Fatal("no cluster:", err)
	}
	c := simserver.Start(w, nil)
	t.Cleanup(c.Close)
	return c
}

// inject sends one request, and returns the faults that follow, and when they begin and are over.
func inject(t *testing.T, config Config, request kv.Request, enabled bool) (list []fault, times []time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 3)
		if _, err := c.Member(1).Do(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		admit := func(f fault) bool {
			list, times = append(list, f), append(times, time.Since(began))
			return enabled
		}
		(&injector{cluster: c, config: config, admit: admit}).inject(t.Context())
		times = append(times, time.Since(began))
		time.Sleep(10 * time.Second)
		if _, err := c.Member(1).Do(t.Context(), kv.PutRequest{Key: "k"}); err != nil {
			t.Errorf("after the faults: %v", err)
		}
	})
	return list, times
}

// Shrinking relies on this: skipping faults changes neither the other faults nor their times.
func TestSkippingChangesNothingElse(t *testing.T) {
	put, config := kv.PutRequest{Key: "k"}, Config{Seed: 1, Length: time.Minute}
	injected, times := inject(t, config, put, true)
	skipped, skippedTimes := inject(t, config, put, false)
	near := func(a, b time.Duration) bool { return (a - b).Abs() < time.Microsecond } // each command takes 1 ns
	if len(injected) < 5 || !slices.EqualFunc(times, skippedTimes, near) ||
		!slices.EqualFunc(injected, skipped, func(a, b fault) bool { return a.String() == b.String() }) {
		t.Errorf("injected: %v at %v\nskipped:  %v at %v", injected, times, skipped, skippedTimes)
	}
	config.Seed++
	if other, _ := inject(t, config, put, false); slices.Equal(skipped, other) {
		t.Error("two seeds give the same faults")
	}
}

// Faults end in time, except for an outage that outlasts a lease. Kinds that are skipped don't occur.
func TestLength(t *testing.T) {
	const ttl, seeds = 100, 20
	for _, skip := range [][]faults.Kind{nil, {faults.LeaseOutage}} {
		outages := 0
		for seed := range uint64(seeds) {
			config := Config{Seed: seed, Length: time.Minute, Skip: skip}
			list, times := inject(t, config, kv.LeaseGrantRequest{TTL: ttl}, false)
			limit := config.Length + time.Microsecond
			if i := slices.IndexFunc(list, func(f fault) bool { return f.Kind == faults.LeaseOutage }); i >= 0 {
				outages, limit = outages+1, config.Length/2+ttl*time.Second+leaseMargin
				if list[i].Length <= ttl*time.Second {
					t.Errorf("seed %d: %v is too short", seed, list[i])
				}
			}
			if end := times[len(times)-1]; end > limit {
				t.Errorf("seed %d: the faults end after %v", seed, end)
			}
		}
		if skip == nil && outages < seeds/4 || skip != nil && outages > 0 {
			t.Errorf("without %v, %d of %d seeds have an outage", skip, outages, seeds)
		}
	}
}

// Each of these faults is in at least a fifth of the seeds. etcdtest tests those that need a lease or a watch.
func TestRates(t *testing.T) {
	const seeds = 30
	counts := map[faults.Kind]int{faults.QuorumLoss: 0, faults.ClientPartition: 0, faults.LostResponse: 0}
	for seed := range uint64(seeds) {
		list, _ := inject(t, Config{Seed: seed, Length: PhaseLength}, kv.PutRequest{Key: "k"}, false)
		for kind := range counts {
			if slices.ContainsFunc(list, func(f fault) bool { // a client must lose only one member
				return f.Kind == kind && (kind != faults.ClientPartition || strings.Contains(f.Begin, " S"))
			}) {
				counts[kind]++
			}
		}
	}
	if t.Logf("of %d seeds: %v", seeds, counts); slices.Min(slices.Collect(maps.Values(counts))) < seeds/5 {
		t.Error("one of them is too rare")
	}
}

func TestNoFaultsBeforeTheFirstRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		i := injector{cluster: startCluster(t, 3), admit: func(f fault) bool {
			t.Errorf("%v is injected", f)
			return false
		}}
		i.inject(ctx)
	})
}

func TestAllCommandsAreValid(t *testing.T) {
	for members := 1; members <= 5; members++ {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, members)
			if err := c.Join("c1"); err != nil {
				t.Fatal(err)
			}
			g := generator{Rand: rand.New(rand.NewPCG(1, 2)), maxTTL: maxTTL, Activity: simserver.Activity{ //nolint:gosec // must be reproducible
				Clients: []string{"c1"}, Watchers: []string{"c1"},
				Leases: []simserver.Lease{{Client: "c1", TTL: time.Second}},
			}}
			for id := range members {
				g.members = append(g.members, raft.Name(raft.ID(id+1)))
			}
			for _, k := range slices.Repeat(kinds, 8) {
				f := k.generate(&g)
				if f.Begin == "" && (k.kind != faults.Partition || members > 1) {
					t.Errorf("%d members: no %s", members, k.kind)
				}
				for _, command := range strings.Split(f.Begin+"; "+f.End, "; ") {
					if err := c.Exec(command); command != "" && err != nil {
						t.Errorf("%d members: %s: %v", members, command, err)
					}
				}
			}
		})
	}
}

func TestEachKindHasAGenerator(t *testing.T) {
	if !slices.EqualFunc(kinds, faults.Kinds(), func(a weightedKind, b faults.Kind) bool { return a.kind == b }) {
		t.Errorf("the table kinds does not list %v", faults.Kinds())
	}
}
