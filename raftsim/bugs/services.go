package bugs

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// serviceBugs returns bugs in retries, leases, locks and watches.
func serviceBugs() []Bug {
	return []Bug{
		{
			Name:     "retry-without-session",
			Rule:     "Client.MayRetry",
			Violates: property.Linearizability,
			Summary:  "A client retries a write because the response was lost, and the write takes effect twice.",
			apply: func(c *raftsim.Config) {
				c.Rules.Client.MayRetry = func(kv.Request, linearize.Outcome) bool { return true }
			},
		},
		{
			Name:     "deposed-revokes-lease",
			Rule:     "Replica.MayExpire",
			Violates: property.LeaseIsKept,
			Summary: "A deposed leader expires leases using its own timers, even though clients have renewed them " +
				"with the new leader.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.MayExpire = func(bool, raft.Term, raft.Term) bool { return true }
			},
		},
		{
			Name:     "lock-without-fencing",
			Rule:     "Lock.Fenced",
			Violates: property.Fencing,
			Summary: "A lock holder pauses until its lease expires. When it resumes, it overwrites the next " +
				"holder's write.",
			Note: "No member is at fault, since a lock alone can't prevent this. With a fencing token, the " +
				"late write is refused.",
			apply: unfence,
		},
		{
			Name:     "progress-overtakes",
			Rule:     "Watch.MayReportProgress",
			Violates: property.WatchIsComplete,
			Summary:  "A progress notification arrives before the events it reports as sent.",
			apply: func(c *raftsim.Config) {
				c.Rules.Watch.MayReportProgress = func(_ bool, start, current kv.Revision) bool {
					return start <= current
				}
			},
		},
		{
			Name:     "watch-gap-on-compact",
			Rule:     "Watch.IsCompacted",
			Violates: property.WatchIsComplete,
			Summary: "A watcher that falls behind a compaction continues with the remaining events and never " +
				"learns that it missed some.",
			apply: func(c *raftsim.Config) {
				c.Rules.Watch.IsCompacted = func(kv.Revision, kv.Revision) bool { return false }
			},
		},
	}
}

// unfence makes the clients of c that hold a distributed lock write without checking their fencing token.
func unfence(c *raftsim.Config) {
	for i := range c.Clients {
		if lock, ok := c.Clients[i].Workload.(*workload.Lock); ok && lock.Fenced {
			c.Clients[i].Workload = &unfencedLock{*lock}
		}
	}
}

// unfencedLock is a lock workload that declares the Fencing invariant, but writes without comparing its token.
type unfencedLock struct{ workload.Lock }

// Next returns the wrapped Lock's next request, but turns a fenced write to l.Resource into an unconditional put.
func (l *unfencedLock) Next(t *raftsim.Turn) (kv.Request, bool) {
	r, more := l.Lock.Next(t)
	if txn, ok := r.(kv.TxnRequest); ok {
		if put, ok := txn.Success[0].(kv.PutRequest); ok && put.Key == l.Resource {
			return put, more
		}
	}
	return r, more
}

// Clone implements raftsim.Workload.
func (l *unfencedLock) Clone() raftsim.Workload {
	clone := *l
	return &clone
}
