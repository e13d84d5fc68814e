package verify

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// exchange is a request with the event at which it was sent or answered.
type exchange struct {
	event
	request message.Message
	sender  int
}

// ExplainNoProgress adds to f what the messages say about a cluster that has been stuck since the given time. That is
// many election timeouts ago, so what a member has not done since then, it will not do.
func (c *Checker) ExplainNoProgress(f *trace.Finding, since time.Duration) {
	newest := slices.MaxFunc(c.members, func(a, b *memberModel) int {
		return cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.campaignTerm, b.campaignTerm))
	})
	// A campaignTerm of 0 means no campaign, so it must not match term 0.
	if _, led := c.leaders[newest.term]; !led && newest.campaignTerm == max(newest.term, 1) && c.lastActivity < since {
		NoSecondElection.Explain(f, newest.campaign.step(
			"becomes a candidate in term %d, does not win, and starts no other election", newest.term))
		return
	}

	if c.explain(f, scope{terms: between(newest.term, newest.term)}) {
		return
	}
	for _, m := range c.members {
		if c.explainRefusedVote(f, m, since) || c.explainStuckFollower(f, m, since) {
			return
		}
	}
}

// explainRefusedVote reports whether m has refused a vote that it should have granted, while there was no leader. The
// logs don't change then, so m's own vote requests show where its log ends.
func (c *Checker) explainRefusedVote(f *trace.Finding, m *memberModel, since time.Duration) bool {
	if m.refusal.at < since || c.lastLeaderRequest > since {
		return false
	}
	VoteRefused.Explain(f, m.refusal.step("refuses member %d, whose %s, its vote in term %d; its own log is not newer",
		m.refusal.sender, m.refusal.request.FormatLastEntry(), m.refusal.request.Term))
	return true
}

// checkVoteRefused remembers that m has refused the RequestVote r, if Figure 2 gives it no reason to.
func (c *Checker) checkVoteRefused(m *memberModel, candidate int, r *message.Message) {
	_, voted := m.votes[r.Term]
	own := &m.campaign.request
	upToDate := cmp.Or(cmp.Compare(r.EntryTerm, own.EntryTerm), cmp.Compare(r.Index, own.Index)) >= 0
	// m's own vote request shows where its log ends only if no leader has sent AppendEntries since.
	if !voted && upToDate && r.Term >= m.term && m.campaign.at > c.lastLeaderRequest {
		m.refusal = exchange{c.now, *r, candidate}
	}
}

// explainStuckFollower reports whether m's leader has kept sending it what it rightly rejects.
func (c *Checker) explainStuckFollower(f *trace.Finding, m *memberModel, since time.Duration) bool {
	// first is the start of m's current series of rejections. Its time is 0 if m has accepted the last request.
	first, r := m.rejection, &m.rejection.request
	isStuck := 0 < first.at && first.at < since && since <= m.lastAppend.at
	if !isStuck || !c.logIsKnown(m) || m.log.hasEntry(position{r.Index, r.EntryTerm}) {
		return false
	}

	RejectionRepeated.Explain(f, first.step("rejects entries that follow entry %d", r.Index),
		m.lastAppend.step("still gets, and rejects, entries that follow entry %d", r.Index))
	return true
}
