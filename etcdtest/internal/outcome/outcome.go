// Package outcome lists what a client of a correct etcd cluster can observe besides a prompt and current response.
//
// [Table] is derived from etcd's API guarantees, the errors of package rpctypes, and clientv3's handling of them. It
// leaves out errors that only depend on the request and the data, such as a missing lease, which the store itself
// returns. Explore takes its moves from the table, a test reaches each row under Run and under Explore, and
// docs/test/outcomes.md prints it.
package outcome

import (
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// Outcome is a row of [Table].
type Outcome struct {
	// Name is a noun such as "lost response", and Text says what happens, in Markdown.
	Name, Text string
	Class      Class
	// Needs has the traits that a target must all have. It is 0 if Explore never gives the outcome.
	Needs Traits
	// Kind is the kind of fault that turns the outcome on and off under Explore, and one that causes it under Run. It
	// is "" for an error that any lost message can lead to.
	Kind faults.Kind
	// Err is the error that gRPC returns, if any.
	Err error
}

// Hits reports whether Explore can give the outcome to a target with the given traits.
func (o *Outcome) Hits(t Traits, kinds faults.Set) bool {
	return o.Needs != 0 && t.Has(o.Needs) && kinds.Has(o.Kind)
}

// Class says how an outcome combines with others.
type Class int

const (
	// Fault happens by itself, and counts as a fault.
	Fault Class = iota
	// Delay happens by itself, and counts as the one delay that a schedule may have.
	Delay
	// Ambiguous is an error for a request that is lost or late, or whose response is lost.
	Ambiguous
	// Refusal is an error for a request that has had no effect.
	Refusal
	// Never is done by no random fault and no move.
	Never
)

// Traits is a set of the properties of a target: a message, or something that a client holds.
type Traits uint32

// Has reports whether t includes all of other.
func (t Traits) Has(other Traits) bool { return t&other == other }

// If returns t if the condition holds, and otherwise no traits.
func (t Traits) If(condition bool) Traits {
	if condition {
		return t
	}
	return 0
}

// The traits.
const (
	Message        Traits = 1 << iota // anything on its way between a client and the cluster
	Request                           // a message that expects one response
	Write                             // a request that can have an effect
	Proposal                          // a write that goes through the log
	Growing                           // a proposal that needs space
	Linearizable                      // a read that needs a quorum
	Local                             // a read or a new watcher that a member serves from its own state
	Streamed                          // a read whose response comes in a stream of messages
	Unrepeated                        // a request that clientv3 does not repeat after an error
	Deadline                          // a request whose client gives up within MaxOutage
	Patient                           // a request whose client waits for longer than RequestTimeout
	RequiresLeader                    // sent with clientv3.WithRequireLeader
	NeedsHistory                      // a read of an old revision, or a watcher that starts or can resume at one
	Watch                             // an open watch, or one of its messages
	Events                            // a response with events
	PrevKV                            // a response whose first event has the previous pair
	Behind                            // a response whose first event is older than the store
	Lease                             // a lease
	Session                           // a lease that is kept alive in the background
	Expiring                          // the leases that are not being renewed
	LeasedKey                         // a key with a lease
	Process                           // a process that can crash, or one of its messages
	Touch                             // an access to a resource outside etcd
)

const (
	// RequestTimeout is the time after which etcd fails a request by itself.
	RequestTimeout = 7 * time.Second
	// MaxOutage is the longest deadline that Explore lets a request miss. A longer one usually limits a whole test.
	MaxOutage = time.Minute
	// MaxTTL is the longest TTL that a fault outlasts.
	MaxTTL = 10 * time.Minute
)
