package rule

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
)

// Installing the paper's expression changes exactly one field of raft.Rules, and no result of it.
func TestPaperIsStandard(t *testing.T) {
	for _, r := range All {
		for _, text := range []string{r.paper, r.possible} {
			if _, err := r.compile(text); err != nil {
				t.Fatalf("%s: %v", r.Name, err)
			}
		}

		var rules raft.Rules
		r.Install(&rules, r.Paper())
		installed := 0
		for field, got := range reflect.ValueOf(rules).Fields() {
			if got.IsNil() {
				continue
			}
			installed++
			want := reflect.ValueOf(raft.StandardRules()).FieldByName(field.Name)
			for digits := range 4 * 4 * 4 * 4 {
				in := argumentsFor(got.Type(), digits)
				if a, b := got.Call(in)[0], want.Call(in)[0]; !a.Equal(b) {
					t.Fatalf("%s%v = %v, want %v", r.Name, in, a, b)
				}
			}
		}

		if installed != 1 {
			t.Errorf("%s installs %d functions", r.Name, installed)
		}
	}
}

// argumentsFor returns arguments for a function, whose values are the digits of a number in base 4.
func argumentsFor(function reflect.Type, digits int) (in []reflect.Value) {
	var fill func(v reflect.Value)
	fill = func(v reflect.Value) {
		switch {
		case v.Kind() == reflect.Struct:
			fill(v.Field(0))
			fill(v.Field(1))
			return
		case v.Kind() == reflect.Bool:
			v.SetBool(digits%2 == 1)
		default:
			v.Set(reflect.ValueOf(digits % 4).Convert(v.Type()))
		}
		digits /= 4
	}

	for argument := range function.Ins() {
		in = append(in, reflect.New(argument).Elem())
		fill(in[len(in)-1])
	}
	return in
}

func TestValues(t *testing.T) {
	r, _ := Find("quorum")
	for text, want := range map[string]int64{
		"1 + votes * members": 16, "(1 + votes) * members": 20, "members - votes - 1": 1, "members/2": 2,
		"members % votes": 2, "votes / 0": 0, "votes % 0": 0, "min(members, 4, votes + 5)": 4, "max(1, votes)": 3,
		"votes > 3 ? 1 : votes > 2 ? 2 : 3": 2, "not votes > 3 and false": 0, "true or false and false": 1,
		"!(votes<3)&&votes<=3": 1, "votes = 3 || false": 1, "votes == members": 0, "votes != members": 1,
		"votes >= members": 0, "2 * -votes": -6, "(votes < members) == true": 1,
		"members // 2": 2, "-members / 2": -2, "-members // 2": -3, "floor(-members / 2)": -3, "ceil(-members / 2)": -2,
		"ceil(members / 2)": 3, "int(-members / 2)": -2, "members / -2.0 * 2": -5, "floor(1 / 3 * votes)": 1,
		"floor(votes / 0)": 0, "0.125 * 8": 1, "-members % votes": -2, "1 if votes > 3 else 2 if true else 3": 2,
		"(votes, 9) < (members, 0)": 1, "(votes, 1) >= (3, 2)": 0, "votes in (1, 3)": 1, "votes not in [1, 3]": 0,
	} {
		e, err := r.compile(text)
		if err != nil || e.eval(Arguments{3, 5}) != whole(want) {
			t.Errorf("%s: want %d (error %v)", text, want, err)
		}
	}
}

func TestErrors(t *testing.T) {
	for statement, want := range map[string]string{
		"quorom true":                               `did you mean "quorum"?`,
		"quorum":                                    "ends too early: expected a variable or a number",
		"quorum vote > 1":                           `did you mean "votes"?`,
		"quorum votes":                              "this is a number, but the rule needs a condition",
		"acknowledge true":                          "this is a condition, but the rule needs a number",
		"quorum 1 < votes < 3":                      "< needs a number here, but found a condition",
		"quorum !votes > 1":                         "not needs a condition here, but found a number",
		"quorum (votes > 1":                         "expected )",
		"quorum votes > 0.5555":                     "at most 3 decimal places",
		"acknowledge lastNewIndex + 0.5":            "round it with floor or ceil",
		"quorum floor(true) > 1":                    "floor needs a number",
		"quorum (votes, 1) > 1":                     "two lists of numbers that have the same length",
		"quorum (votes, 1) + (1, 2) > 1":            "+ needs a number here, but found a list",
		"quorum (1, 2) in ((1, 2), (3, 4))":         "can't contain another list",
		"quorum (true ? (1, 2) : (3, 4)) > 1":       "two values of the same kind",
		"quorum votes in members":                   "in needs a variable before it",
		"quorum votes > len(rf.peers) / 2":          "len(rf.peers) differs by one between implementations: use votes or members",
		"follower-commit max(commitIndex, 1)":       "commitIndex never falls",
		"free-to-vote my.vote == none or candidate": "or needs a condition here",
		"quorum votes > 99999999999999999":          "999",
		"quorum min(votes) > 1":                     "expected ,",
		"quorum votes ? true : false":               "? needs a condition",
		"free-to-vote my.vote == 0":                 "== needs a member or none here, but found a number",
		"free-to-vote my.vote == undefined":         "expected my.vote, candidate, or none",
		"quorum " + strings.Repeat("(", 401):        "at most 400 characters",
	} {
		if _, _, err := Parse("rule " + statement); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %v, want %s", statement, err, want)
		}
	}

	_, _, err := Parse("rule quorum votes > 1 $")
	if at := syntax.OffsetOf(err, -1); at != len("votes > 1 ") {
		t.Errorf("the error is at %d", at)
	}
}

func TestDifference(t *testing.T) {
	for statement, want := range map[string]Arguments{
		"quorum 2 * votes > members":                  {},
		"forget-vote request.term != my.term":         {}, // an earlier term never gets that far
		"leader-commit entry.term >= my.term":         {},
		"acknowledge min(lastNewIndex, my.lastIndex)": {},
		"quorum votes > members / 2 or members == 12": {1, 12},
		"up-to-date 100 * candidate.lastTerm + candidate.lastIndex >= 100 * my.lastTerm + my.lastIndex": {1, 101, 2, 1},
		"free-to-vote votedFor == null or votedFor == candidateId":                                      {},
		"consistent log[prevLogIndex].term == prevLogTerm":                                              {},
		"leader-commit log[N].term == currentTerm or my.term == 77":                                     {1, 77},
		"quorum votes >= ceil(members / 2)":                                                             {1, 2},
		"quorum votes >= members / 2.0 + 1":                                                             {1, 1},
		"acknowledge len(entries)":                                                                      {1, 1, 1},
		"up-to-date (lastLogIndex, lastLogTerm) >= (my.lastIndex, my.lastTerm)":                         {1, 2, 2, 1},
		"count-vote reply.term == my.term":                                                              {1, 1, 1},
		"free-to-vote my.vote == none":                                                                  {1, 1},
	} {
		r, f, err := Parse("rule " + statement)
		if err != nil {
			t.Fatal(err)
		}
		if got := append(r.Differences(f, statement), Arguments{})[0]; got != want {
			t.Errorf("%s: got %v, want %v", statement, got, want)
		}
	}
}

// The paper's rules, as the paper, the thesis and implementations write them.
func TestUsualSpellingsAgree(t *testing.T) {
	for _, statement := range []string{
		"forget-vote T > currentTerm",
		"forget-vote args.Term > rf.currentTerm",
		"forget-vote msg.term > self.current_term",
		"free-to-vote votedFor is null or candidateId",
		"free-to-vote rf.votedFor == -1 || rf.votedFor == args.CandidateId",
		"free-to-vote self.voted_for is None or self.voted_for == request.candidate_id",
		"free-to-vote self.voted_for in (None, candidate_id)",
		"free-to-vote not (votedFor is not None and votedFor !== candidateId)",
		"up-to-date (last_log_term, last_log_index) >= (self.last_log_term, self.last_log_index)",
		"up-to-date lastLogTerm > myLastTerm ∨ (lastLogTerm = myLastTerm ∧ lastLogIndex ≥ myLastIndex)",
		"up-to-date lastLogIndex >= my.lastIndex if lastLogTerm == my.lastTerm else lastLogTerm > my.lastTerm",
		"consistent rf.log[args.PrevLogIndex].Term == args.PrevLogTerm",
		"truncate self.log[index].term ≠ entry.term",
		"acknowledge prevLogIndex + len(entries)",
		"acknowledge args.PrevLogIndex + len(args.Entries)",
		"acknowledge req.prevLogIndex + req.entries.length",
		"follower-commit min(leaderCommit, index of last new entry)",
		"follower-commit Math.min(leaderCommit, prevLogIndex + len(entries))",
		"count-vote reply.Term == rf.currentTerm AND NOT alreadyCounted",
		"quorum votes >= members / 2 + 1",
		"quorum votes >= floor(members / 2) + 1",
		"quorum votes ≥ ⌊N/2⌋ + 1",
		"quorum votes >= ceil((members + 1) / 2)",
		"quorum votes >= ⌈(n + 1) / 2⌉",
		"quorum len(votes) >= len(self.members) // 2 + 1",
		"quorum votes >= int(members / 2) + 1",
		"quorum votes / members > 0.5",
		"quorum votes >= (members + 1) / 2.0",
		"leader-commit rf.log[n].Term == rf.currentTerm",
	} {
		r, f, err := ParseAnswer("rule " + statement)
		if err != nil {
			t.Errorf("%s: %v", statement, err)
		} else if differences := r.Differences(f, statement); len(differences) > 0 {
			t.Errorf("%s differs from the paper at %v", statement, differences[0])
		}
	}
}

// Only an answer whose verdict depends on the meaning of / is refused. A scenario still takes it.
func TestAmbiguousDivision(t *testing.T) {
	for text, isAmbiguous := range map[string]bool{
		"votes >= (members + 1) / 2": true, "votes / members > 1 / 2": true,
		"votes >= (members + 1) // 2": false, "votes >= members / 2": false, "votes > members / 2": false,
	} {
		if _, _, err := Parse("rule quorum " + text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		if _, _, err := ParseAnswer("rule quorum " + text); (err != nil) != isAmbiguous {
			t.Errorf("%s as an answer: %v", text, err)
		}
	}
}

func TestSplit(t *testing.T) {
	r, _ := Find("acknowledge")
	got := r.Split("max(args.PrevLogIndex + len( entries ), 1)")
	want := []Part{{"max(", -1}, {"args.PrevLogIndex", 2}, {" + ", -1}, {"len( entries )", 3}, {", 1)", -1}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if values := r.FormatValues(Arguments{7, 9, 4}); !slices.Equal(values, []string{"7", "9", "4", "3"}) {
		t.Errorf("the values are %v", values)
	}
}

// No text makes the parser or a compiled expression panic.
func FuzzCompile(f *testing.F) {
	f.Add("(votes, 1) >= (⌈members / 2.5⌉, 2) if votes in (1, 2) else len(self.votes) is 1 or none")
	f.Fuzz(func(_ *testing.T, text string) {
		for _, r := range All {
			if compiled, err := r.Compile(text); err == nil {
				compiled(Arguments{3, 1_000_000, 0, 1})
				r.Split(text)
			}
		}
	})
}
