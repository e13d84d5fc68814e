package fuzz

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/replica"
)

// Core replaces our consensus core in a campaign's runs. A nil Core means our own.
type Core struct {
	Restore replica.RestoreFunc
	// Restrict turns off the options that the core does not offer.
	Restrict func(*raftsim.Config)
	// Tolerates reports whether the core must stay correct under that action.
	Tolerates func(raftsim.Action) bool
}

// Apply makes the members of a case run this core, and removes the actions that it does not
// tolerate.
func (k *Core) Apply(x *Case) {
	if k == nil {
		return
	}
	k.Restrict(&x.Config)
	x.Config.Core = k.Restore
	x.Config.Schedule = slices.DeleteFunc(slices.Clone(x.Config.Schedule), func(s raftsim.Scheduled) bool { return !k.Tolerates(s.Action) })
}

// allows reports whether an adversary may schedule the action.
func (k *Core) allows(a raftsim.Action) bool { return k == nil || k.Tolerates(a) }
