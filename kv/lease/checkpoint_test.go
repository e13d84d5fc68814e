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
	var before times
	for _, step := range []struct {
		name string
		id   kv.LeaseID
		time kv.WallTime
		want times
	}{
		{"a renewal", 1, 20, times{20, 0}},
		{"an older renewal", 1, 10, times{20, 0}},
		{"a missing lease", 3, 10, times{20, 0}},
		{"a limit replaces unknown times", 0, 40, times{20, 40}},
		{"a limit lowers later times", 0, 30, times{20, 30}},
		{"the limit 0 forgets them", 0, 0, times{}},
		{"nothing to forget", 0, 0, times{}},
	} {
		changed := l.Checkpoint(kv.LeaseCheckpointRequest{ID: step.id, Time: step.time})
		got := times{l.RenewedAt(1), l.RenewedAt(2)}
		if got != step.want || changed != (got != before) {
			t.Fatalf("%s: %v (changed: %t), want %v", step.name, got, changed, step.want)
		}
		before = got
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
		{"missing", 0, 10 * time.Second},
		{"in the future", wall + 1, 10 * time.Second},
	} {
		l := newLessor()
		mustGrant(t, l, 0, 1, 10)
		l.Checkpoint(kv.LeaseCheckpointRequest{ID: 1, Time: test.renewedAt})
		l.Promote(now, time.Second)
		l.Resume(now, wall)
		if deadline, _ := l.Deadline(1); deadline-now != test.left {
			t.Errorf("a lease whose checkpoint is %s has %v left, want %v", test.name, deadline-now, test.left)
		}
	}
}
