package raftplay_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/teach/lessons"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// turn is a run as a learner sees it. Turns are kept in a tree, so that random orders share their common beginnings.
type turn struct {
	*raftplay.Run
	previous *turn
	// world is an independent replay up to the end of the turn, and view is what the page shows then.
	world *raftsim.World
	view  *view.Lesson
	free  bool
	next  map[string]*turn
}

func (x *turn) moves() string {
	if x.previous == nil {
		return ""
	}
	return x.previous.moves() + "\n  " + x.Move
}

func (x *turn) isDone() bool {
	return !slices.ContainsFunc(x.view.Goals, func(g view.Goal) bool { return !g.Reached })
}

func start(t *testing.T, name string) *turn {
	t.Helper()
	lesson, err := lessons.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := raftplay.Start(lesson.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	w, _ := raftsim.New(lesson.Scenario.Config())
	lesson.Scenario.TrackGoals(w)
	w.RunUntil(r.End())
	v, playback := r.View(w)
	if err := checkHeadline(w, w, v.Headline); err != nil {
		t.Error(err)
	}
	return &turn{Run: r, world: w, view: v, free: playback.Free, next: map[string]*turn{}}
}

// maxSilenceMs is the longest time for which an animation may add nothing to the text.
const maxSilenceMs = 8000

// play makes a move, and watches its animation as the page would. It checks every sentence when it appears, and
// the headline for as long as it is shown.
func (x *turn) play(t *testing.T, move string) *turn {
	t.Helper()
	if x.next[move] != nil {
		return x.next[move]
	}
	r, err := x.Play(move)
	if err != nil {
		t.Fatalf("%v, after%s", err, x.moves())
	}
	y := &turn{Run: r, previous: x, world: x.world.Clone(), next: map[string]*turn{}}
	x.next[move] = y
	y.world.Reschedule(r.Scenario().Config().Schedule)
	_, playback := r.View(y.world)
	y.free = playback.Free
	shown, silenceMs := 0, 0
	for _, stop := range playback.Stops {
		y.world.RunUntil(unit.Time(stop.Time))
		y.view, _ = r.View(y.world)
		if silenceMs += stop.Travel; silenceMs > maxSilenceMs {
			t.Errorf("nothing new for %d ms after%s", silenceMs, y.moves())
		}
		for _, sentence := range y.view.Narration[shown:] {
			if err := checkSentence(y.world, x.world, sentence); err != nil {
				t.Errorf("%v\nafter%s", err, y.moves())
			}
			silenceMs = 0
		}
		if err := checkHeadline(y.world, x.world, y.view.Headline); err != nil {
			t.Errorf("%v\nafter%s", err, y.moves())
		}
		shown, silenceMs = len(y.view.Narration), silenceMs+stop.Hold
	}
	switch v := y.view; {
	case y.world.Now() != r.End() || shown == 0:
		t.Fatalf("the animation ends at %v with %d sentences, after%s", y.world.Now(), shown, y.moves())
	case !y.isDone() && len(v.Offers) == 0 && v.DeadEnd == "":
		t.Errorf("%d offers and the dead end %q, after%s", len(v.Offers), v.DeadEnd, y.moves())
	case !slices.Equal(r.Goals(), r.Scenario().GoalsAt(y.world)):
		t.Errorf("the replay reaches other goals, after%s", y.moves())
	}
	return y
}

func raftLessons(t *testing.T) (names []string) {
	all, err := lessons.All(lessons.English)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range all {
		if l.Scenario != nil {
			names = append(names, l.Name)
		}
	}
	return names
}

// Each lesson is played in 200 random orders, by a learner who undoes a move when told to, and sometimes otherwise.
// Turns don't depend on the learner's pace, so this covers every pace.
func TestRandomOrders(t *testing.T) {
	for _, name := range raftLessons(t) {
		t.Run(name, func(t *testing.T) {
			root, finished := start(t, name), 0
			for seed := range uint64(200) {
				rng, x, freeMoves := rand.New(rand.NewPCG(seed, 0)), root, 0
				for step := 0; step < 30 && freeMoves < 5 && !x.isDone() && !t.Failed(); step++ {
					if x.view.DeadEnd != "" || x != root && rng.IntN(10) == 0 {
						x = x.previous
						continue
					}
					if x.free {
						freeMoves++
					}
					x = x.play(t, x.view.Offers[rng.IntN(len(x.view.Offers))].Move)
				}
				if x.isDone() {
					finished++
				}
			}
			// Five random moves need not finish a lesson that suggests none. TestOrders does that.
			if finished == 0 && !root.free {
				t.Error("no order has reached all goals")
			}
			root.checkDeadEnds(t, map[string]bool{})
		})
	}
}

// checkDeadEnds checks the turns below x in both directions: the lesson can be finished unless the page says that it
// can't, and in that case, random moves don't finish it either.
func (x *turn) checkDeadEnds(t *testing.T, checked map[string]bool) {
	for _, y := range x.next {
		y.checkDeadEnds(t, checked)
	}
	if x.isDone() || x.free {
		return
	}
	if x.view.DeadEnd == "" && !checked[x.Key()] {
		// The way out must work from this very run, and not only from one that the search treats as equal.
		y := x
		for _, move := range x.Solution() {
			y = y.play(t, move)
			checked[y.Key()] = true
		}
		if checked[x.Key()] = true; !y.isDone() && !y.free {
			t.Errorf("no way to the goals, and no message, after%s", x.moves())
		}
	}
	if x.view.DeadEnd != "" && !checked[x.Key()] {
		checked[x.Key()] = true
		if x.IsSolvedByChance(rand.New(rand.NewPCG(0, 0))) {
			t.Errorf("random moves finish the lesson after%s\nalthough: %s", x.moves(), x.view.DeadEnd)
		}
	}
}

func TestSentencesCanFailTheirCheck(t *testing.T) {
	x := start(t, "04")
	y := x.play(t, "isolate S1")
	for _, sentence := range []string{
		"The network now separates S2 from S1, S3, S4 and S5.", "No partition remains.", "S1 and S2 lost power and stopped.",
		"S2 won the election for term 2 and became the leader.", "S1 received x = 1 at index 1.", "All is well.",
	} {
		if checkSentence(y.world, x.world, sentence) == nil {
			t.Errorf("accepted: %s", sentence)
		}
	}
	for _, headline := range []string{
		"S1 crashed", "S2 leads term 2", "S3 leads term 3", "S1 stepped down", "S3 did not win", "S1 started term 2",
		"S2 lost entries", "Nothing changed", "A guarantee is violated", "All is well",
	} {
		if checkHeadline(y.world, x.world, headline) == nil {
			t.Errorf("accepted: %s", headline)
		}
	}
}

// Orders in which a lesson could mislead.
func TestOrders(t *testing.T) {
	for _, test := range []struct {
		lesson, moves, goals, text string
	}{
		{"11", "client A@S1 put x 2", "00", "The disk must lie before the write"},
		{"09", "client A@S1 put x 2; client A@S1 put y 1", "000", "S3 must be isolated before"},
		{"07", "timeout S1; client A@S1 put y 1", "10", "no quorum may have an entry of a term later than 2"},
		{"07", "timeout S1; crash S1; restart S5; timeout S5; timeout S5", "11", "deleted x = 2 at index 2"},
		{"07", "timeout S1; client A@S1 put y 1; crash S1; restart S5; timeout S5; timeout S5", "10", "less up to date"},
		{"13", "crash S1; restart S1; timeout S1", "0", "S1 does not know that x = 1 at index 1 is already committed"},
		{"08", "isolate S3", "10", "term 2. S3 timed out and started an election for term 3. S3 timed out"},
		{"01", "client A@S1 put x 1; crash S3; crash S1", "100", "S2 got only 1 of the 2 votes needed"},
		// A request that was refused can be sent again at once.
		{"12", "client A@S2 put x 2; client A@S2 put x 2", "0000", "was refused, and had no effect"},
		{"13", "client A@S1 put x 2", "0", "A got the response **OK**"},
		{"13", "crash S2; crash S3; client A@S1 put x 2", "0", "You have found a violation of **CommittedIsDurable**"},
		{"13", "isolate S3; isolate S4; timeout S2; crash S2; heal S3; timeout S3", "1", "**ElectionSafety** is violated"},
	} {
		x := start(t, test.lesson)
		for move := range strings.SplitSeq(test.moves, "; ") {
			x = x.play(t, move)
		}
		goals := ""
		for _, g := range x.view.Goals {
			goals += map[bool]string{true: "1", false: "0"}[g.Reached]
		}
		if text := strings.Join(x.view.Narration, " ") + x.view.DeadEnd; goals != test.goals || !strings.Contains(text, test.text) {
			t.Errorf("lesson %s, %s: goals %s, text %s", test.lesson, test.moves, goals, text)
		}
	}
}

func TestInvalidInput(t *testing.T) {
	if _, err := start(t, "01").Play("crash S2"); err == nil {
		t.Error("a move that is not on offer was made")
	}
	sc, _ := scenario.Parse("castaway 1\nrun 1s\n")
	if _, err := raftplay.Start(sc); err == nil {
		t.Error("a scenario without goals is a lesson")
	}
}
