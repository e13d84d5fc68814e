package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// chainBuilder builds a run of three members, with one action per second.
type chainBuilder struct{ runBuilder }

func newChainBuilder(subject trace.Subject) *chainBuilder {
	return &chainBuilder{runBuilder{Run: trace.Run{Members: 3, Finding: &trace.Finding{Subject: subject}}}}
}

func (b *chainBuilder) next() time.Duration {
	b.Length += time.Second
	return b.Length - time.Second
}

func (b *chainBuilder) do(member int, kind trace.Kind, text string, e trace.Event) {
	e.Member, e.Kind, e.Text = member, kind, text
	b.add(b.next(), e)
}

// replicate lets the leader of term, which is member 0 or 2, send member 1 commands of that term, which it accepts.
func (b *chainBuilder) replicate(name string, term, after, commit int, commands ...string) {
	r := trace.Event{Member: 2 * (term - 1), Peer: 1, Class: trace.AppendEntries, Term: term, Index: after, Commit: commit}
	for _, command := range commands {
		r.Entries = append(r.Entries, trace.Entry{Term: term, Command: command})
	}
	r.Text = "sends " + name
	b.call(b.next(), r, trace.Event{Term: term, OK: true, Text: "accepts " + name})
}

func (b *chainBuilder) expect(t *testing.T, wantTitle string, want ...string) {
	t.Helper()
	title, steps := causalChain(&b.Run, b.Length)
	var got []string
	for _, s := range steps {
		got = append(got, fmt.Sprint(s.Member, " ", s.Text))
	}
	if title != wantTitle || !slices.Equal(got, want) {
		t.Errorf("got %s:\n%s\nwant %s:\n%s", title, strings.Join(got, "\n"), wantTitle, strings.Join(want, "\n"))
	}
}

func TestChainOfEntry(t *testing.T) {
	for _, subject := range []trace.Subject{{Indices: []int{2}}, {Value: "b"}} {
		b := newChainBuilder(subject)
		b.replicate("an earlier entry", 1, 0, 0, "a")
		b.do(1, trace.Started, "starts before the entry exists", trace.Event{})
		b.do(0, trace.Proposed, "creates it", trace.Event{Term: 1, Index: 2, Command: "b"})
		b.replicate("it", 1, 1, 0, "b")
		b.replicate("it again", 1, 1, 0, "b")
		b.replicate("a later entry", 1, 2, 1, "c")
		b.replicate("the commit index", 1, 3, 2)
		b.do(1, trace.Applied, "applies another", trace.Event{Index: 1, Command: "a"})
		b.do(1, trace.Applied, "applies it", trace.Event{Index: 2, Command: "b"})
		b.replicate("an old commit index", 1, 3, 1)
		b.replicate("an old request", 1, 0, 0, "a")
		b.do(2, trace.Started, "starts without being involved", trace.Event{})
		b.do(1, trace.Started, "starts", trace.Event{})
		b.do(2, trace.BecameLeader, "leads term 2", trace.Event{Term: 2})
		b.replicate("another", 2, 1, 0, "x")

		b.expect(t, "The history of entry 2",
			"0 creates it",
			"0 sends it; entry 2 is “b” of term 1",
			"1 accepts it; entry 2 is “b” of term 1",
			"1 accepts the commit index",
			"1 applies it",
			"1 accepts an old commit index",
			"1 accepts an old request",
			"1 restarts",
			"2 leads term 2",
			"2 sends another; entry 2 is “x” of term 2",
			"1 accepts another; entry 2 is “x” of term 2, in place of “b” of term 1",
		)
	}
}

func TestChainOfTerm(t *testing.T) {
	b := newChainBuilder(trace.Subject{Terms: []int{2}})
	campaign := func(candidate, term int) {
		b.do(candidate, trace.BecameCandidate, "", trace.Event{Term: term})
		b.call(b.next(), trace.Event{Member: candidate, Peer: 1, Class: trace.RequestVote, Term: term, Text: "requests a vote"},
			trace.Event{Term: term, OK: true, Text: fmt.Sprintf("votes for %d in term %d", candidate, term)})
	}

	campaign(0, 1)
	late := b.Events[len(b.Events)-1]
	campaign(0, 2)
	b.add(b.next(), late)
	b.do(1, trace.Started, "starts", trace.Event{})
	campaign(2, 2)
	b.do(2, trace.BecameLeader, "leads term 2", trace.Event{Term: 2})
	b.replicate("an entry", 2, 0, 0, "a")

	b.expect(t, "The history of the election of term 2",
		"0 requests a vote",
		"1 votes for 0 in term 2",
		"0 gets a message: member 1 votes for 0 in term 1; the request is from 1.0000 s",
		"1 restarts",
		"2 requests a vote",
		"1 votes for 2 in term 2",
		"2 leads term 2",
	)
}

// A snapshot that ends before an entry can lose it, too. Repeated rejections say nothing new.
func TestChainOfCompactedLog(t *testing.T) {
	b := newChainBuilder(trace.Subject{Indices: []int{2}})
	b.replicate("both", 1, 0, 0, "a", "b")
	b.do(2, trace.SnapshotTaken, "takes a snapshot without having it", trace.Event{Index: 1})
	b.do(1, trace.SnapshotTaken, "takes a snapshot before it", trace.Event{Index: 1})
	for commit := range 3 {
		b.call(b.next(), trace.Event{Peer: 1, Class: trace.Heartbeat, Term: 1, Index: 2, Commit: commit},
			trace.Event{Term: 1, Text: "rejects a heartbeat"})
	}

	b.do(1, trace.SnapshotTaken, "takes a snapshot of it", trace.Event{Index: 2})
	b.do(1, trace.SnapshotTaken, "takes another", trace.Event{Index: 3})

	b.expect(t, "The history of entry 2",
		"0 sends both; entry 2 is “b” of term 1", "1 accepts both; entry 2 is “b” of term 1",
		"1 takes a snapshot before it", "1 rejects a heartbeat", "1 takes a snapshot of it")
}

// A candidate that has become a follower may still count the votes of its campaign.
func TestChainShowsLateVoteAtFollower(t *testing.T) {
	b := newChainBuilder(trace.Subject{Terms: []int{2}})
	request := trace.Event{Member: 0, Peer: 1, Class: trace.RequestVote, Term: 1}
	b.call(b.next(), request, trace.Event{Term: 1, OK: true, Text: "votes in term 1"})
	late := b.Events[len(b.Events)-1]
	b.do(0, trace.Voted, "", trace.Event{Term: 2, Peer: 2})
	b.add(b.next(), late)

	b.expect(t, "The history of the election of term 2",
		"0 gets a message: member 1 votes in term 1; the request is from 0.0000 s")
}

// A goroutine must not seem to continue before the end of its pause, which the text of an event gives with %.4f.
func TestTimesAreRounded(t *testing.T) {
	if got := formatTime(12_403_390 * time.Microsecond); got != "12.4034 s" {
		t.Errorf("got %s", got)
	}
}

// A panic has no subject. Its chain ends with the message that was being handled.
func TestChainWithoutSubject(t *testing.T) {
	b := newChainBuilder(trace.Subject{})
	b.replicate("the first", 1, 0, 0, "a")
	b.do(1, trace.Applied, "applies the first", trace.Event{Index: 1})
	b.replicate("the second", 1, 1, 0, "b")
	b.replicate("the third", 1, 2, 0, "c")
	b.Events = b.Events[:len(b.Events)-2]
	b.Events[len(b.Events)-1].Fields = "PrevLogIndex:2"

	b.expect(t, "The history of each member's last actions",
		"1 applies the first", "1 accepts the second", "1 gets a message: member 0 sends the third {PrevLogIndex:2}")
}

func TestLongChainKeepsBothEnds(t *testing.T) {
	b := newChainBuilder(trace.Subject{Indices: []int{1}})
	for i := range 100 {
		b.do(0, trace.Applied, fmt.Sprint(i), trace.Event{Index: 1})
	}
	_, steps := causalChain(&b.Run, b.Length)
	if len(steps) != 46 || steps[14].Text != "14" || steps[15].Text != "(55 steps are omitted)" || steps[16].Text != "70" {
		t.Errorf("got %v", steps)
	}
}

// The reply to a snapshot has no field for success, but is no repetition of a rejection: it may have changed the log.
func TestChainShowsSnapshotAfterRejection(t *testing.T) {
	b := newChainBuilder(trace.Subject{Indices: []int{2}})
	request := trace.Event{Peer: 1, Class: trace.Heartbeat, Term: 1, Index: 5}
	b.call(b.next(), request, trace.Event{Term: 1, Text: "rejects a heartbeat"})
	request.Class = trace.InstallSnapshot
	for range 2 {
		b.call(b.next(), request, trace.Event{Term: 1, Text: "replies to a snapshot"})
	}

	b.expect(t, "The history of entry 2", "1 rejects a heartbeat", "1 replies to a snapshot")
}
