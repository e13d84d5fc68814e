package bugs

import (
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
			Violates: "Linearizability",
			Summary:  "A client repeats a write because the response was lost, and the write takes effect twice.",
			apply: func(c *raftsim.Config) {
				c.Rules.Client.MayRetry = func(kv.Request, linearize.Outcome) bool { return true }
			},
		},
		{
			Name:     "deposed-revokes-lease",
			Rule:     "Replica.MayExpire",
			Violates: "LeaseIsKept",
			Summary: "A deposed leader lets leases expire by its own clock, although clients have renewed them at " +
				"the next leader.",
			apply: func(c *raftsim.Config) {
				c.Rules.Replica.MayExpire = func(bool, raft.Term, raft.Term) bool { return true }
			},
		},
		{
			Name:     "lock-without-fencing",
			Rule:     "Lock.Fenced",
			Violates: "Fencing",
			Summary: "The holder of a lock pauses until its lease expires. When it continues, it overwrites what " +
				"the next holder wrote.",
			Note: "No member is at fault: a lock alone can't prevent this. With a fencing token, the late write " +
				"is refused.",
			apply: unfence,
		},
		{
			Name:     "progress-overtakes",
			Rule:     "Watch.MayReportProgress",
			Violates: "WatchIsComplete",
			Summary:  "A progress notification arrives before events that it reports as sent.",
			apply: func(c *raftsim.Config) {
				c.Rules.Watch.MayReportProgress = func(_ bool, start, current kv.Revision) bool {
					return start <= current
				}
			},
		},
		{
			Name:     "watch-gap-on-compact",
			Rule:     "Watch.IsCompacted",
			Violates: "WatchIsComplete",
			Summary: "A watcher that lags behind a compaction continues with the remaining events, and does not " +
				"learn that it missed some.",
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
