package audit_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

func storeCase(seed uint64) fuzz.Case {
	return generate.Store(&generate.Profiles[len(generate.Profiles)-1], mix.NewSource(seed))
}

// The cases for the store pass, and make the same runs as their scenarios.
func TestStoreRequestsPass(t *testing.T) {
	for seed := range uint64(60) {
		c := storeCase(seed)
		o, err := fuzz.Run(&c)
		if err != nil || (o.Property != "" && o.Excuse == "") || o.Undecided {
			t.Fatalf("seed %d: %+v, %v", seed, o, err)
		}
		parsed, err := fuzz.Parse(c.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if again, err := fuzz.Run(&parsed); err != nil || again != o {
			t.Fatalf("seed %d: %+v, but as a scenario %+v, %v", seed, o, again, err)
		}
	}
}

// The replay notices each wrong rule, even if it is only off by a nanosecond or a revision.
func TestReplayFindsWrongRules(t *testing.T) {
	for name, inject := range map[string]func(*machine.Config){
		"late expiry": func(c *machine.Config) {
			c.Lease.Rules.Expired = func(deadline, now time.Duration) bool { return now > deadline }
		},
		"no grace period": func(c *machine.Config) {
			c.Lease.Rules.PromotionDeadline = func(now, _ time.Duration, ttl kv.TTL) time.Duration {
				return c.Lease.Rules.RenewalDeadline(now, ttl)
			}
		},
		"early cancellation": func(c *machine.Config) {
			c.Watch.Rules.IsCompacted = func(next, compacted kv.Revision) bool { return next <= compacted }
		},
		"no progress": func(c *machine.Config) {
			c.Watch.Rules.MayReportProgress = func(bool, kv.Revision, kv.Revision) bool { return false }
		},
		"split revisions": func(c *machine.Config) {
			c.Watch.Rules.MayEndBatch = func(_, _ kv.Revision) bool { return true }
		},
		"tight limits": func(c *machine.Config) { c.Limits.TxnOps = kv.MaxTxnOps - 1 },
	} {
		config := machine.DefaultConfig(1)
		inject(&config)
		var err error
		for seed := uint64(0); seed < 500 && err == nil; seed++ {
			var requests []kv.Request
			for _, s := range storeCase(seed).Config.Schedule {
				x, ok := s.Action.(action.Invoke)
				if _, isAuth := x.Request.(kv.AuthRequest); ok && !isAuth { // the replay has no callers
					requests = append(requests, x.Request)
				}
			}
			err = audit.Replay(seed, requests, config)
		}

		t.Logf("%s: %v", name, err)
		if err == nil {
			t.Errorf("%s is not noticed", name)
		}
	}
}

// The replay notices a wrong rule even if only a request after several batches of large values breaks it.
func TestReplayContinuesAfterLargeValues(t *testing.T) {
	const puts = 9
	c, err := fuzz.Parse(fmt.Sprintf("castaway 1\nmembers 1\n"+
		"client A register r writes 100%% value-size 1MiB requests %d\nrun 5s", puts))
	if err != nil {
		t.Fatal(err)
	}
	requests := audit.RequestsToReplay(c.Replay(func(w *raftsim.World) { w.RunUntil(c.Length) }))
	if len(requests) != puts {
		t.Fatalf("%d requests are replayed, want %d", len(requests), puts)
	}

	read := kv.RangeRequest{Key: "r"}
	requests = append(requests, kv.TxnRequest{Success: []kv.Request{read, read}})
	config := machine.DefaultConfig(1)
	if err := audit.Replay(1, requests, config); err != nil {
		t.Errorf("with the right limits: %v", err)
	}
	config.Limits.TxnOps = 1
	if audit.Replay(1, requests, config) == nil {
		t.Error("the wrong limit is not noticed")
	}
}

// A member's watchers never learn of a write that bypasses its state machine.
func TestChecksOfMembers(t *testing.T) {
	c, err := fuzz.Parse("castaway 1\nmembers 1\nat 1s client you@S1 watch x\nat 2s settle 5s\nrun 3s")
	if err != nil {
		t.Fatal(err)
	}

	w := c.Replay(func(w *raftsim.World) { w.RunUntil(c.Length) })
	if violated := audit.Check(w); violated != nil {
		t.Fatalf("before the write: %+v", violated)
	}
	if _, err := w.Store(1).Apply(kv.PutRequest{Key: "x"}); err != nil {
		t.Fatal(err)
	}
	if violated := audit.Check(w); violated == nil || !strings.HasPrefix(violated.Reason, "S1: the store is at revision 2") {
		t.Errorf("the invariants: %+v", violated)
	}
	if err := audit.CheckSilence(w); err == nil || !strings.Contains(err.Error(), "S1 does not send its events") {
		t.Errorf("the watch: %v", err)
	}
}
