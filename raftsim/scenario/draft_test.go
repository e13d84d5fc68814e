package scenario

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const draftText = `castaway 1
# Why?
## And how?
run   9s
expect leader any

# slow
timing min-ttl 2s  election 1000ms #mine
rule quorum true
client Ann you manual
# at 3s type Ann "put a \"#1\""
# at 3s typo Ann "x"
at 1s   crash S2 #move
at 2s say "It's # down." # answer
at 2s mark 'a b' # move
at 4s client Ann put a '#1' # etcdctl
`

func TestStatements(t *testing.T) {
	timed := mustRead(t, draftText).Draft().Timed
	if len(timed) != 5 {
		t.Fatalf("the timed statements are %v", timed)
	}

	crash, say, mark, input, put := timed[0], timed[1], timed[2], timed[3], timed[4]
	for what, holds := range map[string]bool{
		"the action":  crash.At == unit.Second && crash.Action == action.Crash{Member: 2} && crash.IsMove(),
		"the caption": say.Caption == "It's # down." && say.IsAnswer() && say.Action == nil,
		"the mark":    mark.Mark == "a b" && !mark.IsMove() && !mark.IsAnswer(),
		"the input":   input.At == 3*unit.Second && input.Input == Input{"type", "Ann", `put a "#1"`} && input.IsMove(),
		"the request": put.IsFromShell() && !put.IsMove(),
	} {
		if !holds {
			t.Errorf("%s is wrong in %v", what, timed)
		}
	}
}

func TestDraftEdits(t *testing.T) {
	original := mustRead(t, draftText).Draft()
	before := original.String()

	timing := original.Timing()
	timing.Election.Max = 2 * unit.Second
	got := original.WithTiming(timing).
		WithOption("pre-vote", true).WithOption("pre-vote", false).
		WithSetting(NewStatement("rule consistent true")).WithoutSetting(NewStatement("rule quorum false")).
		Without(Statement.IsFromShell).
		With(CaptionAt(2*unit.Second, "Then"), NewStatement("expect elections 1"))

	const want = `castaway 1
# Why?
# And how?

# slow
timing election 1s..2s min-ttl 2s
client Ann you manual
rules etcd no-pre-vote
rule consistent true
# at 3s typo Ann "x"
at 1s crash S2 # move
at 2s say "It's # down." # answer
at 2s mark 'a b' # move
at 2s say Then
# at 3s type Ann "put a \"#1\""
run 9s
expect leader any
expect elections 1
`
	if _, err := got.Parse(); err != nil || got.String() != want || got.Description() != "Why? And how?" {
		t.Errorf("the edits give %v and\n%s", err, got)
	}
	if original.String() != before {
		t.Errorf("the edits have changed the original to\n%s", original)
	}
	if text := original.WithoutComments().String(); strings.Count(text, "#") != 2 { // two are in quotes
		t.Errorf("without comments, the draft is\n%s", text)
	}
}

// A draft may reorder the lines of a scenario, but must keep every statement and describe the same run.
func TestDraftKeepsTheExamples(t *testing.T) {
	statements := func(s *Scenario) (list []string) {
		for st := range s.Statements() {
			if st.Keyword != "" || st.IsInput() {
				list = append(list, st.Text()+st.Input.Text)
			}
		}
		return slices.Sorted(slices.Values(list))
	}
	describe := func(s *Scenario) string { return Describe(new(s.Config()), s.Length(), s.Bug()) }

	for _, name := range examples.Names() {
		text, _ := examples.Find(name)
		s := mustRead(t, text)
		again := mustRead(t, s.Draft().String())
		if !slices.Equal(statements(s), statements(again)) || describe(s) != describe(again) {
			t.Errorf("%s has become\n%s", name, again)
		}
	}
}

func TestDeclares(t *testing.T) {
	st := NewStatement("client Ann you cas-counter Bob")
	if !st.Declares("you") || st.Declares("Bob") || NewStatement("hint you manual").Declares("you") {
		t.Error("only the names before the workload are clients")
	}
}

// No input may add a second line to a scenario, or come back as something else.
func TestInputAtRefusesWhatItCannotSave(t *testing.T) {
	for input, want := range map[Input]bool{
		{"type", "Ann", "a\nrun 1s"}:                          true,
		{"wait", "", "1s"}:                                    true,
		{"type", "Ann\nrun 1s\n#", "a"}:                       false,
		{"type Ann", "", "a"}:                                 false,
		{"", "", "a"}:                                         false,
		{"type", "Ann", strings.Repeat("a", MaxInputBytes+1)}: false,
	} {
		if st, ok := InputAt(unit.Second, input); ok != want {
			t.Errorf("%.40q: got %v, want %v", st, ok, want)
		}
	}
}

// A statement that is made from text can be edited like a parsed one, and an edit that doesn't apply loses nothing.
func TestNewStatementKeepsItsParts(t *testing.T) {
	if st := NewStatement("client A cas-counter n endpoint S5"); !st.Declares("A") {
		t.Errorf("%v does not declare A", st)
	}
	for _, text := range []string{"seed 7", "client A nonsense"} {
		if got := NewStatement(text).WithoutLimit().Text(); got != text {
			t.Errorf("%q without a limit is %q", text, got)
		}
	}
}
