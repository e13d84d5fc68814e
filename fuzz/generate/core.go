package generate

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/replica"
)

// Core describes another Raft implementation, such as etcd's, to fuzz in place of package raft. A nil *Core selects
// package raft.
type Core struct {
	Restore replica.RestoreFunc
	// Restrict, if set, turns off the options that this Raft implementation does not support.
	Restrict func(*raftsim.Config)
	// Tolerates, if set, reports whether an action is within the fault model of this Raft implementation.
	Tolerates func(action.Action) bool
}

// Apply makes the members of x run this Raft implementation, and removes the options and actions that the
// implementation does not support. It does nothing if k is nil.
func (k *Core) Apply(x *fuzz.Case) {
	if k == nil {
		return
	}
	if k.Restrict != nil {
		k.Restrict(&x.Config)
	}
	x.Config.Core = k.Restore
	x.Config.Schedule = lists.Filter(x.Config.Schedule, func(s action.Scheduled) bool {
		return k.allows(s.Action)
	})
	removeInvalidActions(&x.Config) // an action may name a member that is no longer added
}

// allows reports whether this Raft implementation is designed to tolerate act. A nil Core allows every action.
func (k *Core) allows(act action.Action) bool {
	return k == nil || k.Tolerates == nil || k.Tolerates(act)
}
