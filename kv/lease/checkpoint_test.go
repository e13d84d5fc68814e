package lease

import (
	"testing"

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
