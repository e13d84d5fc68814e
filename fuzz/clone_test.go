package fuzz

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// counting is a workload that reads a new key each time. Its Clone calls copyCount once the run has begun.
type counting struct {
	count     *int
	copyCount func(*int) *int
}

func (c *counting) Next(*raftsim.Turn) (kv.Request, bool) {
	*c.count++
	return kv.RangeRequest{Key: fmt.Sprint(*c.count)}, true
}

func (c *counting) Clone() raftsim.Workload {
	if *c.count == 0 {
		return &counting{new(int), c.copyCount}
	}
	return &counting{c.copyCount(c.count), c.copyCount}
}

func TestClonesAreIndependent(t *testing.T) {
	for _, test := range []struct {
		name      string
		copyCount func(*int) *int
		want      string
	}{
		{"copied", func(n *int) *int { return new(*n) }, ""},
		{"shared", func(n *int) *int { return n }, ClonesAreIndependent},
		{"forgotten", func(*int) *int { return new(int) }, ClonesAreIndependent},
	} {
		c := Case{Config: raftsim.DefaultConfig(3), Length: 3 * unit.Second, Clones: true, MaxCloneSteps: 1000}
		c.Config.Clients = []raftsim.Client{{
			Name: "A", Timeout: unit.Second, Think: unit.Range{Min: unit.Millisecond, Max: unit.Millisecond},
			Workload: &counting{new(int), test.copyCount},
		}}
		if o, err := Run(&c); err != nil || o.Property != test.want {
			t.Errorf("%s: %+v, %v; want %q", test.name, o, err, test.want)
		}
	}
}
