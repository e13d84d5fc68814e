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
		{corruption + "at 1s settle 2s\nrule follower-commit min(leaderCommit, 2)\n", "Liveness", false},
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

// A corrupted value excuses what it can have caused, and never the stale read of x that a bug causes.
func TestCorruptionExcusesOnlyItsEffects(t *testing.T) {
	const start = `castaway 1
rules paper noop
beyond-model
timing election 10s heartbeat 50ms
snapshots every 1000 keep 0
client A B manual timeout 100ms
at 1ms timeout S1
at 10ms client A@S1 put k 1
at 25ms client A@S1 put x old
run 1s
`
	const bug = `bug local-leader-read
at 600ms isolate S1
at 610ms timeout S2
at 630ms client A@S2 put x new
at 650ms client B@S1 get x
`
	const flip = "at 90ms disk S3 corrupt-value k\n"
	const read = " get k --consistency=s\n"
	for name, test := range map[string]struct{ text, property string }{
		"never read":             {flip, ""},
		"read at another member": {flip + "at 100ms client B@S2" + read, ""},
		"another key":            {flip + "at 100ms client B@S3 get x --consistency=s\n", ""},
		"the stale key":          {"at 90ms disk S3 corrupt-value x\n", ""},
		"the stale member":       {"at 90ms disk S1 corrupt-value k\n", ""},
		"read":                   {flip + "at 100ms client B@S3" + read, "SerializableReads"},
		"read at the leader":     {"at 90ms disk S1 corrupt-value k\nat 100ms client B@S1 get k\n", Linearizability},
		"range":                  {flip + "at 100ms client B@S3 get a m --consistency=s\n", "SerializableReads"},
		"previous value":         {"at 90ms disk S1 corrupt-value k\nat 100ms client B@S1 put k 2 --prev-kv\n", Linearizability},
		"watch":                  {flip + "at 100ms client B@S3 watch k --rev 1\n", "WatchIsComplete"},
		"snapshot": {
			"at 30ms crash S3\nat 40ms client A@S1 put y 1\nat 90ms disk S1 corrupt-value k\n" +
				"at 100ms restart S3\nat 500ms client B@S3" + read,
			"SerializableReads",
		},
		"wrong branch": {
			flip + `at 100ms client A@S1 txn --compare 'value("k") = "1"' --then 'put y 1' --else 'put y 2'` +
				"\nat 300ms client B@S3 get y --consistency=s\n",
			"SerializableReads",
		},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(text string) Outcome {
				c, err := Parse(text)
				if err != nil {
					t.Fatal(err)
				}
				o, err := Run(&c)
				if err != nil {
					t.Fatal(err)
				}
				return o
			}
			if o := run(start + test.text); o.Property != test.property || (o.Excuse == "") != (o.Property == "") {
				t.Errorf("without the bug: %+v, want %q with an excuse", o, test.property)
			}
			if o := run(start + test.text + bug); o.Property != Linearizability || o.Excuse != "" {
				t.Errorf("with the bug: %+v, want no excuse", o)
			}
		})
	}
}
