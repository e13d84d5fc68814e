package etcdtest

import (
	"strings"
	"testing"
	"time"
)

// A seed that has not ended counts neither as passed nor, without a minute to recover, as failed.
func TestSeedsCutOffInRealTime(t *testing.T) {
	if early, late := unfinishedOutcome(59*time.Second), unfinishedOutcome(time.Minute); early != stalled || late != hung {
		t.Errorf("after 59 s without faults it is %s, and after 60 s %s", early, late)
	}
	r := &runner{results: []*result{
		{task: task{Seed: 1, RealTime: time.Minute}, outcome: stalled, text: "it waits"},
		{task: task{Seed: 2}, outcome: stalled},
		{task: task{Seed: 3}, outcome: stalled},
		{task: task{Seed: 4}, outcome: passed},
	}}
	if text, err := r.conclude(); err == nil {
		t.Errorf("no seed has ended in real time, but the result is %q", text)
	}
	r.results = append(r.results, &result{task: task{Seed: 5, RealTime: time.Minute}, outcome: passed})
	text, err := r.conclude()
	for _, want := range []string{
		"2 seeds passed", "Not tested: 2 seeds, for lack of real time",
		"Not tested: 1 seed, cut off too early to tell a hang. In seed 1, it waits",
	} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("got %q, %v; want %q", text, err, want)
		}
	}
}
