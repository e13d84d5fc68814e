// Package rule lets an expression take the place of one of the rules in Figure 2 of the Raft paper. A student writes
// such expressions, a scenario contains them as `rule NAME EXPRESSION`, and some known bugs are defined by one:
//
// This package is not a supported API, and may change in any release.
//
//	rule up-to-date candidate.lastIndex >= my.lastIndex
//
// An expression has numbers and conditions, and no loops. It is compiled to closures. Students copy from the paper
// and from code, so operators and variables have the spellings of mathematics, Go, Python and JavaScript:
//
//	votedFor is null or candidateId
//	log[N].term == currentTerm
//	min(leaderCommit, index of last new entry)
//	votes ≥ ⌊n/2⌋ + 1
//	votes / members > 0.5
//	args.PrevLogIndex + len(args.Entries)
//	rf.votedFor == -1
//	self.voted_for in (None, candidate_id)
//	(a, b) >= (c, d)
//	a if b else c
//	members // 2
//
// These disagree about division. Here, / rounds towards zero, as in Go, so votes >= members/2 + 1 is a majority. But
// an expression that has floor, ceil, int, // or a decimal point shows that its author expects fractions. Then every /
// in it is exact, so votes >= ceil((members+1)/2) is a majority too.
package rule

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
)

// Rule is a blank in Figure 2.
type Rule struct {
	Name string `json:"name"`
	// Variables are what an expression can refer to, in the order of Arguments. Derived ones come last.
	Variables []Variable `json:"variables"`
	// Result is Number or Condition.
	Result Type `json:"result"`

	// paper is the rule of the paper, and possible holds for the arguments that can occur.
	paper, possible string
	install         func(*raft.Rules, Func)
}

// Variable is an argument of a rule.
type Variable struct {
	Name string `json:"name"`
	Type Type   `json:"type"`

	// spellings are all its names, also those in the paper and in code, in the form that parser.path returns.
	spellings []string
	// derive is set if the variable is no argument itself, but follows from them.
	derive Func
	// isAuxiliary is set if the variable is only there for another way to write the rule.
	isAuxiliary bool
}

// valueAt returns the value of the variable, which has index i in its rule.
func (v *Variable) valueAt(i int, a Arguments) int64 {
	if v.derive != nil {
		return v.derive(a)
	}
	return a[i]
}

// FormatValues returns the value of each variable.
func (r *Rule) FormatValues(a Arguments) (values []string) {
	for i, v := range r.Variables {
		values = append(values, v.Type.Format(v.valueAt(i, a)))
	}
	return values
}

// variable returns a variable, given its name and its aliases, separated by spaces.
func variable(t Type, names string) Variable {
	name, _, _ := strings.Cut(names, " ")
	return Variable{Name: name, Type: t, spellings: strings.Fields(strings.ToLower(names))}
}

// The variables that several rules have.
const (
	myTerm       = "my.term currentTerm my.currentTerm"
	myLastIndex  = "my.lastIndex my.lastLogIndex myLastIndex myLastLogIndex"
	lastNewIndex = "lastNewIndex lastNewEntry lastNewEntryIndex indexOfLastNewEntry"
	prevLogIndex = "prevLogIndex args.prevLogIndex prevIndex"
	numEntries   = "len(entries) entries.length args.entries.length"
)

// followerVariables returns the given variables, and then those of a follower that has appended a message's entries.
// The last two are prevLogIndex and len(entries), whose sum is lastNewIndex.
func followerVariables(first ...string) []Variable {
	variables := numbers(first...)
	add := func(names string) (index int) {
		variables = append(variables, variable(Number, names))
		return len(variables) - 1
	}

	lastNewAt := add(lastNewIndex)
	add(myLastIndex + " lastLogIndex")
	prevAt := add(prevLogIndex)
	numEntriesAt := add(numEntries)

	// These two only let a student write lastNewIndex as code often does: prevLogIndex + len(entries).
	variables[prevAt].isAuxiliary = true
	variables[numEntriesAt].derive = func(a Arguments) int64 { return a[lastNewAt] - a[prevAt] }
	return variables
}

// Type is the type of a value. All values are integers: false and none are 0, true is 1, and a member is its ID.
type Type string

// The types. Their values are used in error messages.
const (
	Number    Type = "a number"
	Condition Type = "a condition"
	Member    Type = "a member or none"
)

// Arguments are the values of a rule's variables.
type Arguments [4]int64

// Func is a compiled expression.
type Func func(Arguments) int64

func (f Func) holds(a ...int64) bool { return f.index(a...) != 0 }

func (f Func) index(a ...int64) raft.Index {
	return raft.Index(f(Arguments(append(a, 0, 0, 0))))
}

func numbers(names ...string) (list []Variable) {
	for _, name := range names {
		list = append(list, variable(Number, name))
	}
	return list
}

// All lists the rules in the order of the page. raft.Rules says where the paper states them.
var All = []Rule{
	{
		Name: "forget-vote", Result: Condition,
		Variables: numbers("request.term term args.term T candidate.term", myTerm),
		paper:     "request.term > my.term", possible: "request.term >= max(my.term, 1)",
		install: func(r *raft.Rules, f Func) {
			r.ForgetsVote = func(received, own raft.Term) bool { return f.holds(int64(received), int64(own)) }
		},
	},
	{
		Name: "free-to-vote", Result: Condition,
		Variables: []Variable{
			variable(Member, "my.vote votedFor my.votedFor"),
			variable(Member, "candidate candidateId args.candidateId candidate.id"),
		},
		paper: "my.vote == none or my.vote == candidate", possible: "candidate != none",
		install: func(r *raft.Rules, f Func) {
			r.MayGrantVote = func(vote, candidate raft.ID) bool { return f.holds(int64(vote), int64(candidate)) }
		},
	},
	{
		Name: "up-to-date", Result: Condition,
		Variables: numbers(
			"candidate.lastTerm lastLogTerm args.lastLogTerm candidate.lastLogTerm",
			"candidate.lastIndex lastLogIndex args.lastLogIndex candidate.lastLogIndex",
			"my.lastTerm my.lastLogTerm myLastTerm myLastLogTerm", myLastIndex),
		paper: "candidate.lastTerm > my.lastTerm or " +
			"candidate.lastTerm == my.lastTerm and candidate.lastIndex >= my.lastIndex",
		possible: "(candidate.lastTerm == 0) == (candidate.lastIndex == 0) and " +
			"(my.lastTerm == 0) == (my.lastIndex == 0)",
		install: func(r *raft.Rules, f Func) {
			r.UpToDate = func(candidate, own raft.Position) bool {
				return f.holds(int64(candidate.Term), int64(candidate.Index), int64(own.Term), int64(own.Index))
			}
		},
	},
	{
		Name: "consistent", Result: Condition,
		Variables: numbers(
			"existing.term log[prevLogIndex].term my.log[prevLogIndex].term", "prevLogTerm args.prevLogTerm prevTerm"),
		paper: "existing.term == prevLogTerm", possible: "(existing.term == 0) == (prevLogTerm == 0)",
		install: func(r *raft.Rules, f Func) {
			r.PrevMatches = func(existing, prev raft.Term) bool { return f.holds(int64(existing), int64(prev)) }
		},
	},
	{
		Name: "truncate", Result: Condition,
		Variables: numbers(
			"existing.term log[index].term log[i].term my.log[index].term my.log[i].term",
			"incoming.term new.term entry.term entries[i].term args.entries[i].term"),
		paper: "existing.term != incoming.term", possible: "min(existing.term, incoming.term) > 0",
		install: func(r *raft.Rules, f Func) {
			r.MustTruncate = func(existing, incoming raft.Term) bool {
				return f.holds(int64(existing), int64(incoming))
			}
		},
	},
	{
		Name: "acknowledge", Result: Number,
		Variables: followerVariables(),
		paper:     "lastNewIndex", possible: "prevLogIndex <= lastNewIndex and lastNewIndex <= my.lastIndex",
		install: func(r *raft.Rules, f Func) {
			r.AckIndex = func(prev, lastNew, last raft.Index) raft.Index {
				return f.index(int64(lastNew), int64(last), int64(prev))
			}
		},
	},
	{
		Name: "follower-commit", Result: Number,
		Variables: followerVariables("leaderCommit args.leaderCommit"),
		paper:     "min(leaderCommit, lastNewIndex)",
		possible:  "prevLogIndex <= lastNewIndex and lastNewIndex <= my.lastIndex",
		install: func(r *raft.Rules, f Func) {
			r.CommitBound = func(leaderCommit, prev, lastNew, last raft.Index) raft.Index {
				return f.index(int64(leaderCommit), int64(lastNew), int64(last), int64(prev))
			}
		},
	},
	{
		Name: "count-vote", Result: Condition,
		Variables: append(
			numbers("reply.term term response.term resp.term", myTerm), variable(Condition, "alreadyCounted")),
		paper:    "reply.term == my.term and not alreadyCounted",
		possible: "0 < reply.term and reply.term <= my.term",
		install: func(r *raft.Rules, f Func) {
			r.VoteCounts = func(reply, own raft.Term, counted bool) bool {
				return f.holds(int64(reply), int64(own), fromBool(counted))
			}
		},
	},
	{
		Name: "quorum", Result: Condition,
		Variables: numbers(
			"votes copies count voteCount votesReceived votesGranted my.votes len(votes) len(votesGranted)",
			"members servers N clusterSize len(members) len(servers)"),
		paper: "votes > members / 2", possible: "0 < votes and votes <= members",
		install: func(r *raft.Rules, f Func) {
			r.IsQuorum = func(votes, voters int) bool { return f.holds(int64(votes), int64(voters)) }
		},
	},
	{
		Name: "leader-commit", Result: Condition,
		Variables: numbers("entry.term log[N].term my.log[N].term", myTerm),
		paper:     "entry.term == my.term", possible: "0 < entry.term and entry.term <= my.term",
		install: func(r *raft.Rules, f Func) {
			r.MayCommit = func(entry, own raft.Term) bool { return f.holds(int64(entry), int64(own)) }
		},
	},
}

// Names returns the names of all rules.
func Names() (names []string) {
	for _, r := range All {
		names = append(names, r.Name)
	}
	return names
}

// Find returns the rule with a name. The error suggests similar names.
func Find(name string) (*Rule, error) {
	i := slices.Index(Names(), name)
	if i < 0 {
		return nil, syntax.UnknownWord("rule", name, Names())
	}
	return &All[i], nil
}

// Install makes f decide the rule in rules.
func (r *Rule) Install(rules *raft.Rules, f Func) { r.install(rules, f) }

// Paper returns the rule as the paper states it.
func (r *Rule) Paper() Func {
	e, _ := r.compile(r.paper) // a test checks the table
	return e.wholeValue
}

// tried are the values that Differences gives each variable.
var tried = []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 30, 1001, 1_000_000}

// valuesFor returns tried, and the values around the first larger numbers in text, where an expression such as
// 100*term + index begins to go wrong.
func valuesFor(text string) []int64 {
	const maxValues = 25
	values := slices.Clone(tried)
	for digits := range strings.FieldsFuncSeq(text, func(r rune) bool { return r < '0' || r > '9' }) {
		n, _ := strconv.ParseInt(digits, 10, 64)
		for _, value := range []int64{n, n + 1, n + 2} {
			if len(values) < maxValues && !slices.Contains(values, value) {
				values = append(values, value)
			}
		}
	}
	return values
}

// Differences returns arguments on which f, which was compiled from text, differs from the paper's rule, ordered by
// their sum. It skips those that can't occur, such as more votes than members. Of those that differ only in an
// auxiliary variable, it returns the first.
func (r *Rule) Differences(f Func, text string) (list []Arguments) {
	paper := r.Paper()
	values := valuesFor(text)
	possible, _ := r.compile(r.possible)

	// search tries all values of the variables from the ith on.
	var search func(a Arguments, i int)
	search = func(a Arguments, i int) {
		if i == len(r.Variables) || r.Variables[i].derive != nil {
			if f(a) != paper(a) && possible.wholeValue(a) != 0 {
				list = append(list, a)
			}
			return
		}
		before := len(list)
		for _, a[i] = range values {
			if r.Variables[i].isAuxiliary && len(list) > before {
				return
			}
			if a[i] <= 1 || r.Variables[i].Type != Condition {
				search(a, i+1)
			}
		}
	}
	search(Arguments{}, 0)

	sum := func(a Arguments) int64 { return a[0] + a[1] + a[2] + a[3] }
	slices.SortFunc(list, func(a, b Arguments) int {
		return cmp.Or(cmp.Compare(sum(a), sum(b)), slices.Compare(a[:], b[:]))
	})
	return list
}
