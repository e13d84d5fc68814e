package scenario

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// A goal with state conditions is reached exactly if they hold in order and for long enough.
func TestStates(t *testing.T) {
	const head = "castaway 1\nmembers 3\nseed 1\nrules paper\nclient A manual timeout 5s\nat 0s timeout S1\n"
	tests := []struct{ name, acts, steps, want string }{
		{"value", "at 1s client A put x 1\n", "is value x 1", "reached"},
		{"another value", "at 1s client A put x 1\n", "is value x 2", "not reached"},
		{"absent again", "at 1s client A put x 1\nat 2s client A del x\n", "is value x 1 then is absent x", "reached"},
		{"value at a member that is away", "at 1s isolate S3\nat 2s client A put x 1\n", "is value x 1 at S3", "not reached"},
		{"absent at that member", "at 1s isolate S3\nat 2s client A put x 1\n", "is value x 1 and absent x at S3 for 500ms", "reached"},
		{"in another order", "at 1s client A put x 1\nat 2s client A put x 2\n", "is value x 2 then is value x 1", "not reached"},
		{"not long enough", "at 1s isolate S1\nat 1.3s heal\n", "is leaders 2 for 1s", "not reached"},
		{"twice, but not long enough", "at 1s isolate S1\nat 1.6s heal\nat 2s isolate leader\nat 2.6s heal\n", "is leaders 2 for 700ms", "not reached"},
		{"long enough", "at 1s isolate S1\n", "is leaders 2 for 1s", "reached"},
		{"unanswered", "at 1s isolate S1\nat 1s client A@S1 put x 1\n", "is unanswered A for 1s", "reached"},
		{"answered", "at 1s client A@S1 put x 1\n", "is unanswered A for 1s", "not reached"},
		{"behind", "at 1s crash S2\nat 2s client A put x 1\n", "is behind for 1s", "reached"},
		{"behind and back", "at 1s crash S2\nat 2s client A put x 1\nat 4s restart S2\n", "is behind for 1s then is equal", "reached"},
		{"nobody behind", "at 1s client A put x 1\n", "is behind for 100ms", "not reached"},
		{"no leader", "at 1s crash S1 S2\n", "is leader any then is leader none for 2s", "reached"},
		{"the leader", "at 1s timeout S2\n", "is leader S2 and term 2", "reached"},
		{"stale", "at 1s isolate S1\nat 2s client A@leader put x 1\nat 3s client A@S1 get x --consistency=s\n", "is stale A", "reached"},
		{"fresh", "at 1s client A put x 1\nat 3s client A@S1 get x --consistency=s\n", "is stale A", "not reached"},
		{"nothing lost", "at 1s client A put x 1\nat 2s crash S1\n", "is lost", "not reached"},
		{"nothing broken", "at 1s crash S1\n", "is violated", "not reached"},
	}

	for _, test := range tests {
		r, output := run(t, head+test.acts+"run 8s\ngoal g "+test.steps+"\n")
		if got := map[bool]string{true: "reached", false: "not reached"}[r.Goals[0].Reached]; got != test.want {
			t.Errorf("%s: %q is %s; want %s\n%s", test.name, test.steps, got, test.want, output)
		}
	}
}

// Serializable reads can be out of date, and linearizable ones never are.
func TestStaleReads(t *testing.T) {
	stale := 0
	for seed := range 5 {
		r, _ := run(t, fmt.Sprintf("castaway 1\nmembers 5\nseed %d\nclient A B C register r serializable 50%% think 5ms..20ms\nat 1s partition S1 S2 | S3 S4 S5\nat 3s heal\nrun 5s\n", seed))
		for i := range r.World.Record().NumOps() {
			op := r.World.Record().Op(i)
			read, ok := op.Request.(kv.RangeRequest)
			if !ok || op.Outcome != linearize.Completed || !op.Stale {
				continue
			}
			stale++
			if !read.Serializable {
				t.Errorf("seed %d: %v is linearizable, and yet stale: %v", seed, op.Request, op.Response)
			}
		}
	}

	if stale == 0 {
		t.Error("no serializable read is stale")
	}
}
