package scenario

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// genFaults generates scenarios with random crashes and partitions, followed by `settle`.
func genFaults() *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		members := rapid.IntRange(1, 5).Draw(t, "members")
		pick := func(label string, from ...string) string { return rapid.SampledFrom(from).Draw(t, label) }
		var text strings.Builder
		fmt.Fprintf(&text, "castaway 1\nmembers %d\nseed %d\nrules %s\nnetwork latency 1ms..%s drop %s\ndisk sync 100us..%s\n",
			members, rapid.Uint64Range(0, 99).Draw(t, "seed"), pick("rules", rulesEtcd, rulesPaper),
			pick("latency", "2ms", "30ms"), pick("drop", "0%", "1%", "10%"), pick("sync", "1ms", "20ms"))
		fmt.Fprintf(&text, "client A B C cas-counter n think 1ms..50ms timeout %s\n", pick("timeout", "50ms", "500ms"))
		at := 100 * unit.Millisecond
		for range rapid.IntRange(0, 10).Draw(t, "actions") {
			at += unit.Time(rapid.Int64Range(0, 500).Draw(t, "later")) * unit.Millisecond
			member := action.Target(rapid.IntRange(1, members).Draw(t, "member")).String()
			act := pick("action", "crash leader", "crash "+member, "restart", "isolate leader", "isolate "+member, "heal",
				"client you@"+member+" get n", "client you@"+member+" get n --consistency=s")
			fmt.Fprintf(&text, "at %s %s\n", at.String(), act)
		}

		end := at.String()
		fmt.Fprintf(&text, "at %s settle 60s\nrun %s\nexpect increments n\nexpect settled\nexpect count action-skipped 0..\nexpect count action-without-effect 0..\n", end, at+60*unit.Second)
		return text.String()
	})
}

// Under any faults, the history is linearizable, no cluster property is violated, every increment counts once, and
// the cluster settles.
func TestFaults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := genFaults().Draw(t, "text")
		s, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Run(s, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !r.OK() {
			t.Fatalf("%s\n%v", text, r)
		}
	})
}
