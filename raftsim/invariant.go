package raftsim

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// Invariant is a property of the whole run that a workload guarantees in addition to
// linearizability, for example that no job is taken twice.
type Invariant struct {
	// Name of the property, such as BankKeepsMoney.
	Name linearize.PropertyName
	// Observe is called for every request that takes effect, no matter which client sent it:
	// for a write when it is in the log, even if its client never learns that, and for other
	// requests when they are answered. If the invariant is broken, Observe returns the rest of
	// a sentence that begins with "operation 7 of ann": "gets job 3, which bob has". Otherwise
	// it returns "".
	Observe func(r kv.Request, response kv.Response) string
}

// CheckedWorkload is a workload with an invariant. World.Judge and Follower check it.
type CheckedWorkload interface {
	Workload
	// Invariant returns a new check that has not observed anything. Observe is nil if the
	// workload guarantees nothing in its current configuration.
	Invariant() Invariant
}
