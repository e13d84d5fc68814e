package fuzz

import "testing"

// A disaster recovery excuses what clients see of the lost writes, and a corrupt value what they read. Neither excuses
// a cluster that does not recover, unless its members never compare their stores.
func TestExcuses(t *testing.T) {
	const recovery = `at 0s timeout S1
at 100ms snapshot save old S1
at 200ms client you put k 1
at 300ms snapshot restore old S1 S2 S3
`
	const corruption = `beyond-model
at 0s timeout S1
at 100ms client you put k 1
at 200ms disk S2 corrupt-value k
`
	for _, test := range []struct {
		text, property string
		excused        bool
	}{
		{recovery + "at 2s client you get k\n", Linearizability, true},
		{recovery + "at 301ms settle 4s\nrule follower-commit 0\n", "Liveness", false},
		{corruption + "at 1s client you@S2 get k\n", Linearizability, true},
		{corruption + "at 1s settle 2s\n", "Liveness", true},
		{corruption + "at 1s settle 2s\ncorrupt-check-time 1ms\n", "", false},
		{corruption + "at 1s settle 2s\ncorrupt-check-time 1s\nrule follower-commit min(leaderCommit, 2)\n", "Liveness", false},
		{corruption + "at 1s settle 2s\ncorrupt-check-time 10s\n", "", false}, // Liveness is not checked so soon
		{corruption + "at 1s settle 2s\ncorrupt-check-time 1s\n", "", false},
		{"at 0s timeout S1\nat 100ms crash S2\nat 1s when member-started crash S2\nat 2s settle 2s\n", "", false},
	} {
		c, err := Parse("castaway 1\nrun 5s\n" + test.text)
		if err != nil {
			t.Fatal(err)
		}
		if o, err := Run(&c); err != nil || o.Property != test.property || (o.Excuse != "") != test.excused {
			t.Errorf("%+v, %v; want %q and excused %v for\n%s", o, err, test.property, test.excused, test.text)
		}
	}
}
