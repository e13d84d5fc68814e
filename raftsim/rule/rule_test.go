package rule

import (
	"reflect"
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
	} {
		e, err := r.compile(text)
		if err != nil || e.eval(Arguments{3, 5}) != want {
			t.Errorf("%s: want %d (error %v)", text, want, err)
		}
	}
}

func TestErrors(t *testing.T) {
	for statement, want := range map[string]string{
		"quorom true":                        `did you mean "quorum"?`,
		"quorum":                             "ends too early: expected a variable or a number",
		"quorum vote > 1":                    `did you mean "votes"?`,
		"quorum votes":                       "this is a number, but the rule needs a condition",
		"acknowledge true":                   "this is a condition, but the rule needs a number",
		"quorum 1 < votes < 3":               "< needs a number here, but gets a condition",
		"quorum !votes > 1":                  "not needs a condition here, but gets a number",
		"quorum (votes > 1":                  "expected )",
		"quorum votes > 0.5":                 `expected an operator or the end of the expression, found ".5"`,
		"quorum votes > 99999999999999999":   "999",
		"quorum min(votes) > 1":              "expected ,",
		"quorum votes ? true : false":        "? needs a condition",
		"free-to-vote my.vote == 0":          "== needs a member or none here, but gets a number",
		"free-to-vote my.vote == undefined":  "expected my.vote, candidate or none",
		"quorum " + strings.Repeat("(", 401): "at most 400 characters",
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
