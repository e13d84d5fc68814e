package shrink

import (
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// lodger is a workload of a user, for whom commands are "in" and "out".
type lodger struct{ out bool }

func (x *lodger) Next(*raftsim.Turn) (kv.Request, bool) {
	x.out = !x.out
	return kv.CommandRequest{Command: map[bool]string{true: "in", false: "out"}[x.out]}, true
}

func (x *lodger) Clone() raftsim.Workload {
	y := *x
	return &y
}

// guests is a state machine of a user: it counts who is in. Its bug is that a snapshot lacks them.
type guests struct{ n int }

func (g *guests) Apply(command string) string {
	if command == "in" {
		g.n++
	} else {
		g.n--
	}
	return strconv.Itoa(g.n)
}

func (g *guests) Query(string) string         { return strconv.Itoa(g.n) }
func (g *guests) Clone() machine.StateMachine { return &guests{g.n} }
func (g *guests) Save() string                { return "" }

func (g *guests) Restore(string) (machine.StateMachine, error) { return &guests{}, nil }

// A case that no scenario can say has no text, and the error names the reason.
func TestNoText(t *testing.T) {
	ann := raftsim.Client{Name: "ann", Workload: &lodger{}, Timeout: unit.Second}
	by := func(name string) raftsim.Client {
		return raftsim.Client{Name: name, Manual: true, Timeout: unit.Second}
	}
	command := action.Invoke{Client: "ann", Member: 1, Request: kv.CommandRequest{Command: "in"}}
	for want, change := range map[string]func(*fuzz.Case){
		"the workload *shrink.lodger":      func(c *fuzz.Case) { c.Config.Clients = []raftsim.Client{ann} },
		"the state machine *shrink.guests": func(c *fuzz.Case) { c.Config.Machine = &guests{} },
		"the judge":                        func(c *fuzz.Case) { c.Judge = func(*raftsim.World) (string, string) { return "", "" } },
		`"ann@1" is not a client's name`:   func(c *fuzz.Case) { c.Config.Clients = []raftsim.Client{by("ann@1")} },
		"command": func(c *fuzz.Case) {
			c.Config.Clients = []raftsim.Client{by("ann")}
			c.Config.Schedule = []action.Scheduled{{At: unit.Second, Action: command}}
		},
	} {
		c := fuzz.Case{Config: raftsim.DefaultConfig(3), Length: unit.Second}
		change(&c)
		if text, err := c.Text(); err == nil || !strings.Contains(err.Error(), want) || text != "" {
			t.Errorf("%v, want %q, of\n%s", err, want, &c)
		}
	}
}
