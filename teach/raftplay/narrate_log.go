package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// maxNames is the number of entries that a sentence lists by name.
const maxNames = 3

// listEntries returns the names of the requests in entries, as in "tea and cola", or their range of indexes if there
// are more than maxNames. It returns "" if no entry has a request, as with no-ops.
func (r *Recorder) listEntries(entries []raft.Entry) string {
	names := r.nameEntries(entries)
	if len(names) > maxNames {
		return fmt.Sprintf("#%d to #%d", entries[0].Index, entries[len(entries)-1].Index)
	}
	return english.List(names)
}

// nameEntries returns the names of the requests in entries, without duplicates. It skips entries without a request,
// such as no-ops. It stops at maxNames+1 names, which is enough for the caller to see that there are too many.
func (r *Recorder) nameEntries(entries []raft.Entry) (names []string) {
	for i := 0; i < len(entries) && len(names) <= maxNames; i++ {
		if request, _ := decode(&entries[i]); request != nil && !slices.Contains(names, r.nameWrite(request)) {
			names = append(names, r.nameWrite(request))
		}
	}
	return names
}

// decode returns the request in e, and the index of the client's operation that has sent it. request is nil if e has
// none, as with a no-op, or only one of the simulator's own. op is -1 if no client has sent it, as with the expiry of a
// lease.
func decode(e *raft.Entry) (request kv.Request, op int) {
	in, err := replica.DecodeEntry(e.Data)
	isLivenessProbe := in.Request == kv.Request(kv.LeaseRevokeRequest{}) // see raftsim/liveness_probe.go
	if e.Kind != raft.Normal || err != nil || isLivenessProbe {
		return nil, -1
	}
	return in.Request, raftsim.OpOfTicket(in.Ticket)
}

// currentEntry returns the entry that a member has at index i after this step, or the zero entry if it has none.
func (r *Recorder) currentEntry(id raft.ID, i raft.Index) raft.Entry {
	e, _ := r.world.Inspector().Entry(id, i)
	return e
}

// entry returns the entry that a member has at index i according to r.logs. That is its log before this step, until
// describeLog updates it.
func (r *Recorder) entry(id raft.ID, i raft.Index) (raft.Entry, bool) {
	log := r.logs[id]
	switch {
	case len(log) == 0 || i > log[len(log)-1].Index:
		return raft.Entry{}, false
	case i < log[0].Index: // r.logs has only the end of the log
		return r.world.Inspector().Entry(id, i)
	}
	return log[i-log[0].Index], true
}

// entriesBetween returns the entries that a member had before this step, in the interval (from, to].
func (r *Recorder) entriesBetween(id raft.ID, from, to raft.Index) (entries []raft.Entry) {
	for i := from + 1; i <= to; i++ {
		if e, ok := r.entry(id, i); ok {
			entries = append(entries, e)
		}
	}
	return entries
}

// updateLog brings r.logs[m.ID] up to date, and returns what this step has removed from its end, and added there.
func (r *Recorder) updateLog(m *raft.State) (removed, added []raft.Entry) {
	const maxTracked = 256
	log := r.logs[m.ID]

	// Stop tracking the entries that were compacted, and the oldest of a long log.
	for len(log) > 0 && (log[0].Index < m.First || len(log) > maxTracked) {
		log = log[1:]
	}

	// Search backward for the last entry that the member still has. Afterward, log[:same] is unchanged, and next is the
	// index that follows it.
	same := len(log)
	next := max(1, m.First)
	for ; same > 0; same-- {
		next = log[same-1].Index
		if r.currentEntry(m.ID, next) == log[same-1] {
			next++
			break
		}
	}

	// Whatever the member has from there on is new.
	for {
		e, ok := r.world.Inspector().Entry(m.ID, next)
		if !ok {
			break
		}
		added = append(added, e)
		next++
	}

	removed = log[same:]
	if len(removed) > 0 {
		log = slices.Clip(log[:same]) // clones share the entries
	}
	r.logs[m.ID] = append(log, added...)
	return removed, added
}

// describeLog updates r.logs for member id, and says how this step has changed that log.
func (r *Recorder) describeLog(id raft.ID) {
	m := r.state(id)
	removed, added := r.updateLog(&m)
	if len(removed)+len(added) == 0 {
		return
	}
	r.lastProgress = r.world.Now()
	if m.Role == raft.Leader {
		r.describeProposals(&m, added)
	} else {
		r.describeFollowerLog(id, &m, removed, added)
	}
}

// describeFollowerLog says which entries member id, which is not a leader, has lost in a crash, has erased, or has
// stored. m is its state after this step.
func (r *Recorder) describeFollowerLog(id raft.ID, m *raft.State, removed, added []raft.Entry) {
	if r.IsBusy && len(removed) == 0 {
		return
	}

	r.withdraw(tag{mismatch, int(id)}) // the leader has repaired the log

	erased := r.listEntries(removed)
	stored := r.listEntries(added)
	if r.Shows(Indexes) { // a counterexample may consist of no-ops
		erased = formatEntries(removed)
		stored = formatEntries(added)
	}

	isRunning := r.isUp(id) && r.before[id].Up // false if it has crashed or started in this step
	isCatchingUp := len(added) > 0 && added[0].Index <= min(r.commitAtStart, m.Commit) && m.Leader != 0
	switch {
	case !isRunning && erased != "" && removed[0].Index > r.before[id].Durable:
		r.add("%s hadn’t saved %s yet.", raft.Name(id), erased)
	case !isRunning && erased != "":
		r.add("%s has lost %s.", raft.Name(id), erased)
	case !isRunning: // it has lost nothing that has a name
	case erased != "":
		if stored == erased { // different writes can have the same name, such as "the transaction"
			stored = english.Plural(len(added), "another entry", "other entries")
		}
		verb, object := "erase", " "+erased+" from the log"
		if stored != "" {
			verb, object = "replace", " "+erased+" with "+stored
		}
		s := r.addAbout(id, verb+"s"+object, verb+object)
		s.IsDecision = true
		s.tag = tag{catchUp, int(id)}
		r.describeErasure(removed)
	case stored != "" && !r.SummarizesReplication:
		r.addAbout(id, "stores "+stored, "store "+stored)
	case r.SummarizesReplication && isCatchingUp:
		from := " up with " + raft.Name(m.Leader)
		r.addAbout(id, "catches"+from, "catch"+from).tag = tag{catchUp, int(id)}
	}
}

// describeErasure says, with ExplainsSafety, whether it matters that a follower has erased the writes of narrated
// clients. It does if the client was told OK. It is safe if the write was never applied, and no property is violated.
// Each write is considered only once.
func (r *Recorder) describeErasure(removed []raft.Entry) {
	for i := range removed {
		request, index := decode(&removed[i])
		if index < 0 || !r.ExplainsSafety {
			continue
		}
		op := r.world.Record().Op(index)
		if !r.Follows(op.Name) || !r.said.isNews("erasure", index) {
			continue
		}

		if HasSucceeded(&op) {
			r.add("But %s already got an OK for %s.", DisplayName(op.Name), r.nameWrite(request)).Tone = ToneNo
		} else if !op.Effect.Applied && r.world.Violation() == nil {
			r.add("Discarding %s is safe because it was never applied, and %s never got an OK for it.",
				r.nameWrite(request), DisplayName(op.Name))
		}
	}
}

// describeProposals reports those of a leader's new entries that the reader follows: its no-op, the expiry of a lease,
// and the request of a narrated client. For such a request, it records the leader and the position in r.waiting.
func (r *Recorder) describeProposals(leader *raft.State, added []raft.Entry) {
	name := raft.Name(leader.ID)
	for _, e := range added {
		isOwnNoOp := e.Kind == raft.NoOp && leader.Reads == 0 // describeRead reports a no-op that a read has caused
		if isOwnNoOp && r.Shows(NoOps) && !r.SummarizesReplication {
			r.add("%s appends an empty entry.", name).IsDecision = true
		}
		if len(r.waiting) == 0 && len(r.leases) == 0 {
			continue // no sentence can follow, so save the time to decode the entry
		}

		request, op := decode(&e)
		if revoke, isRevoke := request.(kv.LeaseRevokeRequest); isRevoke && op < 0 { // no client has asked for it
			r.describeExpiry(leader.ID, revoke.ID)
		}
		if x := r.findWaiting(op); x != nil {
			x.leader = leader.ID
			x.entry = e.Position()
			if r.TracksRequests {
				r.add("%s appends %s as #%d.", name, r.nameWrite(request), e.Index).tag = x.tag()
			}
		}
	}
}

// describeLogCheck explains the consistency check (§5.3) of a follower that has received m. It says why the follower
// rejects m, or what it keeps although it accepts m. It says nothing if the follower does not take the sender for its
// leader.
func (r *Recorder) describeLogCheck(follower, leader raft.ID, m *raft.AppendEntries) {
	if m.Term < r.before[follower].Term || r.state(follower).Leader != leader {
		return
	}
	if m.Prev.Index > 0 && m.Prev.Index < r.before[follower].First { // a snapshot has replaced that entry
		return
	}

	prev, exists := r.entry(follower, m.Prev.Index)
	exists = exists || m.Prev.Index == 0 // every log has the position before its first entry
	if !exists || !r.rules.PrevMatches(prev.Term, m.Prev.Term) {
		r.describeRejection(follower, leader, m, exists)
		return
	}

	// The follower has accepted m. Only a wrong rule does so if the previous entries differ.
	if prev.Term != m.Prev.Term && r.said.isNews("differs", follower, m.Prev) {
		text := "%s doesn’t notice that its #%d differs from the leader’s."
		r.add(text, raft.Name(follower), m.Prev.Index).IsDecision = true
	}

	// A wrong rule may also keep an entry that conflicts with one in m. Report the first that is not reported yet.
	for _, e := range m.Entries {
		kept := r.currentEntry(follower, e.Index)
		hasOtherEntry := kept.Index != 0 && kept.Data != e.Data
		if !hasOtherEntry || !r.said.isNews("differs", follower, e.Position()) {
			continue
		}
		both := fmt.Sprintf(" %s as #%d instead of %s", FormatEntry(&kept), e.Index, FormatEntry(&e))
		r.addAbout(follower, "keeps"+both, "keep"+both).IsDecision = true
		return
	}
	if !r.SummarizesReplication {
		r.describeSurplus(follower, leader)
	}
}

// describeSurplus says why a follower keeps old entries beyond its leader's last: only a conflict erases them.
func (r *Recorder) describeSurplus(follower, leader raft.ID) {
	own := r.state(follower)
	theirs := r.state(leader)
	var surplus []raft.Entry
	for i := theirs.Last.Index + 1; i <= own.Last.Index; i++ {
		if e := r.currentEntry(follower, i); e.Term < theirs.Term {
			surplus = append(surplus, e)
		}
	}

	if names := r.listEntries(surplus); names != "" && r.said.isNews("surplus", follower, own.Last, own.Term) {
		rest := " " + names + " for now because " + raft.Name(leader) + " has no entry to put there"
		r.addAbout(follower, "keeps"+rest, "keep"+rest)
	}
}

// describeRejection says that a follower rejects m because of its log. hasPrev is set if it has an entry at
// m.Prev.Index, which is then from another term. Otherwise, its log is too short.
func (r *Recorder) describeRejection(follower, leader raft.ID, m *raft.AppendEntries, hasPrev bool) {
	name := raft.Name(leader)
	// A summary reports a conflict once per term. Of a follower that merely lags, describeLog says that it catches up.
	if r.SummarizesReplication && (!hasPrev || !r.said.isNews("rejects", follower, m.Term)) {
		return
	}

	isRejection := func(receiver raft.ID, sent raft.Message) bool {
		reply, ok := sent.(*raft.AppendEntriesReply)
		return ok && receiver == leader && !reply.Success
	}
	sayNo := func(singular, plural string) {
		r.announce(announcement{newDecision(follower, 0, attempt{}, singular, plural), isRejection})
	}

	// A heartbeat has no entries, but its refusal also makes the leader send those that the follower lacks.
	missing := slices.Concat(r.entriesBetween(leader, r.before[follower].Last.Index, m.Prev.Index), m.Entries)
	switch {
	case r.Shows(PreviousEntry) && hasPrev:
		reason := fmt.Sprintf(" #%d is from another term, so %s tries an earlier entry", m.Prev.Index, name)
		sayNo("refuses because its"+reason, "refuse because their"+reason)
	case r.Shows(PreviousEntry):
		reason := fmt.Sprintf(" no #%d, so %s tries an earlier entry", m.Prev.Index, name)
		sayNo("refuses because it has"+reason, "refuse because they have"+reason)
	case r.Shows(Commits) && r.listEntries(missing) != "" && r.said.isNews("differs from", follower, leader, m.Term):
		rest := " not have the same log as " + name + ", so " + name + " sends more entries"
		s := r.addAbout(follower, "does"+rest, "do"+rest)
		s.Beat++ // the figure shows the refusal in the next beat
		s.tag = tag{mismatch, int(follower)}
	}
}

// describeLoss says what a running follower misses because m was dropped: the entries that it lacks, and a commit.
// It reports each only once, although the leader repeats m.
func (r *Recorder) describeLoss(follower, leader raft.ID, m *raft.AppendEntries) {
	if !r.isUp(follower) || !r.Shows(Leaders) {
		return
	}

	lacking := lists.Without(m.Entries, func(e raft.Entry) bool {
		own, _ := r.entry(follower, e.Index)
		_, op := decode(&e)
		isOmitted := r.SummarizesReplication && r.findWaiting(op) == nil // no narrated client waits for it
		return own == e || isOmitted || !r.said.isNews("missed", follower, e.Position())
	})
	if missed := r.listEntries(lacking); missed != "" {
		// A partition drops m in the very step in which the leader appends its entries. narrateStep describes the log
		// last, but the sentence about the append has to come first.
		r.describeLog(leader)
		r.addAbout(follower, "doesn’t receive "+missed, "don’t receive "+missed).tag.kind = routine
	}
	if !r.SummarizesReplication && r.Shows(Commits) {
		r.describeMissedCommit(follower, leader, m.Commit)
	}
}

// describeMissedCommit says that a follower has entries up to commit, but does not learn that they are committed.
func (r *Recorder) describeMissedCommit(follower, leader raft.ID, commit raft.Index) {
	own, _ := r.entry(follower, commit)
	committed, _ := r.entry(leader, commit)
	known := r.before[follower].Commit
	isUnaware := commit > known && own == committed
	if !isUnaware || !r.said.isNews("unaware", follower, commit) {
		return
	}

	if missed := r.entriesBetween(leader, known, commit); r.listEntries(missed) != "" {
		news := r.formatCommitted(missed)
		r.addAbout(follower, "doesn’t hear that "+news, "don’t hear that "+news)
	}
}

// describeApplied handles an event in which a member applies an entry. For a leader, it reports the commit of a waiting
// request. For a follower, it reports an entry that differs from the leader's, which takes a wrong rule. If no member
// has applied that index before, it also reports the effect on the store.
func (r *Recorder) describeApplied(e *trace.Event) {
	r.lastProgress = e.Time
	if e.First {
		defer r.describeEffect(e) // the effect follows the sentence about the commit
	}
	if r.IsBusy && len(r.waiting) == 0 {
		return
	}

	m := r.state(e.Member)
	if r.Shows(Indexes) && e.Index == m.Commit {
		r.addAbout(e.Member, fmt.Sprint("commits up to #", e.Index), fmt.Sprint("commit up to #", e.Index))
	}
	if m.Role == raft.Leader {
		r.describeCommit(&m, e)
		return
	}

	own := r.currentEntry(e.Member, e.Index)
	theirs, ok := r.entry(m.Leader, e.Index)
	differsFromLeader := ok && theirs.Data != own.Data
	if value := r.listEntries([]raft.Entry{own}); differsFromLeader && value != "" {
		r.add("%s hears that #%d is committed and assumes it’s %s.", raft.Name(e.Member), e.Index, value)
	}
}

// describeCommittedEntries says which entries a member has committed in this step, which explains why the value that
// it shows changes.
func (r *Recorder) describeCommittedEntries(m *raft.State) {
	var entries []raft.Entry
	for i := r.before[m.ID].Commit + 1; i <= m.Commit; i++ {
		if own := r.currentEntry(m.ID, i); r.needsCommitSentence(m, &own) {
			entries = append(entries, own)
		}
	}

	// A client that retries a write leaves two entries with the same name. Committing the later one commits both.
	last := r.currentEntry(m.ID, m.Commit)
	isRetried := len(entries) == 1 && entries[0] != last && FormatEntry(&entries[0]) == FormatEntry(&last)

	switch names := r.listEntries(entries); {
	case names == "":
	case m.Role == raft.Leader && r.isRecovered(m.ID, entries[len(entries)-1].Index):
		r.add("%s commits its log again, which brings back %s.", raft.Name(m.ID), names)
	case m.Role == raft.Leader && isRetried:
		r.add("This also commits the earlier entry for %s.", names)
	case m.Role == raft.Leader && !r.rules.MayCommit(entries[0].Term, m.Term):
		r.add("%s commits an entry from its own term, which also commits %s.", raft.Name(m.ID), names)
	case m.Role == raft.Leader:
		copies := r.countCopies(m, m.Commit)
		voters := len(m.Members.Voters)
		r.add("%s commits %s once %d of %d have confirmed.", raft.Name(m.ID), names, copies, voters)
	default:
		news := r.formatCommitted(entries)
		if r.SummarizesReplication { // the latest commit implies the earlier ones
			r.withdraw(tag{heardCommit, int(m.ID)})
		}
		r.addAbout(m.ID, "hears that "+news, "hear that "+news).tag = tag{heardCommit, int(m.ID)}
	}
}

// needsCommitSentence reports whether no other sentence covers that member m has committed e. A summary mentions only
// what a new leader has inherited, and what a follower hears in a later turn than the commit.
func (r *Recorder) needsCommitSentence(m *raft.State, e *raft.Entry) bool {
	_, op := decode(e)
	if m.Role == raft.Leader {
		isInherited := e.Term < m.Term && op >= 0 && r.Follows(r.world.Record().Op(op).Name)
		wasKnown := e.Index <= r.CommitAtCrash(m.ID) && !r.isRecovered(m.ID, e.Index)
		return ((isInherited && !wasKnown) || !r.SummarizesReplication) && r.isCommitNews(m.ID, e.Index)
	}

	theirs := r.currentEntry(m.Leader, e.Index)
	hasCaughtUp := slices.ContainsFunc(r.sentences, func(s sentence) bool { return s.tag == tag{catchUp, int(m.ID)} })
	isLate := e.Index <= r.commitAtStart && r.winner == 0 && !hasCaughtUp
	return e.Data == theirs.Data && (isLate || !r.SummarizesReplication) // describeApplied reports a difference
}

// isRecovered reports, with ExplainsSafety, whether a leader had applied index i before it crashed, and no other member
// has it in its store now. That is so after all of them have crashed.
func (r *Recorder) isRecovered(leader raft.ID, i raft.Index) bool {
	hasApplied := func(id raft.ID) bool { return id != leader && r.before[id].Up && r.before[id].Commit >= i }
	return r.ExplainsSafety && i <= r.CommitAtCrash(leader) && !slices.ContainsFunc(r.world.MemberIDs(), hasApplied)
}

// isCommitNews reports whether no sentence has yet said that a leader commits index i, and assumes that one now will.
func (r *Recorder) isCommitNews(leader raft.ID, i raft.Index) bool {
	return r.said.isNews("commit", leader, r.state(leader).Term, i)
}

// formatCommitted returns "tea is committed" or "tea and cola are committed".
func (r *Recorder) formatCommitted(entries []raft.Entry) string {
	return r.listEntries(entries) + english.Plural(len(r.nameEntries(entries)), " is", " are") + " committed"
}

// raisesMatch reports whether reply tells a leader of entries that it did not know the follower to have.
func raisesMatch(leader *raft.State, follower raft.ID, reply *raft.AppendEntriesReply) bool {
	isBehind := func(f raft.FollowerState) bool { return f.ID == follower && f.Match < reply.Match }
	return reply.Success && reply.Term == leader.Term && slices.ContainsFunc(leader.Followers, isBehind)
}

// describeTransfer says that a leader sends its snapshot to a follower, once for each snapshot. If the follower needs
// an entry that the leader has compacted, it gives that reason.
func (r *Recorder) describeTransfer(follower, leader raft.ID, m *raft.InstallSnapshot) {
	before := r.before[follower]
	isStale := m.Term < before.Term
	hasData := m.Length != 0 // an empty chunk only asks how much has arrived
	if isStale || !hasData || !r.said.isNews("snapshot", follower, m.Snapshot.Last) {
		return
	}

	if needed := before.Last.Index + 1; needed < r.before[leader].First {
		r.add("%s needs #%d, which %s no longer has, so %[3]s sends its snapshot.",
			raft.Name(follower), needed, raft.Name(leader))
	} else {
		r.add("%s sends its snapshot to %s.", raft.Name(leader), raft.Name(follower))
	}
}

// describeSnapshot says that a member installs its leader's snapshot, or saves one of its own. It omits most of the
// latter, because they change nothing for the reader.
func (r *Recorder) describeSnapshot(e *trace.Event) {
	covered := fmt.Sprint(" snapshot of #1 to #", e.Index)
	if e.Kind == trace.SnapshotInstalled {
		r.addAbout(e.Member, "installs the"+covered, "install the"+covered).tag = tag{catchUp, int(e.Member)}
		r.outcome = raft.Name(e.Member) + " received a snapshot instead of the entries it missed."
		return
	}

	// A snapshot matters if a member may need it. The first one also changes how the logs are drawn.
	lags := func(f raft.FollowerState) bool { return f.Match < e.Index && !r.reaches(e.Member, f.ID) }
	isFirst := r.said.isNews("snapshot")
	if !r.IsBusy && (isFirst || slices.ContainsFunc(r.state(e.Member).Followers, lags)) {
		r.withdraw(tag{kind: savedSnapshot})
		s := r.add("%s saves a%s so it can discard its oldest entries.", raft.Name(e.Member), covered)
		s.tag.kind = savedSnapshot
	}
}
