package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
)

// sentence is a Note before its final wording. If it has a subject, Text is only the predicate, such as "stores tea",
// and plural is the same for several members.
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
	savedSnapshot

	// These are the stages of an election. A logRefusal is a refusal because the candidate's log is behind.
	candidacy
	vote
	refusal
	logRefusal
	win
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
	return r.record(sentence{Note: Note{Text: fmt.Sprintf(format, args...)}})
}

// addAbout is like add for a sentence about member id, given its predicate in both forms: "stores tea", "store tea".
// Members with the same predicate will share a sentence: "S2 and S3 store tea."
func (r *Recorder) addAbout(id raft.ID, singular, plural string) *sentence {
	return r.record(sentence{Note: Note{Text: singular}, subject: id, plural: plural})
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

// notes returns the sentences of this turn in their final form.
func (r *Recorder) notes() (notes []Note) {
	sentences := r.summarizeElections()
	var lastSubjects []raft.ID
	beat := 0
	for i, s := range sentences {
		sharesPredicate := func(other sentence) bool {
			canMerge := s.tag.kind != win || other == s // two leaders deserve a sentence each
			return other.subject != 0 && other.Text == s.Text && other.IsRoutine == s.IsRoutine && canMerge
		}
		if slices.ContainsFunc(sentences[:i], sharesPredicate) {
			continue
		}
		var subjects []raft.ID
		for _, other := range sentences[i:] {
			if sharesPredicate(other) {
				subjects = with(subjects, other.subject)
			}
		}

		// A long list of members is not repeated in the next sentence.
		if len(subjects) > 2 && slices.Equal(subjects, lastSubjects) {
			s.Text = "They " + s.plural + "."
		} else if len(subjects) > 0 {
			s.Text = listMembers(subjects) + " " + english.Plural(len(subjects), s.Text, s.plural) + "."
		}
		lastSubjects = subjects

		// A sentence appears no earlier than the one before it, and no later than the last beat.
		beat = min(max(beat, s.Beat), max(0, len(r.beats)-1))
		s.Beat = beat

		// Under a wrong rule, the usual course of a request may be the very thing that goes wrong.
		if r.TracksRequests && s.tag.kind == routine && r.world.Config().Bug == "" {
			s.IsRoutine = true
		}
		notes = append(notes, s.Note)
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
