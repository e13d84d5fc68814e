package raftplay_test

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/replica"
)

// claim is what a reader takes a sentence to mean. It is checked on a replay of the run, at the moment when the page
// first shows the sentence, and uses none of the narrator's code.
type claim struct {
	// w is the replay, and before is the replay at the beginning of the turn.
	w, before *raftsim.World
	// m is the member that the sentence is about. args are the groups of its pattern.
	m    raftsim.MemberView
	args []string
}

func (c *claim) number(i int) int { n, _ := strconv.Atoi(c.args[i]); return n }

func (c *claim) term(i int) raft.Term { return raft.Term(c.number(i)) }

func (c *claim) member(i int) raftsim.MemberView { return c.w.Member(members(c.args[i])[0]) }

// follower returns what the member knows about the one in the first argument.
func (c *claim) follower() raft.FollowerState {
	return c.m.Followers[slices.IndexFunc(c.m.Followers, func(f raft.FollowerState) bool { return f.ID == c.member(0).ID })]
}

// earlier returns the member at the beginning of the turn.
func (c *claim) earlier() raftsim.MemberView { return c.before.Member(c.m.ID) }

var memberName = regexp.MustCompile(`S(\d+)`)

func members(text string) (ids []raft.ID) {
	for _, match := range memberName.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(match[1])
		ids = append(ids, raft.ID(n))
	}
	return ids
}

var (
	entryList = regexp.MustCompile(`^(.*) at index(?:es)? (\d+)(?: to (\d+))?$`)
	separator = regexp.MustCompile(`, | and `)
)

// has reports whether member id has the entries of a text such as "x = 1 at index 2", and returns their last index.
func has(w *raftsim.World, id raft.ID, text string) (bool, raft.Index) {
	match := entryList.FindStringSubmatch(text)
	first, _ := strconv.Atoi(match[2])
	labels := separator.Split(match[1], -1)
	last := raft.Index(first + len(labels) - 1)
	if match[3] != "" && match[3] != fmt.Sprint(last) {
		return false, last
	}
	for i, label := range labels {
		e, ok := w.Entry(id, raft.Index(first+i))
		in, _ := replica.DecodeEntry(e.Data)
		put, _ := in.Request.(kv.PutRequest)
		want := map[raft.EntryKind]string{raft.NoOp: "a no-op", raft.ConfigChange: "a configuration"}[e.Kind]
		if !ok || label != want && label != put.Key+" = "+put.Value {
			return false, last
		}
	}
	return true, last
}

// share checks the arguments ENTRIES, N, VOTERS and NAMES: the named members have the entries, and are N of the voters.
func (c *claim) share() (ok bool, last raft.Index) {
	ok, last = has(c.w, c.m.ID, c.args[0])
	named := members(c.args[3])
	for _, id := range named {
		// A member may have lost the entry since it acknowledged it, but not while it could still tell the leader.
		theirs, _ := has(c.w, id, c.args[0])
		ok = ok && (theirs || !c.w.Member(id).Up || c.w.Excuse() != "" || c.w.Member(id).Term > c.m.Term)
	}
	return ok && len(named) == c.number(1) && len(c.m.Members.Voters) == c.number(2), last
}

// isCommitted reports whether the member's entry at index i is on a quorum, and some leader has committed that index.
func (c *claim) isCommitted(i raft.Index) bool {
	own, _ := c.w.Entry(c.m.ID, i)
	copies := 0
	for _, id := range c.w.MemberIDs() {
		if e, _ := c.w.Entry(id, i); e.Term == own.Term {
			copies++
		}
	}
	return i <= c.w.CommitIndex() && 2*copies > len(c.m.Members.Voters)
}

// op returns the last operation of the client in the first argument.
func (c *claim) op() record.Op {
	op, _ := c.w.LastOp(slices.IndexFunc(c.w.Config().Clients, func(x raftsim.Client) bool { return x.Name == c.args[0] }))
	return op
}

func (c *claim) gotResponse() bool {
	op := c.op()
	want := strings.NewReplacer(" = ", "=", "no such key", "(none)").Replace(c.args[1])
	return op.Outcome == linearize.Completed && fmt.Sprint(op.Response) == want
}

// separates reports whether the partitions are exactly those in a text such as "S1 from S2 and S3, and S2 from S3".
func separates(w *raftsim.World, text string) bool {
	said := map[[2]raft.ID]bool{}
	for part := range strings.SplitSeq(text, ", and ") {
		left, right, _ := strings.Cut(part, " from ")
		for _, a := range members(left) {
			for _, b := range members(right) {
				said[[2]raft.ID{a, b}], said[[2]raft.ID{b, a}] = true, true
			}
		}
	}
	for _, a := range w.MemberIDs() {
		for _, b := range w.MemberIDs() {
			if w.IsBlocked(a, b) != said[[2]raft.ID{a, b}] {
				return false
			}
		}
	}
	return true
}

const share = `(\d+) of (\d+) voters(?: \((.*)\))?`

// meanings has the meaning of every sentence. A pattern that begins with a space follows a list of members, and must
// hold for each.
var meanings = map[string]func(*claim) bool{
	` lost power and stopped`: func(c *claim) bool { return !c.m.Up && c.before.Member(c.m.ID).Up },
	` restarted from disk, in term (\d+), with (?:an empty log|a log up to index (\d+))`: func(c *claim) bool {
		return c.m.Up && c.m.Term == c.term(0) && int(c.m.Last.Index) == c.number(1)
	},
	` timed out and started an election for term (\d+)`: func(c *claim) bool {
		return c.m.Term == c.term(0) && c.m.Vote == c.m.ID
	},
	` voted for (S\d) in term (\d+)`: func(c *claim) bool { return c.m.Vote == c.member(0).ID && c.m.Term == c.term(1) },
	` refused other candidates, having already voted in term (\d+)`: func(c *claim) bool {
		return c.m.Vote != 0 && c.m.Term == c.term(0)
	},
	` refused to vote for (S\d), whose term (\d+) is out of date`: func(c *claim) bool { return c.m.Term > c.term(1) },
	` refused to vote for (S\d), whose log is less up to date: .*`: func(c *claim) bool {
		theirs := c.member(0).Last
		return c.m.Vote != c.member(0).ID &&
			(theirs.Term < c.m.Last.Term || theirs.Term == c.m.Last.Term && theirs.Index < c.m.Last.Index)
	},
	` won the election for term (\d+) and became the leader`: func(c *claim) bool {
		return c.m.Role == raft.Leader && c.m.Term == c.term(0)
	},
	` saw term (\d+) and stopped leading term (\d+)`: func(c *claim) bool {
		return c.m.Role != raft.Leader && c.m.Term >= c.term(0) && c.term(0) > c.term(1)
	},
	` stopped leading term (\d+)`: func(c *claim) bool { return c.m.Role != raft.Leader && c.m.Term >= c.term(0) },
	` got only (\d+) of the (\d+) votes needed in term (\d+)`: func(c *claim) bool {
		votes := 0
		for _, id := range c.w.MemberIDs() {
			if v := c.w.Member(id); v.Term == c.m.Term && v.Vote == c.m.ID {
				votes++
			}
		}
		return c.m.Role == raft.Candidate && votes >= c.number(0) && c.number(0) < c.number(1) &&
			c.number(1) == len(c.m.Members.Voters)/2+1 && c.m.Term == c.term(2)
	},
	` still acts as the leader of term (\d+), because it has not heard of term (\d+)`: func(c *claim) bool {
		return c.m.Role == raft.Leader && c.m.Term == c.term(0) && c.w.Member(c.w.Leader()).Term == c.term(1) &&
			c.term(1) > c.term(0)
	},
	` can't follow (S\d) any more, having committed (.*)`: func(c *claim) bool {
		own, index := has(c.w, c.m.ID, c.args[1])
		theirs, _ := has(c.w, c.member(0).ID, c.args[1])
		return own && !theirs && index <= c.m.Commit
	},
	` still leads term (\d+)`: func(c *claim) bool {
		return c.w.Leader() == c.m.ID && c.m.Term == c.term(0) && c.earlier().Role == raft.Leader
	},
	` appended (.*)`: func(c *claim) bool { ok, _ := has(c.w, c.m.ID, c.args[0]); return ok && c.m.Role == raft.Leader },
	` received (.*)`: func(c *claim) bool { ok, _ := has(c.w, c.m.ID, c.args[0]); return ok && c.m.Role != raft.Leader },
	` deleted (.*), in conflict with the leader's log`: func(c *claim) bool {
		had, _ := has(c.before, c.m.ID, c.args[0])
		still, _ := has(c.w, c.m.ID, c.args[0])
		return had && !still
	},
	` rejected AppendEntries from (S\d), having no matching entry at index (\d+)`: func(c *claim) bool {
		own, _ := c.before.Entry(c.m.ID, raft.Index(c.number(1)))
		theirs, ok := c.w.Entry(c.member(0).ID, raft.Index(c.number(1)))
		return !ok || own.Term != theirs.Term
	},
	` rejected an AppendEntries that (S\d) sent in an earlier term`: func(c *claim) bool {
		isLate := func(m raftsim.MessageView) bool {
			return m.To == c.m.ID && m.Message != nil && m.Message.MessageTerm() < c.m.Term
		}
		return c.m.Term > c.before.Member(c.member(0).ID).Term || slices.ContainsFunc(c.before.InFlight(), isLate)
	},
	` raised matchIndex for (S\d) to (\d+)`: func(c *claim) bool {
		return int(c.follower().Match) == c.number(1) && int(c.member(0).Last.Index) >= c.number(1)
	},
	` lowered nextIndex for (S\d) from (\d+) to (\d+), and retried`: func(c *claim) bool {
		return int(c.follower().Next) == c.number(2) && c.number(2) < c.number(1)
	},
	` learned from leaderCommit that the log is committed up to index (\d+)`: func(c *claim) bool {
		return c.m.Role != raft.Leader && int(c.m.Commit) >= c.number(0) && int(c.w.CommitIndex()) >= c.number(0)
	},
	` applied (.*)`: func(c *claim) bool {
		ok, last := has(c.w, c.m.ID, c.args[0])
		return (ok || c.m.First > last) && c.m.Applied >= last && c.earlier().Applied < last
	},
	`A message from (S\d) to (S\d) was (dropped|held|delivered)`: func(c *claim) bool {
		fault, ok := c.w.Config().Schedule[c.w.ActionsDone()-1].Action.(action.MessageFault)
		verb := map[string]string{"dropped": "drop", "held": "delay", "delivered": "deliver"}[c.args[2]]
		return ok && fault.Fault.String() == verb && fault.Message.From == c.member(0).ID && fault.Message.To == c.member(1).ID
	},
	`The leader lacks a write that was acknowledged to a client`: func(c *claim) bool { return c.w.HasLostWrite() },
	` \*\*committed\*\* (.*), with acknowledgements from ` + share: func(c *claim) bool {
		ok, last := c.share()
		hasBug := !reflect.ValueOf(c.w.Config().Rules).IsZero()
		return ok && c.m.Commit >= last && (2*c.number(1) > c.number(2) || hasBug)
	},
	` can't commit (.*): it has acknowledgements from ` + share + `, and a quorum is (\d+)`: func(c *claim) bool {
		ok, last := c.share()
		return ok && !c.isCommitted(last) && c.number(1) < c.number(4) && c.number(4) == c.number(2)/2+1
	},
	` has not committed (.*), despite acknowledgements from ` + share + `: the entry is from term (\d+), ` +
		`and S\d leads term (\d+)`: func(c *claim) bool {
		ok, last := c.share()
		e, _ := c.w.Entry(c.m.ID, last)
		return ok && !c.isCommitted(last) && e.Term == c.term(4) && c.m.Term == c.term(5) && e.Term < c.m.Term
	},
	` does not know that (.*) is already committed: its commitIndex is only (\d+)`: func(c *claim) bool {
		ok, last := has(c.w, c.m.ID, c.args[0])
		return ok && c.isCommitted(last) && int(c.m.Commit) == c.number(1) && c.m.Commit < last
	},
	` saved a \*\*snapshot\*\* of the store as of index (\d+)`: func(c *claim) bool { return int(c.m.Applied) >= c.number(0) },
	` discarded the log up to index (\d+), which the snapshot replaces`: func(c *claim) bool {
		_, ok := c.w.Entry(c.m.ID, raft.Index(c.number(0)))
		return !ok && int(c.m.Snapshot) >= c.number(0)
	},
	` installed the leader's snapshot, which covers the log up to index (\d+)`: func(c *claim) bool {
		return int(c.m.Applied) >= c.number(0) && int(c.before.Member(c.m.ID).Last.Index) < c.number(0)
	},
	"(\\w) sent `(.*)` to (S\\d)": func(c *claim) bool {
		return fmt.Sprint(c.op().Request) == c.args[1] && c.op().Member == c.member(2).ID
	},
	`(\w) got the response \*\*(.*)\*\*`: func(c *claim) bool { op := c.op(); return c.gotResponse() && !op.Stale },
	`(\w) got the response \*\*(.*)\*\*, although a newer write was already acknowledged`: func(c *claim) bool {
		op := c.op()
		return c.gotResponse() && op.Stale
	},
	`(\w) got no response to its read`: func(c *claim) bool {
		return c.op().Outcome == linearize.Unknown && kv.ReadOnly(c.op().Request)
	},
	`(\w) got no response, so it can't know whether its write will take effect`: func(c *claim) bool {
		return c.op().Outcome == linearize.Unknown && !kv.ReadOnly(c.op().Request)
	},
	`The request of (\w) was refused, and had no effect: .*`: func(c *claim) bool {
		return c.op().Outcome == linearize.Refused
	},
	`The network now separates (.*)`: func(c *claim) bool { return separates(c.w, c.args[0]) },
	`No partition remains`:           func(c *claim) bool { return separates(c.w, "") },
	`The cluster has no leader`:      func(c *claim) bool { return c.w.Leader() == 0 },
	`The disk of (S\d) will report its next fsync as done without storing anything`: func(c *claim) bool {
		return c.member(0).Disk.NextSyncLost
	},
	`The disk of (S\d) lacks data that it has reported as synced`: func(c *claim) bool {
		return c.member(0).Disk.Differing > 0
	},
	`A new configuration was committed: the voters are ([^,]*(?:, S[^,]*)*)(?:, with (.*) as a learner.*)?`: func(c *claim) bool {
		leader := c.w.Member(c.w.Leader())
		for i := leader.Commit; i > 0; i-- {
			if e, _ := c.w.Entry(leader.ID, i); e.Kind == raft.ConfigChange {
				committed, _ := raft.DecodeConfiguration(e.Data)
				return slices.Equal(committed.Voters, members(c.args[0])) && slices.Equal(committed.Learners, members(c.args[1]))
			}
		}
		return false
	},
	"You ran `(.*)`": func(c *claim) bool {
		schedule := c.w.Config().Schedule
		return fmt.Sprint(schedule[c.w.ActionsDone()-1].Action) == c.args[0]
	},
	`\*\*(\w+)\*\* is violated: .*`:       func(c *claim) bool { return c.w.Violation() != nil && c.w.Violation().Property == c.args[0] },
	`This run has violated \*\*(\w+)\*\*`: func(c *claim) bool { return c.w.Violation().Property == c.args[0] },
	`Time passed without an election or a change to any log`: func(c *claim) bool {
		return !slices.ContainsFunc(c.w.MemberIDs(), func(id raft.ID) bool {
			return c.w.Member(id).Last != c.before.Member(id).Last || c.w.Leader() != c.before.Leader()
		})
	},
}

// headlineMeanings is like meanings, for headlines. They stay while the turn goes on, and so must their truth.
var headlineMeanings = map[string]func(*claim) bool{
	` crashed`:   meanings[` lost power and stopped`],
	` restarted`: func(c *claim) bool { return c.m.Up && !c.earlier().Up },
	` started term (\d+)`: func(c *claim) bool {
		return c.earlier().Term < c.term(0) && (c.m.Term > c.term(0) || c.m.Term == c.term(0) && c.m.Vote == c.m.ID)
	},
	` leads term (\d+)`: meanings[` won the election for term (\d+) and became the leader`],
	` did not win`:      func(c *claim) bool { return c.m.Role == raft.Candidate },
	` stepped down`: func(c *claim) bool {
		// It has led since before the turn, or in a term between then and now.
		return c.m.Role != raft.Leader && (c.earlier().Role == raft.Leader || c.m.Term > c.earlier().Term+1)
	},
	` refused to vote`: func(c *claim) bool {
		return slices.ContainsFunc(c.w.MemberIDs(), func(id raft.ID) bool {
			m := c.w.Member(id)
			return m.Vote == id && m.Term == c.m.Term && c.m.Vote != id
		})
	},
	` lost entries`: func(c *claim) bool {
		last := c.earlier().Last
		e, _ := c.w.Entry(c.m.ID, last.Index)
		return last.Index > c.m.Snapshot && e.Term != last.Term
	},
	` compacted the log`:    func(c *claim) bool { return c.m.Snapshot > c.earlier().Snapshot },
	` installed a snapshot`: func(c *claim) bool { return c.m.Snapshot > c.earlier().Last.Index },
	`(\w) was refused`:      meanings[`The request of (\w) was refused, and had no effect: .*`],
	`(\w) read stale data`:  func(c *claim) bool { op := c.op(); return op.Stale },
	`(\w) got (.*)`: func(c *claim) bool {
		op := c.op()
		if c.args[1] == "no response" {
			return op.Outcome == linearize.Unknown
		}
		return c.gotResponse() && !op.Stale
	},
	`The network is partitioned`: func(c *claim) bool { return countBlocked(c.w) > 0 },
	`Some links are restored`: func(c *claim) bool {
		return countBlocked(c.w) > 0 && countBlocked(c.w) < countBlocked(c.before)
	},
	`The network is whole`: meanings[`No partition remains`],
	`A disk will lie`: func(c *claim) bool {
		return slices.ContainsFunc(c.w.MemberIDs(), func(id raft.ID) bool { return c.w.Member(id).Disk.NextSyncLost })
	},
	`The configuration changed`: func(c *claim) bool {
		return c.w.Member(c.w.Leader()).MembersAt > c.before.Member(c.w.Leader()).MembersAt ||
			c.before.Member(c.w.Leader()).MembersAt > c.before.CommitIndex() && c.w.CommitIndex() > c.before.CommitIndex()
	},
	`A guarantee is violated`:                func(c *claim) bool { return c.w.Violation() != nil },
	`The leader lacks an acknowledged write`: func(c *claim) bool { return c.w.HasLostWrite() },
	`Nothing changed`:                        meanings[`Time passed without an election or a change to any log`],
}

func countBlocked(w *raftsim.World) (n int) {
	for _, a := range w.MemberIDs() {
		for _, b := range w.MemberIDs() {
			if w.IsBlocked(a, b) {
				n++
			}
		}
	}
	return n
}

var patterns = map[string]*regexp.Regexp{}

// checkSentence returns an error unless sentence has a known meaning, and that is true.
func checkSentence(w, before *raftsim.World, sentence string) error {
	return checkText(meanings, w, before, sentence)
}

// checkHeadline is like checkSentence, but also accepts the absence of a headline.
func checkHeadline(w, before *raftsim.World, headline string) error {
	if headline == "" {
		return nil
	}
	return checkText(headlineMeanings, w, before, headline+".")
}

func checkText(known map[string]func(*claim) bool, w, before *raftsim.World, sentence string) error {
	for pattern, holds := range known {
		if patterns[pattern] == nil {
			subjects := map[bool]string{true: `S\d(?:(?:,| and) S\d)*`}[pattern[0] == ' ']
			patterns[pattern] = regexp.MustCompile(`^(` + subjects + `)` + pattern + `\.$`)
		}
		match := patterns[pattern].FindStringSubmatch(sentence)
		if match == nil {
			continue
		}
		subjects := members(match[1])
		for i := range max(1, len(subjects)) {
			c := claim{w: w, before: before, args: match[2:]}
			if len(subjects) > 0 {
				c.m = w.Member(subjects[i])
			}
			if !holds(&c) {
				return fmt.Errorf("false at %v: %s", w.Now(), sentence)
			}
		}
		return nil
	}
	return fmt.Errorf("no meaning is known for: %s", sentence)
}
