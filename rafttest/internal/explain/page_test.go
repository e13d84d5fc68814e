package explain

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/golden"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// runBuilder builds the events of a run.
type runBuilder struct {
	trace.Run
	rpc int
}

func (s *runBuilder) add(at time.Duration, e trace.Event) {
	e.At = at
	s.Events = append(s.Events, e)
}

// call adds a request and its reply. A message takes a millisecond.
func (s *runBuilder) call(at time.Duration, request trace.Event, reply trace.Event) {
	s.rpc++
	request.RPC, reply.RPC, reply.Class = s.rpc, s.rpc, request.Class
	reply.Member, reply.Peer = request.Peer, request.Member
	for i, e := range []trace.Event{request, request, reply, reply} {
		e.Kind = []trace.Kind{trace.RequestSent, trace.RequestArrived, trace.ReplySent, trace.ReplyArrived}[i]
		s.add(at+time.Duration((i+1)/2)*time.Millisecond, e)
		if e.Kind == trace.ReplySent && request.Class == trace.RequestVote && reply.OK {
			s.add(at+time.Millisecond, trace.Event{
				Kind: trace.Voted, Member: reply.Member, Peer: reply.Peer, Term: request.Term,
			})
		}
	}
}

// election lets a candidate win term 5 with the vote of member 1.
func (s *runBuilder) election(at time.Duration, candidate int) {
	s.add(at, trace.Event{
		Kind: trace.BecameCandidate, Member: candidate, Peer: -1, Term: 5, Text: "becomes a candidate in term 5",
	})
	s.call(at, trace.Event{
		Member: candidate, Peer: 1, Class: trace.RequestVote, Term: 5, Index: 7,
		Text:   "asks 1 for its vote in term 5; its last entry is 7 of term 4",
		Fields: fmt.Sprintf("Term:5 CandidateId:%d LastLogIndex:7 LastLogTerm:4", candidate),
	}, trace.Event{
		Term: 5, OK: true, Text: fmt.Sprintf("votes for %d in term 5", candidate), Fields: "Term:5 VoteGranted:true",
	})

	s.add(at+2*time.Millisecond, trace.Event{
		Kind: trace.BecameLeader, Member: candidate, Peer: -1, Term: 5, Text: "leads term 5",
	})
}

// twoLeaders is a run in which a vote was not saved.
func twoLeaders() *trace.Run {
	const ms = time.Millisecond
	s := &runBuilder{Run: trace.Run{
		Test: "TestRaft", Seed: 32, Members: 3, Length: 652 * ms, Hash: "4052df9ca4c7",
		Faults: []trace.Fault{{Number: 3, From: 310 * ms, To: 330 * ms, Text: "member 1 down"}},
		Finding: &trace.Finding{
			Property: "ElectionSafety", Summary: "Members 0 and 2 have both led term 5.",
			Mistake: "the vote is not saved", Subject: trace.Subject{Terms: []int{5}},
			Steps: []trace.Step{
				{At: 301 * ms, Member: 1, Text: "votes for 0 in term 5"},
				{At: 330 * ms, Member: 1, Text: "restarts with what it has saved"},
				{At: 651 * ms, Member: 1, Text: "votes for 2 in the same term"},
			},
			Rule:        "A member saves its vote before it replies.",
			RuleSource:  "State, persistent on all servers: votedFor",
			Consequence: "After a restart it votes again in the same term. Then two candidates can both win.",
			RelatedBug:  "vote-not-persisted",
		},
	}}

	for id := range 3 {
		s.add(0, trace.Event{Kind: trace.Started, Member: id, Peer: -1, Text: "starts"})
	}
	s.election(300*ms, 0)
	s.add(305*ms, trace.Event{
		Kind: trace.Proposed, Member: 0, Peer: -1, Term: 5, Index: 8, Command: "x=1",
		Text: "takes “x=1” as entry 8 of term 5",
	})
	s.call(305*ms, trace.Event{
		Member: 0, Peer: 1, Class: trace.AppendEntries, Term: 5, Index: 7,
		Entries: []trace.Entry{{Term: 5, Command: "x=1"}}, Text: "sends 1 entries 8 to 8 in term 5",
	}, trace.Event{Term: 5, OK: true, Text: "tells 0 that it has entries up to 8"})
	s.add(307*ms, trace.Event{Kind: trace.Applied, Member: 0, Peer: -1, Index: 8, Command: "x=1"})
	s.add(310*ms, trace.Event{Kind: trace.Crashed, Member: 1, Peer: -1, Text: "crashes"})
	s.add(330*ms, trace.Event{Kind: trace.Started, Member: 1, Peer: -1, Text: "starts"})
	s.election(650*ms, 2)
	s.add(652*ms, trace.Event{
		Kind: trace.Violation, Member: -1, Peer: -1, Text: "Members 0 and 2 have both led term 5.",
	})
	return &s.Run
}

func pageOf(t *testing.T, run *trace.Run) string {
	t.Helper()
	page := HTML(run, "go test -run '^TestRaft$' -castaway.seed=32")
	checkPage(t, page)
	return page
}

// tags matches the only elements that a report may contain.
var tags = regexp.MustCompile(`^<(/?(html|title|style|header|main|section|h1|h2|h3|p|span|b|i|a|ol|li|code|pre|blockquote|div|svg|defs|marker|text|g|rect|line|path|circle|table|tr|td|th)|meta|!doctype)[ >/]`)

// checkPage checks that a page is complete, contains only its own markup, and loads nothing.
func checkPage(t *testing.T, page string) {
	t.Helper()
	for i := range page {
		if page[i] == '<' && !tags.MatchString(page[i:min(i+20, len(page))]) {
			t.Fatalf("foreign markup: %q", page[i:min(i+60, len(page))])
		}
	}

	for _, tag := range []string{
		"section", "svg", "g", "div", "p", "ol", "li", "table", "tr", "td", "th", "pre", "text",
		"title", "span", "b", "i",
	} {
		if opened, closed := strings.Count(page, "<"+tag+">")+strings.Count(page, "<"+tag+" "),
			strings.Count(page, "</"+tag+">"); opened != closed {
			t.Errorf("%d of <%s>, %d of </%s>", opened, tag, closed, tag)
		}
	}

	for _, forbidden := range []string{"src=", "@import", "<script", "%!"} {
		if strings.Contains(page, forbidden) {
			t.Errorf("the report contains %s", forbidden)
		}
	}
}

func TestTwoLeaders(t *testing.T) {
	page := pageOf(t, twoLeaders())
	_, text, _ := strings.Cut(page, "</style>")
	golden.Check(t, "testdata/two-leaders.html", text)
}

// The figures show what a member has forgotten, and who leads although another one does.
func TestReplay(t *testing.T) {
	run := twoLeaders()
	for _, c := range []struct {
		at   time.Duration
		want string
	}{
		{0, "member 0: follower; member 1: follower; member 2: follower"},
		{
			301 * time.Millisecond, "member 0: candidate in term 5; member 1: follower in term 5, voted for 0; " +
				"member 2: follower",
		},
		{
			310 * time.Millisecond, "member 0: leads term 5; member 1: down, voted for 0 before it crashed; " +
				"member 2: follower",
		},
		{
			run.Length, "member 0: leads term 5; member 1: follower in term 5, voted for 0, then for 2; member 2: " +
				"leads term 5",
		},
	} {
		f := figure{cluster: replay(run, c.at)}
		if got := f.String(); got != c.want {
			t.Errorf("at %v:\ngot  %s\nwant %s", c.at, got, c.want)
		}
	}

	if f := (figure{cluster: replay(run, run.Length)}); !f.isDuplicateLeader(0) || !f.isDuplicateLeader(2) ||
		f.isDuplicateLeader(1) {
		t.Error("the two leaders are not recognised")
	}
}

// A log follows Figure 2: a conflict removes what comes behind it, and nothing else does.
func TestLogs(t *testing.T) {
	m := member{log: map[int]trace.Entry{}}
	append3 := func(after int, terms ...int) {
		e := trace.Event{Index: after}
		for _, term := range terms {
			e.Entries = append(e.Entries, trace.Entry{Term: term})
		}
		m.appendEntries(&e)
	}

	for _, c := range []struct {
		after int
		terms []int
		want  string
	}{
		{0, []int{1, 1, 1}, "1 1 1"},
		{0, []int{1}, "1 1 1"},
		{1, []int{2}, "1 2"},
		{2, []int{2, 3}, "1 2 2 3"},
	} {
		append3(c.after, c.terms...)
		var got []string
		for i := 1; i <= m.last; i++ {
			got = append(got, formatTerm(m.log[i]))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%d after %d: %v, want %s", c.terms, c.after, got, c.want)
		}
	}
}

// Whatever a tested program calls its fields and commands, and whatever it prints when it panics, is text.
func TestTextIsEscaped(t *testing.T) {
	const evil = `</title></style><script>alert(1)</script><img src=x onerror="alert(1)">` + "\x00\u202e%s"
	run := twoLeaders()
	run.Test, run.Hash = evil, evil
	for i := range run.Events {
		e := &run.Events[i]
		e.Command, e.Text, e.Fields = evil, evil, evil
		for k := range e.Entries {
			e.Entries[k].Command = evil
		}
	}

	run.Faults[0].Text = evil
	f := run.Finding
	f.Property, f.Summary, f.Mistake, f.Rule, f.RuleSource, f.Consequence, f.RelatedBug = evil, evil+"\n"+evil, evil,
		evil, evil, evil, evil
	f.Subject.Indices, f.Notes = []int{8}, []string{evil}
	for i := range f.Steps {
		f.Steps[i].Text = evil
	}

	checkEvil := func() {
		page := HTML(run, evil)
		checkPage(t, strings.ReplaceAll(page, "src=x", ""))
	}
	checkEvil()
	f.Locations = []string{evil, evil}
	checkEvil()
}

// A panic has lines of code instead of steps, and perhaps no events.
func TestCode(t *testing.T) {
	run := &trace.Run{Test: "TestRaft", Seed: 7, Finding: &trace.Finding{
		Property: "NoPanic", Summary: "Member 2 panicked: index out of range [5] with length 5\ngoroutine 7 [running]:",
		Locations: []string{"raft.go:214 in (*Raft).sendEntries", "raft.go:90 in (*Raft).lead"},
	}}
	page := pageOf(t, run)
	for _, want := range []string{
		"<h1>Member 2 panicked: index out of range [5] with length 5</h1>", "<b>raft.go:214</b> in (*Raft).sendEntries",
		"<pre>goroutine 7 [running]:</pre>",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the report lacks %s", want)
		}
	}
}

// A long run gives a short page.
func TestSize(t *testing.T) {
	s := &runBuilder{Run: *twoLeaders()}
	s.Members, s.Finding.Steps = 7, nil
	for i := range 20_000 {
		at := time.Second + time.Duration(i)*time.Millisecond
		s.add(at, trace.Event{Kind: trace.BecameCandidate, Member: i % 7, Peer: -1, Term: 6 + i})
		s.call(at, trace.Event{
			Member: i % 7, Peer: (i + 1) % 7, Class: trace.AppendEntries, Term: 6 + i, Index: i,
			Entries: make([]trace.Entry, 3), Fields: strings.Repeat("Entries:[] ", 30),
		}, trace.Event{OK: true, Term: 6 + i})
		s.Length = at
	}
	if page := pageOf(t, &s.Run); len(page) > 1_000_000 {
		t.Errorf("%d bytes", len(page))
	}
}

// The logs use the indices of the messages, even if Propose and Apply count differently.
func TestReplayShiftsIndices(t *testing.T) {
	entry := trace.Entry{Term: 1, Command: "7"}
	c := replay(&trace.Run{Members: 2, Events: []trace.Event{
		{Kind: trace.Proposed, Term: 1, Index: 1, Command: "7"},
		{Kind: trace.RequestSent, Peer: 1, Class: trace.AppendEntries, Entries: []trace.Entry{{Term: 1}, entry}},
		{Kind: trace.Applied, Index: 1, Command: "7"},
		{Kind: trace.SnapshotApplied, Member: 1, Index: 1},
	}}, 0)
	if m := c.members[0]; m.log[1].Command != "" || m.log[2] != entry || m.applied != 2 || c.members[1].snapshot != 2 {
		t.Errorf("got %+v, want the command and the end of the snapshot at index 2", c.members)
	}
}
