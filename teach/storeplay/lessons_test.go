package storeplay

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

const (
	numOrders   = 200
	orderLength = 30
)

// forEachLesson runs a test for each lesson file.
func forEachLesson(t *testing.T, test func(t *testing.T, name, source string, lesson *Lesson)) {
	t.Helper()
	paths, _ := filepath.Glob("../lessons/en/[0-9]*.task")
	if len(paths) == 0 {
		t.Fatal("found no lessons")
	}

	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".task")
		t.Run(name, func(t *testing.T) {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			lesson, err := Parse(string(source))
			if err != nil {
				t.Fatal(err)
			}
			test(t, name, string(source), lesson)
		})
	}
}

// picker chooses moves at random. Like a person, it tends to press a button several times.
type picker struct {
	*rand.Rand
	last choice
}

func (p *picker) pick(r *Run) choice {
	offers := slices.DeleteFunc(r.offers(), func(m choice) bool { return m.action == nextPart })
	if !slices.Contains(offers, p.last) || p.IntN(3) == 0 {
		p.last = offers[p.IntN(len(offers))]
	}
	return p.last
}

// search makes up to budget random moves from start, in several attempts, and returns a run that has reached the goals
// of the part, or nil. An attempt ends at a dead end, unless start is one.
func search(start *Run, p *picker, budget int) *Run {
	for r := start; budget > 0; budget-- {
		if r.partDone() {
			return r
		}
		if r.moves > start.moves+150 || r.deadEnd != start.deadEnd {
			r = start
		}
		r = r.play(p.pick(r))
	}
	return nil
}

// player plays a lesson, and checks everything that it shows.
type player struct {
	*testing.T
	name string
	// general holds the sentences that are true of every run.
	general claims
	picker  *picker
	stack   []position
	// said collects the sentences, and the kinds of marks in the lanes, that have occurred.
	said claims
	// solutions holds sequences of moves that have led to the goals, and deadEnds what exhaust has ruled out.
	solutions [][]choice
	deadEnds  map[string]bool
}

type position struct {
	run   *Run
	model *model
	facts []*fact
}

func (p *player) top() position { return p.stack[len(p.stack)-1] }

func (p *player) moves() (names []string) {
	for _, at := range p.stack[1:] {
		names = append(names, at.run.moveName(at.run.last))
	}
	return names
}

func (p *player) fail(format string, args ...any) {
	p.Helper()
	p.Fatalf("part %d, after %q: %s", p.top().run.partIndex()+1, p.moves(), fmt.Sprintf(format, args...))
}

func (p *player) play(m choice) {
	before := p.top()
	run := before.run.play(m)
	after, facts := before.model.play(run)
	p.stack = append(p.stack, position{run, after, facts})
	shown, truths := run.Lesson(), trueClaims(p.name, m, before.model, after, facts)

	if shown.Headline == "" || len(shown.Narration) == 0 {
		p.fail("the move has no narration")
	}
	for _, text := range append(shown.Narration, shown.Headline) {
		for _, sentence := range sentences(text) {
			p.said[sentence] = true
			if !truths[sentence] && !p.general[sentence] {
				p.fail("the lesson says %q, but the model has only %q", sentence, slices.Sorted(maps.Keys(truths)))
			}
		}
	}

	for i, g := range run.part.goals {
		if want := before.run.reached[i] || truths[sentences(g.text)[0]]; run.reached[i] != want {
			p.fail("%q: reached is %v, want %v", g.text, run.reached[i], want)
		}
	}

	for i := range clientNames {
		if !slices.Contains(run.offers(), choice{step, i}) {
			p.fail("%s can't be stepped", clientNames[i])
		}
	}
	if shown.DeadEnd != "" && before.run.Lesson().DeadEnd == "" {
		p.checkReachable(before.run)
		if err := exhaust(run, p.deadEnds); err != nil {
			p.fail("the lesson says %q, but %v", shown.DeadEnd, err)
		}
	}
}

// checkReachable finds a way to the goals from a run without a dead end. It is also one from all runs before that.
func (p *player) checkReachable(r *Run) (finished *Run) {
	if r.Lesson().DeadEnd != "" {
		return nil
	}
	// The programs loop, so what worked elsewhere often works here, and is much cheaper than a search.
	for _, moves := range slices.Backward(p.solutions[max(0, len(p.solutions)-5):]) {
		if finished = follow(r, moves); finished.partDone() {
			return finished
		}
	}
	if finished = search(r, p.picker, 100_000); finished == nil {
		p.fail("found no way to the goals, but the lesson shows no dead end")
	}

	var moves []choice
	for _, at := range finished.history()[r.partMoves:] {
		moves = append(moves, at.last)
	}
	p.solutions = append(p.solutions, moves)
	return finished
}

// follow makes those of the moves that are on offer, until the goals of the part are reached.
func follow(r *Run, moves []choice) *Run {
	for _, m := range moves {
		if !r.partDone() && slices.Contains(r.offers(), m) {
			r = r.play(m)
		}
	}
	return r
}

// checkFigures checks that the keys agree with the model, that the history has a row for everything that happened,
// and that the lanes show it.
func (p *player) checkFigures() {
	at := p.top()
	store, got := at.run.View().Store, keys{}
	for _, k := range store.Keys.Rows {
		e := at.model.keys()[k.Key]
		got[k.Key] = entry{k.Value, int(k.Create), int(k.Mod), int(k.Version), e.lease, e.writer}
	}
	if !maps.Equal(got, at.model.keys()) {
		p.fail("the figure has the keys %v, want %v", got, at.model.keys())
	}

	rows := store.History.Rows[len(p.stack[0].run.View().Store.History.Rows):]
	for _, at := range p.stack {
		for _, f := range at.facts {
			if len(rows) == 0 {
				p.fail("the history ends too early")
			}
			row := rows[0]
			if row.Client != f.me || (row.Revision == int64(f.revision)) != (f.changed != nil) ||
				(row.Mismatch != nil) != f.failed || row.Status+row.Response == "" {
				p.fail("the row %+v does not show %+v", row, f)
			}
			rows = rows[1:]
		}
	}

	if wantInLanes[p.name] != nil {
		p.checkLanes(at.run.View().Lanes)
	}
}

// generalSentences returns the sentences of a lesson's "explain" lines, which must not be about a particular run.
func generalSentences(t *testing.T, source string) claims {
	t.Helper()
	general, particular := claims{}, regexp.MustCompile(`\bB\b|[^.] A\b|A’s`)
	for _, line := range regexp.MustCompile(`(?m)^\s*explain (.*)$`).FindAllStringSubmatch(source, -1) {
		if particular.MatchString(line[1]) {
			t.Errorf("%q names a client", line[1])
		}
		general.add(true, "%s", line[1])
	}
	return general
}

// Whatever the learner does, every sentence and tick is true, and the lesson can be finished unless it says otherwise.
func TestRandomOrders(t *testing.T) {
	forEachLesson(t, func(t *testing.T, name, source string, lesson *Lesson) {
		if lessonClaims[name] == nil {
			t.Fatal("add the lesson's sentences to lessonClaims")
		}
		p := &player{T: t, name: name, general: generalSentences(t, source), said: claims{}}
		p.deadEnds = map[string]bool{}
		for seed := range depth.Count(15, numOrders) {
			p.picker = &picker{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
			start := lesson.startPart(seed%len(lesson.parts), 0)
			p.stack = []position{{run: start, model: newModel(start)}}
			for range orderLength {
				if len(p.stack) > 1 && p.picker.IntN(10) == 0 {
					p.checkReachable(p.top().run)
					p.stack = p.stack[:len(p.stack)-1] // undo
				} else {
					p.play(p.picker.pick(p.top().run))
				}
			}

			// Some of the ways to the goals are played as well, because 30 random moves seldom get that far.
			if finished := p.checkReachable(p.top().run); finished != nil && seed%7 == 0 {
				for _, r := range finished.history()[len(p.stack)-1:] {
					p.play(r.last)
				}
			}
			p.checkFigures()
		}

		for _, sentence := range slices.AppendSeq(slices.Clone(wantInLanes[name]), maps.Keys(p.general)) {
			if depth.Complete() && !p.said[sentence] {
				t.Errorf("no order has led to %q", sentence)
			}
		}
	})
}

// Play reaches the end of each lesson by the names of its moves, and its text has a section for each goal.
func TestPlayToTheEnd(t *testing.T) {
	forEachLesson(t, func(t *testing.T, name, source string, lesson *Lesson) {
		p := &picker{Rand: rand.New(rand.NewPCG(1, 0))}
		run, names := lesson.Start(), []string{}
		for i := range lesson.parts {
			if i > 0 {
				run, names = run.play(choice{nextPart, noClient}), append(names, "continue")
			}
			if _, err := run.Play("continue"); err == nil {
				t.Errorf("part %d can be skipped", i+1)
			}
			run = search(run, p, 100_000)
			for _, r := range run.history() {
				names = append(names, r.moveName(r.last))
			}
		}

		view, err := Play(source, names)
		if err != nil || !reflect.DeepEqual(view, run.View()) {
			t.Fatalf("replaying %q gives another view, or the error %v", names, err)
		}

		for _, g := range view.Lesson.Goals {
			if !g.Reached || len(g.Hints) == 0 {
				t.Errorf("at the end: %+v", g)
			}
		}

		text, _ := os.ReadFile("../lessons/en/" + name + ".md")
		if page, err := markdown.ParseLesson(text); err != nil || len(page.Goals) != len(view.Lesson.Goals) {
			t.Errorf("the text must have a section for each of %d goals; error: %v", len(view.Lesson.Goals), err)
		}
	})
}

// The moves that a section shows reach its goal, and not the next one.
func TestShow(t *testing.T) {
	forEachLesson(t, func(t *testing.T, name, source string, _ *Lesson) {
		text, _ := os.ReadFile("../lessons/en/" + name + ".md")
		page, err := markdown.ParseLesson(text)
		if err != nil {
			t.Fatal(err)
		}

		var moves []string
		for i, section := range page.Goals {
			moves = append(moves, section.Moves...)
			for n := len(moves) - len(section.Moves); n <= len(moves); n++ {
				v, err := Play(source, moves[:n])
				if err != nil {
					t.Fatal(err)
				}
				if reached := v.Lesson.Goals[i].Reached; reached != (n == len(moves)) || v.Lesson.DeadEnd != "" {
					t.Errorf("%q: after %d of %d moves, its goal is reached: %v", section.Title, n, len(moves), reached)
				}
			}
		}
	})
}
