package level_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/lessons"
	. "github.com/castaway-kv/castaway/teach/level"
)

// run is the dare of a lesson, or one of its fixes.
type run struct {
	*Game
	Level
	title string
}

// forEachLesson calls test for each lesson that is a level. The first of its runs is the dare.
func forEachLesson(t *testing.T, test func(t *testing.T, name string, runs []run)) {
	all, err := lessons.All()
	if err != nil {
		t.Fatal(err)
	}
	levels := 0
	for _, l := range all {
		if runs := runsOf(t, l); runs != nil {
			levels++
			t.Run(l.Name, func(t *testing.T) {
				t.Parallel()
				test(t, l.Name, runs)
			})
		}
	}
	if levels == 0 {
		t.Fatal("no lesson has a level")
	}
}

func runsOf(t testing.TB, l *lessons.Lesson) (runs []run) {
	text, err := markdown.ParseLesson(l.Markdown)
	if err != nil {
		t.Fatal(err)
	}
	for i, section := range text.Goals {
		level, err := l.Level(i)
		if err != nil {
			t.Fatalf("%s: %v", l.Name, err)
		}
		if level != nil {
			game, err := New(*level)
			if err != nil {
				t.Fatalf("%s: %v", l.Name, err)
			}
			runs = append(runs, run{game, *level, section.Title})
		}
	}
	return runs
}

func runsOfLesson(t testing.TB, lesson string) []run {
	l, err := lessons.Find(lesson)
	if err != nil {
		t.Fatal(err)
	}
	return runsOf(t, l)
}

func dareOf(t testing.TB, lesson string) run { return runsOfLesson(t, lesson)[0] }

func (r run) view(t testing.TB, q Query) *View {
	t.Helper()
	v, err := r.View(q)
	if err != nil {
		t.Fatalf("%s: %q: %v", r.title, q.Moves, err)
	}
	return v
}

// wander makes up to count random moves, and stops at a win.
func (r run) wander(t testing.TB, rng *rand.Rand, count int) (moves []string, v *View) {
	for v = r.view(t, Query{}); len(moves) < count && len(v.Offers) > 0; v = r.view(t, Query{Moves: moves}) {
		moves = append(moves, v.Offers[rng.IntN(len(v.Offers))])
	}
	return moves, v
}

// A transcript has the dare's attack under each rule, and the counterattack of each wrong fix. If one changes, check
// that the narration matches the messages above it, and that the replay stops where the rule decides.
func TestTranscripts(t *testing.T) {
	forEachLesson(t, func(t *testing.T, name string, runs []run) {
		var b strings.Builder
		for i, r := range runs {
			fmt.Fprintln(&b, "#", r.title)
			if stops := r.transcribe(t, &b, runs[0].Attack, i > 0); i > 0 && stops != 1 && len(r.Features) > 0 {
				t.Errorf("%s: the replay stops %d times", r.title, stops)
			}
			if i > 0 && r.Attack != nil && !slices.Equal(r.Attack, runs[0].Attack) {
				fmt.Fprintln(&b, "## The counterattack")
				r.transcribe(t, &b, r.Attack, false)
			}
		}
		golden.Check(t, "testdata/"+name+".txt", b.String())
	})
}

func (r run) transcribe(t *testing.T, b *strings.Builder, moves []string, isReplay bool) (stops int) {
	for count := 1; count <= len(moves); count++ {
		v := r.view(t, Query{Moves: moves[:count], IsReplay: isReplay})
		fmt.Fprintln(b, moves[count-1])
		for i, beat := range v.Turn.Beats {
			var messages []string
			for _, m := range beat.Messages {
				messages = append(messages, strings.TrimSpace(fmt.Sprintf("%s>%s %s %s", m.From, m.To, m.Label, m.Fate)))
			}
			if len(messages) > 0 {
				fmt.Fprintf(b, "\t\t%s\n", strings.Join(messages, "; "))
			}
			for _, note := range v.Story[count-1].Notes {
				if note.Beat == i {
					fmt.Fprintf(b, "\t%s\n", note.Text)
				}
			}
			if v.Decision != nil && v.Decision.Beat == i {
				fmt.Fprintln(b, "STOP:", v.Decision.Text)
				stops++
			}
		}

		if v.Win != nil {
			fmt.Fprintln(b, "WIN:", v.Win.Text)
			break
		}
		if count == len(moves) && v.NeedsRetry && moves[count-1] != "retry" {
			moves = append(slices.Clip(moves), "retry")
		}
	}
	return stops
}

// The attack on a dare or on a wrong fix is a shortest one. With the remedy, no moves up to that number harm a client.
func TestShortestWins(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		maxDepth := 0
		for _, r := range runs {
			maxDepth = max(maxDepth, len(r.Attack))
		}
		if !depth.Complete() {
			maxDepth = min(maxDepth, 3)
		}

		for _, r := range runs {
			if r.Attack == nil {
				if harmful := r.FindHarmful(maxDepth); harmful != nil {
					t.Errorf("%s: %q harms a client", r.title, harmful)
				}
			} else if len(r.Attack) <= maxDepth {
				if win := r.ShortestWin(len(r.Attack)); len(win) != len(r.Attack) {
					t.Errorf("%s: the shortest win is %q, but the lesson shows %q", r.title, win, r.Attack)
				}
			}
		}
	})
}

// A remedy is its own control, so no win says little about it. Here it has to serve the clients, and the checker of
// `castaway run` has to accept the run that the lab would open.
func TestRemediesHold(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		rng := rand.New(rand.NewPCG(1, 1))
		remedies := slices.DeleteFunc(runs, func(r run) bool { return r.Attack != nil })
		if len(remedies) == 0 {
			t.Fatal("the lesson has no remedy")
		}
		for _, r := range remedies {
			for range depth.Count(3, 40) {
				moves, v := r.wander(t, rng, 1+rng.IntN(15))
				if v.Later != "" && v.DeadEnd == v.Later { // the page lets the learner do nothing else
					moves = moves[:len(moves)-1]
					v = r.view(t, Query{Moves: moves})
				}
				if result := runLink(t, v.Link); result.Checks().Failure() != nil {
					t.Fatalf("%s: %q: %v", r.title, moves, result)
				}
				if v = r.view(t, Query{Moves: append(moves, "retry")}); v.NeedsRetry || v.Win != nil {
					t.Fatalf("%s: after %q, a client is not served: %+v", r.title, moves, v.Story)
				}
			}
		}
	})
}

func scenarioOf(t *testing.T, fragment string) *scenario.Scenario {
	t.Helper()
	fragment, _, _ = strings.Cut(fragment, "&")
	l, err := link.Parse("#" + fragment)
	if err != nil {
		t.Fatal(err)
	}
	return l.Scenario
}

func runLink(t *testing.T, fragment string) *scenario.Result {
	t.Helper()
	result, err := scenario.Run(scenarioOf(t, fragment), scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// The lab shows the same harm as the lesson, and the grade agrees with the page, for the moves and for the lab's link.
func TestAttacksCountEverywhere(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		for _, r := range slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.Attack == nil }) {
			v := r.view(t, Query{Moves: r.Attack})
			if result := runLink(t, v.Link); v.Win.Unserved == "" && result.Verdict.Result != linearize.Violation {
				t.Errorf("%s: %s But the lab says: %v", r.title, v.Win.Text, result)
			}
		}

		dare := runs[0]
		for count := range len(dare.Attack) + 1 {
			moves := dare.Attack[:count]
			v := dare.view(t, Query{Moves: moves})
			fromMoves, err1 := dare.GradeMoves(moves)
			fromLab, err2 := dare.GradeScenario(scenarioOf(t, v.Link))
			// Grading lets the messages arrive, and adds the reads.
			isNoRead := func(move string) bool { return !strings.HasPrefix(move, "read") }
			graded := slices.Concat(moves, []string{"wait"}, dare.Attack[count:])
			needsOnlyReads := !slices.ContainsFunc(dare.Attack[count:], isNoRead)
			counts := v.Win != nil || (needsOnlyReads && dare.view(t, Query{Moves: graded}).Win != nil)
			if err1 != nil || err2 != nil || (fromMoves.Win != nil) != counts || (fromLab.Win != nil) != counts {
				t.Errorf("%q should count: %v, but got %+v (%v) and %+v (%v)", moves, counts, fromMoves, err1, fromLab, err2)
			}
		}
	})
}

// From any position, the hints lead to a win. A dead end is announced only where they take moves back.
func TestHints(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		rng := rand.New(rand.NewPCG(2, 2))
		for i, r := range slices.DeleteFunc(runs, func(r run) bool { return r.Attack == nil }) {
			positions := depth.Count(0, 5)
			if i == 0 {
				positions = depth.Count(2, 100)
			}
			views := map[string]*View{}
			for range positions {
				moves, _ := r.wander(t, rng, 1+rng.IntN(8))
				r.followHints(t, moves, views)
			}
		}
	})
}

// followHints plays until the level is won. views caches the hint of each position, because many games converge.
func (r run) followHints(t *testing.T, moves []string, views map[string]*View) {
	start := slices.Clone(moves)
	for range 15 {
		position := strings.Join(moves, "; ")
		if views[position] == nil {
			views[position] = r.view(t, Query{Moves: moves, WantsHint: true})
		}

		switch v := views[position]; {
		case v.Win != nil:
			return
		case len(v.Hint.Moves) == 0:
			t.Fatalf("%s: no hint after %q", r.title, moves)
		case v.Hint.Undo > 0:
			moves = moves[:len(moves)-v.Hint.Undo]
		case v.DeadEnd != "" || !slices.Contains(v.Offers, v.Hint.Moves[0]):
			t.Fatalf("%s: after %q, the hint is %q, but the offers are %q. %s", r.title, moves, v.Hint.Moves, v.Offers, v.DeadEnd)
		default:
			moves = append(moves, v.Hint.Moves[0])
		}
	}
	t.Fatalf("%s: from %q, the hints lead to %q", r.title, start, moves)
}

// Any attack can be replayed under any rule. Each move is narrated, and each arrow has two ends.
func TestRandomReplays(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		rng := rand.New(rand.NewPCG(3, 3))
		for range depth.Count(2, 25) {
			moves, _ := runs[rng.IntN(len(runs))].wander(t, rng, 12)
			r := runs[rng.IntN(len(runs))]
			for count := 1; count <= len(moves); count++ {
				v := r.view(t, Query{Moves: moves[:count], IsReplay: true})
				if len(v.Story) != count || len(v.Story[count-1].Notes) == 0 || strings.Contains(v.DeadEnd, "can’t continue") {
					t.Fatalf("%s: after %q: %+v. %s", r.title, moves[:count], v.Story, v.DeadEnd)
				}
				for _, m := range v.Turn.Still().Messages {
					if m.From == m.To || m.From == "" || m.To == "" {
						t.Fatalf("%s: after %q, the arrow %+v", r.title, moves[:count], m)
					}
				}
			}
		}
	})
}

func TestInvalidMoves(t *testing.T) {
	dare := dareOf(t, "2")
	for _, moves := range [][]string{
		{"crash S9"}, {"ask S2"}, {"write Bob sushi S1"}, {"read Ann S1"}, {""}, slices.Repeat([]string{"wait"}, 42),
	} {
		if _, err := dare.View(Query{Moves: moves}); err == nil {
			t.Errorf("%q is accepted", moves)
		}
	}
}

func TestGradeScenario(t *testing.T) {
	const split = "at 2s partition S1 S2 | S3 S4; at 3s timeout S4; at 4s client Ann@S4 put lunch pizza; "
	for _, test := range []struct{ lesson, actions, want string }{
		{"14", split + "at 5s client Bob@S1 put lunch sushi", "but then Bob read"},
		{"14", "at 2s partition S1 S2 | S3 S4; at 3s timeout S4; at 5s heal", "harms no client"},
		{
			"14", "at 2s client Ann@S1 put lunch pizza; at 3s isolate S1; at 4s timeout S3; at 5s client Bob@S3 put lunch sushi",
			"harms no client",
		},
		// Any cluster fails without a majority, and gives old values to a serializable read.
		{"14", "at 2s crash S2 S3 S4; at 3s client Ann@S1 put lunch pizza", "harms no client"},
		{"14", split + "at 5s client Bob@S1 get lunch --consistency=s", "a lesson allows only"},
		{"14", "at 2s client Ann@S1 del lunch", "a lesson allows only"},
		{"9", "at 2s when op-completed by Bob link drop 100%; at 2s client Bob@S2 get lunch", "a lesson allows only"},
		{"9", "at 2s link drop 100%; at 3s client Ann@S1 put lunch sushi", "a lesson allows only"},
		{"14", "at 2s link latency 50m; at 3s client Ann@S1 put lunch sushi", "harms no client"},
		{"14", "client Eve register k", "only manual clients"},
		{"2", "at 2s crash S4", "doesn't fit"},
		// The rules of the submission are ignored.
		{"6", "rule quorum true; at 4s client Ann@S3 put lunch sushi", "harms no client"},
		{"2", "at 2s timeout S2; at 3s isolate S2; at 4s client Bob@S2 put x 1; at 5s timeout S1", "but then Bob read"},
		// The console's client counts, and so does damage that later faults hide.
		{"9", "at 2s isolate S3; at 3s client you@S1 put lunch sushi; at 4s crash S1 S2 S3", "Cleo got an OK"},
		{"12", "at 2s isolate S2; at 3s timeout S2; at 4s heal; at 5s client Ann@S1 put x 1; at 6s crash S1 S2", "isn’t served"},
		// A redirect is no outage, with or without the rule.
		{"12", "at 2s timeout S3; at 5s client Ann@S1 put lunch pizza", "harms no client"},
		{"12", "at 2s isolate S3; at 3s timeout S3; at 4s heal; at 5s client Ann@S2 put x 1", "isn’t served"},
		{"12", "at 2s timeout S3; at 3s isolate S3; at 4s client Ann@S3 put x 1; at 5s disconnect Ann; at 6s heal", "harms no client"},
		// This is the problem of lesson 6.
		{"5", "at 2s timeout S1; at 3s client Ann@S1 put x 1; at 4s timeout S3; at 5s timeout S3", "harms no client"},
		{"4", "at 2s crash S1; at 4s client Ann@S5 put lunch pizza", "Ann isn’t served"},
		{"4", "at 2s crash S2; at 4s client Ann@S2 put lunch pizza", "harms no client"},
	} {
		const head = "castaway 1\nmembers 5\nclient Ann Bob manual timeout 500ms\nrun 8s\n"
		s, err := scenario.Parse(head + strings.ReplaceAll(test.actions, "; ", "\n"))
		if err != nil {
			t.Fatal(err)
		}
		grade, err := dareOf(t, test.lesson).GradeScenario(s)
		if got := fmt.Sprint(grade.Win, grade.Reason, err); !strings.Contains(got, test.want) {
			t.Errorf("lesson %s, %s: got %s, want %q", test.lesson, test.actions, got, test.want)
		}
	}
}
