package guarantee

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// The names of the guarantees. They are the same in verdicts, scenario files, fuzzer reports and the playground.
const (
	// AppliedLog guarantees that each applied Raft log entry has the same effect on the cluster's revision as it has
	// when replayed on a reference store.
	AppliedLog linearize.PropertyName = property.AppliedLog
	// SerializableReads guarantees that a serializable read shows the store at some revision, and that this revision
	// never decreases until the member restarts.
	SerializableReads linearize.PropertyName = property.SerializableReads
	// ExplicitRevisions guarantees that a read at an explicit revision shows exactly that revision, and is rejected
	// as compacted or future only if the revision really is.
	ExplicitRevisions linearize.PropertyName = property.ExplicitRevisions
	// WatchIsComplete guarantees that a watch receives every matching event exactly once and in order.
	WatchIsComplete linearize.PropertyName = property.WatchIsComplete
	// Durability guarantees that every acknowledged write, lease grant, revoke and compaction is in the final log.
	Durability linearize.PropertyName = property.Durability
	// Honesty guarantees that a refused request (one that failed with a definite error) has no effect.
	Honesty linearize.PropertyName = property.Honesty
)

// Record is the input of Check: everything that was recorded about a run. A guarantee is reported as NotChecked if
// the fields that it needs are missing.
type Record struct {
	// History holds the operations of all clients.
	History linearize.History
	// Applied holds all Raft log entries that were applied during the run, or is nil if they were not recorded.
	Applied []linearize.AppliedEntry
	// ServedBy holds, for each operation of History, the member and incarnation that responded; nil if unknown.
	ServedBy []Process
	// Watches are the event streams that clients had open.
	Watches []Watch
	// Poll, if not nil, is called periodically so that the caller can do other work.
	Poll func()
	// ClientName, if not nil, returns the name to use for a client in reasons.
	ClientName func(client int) string
}

// describe formats operation i of the history with its index, client, request and response.
func (r *Record) describe(i int) string {
	op := &r.History[i]
	return format.Operation(i, format.Client(op.Client, r.ClientName), op.Describe())
}

// Process identifies one incarnation of a member, from a start until the next restart.
type Process struct {
	// Member is the member's ID. Incarnation changes with every restart.
	Member, Incarnation uint64
}

// result accumulates the outcome of checking one guarantee.
type result linearize.Property

// violatef records a violation that involves operations (history indices) at revision, unless p already has one.
func (p *result) violatef(operations []int, revision kv.Revision, message string, args ...any) {
	if p.Result == linearize.Violated {
		return
	}
	p.Result = linearize.Violated
	p.Reason = fmt.Sprintf(message, args...)
	p.Operations = operations
	p.Revision = revision
}

// checker checks one guarantee of a recorded run.
type checker struct {
	*Record
	log *replayedLog
	result
	// lacksLog is set if the check needed the applied log, which was not recorded.
	lacksLog bool
}

// requireLog reports whether the applied log was recorded. If not, the guarantee will not be reported as holding.
func (c *checker) requireLog() bool {
	c.lacksLog = c.Applied == nil
	return !c.lacksLog
}

// checkLog reports what the replay of the applied log has found.
func (c *checker) checkLog() {
	if c.requireLog() {
		c.result = c.log.result
	}
}

// Check checks the recorded run r against etcd's guarantees other than linearizability, such as those on watches and
// durability. It returns one result per guarantee.
func Check(r *Record) []linearize.Property {
	log := newReplayedLog(r.Applied, r.Poll)
	run := func(name linearize.PropertyName, check func(*checker)) linearize.Property {
		c := checker{Record: r, log: log}
		check(&c)

		c.Name = name
		switch {
		case c.Result == linearize.Violated:
		case c.lacksLog:
			c.Reason = "it needs the applied log"
		case c.Checked > 0:
			c.Result = linearize.Holds
		default:
			c.Reason = "there was nothing to check"
		}
		return linearize.Property(c.result)
	}

	return []linearize.Property{
		run(AppliedLog, (*checker).checkLog),
		run(SerializableReads, (*checker).checkSerializableReads),
		run(ExplicitRevisions, (*checker).checkExplicitRevisions),
		run(WatchIsComplete, (*checker).checkWatches),
		run(Durability, (*checker).checkDurability),
		run(Honesty, (*checker).checkHonesty),
	}
}

// Names returns the names of all guarantees, in the order of Check's results.
func Names() (names []linearize.PropertyName) {
	for _, p := range Check(&Record{}) {
		names = append(names, p.Name)
	}
	return names
}
