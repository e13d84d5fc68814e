package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// sentence is a Note before its final wording. If it has a subject, Text is only the predicate, such as "stores tea",
// and plural is the same for several members, or "" if the sentence can't be shared.
type sentence struct {
	Note
	subject raft.ID
	plural  string
	tag     tag
	// attempt is set in a sentence about an election. hasTimedOut is set if the election timer has led to it.
	attempt     attempt
	hasTimedOut bool
}

// tag says what a sentence is about, so that no code has to look at its text.
type tag struct {
	kind kind
	// id is the operation or the member that the sentence concerns, where that matters.
	id int
}

type kind int

const (
	// A routine sentence says that a request is going as usual.
	routine kind = iota + 1
	// A provisional sentence reports a stage of a request, until the outcome replaces it.
	provisional
	quorumCount
	mismatch
	catchUp
	heardCommit
	savedSnapshot

	// These are the stages of an election. A logRefusal is a refusal because the candidate's log is behind, and the
	// aftermath is what follows from an election, such as a leader that steps down. foldElections needs them last.
	candidacy
	vote
	refusal
	logRefusal
	win
	aftermath
)

// A long turn keeps its first sentences and its latest, with an ellipsis between them. The narrator records up to
// maxSentences, which become at most maxNotes once they are merged.
const (
	maxSentences = 128
	maxNotes     = 16
)

var ellipsis = Note{Text: "…"}

// Say adds a sentence to this turn.
func (r *Recorder) Say(text string) { r.add("%s", text) }

// add appends a whole sentence to this turn. It returns the sentence so that the caller can set its tag or tone. That
// pointer is valid until the next sentence is added or withdrawn.
func (r *Recorder) add(format string, args ...any) *sentence {
	return r.record(sentence{Text: fmt.Sprintf(format, args...)})
}

// addRoutine is like add for a sentence which says only that a request is going as usual.
func (r *Recorder) addRoutine(format string, args ...any) { r.add(format, args...).tag.kind = routine }

// addAbout is like add for a sentence about member id, given its predicate in both forms: "stores tea", "store tea".
// Members with the same predicate will share a sentence: "S2 and S3 store tea."
func (r *Recorder) addAbout(id raft.ID, singular, plural string) *sentence {
	return r.record(sentence{Text: singular, subject: id, plural: plural})
}

// record appends s, whose Beat counts from the current beat, unless this turn has already said that of its subject.
func (r *Recorder) record(s sentence) *sentence {
	isSame := func(other sentence) bool {
		return other.subject == s.subject && other.Text == s.Text && other.attempt == s.attempt
	}
	if i := slices.IndexFunc(r.sentences, isSame); i >= 0 && s.subject != 0 {
		return &r.sentences[i]
	}
	if len(r.sentences) == maxSentences {
		// Replacing two sentences by one makes room. From the second time on, the first of them is the old ellipsis.
		r.sentences = slices.Replace(r.sentences, maxSentences/2, maxSentences/2+2, sentence{Note: ellipsis})
	}

	r.lastSentence = r.world.Now()
	s.Beat += len(r.beats)
	r.sentences = append(r.sentences, s)
	return &r.sentences[len(r.sentences)-1]
}

// withdraw removes all sentences of this turn that have the given tag.
func (r *Recorder) withdraw(t tag) {
	r.sentences = slices.DeleteFunc(r.sentences, func(s sentence) bool { return s.tag == t })
}

// group is a sentence with all its subjects.
type group struct {
	sentence
	subjects []raft.ID
}

// merge lets members with the same predicate share a sentence, unless that would move one of them ahead of its own
// earlier sentence, or ahead of a leader's stepping down, which may be its cause.
func merge(sentences []sentence) (groups []group) {
	for _, s := range sentences {
		isAlike := func(g group) bool { return g.Text == s.Text && g.IsRoutine == s.IsRoutine }
		mustFollow := func(g group) bool { return slices.Contains(g.subjects, s.subject) || g.tag.kind == aftermath }
		i := slices.IndexFunc(groups, isAlike)
		if s.plural != "" && s.tag.kind != win && i >= 0 && !slices.ContainsFunc(groups[i+1:], mustFollow) {
			groups[i].subjects = with(groups[i].subjects, s.subject)
		} else {
			groups = append(groups, group{s, []raft.ID{s.subject}})
		}
	}
	return groups
}

// notes returns the sentences of this turn in their final form.
func (r *Recorder) notes() (notes []Note) {
	var lastSubjects []raft.ID
	beat := 0
	for _, s := range merge(r.summarizeElections()) {
		// A long list of members is not repeated in the next sentence.
		if len(s.subjects) > 2 && slices.Equal(s.subjects, lastSubjects) {
			s.Text = "They " + s.plural + "."
		} else if s.subject != 0 {
			s.Text = listMembers(s.subjects) + " " + english.Plural(len(s.subjects), s.Text, s.plural) + "."
		}
		lastSubjects = s.subjects

		// A sentence appears no earlier than the one before it, and no later than the last beat.
		beat = min(max(beat, s.Beat), max(0, len(r.beats)-1))
		s.Beat = beat

		// Under a wrong rule, the usual course of a request may be the very thing that goes wrong.
		if r.TracksRequests && s.tag.kind == routine && r.world.Config().Bug == "" {
			s.IsRoutine = true
		}
		// A loop of requests might fail in the same way many times.
		if isRepeated := r.IsLive && s.tag.kind == 0 && slices.Contains(notes, s.Note); !isRepeated {
			notes = append(notes, s.Note)
		}
	}

	if len(notes) > maxNotes {
		notes = slices.Replace(notes, maxNotes/2, len(notes)-maxNotes/2+1, ellipsis)
	}
	return notes
}

// with returns a sorted copy of ids that includes id.
func with(ids []raft.ID, id raft.ID) []raft.ID {
	return slices.Compact(slices.Sorted(slices.Values(append(slices.Clip(ids), id))))
}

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
// arrives. The stage and the attempt are zero unless the decision is part of an election.
func newDecision(id raft.ID, stage kind, a attempt, singular, plural string) sentence {
	note := Note{Text: singular, Beat: 1, IsDecision: true}
	return sentence{Note: note, subject: id, plural: plural, tag: tag{kind: stage}, attempt: a}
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

// releaseUnsent adds the sentences that were waiting for the message that leaves in e, oldest first.
func (r *Recorder) releaseUnsent(e *trace.Event) {
	for _, a := range r.unsent {
		if a.isSentIn(e) {
			r.addAnnouncement(&a)
		}
	}
	r.unsent = slices.DeleteFunc(r.unsent, func(a announcement) bool { return a.isSentIn(e) })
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
