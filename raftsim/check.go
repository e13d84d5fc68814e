package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// checks contains the data for checking the properties of Figure 3 after every event. Logs are
// compared by digests. The digest of an entry covers the whole log up to that entry.
type checks struct {
	// leaders of all terms that had one, ordered by term.
	leaders []termLeader
	// chains contains the digests of each member's log.
	chains []chain
	// seen contains, for each index, the digests of all entries that any log had there, one for
	// each term.
	seen cow.List[[]termDigest]
	// agreed contains, for each index, the digest of the committed entry. term is the term in
	// which the last one was committed.
	agreed cow.List[uint64]
	term   raft.Term
	// applied contains, for each index, the digest of the applied entry and its response. It is 0 if only
	// members of a former cluster have applied the entry.
	applied cow.List[uint64]
	// saved contains the checksums of snapshots, ordered by index.
	saved []savedState
	// corrupted means that a fault has changed the store of a member. Answers and states may differ
	// since then, without a violation of Raft.
	corrupted bool
	// members is the newest committed configuration, and settled the newest one that no change
	// was going to leave.
	members, settled raft.Configuration
}

type termLeader struct {
	term   raft.Term
	leader raft.ID
}

type termDigest struct {
	term   raft.Term
	digest uint64
}

type savedState struct {
	index    raft.Index
	checksum uint64
}

// chain contains the digests of a log.
type chain struct {
	// base is the index before the first digest. All entries up to base are committed.
	base    raft.Index
	digests cow.Vector[uint64]
}

func (c *chain) last() raft.Index { return c.base + raft.Index(c.digests.Len()) }

func newChecks(members int) checks {
	var c checks
	for i := range members {
		c.members.Voters = append(c.members.Voters, raft.ID(i+1))
	}
	c.settled = c.members
	return c
}

func (c *checks) clone() checks {
	d := *c
	d.leaders = slices.Clone(c.leaders)
	d.chains = slices.Clone(c.chains)
	for i := range d.chains {
		d.chains[i].digests = c.chains[i].digests.Clone()
	}
	d.seen, d.applied, d.agreed = c.seen.Clone(), c.applied.Clone(), c.agreed.Clone()
	d.saved = slices.Clone(c.saved)
	return d
}

// committed returns the highest index that any member knows to be committed.
func (c *checks) committed() raft.Index { return raft.Index(c.agreed.Len()) }

// agreedAt returns the digest of the committed log up to i, or 0 if i is not committed.
func (c *checks) agreedAt(i raft.Index) uint64 {
	if i == 0 || int(i) > c.agreed.Len() {
		return 0
	}
	return c.agreed.At(int(i - 1))
}

// at returns the digest of a log up to i, or 0 if the log is shorter.
func (c *checks) at(x *chain, i raft.Index) uint64 {
	switch {
	case i <= x.base:
		return c.agreedAt(i)
	case i > x.last():
		return 0
	}
	return x.digests.At(int(i - x.base - 1))
}

// violate records a violation of a property, which ends the run.
func (w *World) violate(property string, members []raft.ID, format string, args ...any) {
	if w.violation != nil {
		return
	}
	w.violation = &trace.Violation{Property: property, Members: members, Detail: fmt.Sprintf(format, args...), Time: w.now, Step: w.steps, Excuse: w.excuse}
	e := trace.Event{Kind: trace.PropertyViolated, Err: w.violation}
	if len(members) > 0 {
		e.Member = members[0]
	}
	w.emit(e)
}

// checkTerm: MonotonicTerm, a member's term never falls below a term in which it has sent a
// binding message.
func (w *World) checkTerm(h *host, term raft.Term) {
	if term < h.promised.term {
		w.violate("MonotonicTerm", []raft.ID{h.id}, "%s is in term %d and has spoken in term %d", raft.Name(h.id), term, h.promised.term)
	}
}

// checkLeader: ElectionSafety, at most one leader in a term.
func (w *World) checkLeader(h *host) {
	c := &w.checks
	i, found := slices.BinarySearchFunc(c.leaders, h.term, func(l termLeader, t raft.Term) int {
		return cmp.Compare(l.term, t)
	})
	if !found {
		c.leaders = slices.Insert(c.leaders, i, termLeader{h.term, h.id})
	} else if other := c.leaders[i].leader; other != h.id {
		w.violate("ElectionSafety", []raft.ID{h.id, other}, "%s and %s both lead term %d", raft.Name(other), raft.Name(h.id), h.term)
	}
	w.checkComplete(h)
}

// checkComplete: LeaderCompleteness, a leader's log contains all entries that were committed in
// earlier terms.
func (w *World) checkComplete(h *host) {
	c := &w.checks
	last := c.committed()
	if h.term > c.term && last > 0 && w.digest(h.id, last) != c.agreedAt(last) {
		w.violate("LeaderCompleteness", []raft.ID{h.id},
			"%s leads term %d, but its log lacks an entry that was committed, at or before index %d", raft.Name(h.id), h.term, last)
	}
}

// digest returns the digest of a member's log up to i, or 0 if the log is shorter.
func (w *World) digest(id raft.ID, i raft.Index) uint64 {
	return w.checks.at(&w.checks.chains[id-1], i)
}

// checkLog: LogMatching, two logs that have an entry with the same index and term are equal up
// to it; and LeaderAppendOnly. The log has changed from index from on; 0 means that it is
// unchanged.
func (w *World) checkLog(h *host, from raft.Index) {
	if w.leftBehind(h) {
		return
	}
	x := &w.checks.chains[h.id-1]
	n := h.replica.Node()
	if from > 0 {
		if from <= x.last() && h.role == raft.Leader && n.Role() == raft.Leader {
			w.violate("LeaderAppendOnly", []raft.ID{h.id}, "%s leads term %d and replaces index %d of its own log", raft.Name(h.id), h.term, from)
		}
		x.digests.Truncate(int(max(from-1, x.base) - x.base))
		w.extend(h.id, x, n)
	}
	w.checks.shorten(x, n.First()-1)
	if h.lostIndex > 0 && n.State().Lost == (raft.Position{}) {
		h.lost, h.lostIndex = chain{}, 0
	}
	h.promised.index = min(n.Durable(), x.last())
	h.promised.digest = w.checks.at(x, h.promised.index)
}

// shorten drops the digests before the first entry of a compacted log, provided that they match
// the committed log.
func (c *checks) shorten(x *chain, base raft.Index) {
	if base > x.base && base <= x.last() && c.at(x, base) == c.agreedAt(base) {
		x.digests.Discard(int(base - x.base))
		x.base = base
	}
}

// extend adds the digests of a log's new entries to its chain.
func (w *World) extend(id raft.ID, x *chain, n replica.Core) {
	for i := x.last() + 1; i <= n.Last().Index; i++ {
		e, _ := n.Entry(i)
		digest := mix.Hash(w.checks.at(x, i-1))
		e.Hash(&digest)
		x.digests.Append(digest.Sum())
		if !w.checks.note(i, e.Term, digest.Sum()) {
			w.violate("LogMatching", []raft.ID{id},
				"the log of %s has index %d of term %d like another member's, but differs from it at or before there", raft.Name(id), i, e.Term)
		}
	}
}

// checkHealthyDisk: SyncedIsKept, a member whose disk never had a fault starts again with everything that was synced. Only
// the world knows which disks had faults, so the member's own recovery is not believed when it reports a loss.
func (w *World) checkHealthyDisk(h *host, opening *replica.OpenReport, err error) {
	if h.storage.harmed || err == nil && opening.Loss == nil && opening.SnapshotErr == nil {
		return
	}
	finds := "it finds that records of its log are missing"
	switch {
	case err != nil:
		finds = fmt.Sprintf("it can't start: %v", err)
	case opening.SnapshotErr != nil:
		finds = fmt.Sprintf("it can't read its snapshot: %v", opening.SnapshotErr)
	}
	w.violate("SyncedIsKept", []raft.ID{h.id}, "the disk of %s never had a fault, and yet %s", raft.Name(h.id), finds)
}

// checkRestart compares a log that was read from disk with all others.
func (w *World) checkRestart(h *host) {
	n := h.replica.Node()
	w.checks.chains[h.id-1] = chain{base: n.First() - 1}
	w.checkLog(h, n.First())
}

// digestOf returns the digest of the log of a starting member up to i, or 0 if the log is
// shorter.
func (w *World) digestOf(n replica.Core, i raft.Index) uint64 {
	first := n.First()
	if i < first {
		return w.checks.agreedAt(i)
	}
	sum := w.checks.agreedAt(first - 1)
	for k := first; k <= i; k++ {
		e, ok := n.Entry(k)
		if !ok {
			return 0
		}
		digest := mix.Hash(sum)
		e.Hash(&digest)
		sum = digest.Sum()
	}
	return sum
}

// note records the digest of an entry. It reports whether all entries with this index and term
// have the same digest.
func (c *checks) note(i raft.Index, term raft.Term, digest uint64) bool {
	for int(i) > c.seen.Len() {
		c.seen.Append(nil)
	}
	list := c.seen.At(int(i - 1))
	for _, d := range list {
		if d.term == term {
			return d.digest == digest
		}
	}
	c.seen.Set(int(i-1), append(list[:len(list):len(list)], termDigest{term, digest}))
	return true
}

// checkCommit: CommittedIsDurable, an entry is on the disks of a majority when it becomes known
// to be committed; and CommittedLogAppendOnly.
func (w *World) checkCommit(h *host) {
	c := &w.checks
	n := h.replica.Node()
	commit, before := n.Commit(), c.committed()
	if commit <= before || w.leftBehind(h) {
		return
	}
	if w.digest(h.id, before) != c.agreedAt(before) {
		w.violate("CommittedLogAppendOnly", []raft.ID{h.id},
			"%s takes index %d for committed, but its log differs from what was committed up to %d", raft.Name(h.id), commit, before)
	}
	for i := before + 1; i <= commit; i++ {
		c.agreed.Append(w.digest(h.id, i))
	}
	c.term = h.term
	var holders []raft.ID
	for i := range w.hosts {
		x := &w.hosts[i]
		if w.hasDurable(x, commit) {
			holders = append(holders, x.id)
		}
		if x.replica != nil && x.role == raft.Leader && !w.leftBehind(x) {
			w.checkComplete(x)
		}
	}
	if members := n.CommittedBy(); !isQuorum(holders, members) {
		w.violate("CommittedIsDurable", []raft.ID{h.id},
			"%s takes index %d for committed, but only %d of the %d voters have it on disk",
			raft.Name(h.id), commit, len(holders), len(members.Voters))
	}
}

// hasDurable reports whether a member has the committed log up to i on disk, or knows that it
// has lost it.
func (w *World) hasDurable(h *host, i raft.Index) bool {
	c := &w.checks
	return h.promised.index >= i && w.digest(h.id, i) == c.agreedAt(i) ||
		h.lostIndex >= i && c.at(&h.lost, i) == c.agreedAt(i)
}

// checkApplied: StateMachineSafety, no two members apply different entries at the same index,
// or get different responses. It also records the effect on the client's operation and on the
// configuration.
func (w *World) checkApplied(h *host, a *replica.AppliedEntry) {
	c := &w.checks
	var d mix.Hash
	d.Word(w.digest(h.id, a.Position.Index))
	d.Word(uint64(a.Revision))
	trace.HashResponse(&d, a.Response)
	if a.Err != nil {
		d.String(a.Err.Error())
	}
	i := int(a.Position.Index - 1)
	if i < c.applied.Len() {
		if before := c.applied.At(i); before == 0 { // see foundCluster
			c.applied.Set(i, d.Sum())
		} else if before != d.Sum() && !c.corrupted {
			w.violate("StateMachineSafety", []raft.ID{h.id}, "%s", cmp.Or(w.otherAnswer(h, a), fmt.Sprintf(
				"%s applied something else at index %d than another member before it, or got another answer", raft.Name(h.id), a.Position.Index)))
		}
		return
	}
	c.applied.Append(d.Sum())
	w.record.Apply(a, opOfTicket(a.Ticket), w.now, w.steps)
	if a.Members != nil {
		w.noteRemoved(c.members, a)
		c.members = *a.Members
		w.emit(trace.Event{Kind: trace.MembersChanged, Member: h.id, Term: a.Position.Term, Index: a.Position.Index, Members: a.Members})
		w.checkTolerance(h)
	}
	if r, ok := a.Request.(kv.AlarmRequest); ok && r.Action == kv.RaiseAlarm && a.Err == nil {
		w.emit(trace.Event{Kind: trace.AlarmRaised, Member: raft.ID(r.Member), Term: a.Position.Term, Index: a.Position.Index, Request: r})
	}
}

// checkTolerance: ToleranceIsKept, during a membership change the cluster survives as many
// failures as before it or as many as after it, whichever is less.
func (w *World) checkTolerance(h *host) {
	c := &w.checks
	now, before, after := tolerance(&c.members), tolerance(&c.settled), survives(len(votersAfter(&c.members)))
	if now < min(before, after) {
		w.violate("ToleranceIsKept", []raft.ID{h.id},
			"the voters are now %s: the cluster survives %d failures during the change, but %d before and %d after it",
			raft.Names(c.members.Voters), now, before, after)
	}
	if !w.isChanging() {
		c.settled = c.members
	}
}

// tolerance returns how many voters may fail, no matter which.
func tolerance(c *raft.Configuration) int {
	if c.Joint() {
		return min(survives(len(c.Voters)), survives(len(c.Outgoing)))
	}
	return survives(len(c.Voters))
}

// survives returns how many of some voters may fail while the others are a majority.
func survives(voters int) int { return (voters - 1) / 2 }

// votersAfter returns the voters at the end of the change in progress.
func votersAfter(c *raft.Configuration) []raft.ID {
	return slices.DeleteFunc(slices.Concat(c.Voters, c.Promoting), func(id raft.ID) bool { return slices.Contains(c.Removing, id) })
}

// checkSaved: StateMachineSafety, the states of all members after the same index are equal,
// byte by byte.
func (w *World) checkSaved(h *host, s *raft.Snapshot) {
	c, index := &w.checks, s.Last.Index
	if w.leftBehind(h) {
		return
	}
	i, found := slices.BinarySearchFunc(c.saved, index, func(s savedState, i raft.Index) int { return cmp.Compare(s.index, i) })
	switch {
	case !found:
		c.saved = slices.Insert(c.saved, i, savedState{index, s.Checksum})
	case c.saved[i].checksum != s.Checksum && !c.corrupted:
		w.violate("StateMachineSafety", []raft.ID{h.id}, "the state of %s after index %d is not that of another member%s",
			raft.Name(h.id), index, w.otherState(h, s))
	}
}

// installed records that a snapshot from another member has replaced the start of the log.
func (w *World) installed(h *host, s *raft.Snapshot) {
	w.emit(trace.Event{Kind: trace.SnapshotInstalled, Member: h.id, Term: s.Last.Term, Index: s.Last.Index, N: s.Size})
	w.responses.excusePending()
	if w.leftBehind(h) {
		return
	}
	if s.Last.Index > w.checks.committed() {
		w.violate("StateMachineSafety", []raft.ID{h.id}, "%s installs a snapshot up to index %d, which is not committed", raft.Name(h.id), s.Last.Index)
	}
	w.checks.chains[h.id-1] = chain{base: s.Last.Index}
}
