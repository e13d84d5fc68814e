package raftplay

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// A member saves its term and its vote before it sends a message that depends on them (Figure 2). The narrator can
// explain such a message only in the step that decides on it, but the message leaves one fsync later, or never if the
// member crashes first. A live page can stop in between, so there the sentence waits for its message.

// announcement is a sentence which says that its subject sends a message.
type announcement struct {
	sentence
	// matches reports whether m, which the subject sends to a receiver, is that message.
	matches func(receiver raft.ID, m raft.Message) bool
}

// newDecision returns a sentence about a decision of member id, which the figure shows in the next beat, when the reply
// arrives.
func newDecision(id raft.ID, singular, plural string) sentence {
	return sentence{Note: Note{Text: singular, Beat: 1, IsDecision: true}, subject: id, plural: plural}
}

// isSentIn reports whether e is the departure of the announced message.
func (a *announcement) isSentIn(e *trace.Event) bool {
	return e.Kind == trace.MessageSent && e.Member == a.subject && a.matches(e.Peer, e.Message)
}

// announce adds the sentence of a. On a live page, if this step has not sent the message, it keeps a in r.unsent until
// a later step does.
func (r *Recorder) announce(a announcement) {
	isSent := slices.ContainsFunc(r.world.Events(), func(e trace.Event) bool { return a.isSentIn(&e) })
	if isSent || !r.IsLive { // a finished turn shows each sentence with the beat of its message anyway
		r.addAnnouncement(&a)
		return
	}

	r.unsent = append(r.unsent, a)
	r.lastProgress = r.world.Now() // the figure shows the decision already
}

// releaseUnsent removes the announcements that isDue accepts from r.unsent, and adds their sentences, oldest first.
func (r *Recorder) releaseUnsent(isDue func(*announcement) bool) {
	for i := 0; i < len(r.unsent); {
		if !isDue(&r.unsent[i]) {
			i++
			continue
		}
		r.addAnnouncement(&r.unsent[i])
		r.unsent = slices.Delete(r.unsent, i, i+1)
	}
}

// discardUnsent forgets the announcements of a member that has crashed, since it will never send those messages.
func (r *Recorder) discardUnsent(id raft.ID) {
	r.unsent = slices.DeleteFunc(r.unsent, func(a announcement) bool { return a.subject == id })
}

// addAnnouncement adds the sentence of a to this turn. A summary omits a pre-vote or a refusal that leaves too late to
// change anything.
func (r *Recorder) addAnnouncement(a *announcement) {
	if a.tag.kind == candidacy {
		r.candidates = with(r.candidates, a.subject)
	}
	canBeLate := a.attempt.isPreVote || a.tag.kind == refusal || a.tag.kind == logRefusal
	if !r.SummarizesElections || !canBeLate || !r.isOver(a.attempt) {
		r.record(a.sentence)
	}
}
