package generate

import (
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Source is the source of all random choices.
type Source = mix.Source

// millis returns a random duration of whole milliseconds in [minimum, limit].
func millis(rng Source, label string, minimum, limit int) unit.Time {
	return unit.Time(minimum+rng(label, limit-minimum+1)) * ms
}

// randomMember returns one of the members that c starts with.
func randomMember(rng Source, c *raftsim.Config) action.Target {
	return action.Target(1 + rng("member", c.Members))
}
