package lease

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

func TestCheckpoint(t *testing.T) {
	l := New(Config{Rules: StandardRules()})
	mustGrant(t, l, 0, 1, 10)
	mustGrant(t, l, 0, 2, 10)

	type times [2]kv.WallTime
	for _, step := range []struct {
		name string
		id   kv.LeaseID
		time kv.WallTime
		want times
	}{
		{"a renewal", 1, 20, times{20, 0}},
		{"a renewal after the clock was set back", 1, 10, times{10, 0}},
		{"a later one", 1, 20, times{20, 0}},
		{"a missing lease", 3, 10, times{20, 0}},
		{"a limit replaces unknown times", 0, 40, times{20, 40}},
		{"a limit lowers later times", 0, 30, times{20, 30}},
		{"the limit 0 forgets them", 0, 0, times{}},
		{"nothing to forget", 0, 0, times{}},
	} {
		l.Checkpoint(kv.LeaseCheckpointRequest{ID: step.id, Time: step.time})
		got := times{l.Terms(1).RenewedAt, l.Terms(2).RenewedAt}
		if got != step.want {
			t.Fatalf("%s: %v, want %v", step.name, got, step.want)
		}
	}
}

func TestResume(t *testing.T) {
	const now, wall = time.Hour, kv.WallTime(100 * time.Second)
	for _, test := range []struct {
		name      string
		renewedAt kv.WallTime
		left      time.Duration
	}{
		{"in the past", wall - kv.WallTime(3*time.Second), 7 * time.Second},
		{"missing", 0, 11 * time.Second},
		{"in the future", wall + 1, 10 * time.Second},
	} {
		l := newLessor()
		mustGrant(t, l, 0, 1, 10)
		l.Checkpoint(kv.LeaseCheckpointRequest{ID: 1, Time: test.renewedAt})
		l.Promote(now, time.Second)
		l.Resume(now, wall)
		if left, _ := l.Remaining(now, 1); left.Duration() != test.left {
			t.Errorf("a lease whose checkpoint is %s has %v left, want %v", test.name, left.Duration(), test.left)
		}
	}
}
