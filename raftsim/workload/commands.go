package workload

import (
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
)

// Commands sends commands and queries to your own state machine, Config.Machine, and repeats each until it gets a
// response. Since a command without a response might still take effect, the state machine can receive it several
// times, even after later ones.
//
// The functions must take their random numbers from the Turn and keep no state, because copies of a run share them.
type Commands struct {
	// Command returns the client's nth command, counting from 1.
	Command func(t *raftsim.Turn, n int) string
	// Query, if set, returns a query. A quarter of the requests are then queries.
	Query func(t *raftsim.Turn) string

	// sent counts the commands, without their retries.
	sent int
}

// Next implements raftsim.Workload. The client never finishes.
func (c *Commands) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil && t.Last.Response == nil {
		return t.Last.Request, true
	}
	if c.Query != nil && t.Choose(4) == 0 {
		return kv.CommandRequest{Command: c.Query(t), Query: true}, true
	}
	c.sent++
	return kv.CommandRequest{Command: c.Command(t, c.sent)}, true
}

// Validate returns an error if c.Command is missing.
func (c *Commands) Validate() error {
	if c.Command == nil {
		return errors.New("command: the function is missing")
	}
	return nil
}

// Clone implements raftsim.Workload.
func (c *Commands) Clone() raftsim.Workload { return new(*c) }

// String leaves out the functions, whose addresses would differ from build to build.
func (c *Commands) String() string { return "commands" }
