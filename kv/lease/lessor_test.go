package lease

import (
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

func mustGrant(t *testing.T, l *Lessor, now time.Duration, id kv.LeaseID, ttl kv.TTL) {
	t.Helper()
	if _, err := l.Grant(now, id, ttl); err != nil {
		t.Fatal(err)
	}
}

// etcd's values: election timeouts of 1 s and 5 s.
func TestMinTTL(t *testing.T) {
	for timeout, want := range map[time.Duration]kv.TTL{time.Second: 2, 5 * time.Second: 8, time.Second / 5: 1, 2 * time.Second: 3} {
		if got := MinTTL(timeout); got != want {
			t.Errorf("%d ns: %d, want %d", timeout, got, want)
		}
	}
}

// Deadlines do not overflow, even with the longest TTL at the latest time.
func TestDeadlinesSaturate(t *testing.T) {
	l := newLessor()
	l.Promote(0, 0)
	mustGrant(t, l, Never-1, 1, kv.MaxTTL)
	if l.Wake() != Never || len(slices.Collect(l.Expired(Never-1))) != 0 {
		t.Errorf("due at %d", l.Wake())
	}
	l.Promote(Never-1, 5*time.Second)
	if l.Wake() != Never {
		t.Errorf("after a promotion due at %d", l.Wake())
	}
}

// If the caller stops early, the next call returns the remaining leases.
func TestExpiredMayStop(t *testing.T) {
	l := newLessor()
	l.Promote(0, 0)
	for id := range kv.LeaseID(10) {
		mustGrant(t, l, 0, id+1, 5)
	}

	now := 5 * time.Second
	var shown []kv.LeaseID
	for len(shown) < 10 {
		for id := range l.Expired(now) {
			shown = append(shown, id)
			if _, err := l.Revoke(id); err != nil {
				t.Fatal(err)
			}
			if len(shown)%3 == 0 {
				break
			}
		}
	}
	if !slices.IsSorted(shown) || l.Wake() != Never {
		t.Errorf("%v, then at %d", shown, l.Wake())
	}
}

// After a promotion, expirations are spread over time. A lease may be extended, but never shortened.
func TestPromoteSpreads(t *testing.T) {
	l := newLessor()
	const leases = 10_000
	for id := range kv.LeaseID(leases) {
		mustGrant(t, l, 0, id+1, 10+kv.TTL(id%3))
	}

	now := 100 * time.Second
	l.Promote(now, time.Second)
	perSecond := map[time.Duration]int{}
	for id, x := range l.timers.All() {
		perSecond[x.deadline/time.Second]++
		if ttl := l.TTL(id); x.deadline < promotionDeadline(now, time.Second, ttl) {
			t.Fatalf("lease %v of %d s expires %d ns after its promotion", id, ttl, x.deadline-now)
		}
	}

	for second, n := range perSecond {
		if n > maxExpiriesPerSecond {
			t.Errorf("%d leases expire in second %d", n, second)
		}
	}
	if last := l.List()[leases-1]; l.timers.Len() != leases || last == 0 {
		t.Errorf("%d timers", l.timers.Len())
	}
}

// Replacing a rule violates a guarantee.
func TestRulesAreNeeded(t *testing.T) {
	early := func(replace func(*Rules)) bool {
		rules := StandardRules()
		replace(&rules)
		l := New(Config{MinTTL: 1, Rules: rules})
		l.Promote(0, 0)
		mustGrant(t, l, 0, 1, 10)
		ttl, err := l.Renew(4*time.Second, 1)
		if err != nil {
			t.Fatal(err)
		}
		held := 4*time.Second + time.Duration(ttl)*time.Second

		// Leadership goes away and comes back.
		l.Demote()
		l.Promote(8*time.Second, 0)
		for now := time.Duration(0); now < held; now += time.Second {
			for range l.Expired(now) {
				return true
			}
		}
		return false
	}

	for name, replace := range map[string]func(*Rules){
		"none": func(*Rules) {},
		"expired": func(r *Rules) {
			r.Expired = func(deadline, now time.Duration) bool { return now+5*time.Second >= deadline }
		},
		"renewed": func(r *Rules) {
			r.PromotionDeadline = func(now, _ time.Duration, _ kv.TTL) time.Duration { return now }
		},
		"promoted": func(r *Rules) {
			r.PromotionDeadline = func(time.Duration, time.Duration, kv.TTL) time.Duration { return 10 * time.Second }
		},
	} {
		if got := early(replace); got != (name != "none") {
			t.Errorf("%s: a lease ends early: %v", name, got)
		}
	}

	rules := StandardRules()
	rules.MayRenew = func(_, _ time.Duration) bool { return true }
	l := New(Config{MinTTL: 1, Rules: rules})
	l.Promote(0, 0)
	mustGrant(t, l, 0, 1, 10)
	expired := slices.Collect(l.Expired(10 * time.Second)) // its revocation is in flight
	if len(expired) != 1 {
		t.Fatalf("the leases %v have expired, want one", expired)
	}
	if ttl, err := l.Renew(10*time.Second, expired[0]); err != nil || ttl != 10 {
		t.Errorf("without MayRenew a lease about to be revoked is renewed: %d, %v", ttl, err)
	}
}

func TestAttachToUnknownLeasePanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	newLessor().Attach("k", 1)
}

func BenchmarkRenew(b *testing.B) {
	l := newLessor()
	l.Promote(0, 0)
	for id := range kv.LeaseID(100_000) {
		_, _ = l.Grant(0, id+1, 60)
	}

	now := time.Duration(0)
	b.ReportAllocs()
	for b.Loop() {
		now++
		if _, err := l.Renew(now, kv.LeaseID(now%100_000)+1); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkClone(b *testing.B) {
	l := newLessor()
	for id := range kv.LeaseID(100_000) {
		_, _ = l.Grant(0, id+1, 60)
	}
	b.ReportAllocs()
	for b.Loop() {
		_ = l.Clone()
	}
}

func newLessor() *Lessor { return New(Config{MinTTL: 2, Rules: StandardRules()}) }

// The hash depends on the applied requests, but not on which member was the leader.
func TestHash(t *testing.T) {
	leader, follower := newLessor(), newLessor()
	leader.Promote(0, 0)
	for _, l := range []*Lessor{leader, follower} {
		for id := range kv.LeaseID(5) {
			if _, err := l.Grant(7, id+1, 10); err != nil {
				t.Fatal(err)
			}
		}
		l.Attach("k", 1)
	}
	if leader.Hash() != follower.Hash() {
		t.Error("a leader and a follower differ")
	}

	for what, change := range map[string]func(*Lessor){
		"key moved": func(l *Lessor) { l.Attach("k", 2) },
		"key more":  func(l *Lessor) { l.Attach("l", 1) },
		"key less":  func(l *Lessor) { l.Attach("k", 0) },
		"lease less": func(l *Lessor) {
			if _, err := l.Revoke(5); err != nil {
				t.Fatal(err)
			}
		},
		"another TTL": func(l *Lessor) {
			_, _ = l.Revoke(5)
			_, _ = l.Grant(0, 5, 11)
		},
	} {
		changed := follower.Clone()
		change(changed)
		if changed.Hash() == follower.Hash() {
			t.Errorf("%s: the same hash", what)
		}
	}
}
