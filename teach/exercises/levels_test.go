package exercises

import (
	"fmt"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

func levelNames() []string {
	return slices.DeleteFunc(Names(), func(name string) bool { return !strings.HasPrefix(name, "cas-") })
}

func newCheck(t testing.TB, task *Task, answer *interleave.Answer) *check {
	t.Helper()
	c, mistakes, err := task.newCheck(answer)
	if c == nil {
		t.Fatal(mistakes, err)
	}
	return c
}

// rightFixes lists the combinations of options that hold. It is not rewritten by -update.
var rightFixes = []string{
	"the store sees no change as it writes / start over",
	"time of last change",
	"in the same request / either account",
	"both are true / look for my receipt first",
	"both are true / start over",
	"does not exist / read it",
	"I fall silent for 10 seconds / if it is mine",
	"the lock has my number",
	"just after my read / start over",
}

// The transcripts have the shortest attack on the broken program and on each wrong fix. A right fix faces the first.
func TestEveryCombination(t *testing.T) {
	var held []string
	for _, name := range levelNames() {
		task := open(t, name)
		broken := newCheck(t, task, nil)
		attack := broken.view(Query{}).Counterexample
		text := transcript("the broken program", broken.view(Query{Moves: attack}))

		for _, answer := range task.combinations() {
			c := newCheck(t, task, answer)
			fix := strings.Join(answer.Picks, " / ")
			v := c.view(Query{Moves: c.view(Query{}).Counterexample})
			if v.Result.Status == Passed {
				held = append(held, fix)
				v = c.view(Query{Moves: attack, Finish: true})
			}
			text += transcript(fix, v)

			if graded, err := Grade(task, v.Result.File); err != nil || graded.Headline != v.Result.Headline {
				t.Errorf("%s: the page says %q, but its file gets %+v, %v", fix, v.Result.Headline, graded, err)
			}
		}
		golden.Check(t, "testdata/"+name+".txt", text)
	}
	if !slices.Equal(held, rightFixes) {
		t.Errorf("these fixes hold:\n%s", strings.Join(held, "\n"))
	}
}

func transcript(title string, v *View) string {
	text := fmt.Sprintf("== %s\n%s\n", title, v.Result.Headline)
	for i, sentence := range v.Narrative {
		text += fmt.Sprintf("  %-18s %s\n", v.Moves[i], sentence)
	}
	if v.Harm != nil {
		text += strings.TrimSpace(v.Harm.Headline+" "+v.Harm.Explanation) + "\n"
	} else {
		text += v.Result.Scope + "\n"
	}
	for _, p := range v.Figure.People {
		text += fmt.Sprintf("  %s (%s) %s\n", p.Name, p.Mood, p.Caption)
	}
	return text + "\n"
}

// offersOf returns the moves that the figure has buttons for.
func offersOf(f Figure) (moves []string) {
	for _, p := range f.People {
		for _, row := range p.Rows {
			moves = append(moves, row.Move)
		}
		for _, o := range slices.Concat(p.Faults, p.Delayed) {
			moves = append(moves, o.Move)
		}
	}
	return slices.DeleteFunc(moves, func(m string) bool { return m == "" })
}

// After any taps, the hints lead to a win through the figure's buttons, and a dead end is never followed by one.
func TestHintsFromAnyPosition(t *testing.T) {
	for _, name := range levelNames() {
		c := newCheck(t, open(t, name), nil)
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			v := c.view(Query{})
			for taps := rapid.IntRange(0, 14).Draw(t, "taps"); taps > 0 && len(offersOf(v.Figure)) > 0; taps-- {
				before := v
				v = c.view(Query{Moves: append(v.Moves, rapid.SampledFrom(offersOf(v.Figure)).Draw(t, "move"))})
				if len(v.Moves) != len(before.Moves)+1 || (before.Undo > 0 && v.Undo != before.Undo+1) {
					t.Fatalf("after %v, undo %d; after %v, undo %d", before.Moves, before.Undo, v.Moves, v.Undo)
				}
			}

			v = c.view(Query{Moves: v.Moves[:len(v.Moves)-v.Undo]})
			for _, m := range v.Counterexample {
				if !slices.Contains(offersOf(v.Figure), m) {
					t.Fatalf("after %v, no button offers %s", v.Moves, m)
				}
				v = c.view(Query{Moves: append(v.Moves, m)})
			}
			if v.Harm == nil || !slices.ContainsFunc(v.Figure.People, func(p Person) bool { return p.Mood == Harmed }) {
				t.Fatalf("nobody is harmed after %v", v.Moves)
			}
		}))
	}
}

func TestOldRevisionsCanBeReadUntilCompacted(t *testing.T) {
	c := newCheck(t, open(t, "cas-8-missed-news"), nil)
	for moves, want := range map[int]string{2: "pizza sushi tacos ", 3: "compacted compacted tacos "} {
		got := ""
		for _, r := range c.view(Query{Moves: slices.Repeat([]string{"send-Ann"}, moves)}).Figure.Revisions {
			if r.IsCompacted {
				got += "compacted "
			} else {
				got += r.Keys[0].Value + " "
			}
		}
		if got != want {
			t.Errorf("after %d moves: %q; want %q", moves, got, want)
		}
	}
}

// Each standard term is introduced in bold, after the learner has found the idea, and is not used before.
func TestNamesComeLast(t *testing.T) {
	var terms []string
	earlier := ""
	for _, name := range levelNames() {
		task := open(t, name)
		earlier += fmt.Sprintln(task.About, task.Dare, task.How, task.Hints, task.Question, task.Rules)
		for _, match := range regexp.MustCompile(`\*\*(.+?)\*\*`).FindAllStringSubmatch(fmt.Sprint(task.Passed), -1) {
			terms = append(terms, match[1])
			// "Lock somebody out" is everyday English.
			if match[1] != "lock" && strings.Contains(earlier, match[1]) {
				t.Errorf("%s introduces %q, which has been used", name, match[1])
			}
		}
	}

	for _, term := range []string{"transaction", "revisions", "idempotent", "lease", "fencing token", "watch"} {
		if !slices.Contains(terms, term) {
			t.Errorf("no level introduces %q", term)
		}
	}
}

// BenchmarkLevel runs every search that a level's options lead to, and reports the slowest.
func BenchmarkLevel(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // as in wasm/tasks
	for _, name := range levelNames() {
		b.Run(name, func(b *testing.B) {
			task := open(b, name)
			slowest := 0.0
			for b.Loop() {
				for _, answer := range append(task.combinations(), nil) {
					before := b.Elapsed()
					newCheck(b, task, answer).view(Query{})
					slowest = max(slowest, (b.Elapsed() - before).Seconds())
				}
			}
			b.ReportMetric(1000*slowest, "max-ms")
		})
	}
}
