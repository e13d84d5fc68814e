package refute

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const (
	// maxArgument is the highest term and the longest log that an attack builds. It exceeds every constant that an
	// expression can have.
	maxArgument = 1024
	maxMembers  = 9
)

// An attack is a known way to exploit a rule, for given terms, indexes and numbers of members. Ann is its victim: she
// writes once, and waits as long as it takes. Bob makes all other requests.
type attack struct {
	members int64
	// options are added to the paper's.
	options string
	play    func(*script)
}

const annsWrite = "put lunch sushi"

// attackOn returns an attack that makes a member evaluate the rule on a, for which the expression gives got instead of
// want. It returns nil if there is none, as for most expressions that are only more cautious.
func attackOn(name string, a rule.Arguments, got, want int64) *attack {
	switch {
	case name == "truncate" && got < want, name == "consistent" && got > want:
		return conflict(a[0], a[1])
	case name == "up-to-date" && got < want:
		return stalemate(a[0], a[1], a[2], a[3])
	case got < want:
		return nil
	}

	switch name {
	case "forget-vote":
		return secondVote(a[0])
	case "free-to-vote":
		return secondVote(1)
	case "up-to-date":
		return wrongWinner(a[0], a[1], a[2], a[3])
	case "truncate":
		return lateCopy(a[0])
	case "acknowledge":
		return falseCopy(a[0], a[1])
	case "follower-commit":
		return falseCommit(a[0], a[1], a[2])
	case "count-vote":
		return extraVote(a[0], a[1], a[2] != 0)
	case "quorum":
		return minority(a[0], a[1])
	case "leader-commit":
		return figure8(a[0], a[1])
	}
	panic("refute: there is no attack on " + name)
}

// run plays the attack under a rule statement, and returns its case.
func (a *attack) run(statement string) *fuzz.Case {
	c, err := fuzz.Parse(fmt.Sprintf(`castaway 1
members %d
rules paper forward %s
network latency 1ms
disk write 10us sync 500us
timing election 20s..40s
snapshots every 0
batch %d
client Ann manual timeout 10s
client Bob manual timeout 100ms
run 10ms`, a.members, a.options, maxArgument))
	if err != nil {
		panic(err)
	}
	c.Bug = statement

	s := continueCase(&c)
	a.play(s)
	s.world.Run(pause)
	return s.result()
}

// secondVote asks S2 for its vote twice in a term.
func secondVote(term int64) *attack {
	return &attack{members: 3, play: func(s *script) {
		s.elect(term, 1, 2)
		s.world.Run(exchange) // a heartbeat may make S2 forget
		s.elect(term, 3, 2)
		s.call("Ann", 3, annsWrite)
	}}
}

// extraVote gives S1 two votes of five in term, and the copy of a vote that S2 has cast in replyTerm.
func extraVote(replyTerm, term int64, isCounted bool) *attack {
	voter, other := raft.ID(4), raft.ID(2)
	if isCounted {
		voter, other = other, voter
	}
	return &attack{members: 5, play: func(s *script) {
		s.campaign(replyTerm, 1, 2)
		vote, ok := s.duplicate(raft.KindRequestVoteReply, 100*unit.Second)
		if !ok {
			return
		}
		s.world.Run(exchange)
		if replyTerm < term {
			s.elect(term, 1, voter)
		}

		s.connect(1, 2)
		s.do("deliver %v", vote)
		s.world.Run(tick)
		s.elect(term, 3, other, 5)
		s.send("Ann", 3, annsWrite)
		s.commitSecretly(3)
	}}
}

// minority lets some members commit a write, and the others elect a leader.
func minority(votes, members int64) *attack {
	return &attack{members: members, play: func(s *script) {
		all := s.world.MemberIDs()
		s.elect(1, all...)
		s.world.Run(exchange)
		s.connect(all[:votes]...)
		s.call("Ann", 1, annsWrite)
		s.elect(2, all[votes:]...)
	}}
}

// wrongWinner lets S3, whose log ends at term and index, ask S2, whose log ends in Ann's committed write.
func wrongWinner(term, index, voterTerm, voterIndex int64) *attack {
	return &attack{members: 3, options: "fast-backtrack", play: func(s *script) {
		switch term {
		case 0:
			s.elect(voterTerm, 1, 2)
		case voterTerm:
			s.elect(term, 1, 2, 3)
			s.fill(1, index)
		default:
			s.elect(term, 3, 2)
			s.connect(3)
			s.fill(3, index)
			s.elect(voterTerm, 1, 2)
		}

		s.connect(1)
		s.fill(1, voterIndex-1)
		s.connect(1, 2)
		s.send("Ann", 1, annsWrite)
		s.commitSecretly(1)
		s.elect(voterTerm+1, 3, 2)
	}}
}

// stalemate leaves two members running, one with the newer log and one with the longer, and gives them time for many
// elections.
func stalemate(term, index, voterTerm, voterIndex int64) *attack {
	if index >= voterIndex {
		return nil
	}
	return &attack{members: 3, play: func(s *script) {
		s.elect(voterTerm, 3, 2)
		s.connect(3)
		s.fill(3, voterIndex)
		s.elect(term, 2, 1)
		s.fill(2, index)

		const limit = 300 * unit.Second
		s.do("settle %v", limit)
		s.do("crash S2")
		s.world.RunWhile(func(*raftsim.World) bool { return !s.leads(1) }, limit)
	}}
}

// diverge leaves S1 alone with Ann's write, and S3 alone with another, of the given terms.
func diverge(s *script, annsTerm, otherTerm int64) {
	for _, term := range []int64{min(annsTerm, otherTerm), max(annsTerm, otherTerm)} {
		if term == annsTerm {
			s.elect(term, 1, 2)
			s.connect(1)
			s.send("Ann", 1, annsWrite)
		} else {
			s.elect(term, 3, 2)
			s.connect(3)
			s.call("Bob", 3, "put drink tea")
		}
	}
}

// conflict lets a leader repair S3's log, whose only entry has another term than the leader's.
func conflict(existingTerm, leadersTerm int64) *attack {
	return &attack{members: 3, play: func(s *script) {
		diverge(s, leadersTerm, existingTerm)
		last := max(existingTerm, leadersTerm)
		if last == leadersTerm { // only a new leader begins by checking its last entry
			s.connect(1, 2)
			s.world.Run(pause)
			s.elect(last+1, 2, 1)
		} else {
			s.elect(last+1, 1, 2)
		}
		s.call("Bob", max(1, s.world.Leader()), "put drink milk")
		s.do("heal")
		s.world.Run(pause)
	}}
}

// figure8 lets S1 copy Ann's write of entryTerm in a later term, while S3 has an entry of a term between the two.
func figure8(entryTerm, term int64) *attack {
	if term < entryTerm+2 {
		return nil
	}
	return &attack{members: 3, play: func(s *script) {
		diverge(s, entryTerm, entryTerm+1)
		s.elect(term, 1, 2)
		s.commitSecretly(1)
		s.elect(term+1, 3, 2)
	}}
}

// lateCopy delivers the first entry of a term again, after S2 has acknowledged Ann's write as the second.
func lateCopy(term int64) *attack {
	return &attack{members: 3, play: func(s *script) {
		s.elect(term, 1, 2)
		s.world.Run(exchange)
		s.do("link S2 > S1 latency %v", exchange)
		s.send("Bob", 1, "put drink tea")
		s.duplicate(raft.KindAppendEntries, exchange/2)
		s.send("Ann", 1, annsWrite)
		s.commitSecretly(1)
		s.elect(term+1, 2, 3)
	}}
}

// leaveTail gives all members a log up to shared, S3 alone more entries up to last, and then elects S1 without S3.
func leaveTail(s *script, shared, last int64) {
	s.elect(1, 3, 1, 2)
	s.fill(3, shared)
	s.connect(3)
	s.fill(3, last)
	s.elect(2, 1, 2)
}

// falseCopy lets S3, whose log ends at last, acknowledge a heartbeat that has checked it only up to lastNew.
func falseCopy(lastNew, last int64) *attack {
	if last == lastNew {
		return nil
	}
	return &attack{members: 3, options: "empty-heartbeat", play: func(s *script) {
		leaveTail(s, lastNew, last)
		s.connect(1)
		s.send("Ann", 1, annsWrite)
		s.fill(1, last)

		s.connect(1, 3)
		s.waitFor(pause, func() bool { return int64(s.world.Member(1).Commit) > lastNew })
		s.elect(3, 3, 2)
	}}
}

// falseCommit sends a follower a message beyond whose leaderCommit, or beyond whose end, it has a doomed entry.
func falseCommit(leaderCommit, lastNew, last int64) *attack {
	if leaderCommit < lastNew {
		return &attack{members: 5, play: func(s *script) {
			s.elect(1, s.world.MemberIDs()...)
			s.fill(1, leaderCommit)
			s.connect(1, 2)
			s.fill(1, lastNew)
			s.elect(2, 3, 4, 5)
			s.call("Ann", 3, annsWrite)
			s.do("heal")
		}}
	}
	if last == lastNew {
		return nil // commitIndex never passes the end of the log
	}

	return &attack{members: 3, options: "empty-heartbeat", play: func(s *script) {
		leaveTail(s, lastNew, last)
		if leaderCommit == lastNew {
			s.do("heal")
			s.world.Run(pause)
		}
		s.call("Ann", 1, annsWrite)
		s.fill(1, leaderCommit)
		s.do("heal")
	}}
}
