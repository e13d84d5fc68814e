package raft_test

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
)

// checker verifies the global properties of a cluster. It rebuilds its own copies of all logs and disks from the
// members' writes.
//
// Properties, those of the paper's Figure 3 first:
//
//	ElectionSafety        at most one leader per term
//	LeaderAppendOnly      a leader removes nothing from its log
//	LogMatching           an index and a term determine the entry and all earlier ones
//	LeaderCompleteness    what is committed in a term is in the logs of all later leaders
//	StateMachineSafety    all members apply the same entries, in order, without gaps,
//	                      or take over a state that has them
//	CommittedIsDurable    what is committed is on the disks of a majority, or was and its
//	                      loss is known; nobody removes it again
//	NeverCommitPrevTerms  a leader commits an entry of its own term, or none
//	MonotonicTerm         no incarnation starts in a lower term than earlier ones have sent
//	OneVotePerTerm        across all incarnations of a member, as seen in its messages
//	LeaderIsVoter         a new leader is a voter, or its removal is not committed; and it
//	                      has lost nothing
//	OneChangeAtATime      a leader changes the configuration when the one before is committed,
//	                      and an entry of its own term
//	ReplacedTogether      voters that are to be replaced have a vote until the new ones do
//	RemovedLeaderGoes     a removed leader steps down once its removal is committed
//	LinearizableRead      a read sees all that was committed anywhere before it began
//	RefusedNeverHappens   a refused proposal is never applied
//	AppliedOnce           a proposal is applied at most once, as it was made
//	MonotonicMatch        a leader's match for one incarnation of a follower never decreases
//	HeartbeatIsSkippable  a heartbeat, which the transport may skip, carries no pipelined entries
//	WakeInFuture          Output.Wake is later than the current time
type checker struct {
	// initial is the configuration of the empty log.
	initial     raft.Configuration
	leaders     map[raft.Term]raft.ID
	elected     map[raft.Term][]raft.Position
	seenEntries map[raft.Position]entryWithPrev
	votes       map[ballot]raft.ID
	committed   []commitment
	reads       map[raft.RequestID]int
	proposals   map[raft.RequestID]proposal
	// logs holds each member's written log, disks its synced log, and lost the loss recorded on its disk.
	logs, disks map[raft.ID][]raft.Position
	lost        map[raft.ID]raft.Position
	// applied is the applied index of each member.
	applied map[raft.ID]int
	// sentTerm is the highest term in each member's messages.
	sentTerm map[raft.ID]raft.Term
	// verdict is the first violation, empty if there is none; verdicts has the
	// first of each property.
	verdict  string
	verdicts map[string]string
}

// entryWithPrev is an entry and the term of the entry before it.
type entryWithPrev struct {
	entry raft.Entry
	prev  raft.Term
}

type ballot struct {
	voter raft.ID
	term  raft.Term
}

// commitment is a committed entry, the term in which it was committed, and the
// state after applying it.
type commitment struct {
	entry raft.Entry
	term  raft.Term
	state mix.Hash
}

type proposal struct {
	data             string
	refused, applied bool
	// replaced are the voters that a change replaces.
	replaced []raft.ID
}

func newChecker(first raft.Configuration) *checker {
	return &checker{
		initial: first, leaders: map[raft.Term]raft.ID{}, elected: map[raft.Term][]raft.Position{},
		seenEntries: map[raft.Position]entryWithPrev{}, votes: map[ballot]raft.ID{}, reads: map[raft.RequestID]int{},
		proposals: map[raft.RequestID]proposal{}, logs: map[raft.ID][]raft.Position{},
		disks: map[raft.ID][]raft.Position{}, lost: map[raft.ID]raft.Position{},
		applied: map[raft.ID]int{}, sentTerm: map[raft.ID]raft.Term{}, verdicts: map[string]string{},
	}
}

func (ch *checker) violated(property, format string, args ...any) {
	if ch.verdicts[property] == "" {
		ch.verdicts[property] = property + ": " + fmt.Sprintf(format, args...)
	}
	if ch.verdict == "" {
		ch.verdict = ch.verdicts[property]
	}
}

// stateAt is the state after applying entry i, as a file holds it.
func (ch *checker) stateAt(i raft.Index) string {
	return fmt.Sprintf("%d:%016x", i, ch.committed[i-1].state.Sum())
}

// configuration is the newest one that is committed.
func (ch *checker) configuration() raft.Configuration {
	for _, v := range slices.Backward(ch.committed) {
		if e := v.entry; e.Kind == raft.ConfigChange {
			c, _ := raft.DecodeConfiguration(e.Data)
			return c
		}
	}
	return ch.initial
}

// recordRequest records a client's request before the member processes it.
func (ch *checker) recordRequest(in raft.Input) {
	switch in := in.(type) {
	case raft.Read:
		ch.reads[in.Request] = len(ch.committed)
	case raft.Propose:
		ch.proposals[in.Request] = proposal{data: in.Data}
	case raft.ProposeBatch:
		for _, p := range in.Proposals {
			ch.proposals[p.Request] = proposal{data: p.Data}
		}
	case raft.Change:
		ch.proposals[in.Request] = proposal{replaced: in.Target.Removing}
	}
}

// checkStep checks a step.
func (ch *checker) checkStep(m *member, before raft.State, out *raft.Output) {
	if out.Violation != nil {
		ch.violated(out.Violation.Name, "S%d: %s", m.id, out.Violation.Detail)
	}
	for _, w := range out.Writes {
		ch.checkWrite(m, before, w.Record)
	}
	for _, s := range out.Sends {
		ch.checkHeartbeat(m, s)
	}

	after := m.node.State()
	if after.Role == raft.Leader {
		ch.checkLeader(m, after)
		ch.checkLeaderProgress(m, before, after)
	}
	if out.Installed != nil {
		ch.checkInstalled(m, *out.Installed)
	}

	for _, e := range out.Committed {
		ch.checkApplied(m, e)
	}
	ch.checkResponses(m, out)
	if out.Wake <= m.clock {
		ch.violated("WakeInFuture", "S%d wants to be woken at %d, at %d", m.id, out.Wake, m.clock)
	}
}

// checkLeader checks a leader. A new one must have all entries that were committed in earlier terms.
func (ch *checker) checkLeader(m *member, s raft.State) {
	if id, ok := ch.leaders[s.Term]; ok {
		if id != m.id {
			ch.violated("ElectionSafety", "S%d and S%d lead term %d", id, m.id, s.Term)
		}
		if !s.Members.IsVoter(m.id) && m.node.Commit() >= ch.newestChange(m.id).Index {
			ch.violated("RemovedLeaderGoes", "S%d leads term %d and is no voter", m.id, s.Term)
		}
		return
	}

	ch.leaders[s.Term] = m.id
	ch.elected[s.Term] = slices.Clone(ch.logs[m.id])
	for _, c := range ch.committed {
		ch.checkLeaderCompleteness(c, s.Term)
	}
	ch.checkElection(m, s)
}

// checkElection checks the election itself.
func (ch *checker) checkElection(m *member, s raft.State) {
	removed := !s.Members.IsVoter(m.id) && m.node.Commit() >= ch.newestChange(m.id).Index
	if removed || s.Lost != (raft.Position{}) {
		ch.violated("LeaderIsVoter", "S%d leads term %d, with %v, lost up to %v", m.id, s.Term, s.Members, s.Lost)
	}
	as := func(voter raft.ID) bool { return voter == m.id || ch.votes[ballot{voter, s.Term}] == m.id }
	if !isJointMajority(s.Members, as) {
		ch.violated("ElectionSafety", "S%d leads term %d without the votes of %v", m.id, s.Term, s.Members)
	}
}

// checkLeaderProgress compares a leader's commit index and match indices with the previous step.
func (ch *checker) checkLeaderProgress(m *member, before, after raft.State) {
	if before.Term != after.Term || before.Role != raft.Leader {
		return
	}
	if after.Commit > before.Commit {
		if t := ch.logs[m.id][after.Commit-1].Term; t != after.Term {
			ch.violated("NeverCommitPrevTerms", "S%d commits %d of term %d in term %d", m.id, after.Commit, t, after.Term)
		}
	}

	for _, was := range before.Followers {
		for _, f := range after.Followers {
			if f.ID == was.ID && f.Incarnation == was.Incarnation && f.Match < was.Match {
				ch.violated("MonotonicMatch", "S%d takes back %d of S%d for %d", m.id, was.Match, f.ID, f.Match)
			}
		}
	}
}

// checkLeaderCompleteness checks that the leader elected in a term has a committed entry.
func (ch *checker) checkLeaderCompleteness(c commitment, term raft.Term) {
	if term > c.term && !logContains(ch.elected[term], c.entry.Position()) {
		ch.violated("LeaderCompleteness", "S%d leads term %d without %v, committed in term %d",
			ch.leaders[term], term, c.entry.Position(), c.term)
	}
}

// checkApplied checks an entry that a member applies.
func (ch *checker) checkApplied(m *member, e raft.Entry) {
	ch.applied[m.id]++
	if int(e.Index) != ch.applied[m.id] {
		ch.violated("StateMachineSafety", "S%d applies %v as number %d", m.id, e.Position(), ch.applied[m.id])
		return
	}
	if int(e.Index) <= len(ch.committed) {
		if first := ch.committed[e.Index-1].entry; first != e {
			ch.violated("StateMachineSafety", "S%d applies %v, another member %v", m.id, e.Position(), first.Position())
		}
		return
	}

	c := commitment{entry: e, term: m.node.Term()}
	if e.Index > 1 {
		c.state = ch.committed[e.Index-2].state
	}
	c.state = mix.Hash(e.Hash(c.state.Sum()))
	ch.firstCommit(m, c)
}

// checkInstalled checks a snapshot that a member installs.
func (ch *checker) checkInstalled(m *member, s raft.Snapshot) {
	if int(s.Last.Index) > len(ch.committed) || m.partial.data != ch.stateAt(s.Last.Index) {
		ch.violated("StateMachineSafety", "S%d takes over a state up to %v that is none", m.id, s.Last)
	}
	ch.applied[m.id] = int(s.Last.Index)
}

func (ch *checker) firstCommit(m *member, c commitment) {
	ch.committed = append(ch.committed, c)
	ch.checkDurable(m, c)
	for term := range ch.elected {
		ch.checkLeaderCompleteness(c, term)
	}

	id := c.entry.Request
	p, ok := ch.proposals[id]
	hasOtherData := ok && p.data != c.entry.Data
	switch {
	case p.refused:
		ch.violated("RefusedNeverHappens", "%v of %v is committed", c.entry.Position(), id)
	case c.entry.Kind != raft.Normal:
		// A joint change has two entries, and a no-op has no request.
	case p.applied || hasOtherData:
		ch.violated("AppliedOnce", "%v of %v is committed again, or changed", c.entry.Position(), id)
	}
	if ok {
		p.applied = true
		ch.proposals[id] = p
		ch.checkReplacement(c.entry, p.replaced)
	}
}

// checkReplacement checks the first step of a change that replaces voters.
func (ch *checker) checkReplacement(e raft.Entry, replaced []raft.ID) {
	for _, id := range replaced {
		if c := ch.configuration(); !c.IsVoter(id) {
			ch.violated("ReplacedTogether", "%v takes the vote of S%d before there is a new voter: %v", e.Position(), id, c)
		}
	}
}

// checkResponses checks the completed reads and the refusals of a step.
func (ch *checker) checkResponses(m *member, out *raft.Output) {
	for _, r := range out.Reads {
		floor, ok := ch.reads[r.Request]
		if !ok {
			ch.violated("LinearizableRead", "S%d completes %v twice", m.id, r.Request)
		}
		if int(r.Index) < floor {
			ch.violated("LinearizableRead", "S%d may read at %d, though %d was committed before", m.id, r.Index, floor)
		}
		delete(ch.reads, r.Request)
	}

	for _, r := range out.Refused {
		if r.Leader == m.id && r.Reason == raft.NotLeader {
			ch.violated("RefusedNeverHappens", "S%d refuses %v and names itself", m.id, r.Request)
		}
		delete(ch.reads, r.Request)
		if p, ok := ch.proposals[r.Request]; ok {
			p.refused = true
			ch.proposals[r.Request] = p
		}
	}
}

// checkSent records the term and vote of a message when it is sent.
func (ch *checker) checkSent(from raft.ID, s raft.Send) {
	switch m := s.Message.(type) {
	case *raft.RequestPreVote, *raft.RequestPreVoteReply:
		return // its sender has not entered that term
	default:
		ch.sentTerm[from] = max(ch.sentTerm[from], m.MessageTerm())
	}

	switch m := s.Message.(type) {
	case *raft.RequestVote:
		ch.checkVote(from, m.Term, from)
	case *raft.RequestVoteReply:
		if m.Granted {
			ch.checkVote(from, m.Term, s.To)
		}
	}
}

// checkHeartbeat checks that the only heartbeats with entries are probes, which the leader repeats.
func (ch *checker) checkHeartbeat(m *member, s raft.Send) {
	x, isAppend := s.Message.(*raft.AppendEntries)
	if !s.IsHeartbeat || !isAppend || len(x.Entries) == 0 {
		return
	}
	for _, f := range m.node.State().Followers {
		if f.ID == s.To && f.State != "probe" {
			ch.violated("HeartbeatIsSkippable", "S%d pipelines %s to S%d in a heartbeat", m.id, describeEntries(x.Entries), s.To)
		}
	}
}

func (ch *checker) checkVote(voter raft.ID, term raft.Term, candidate raft.ID) {
	b := ballot{voter, term}
	if before, ok := ch.votes[b]; ok && before != candidate {
		ch.violated("OneVotePerTerm", "S%d votes for S%d and S%d in term %d", voter, before, candidate, term)
	}
	ch.votes[b] = candidate
}
