package raftsim_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Account is an example of a user's state machine. With Buggy, its snapshots omit whether it is closed.
type Account struct {
	Buggy  bool
	cents  int
	closed bool
}

// Apply implements machine.StateMachine: "add 5" adds five cents, unless "close" came before. It returns the balance.
func (t *Account) Apply(command string) string {
	if command == "close" {
		t.closed = true
	} else if n, err := strconv.Atoi(strings.TrimPrefix(command, "add ")); err == nil && !t.closed {
		t.cents += n
	}
	return strconv.Itoa(t.cents)
}

// Query implements machine.StateMachine and returns the balance.
func (t *Account) Query(string) string { return strconv.Itoa(t.cents) }

// Clone implements machine.StateMachine.
func (t *Account) Clone() machine.StateMachine {
	c := *t
	return &c
}

// Save implements machine.StateMachine.
func (t *Account) Save() string { return fmt.Sprint(t.cents, " ", t.closed && !t.Buggy) }

// Restore implements machine.StateMachine.
func (t *Account) Restore(state string) (machine.StateMachine, error) {
	c := Account{Buggy: t.Buggy}
	_, err := fmt.Sscan(state, &c.cents, &c.closed)
	return &c, err
}

// Cashier is a workload for the state machine: it pays into the account, and closes it halfway through.
type Cashier struct {
	Adds int
	made int
}

// Next implements raftsim.Workload.
func (c *Cashier) Next(t *raftsim.Turn) (kv.Request, bool) {
	c.made++
	t.Pause = t.Duration(unit.Range{Min: unit.Millisecond, Max: 20 * unit.Millisecond})
	switch {
	case c.made > c.Adds:
		return nil, false
	case t.Choose(4) == 3:
		return kv.CommandRequest{Command: "balance", Query: true}, true
	case c.made == c.Adds/2:
		return kv.CommandRequest{Command: "close"}, true
	}
	return kv.CommandRequest{Command: "add " + strconv.Itoa(1+int(t.Choose(100)))}, true
}

// Clone implements raftsim.Workload.
func (c *Cashier) Clone() raftsim.Workload {
	d := *c
	return &d
}

// accountConfig returns a cluster that replicates an account, and whose members crash and restart.
func accountConfig(seed uint64, account *Account) raftsim.Config {
	config := raftsim.DefaultConfig(3)
	config.Seed = seed
	config.Machine = account
	config.Snapshots = raftsim.Snapshots{Every: 20, Keep: 5, Chunk: 1000}
	for _, name := range []string{"ann", "bob"} {
		config.Clients = append(config.Clients, raftsim.Client{Name: name, Timeout: unit.Second, Workload: &Cashier{Adds: 60}})
	}
	for at := unit.Second; at < 4*unit.Second; at += unit.Second / 2 {
		config.Schedule = append(config.Schedule,
			action.Scheduled{At: at, Action: action.Crash{Member: action.Leader}},
			action.Scheduled{At: at + 400*unit.Millisecond, Action: action.Restart{}})
	}
	config.Schedule = append(config.Schedule, action.Scheduled{At: 4 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}})
	return config
}

// firstFailure runs many seeds and returns the first failure. Another run with the same seed
// fails in the same way.
func firstFailure(seeds uint64, account *Account) error {
	for seed := range seeds {
		w, err := raftsim.New(accountConfig(seed, account))
		if err != nil {
			return err
		}
		w.Run(15 * unit.Second)
		// With a few seeds, a crash is skipped because there is no leader. Err alone would report that too.
		if v := check.Run(w); v.Result != linearize.Linearizable {
			return fmt.Errorf("seed %d, event %d: %w", seed, w.Steps(), v.Err())
		}
	}
	return nil
}

// A test over many seeds.
func TestAccount(t *testing.T) {
	if err := firstFailure(100, &Account{}); err != nil {
		t.Fatal(err)
	}
}

// A bug in a user's state machine, which the simulation finds.
func ExampleConfig_machine() {
	fmt.Println(firstFailure(100, &Account{Buggy: true}))
	// Output:
	// seed 0, event 1390: raftsim: violation (96 operations): StateMachineSafety is violated: the state machine of S1 responds to "add 70" at index 61 with "2303", but another member's responded with "2233"
}
