package raftplay_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/teach/lessons"
	"github.com/castaway-kv/castaway/internal/teach/markdown"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raft"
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
	// cards has the messages that the figure has shown on their way, by the time of a stop.
	cards map[unit.Time][]view.Message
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

func find(t *testing.T, name string) (*scenario.Scenario, *markdown.Lesson) {
	t.Helper()
	lesson, err := lessons.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	page, err := markdown.ParseLesson(lesson.Markdown)
	if err != nil {
		t.Fatal(err)
	}
	return lesson.Scenario, page
}

// start opens a lesson as its page does, with the changes of a switch or a slider.
func start(t *testing.T, name string, changes ...string) *turn {
	t.Helper()
	lesson, page := find(t, name)
	r, err := raftplay.Start(lesson, view.Setup{Changes: changes, Explore: len(changes) > 0, Topics: page.Topics})
	if err != nil {
		t.Fatal(err)
	}
	w, _ := raftsim.New(r.Task().Config())
	r.Task().TrackGoals(w)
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
	y := &turn{Run: r, previous: x, next: map[string]*turn{}, cards: map[unit.Time][]view.Message{}}
	x.next[move] = y

	// A move on a message begins in the middle of an earlier turn.
	from := x
	for from.previous != nil && r.Begin() < x.End() {
		from = from.previous
	}
	before := from.world.Clone()
	before.Reschedule(r.Scenario().Config().Schedule)
	before.RunUntil(r.Begin())
	y.world = before.Clone()

	_, playback := r.View(y.world)
	y.free = playback.Free
	shown, silenceMs := 0, 0
	for _, stop := range playback.Stops {
		y.world.RunUntil(unit.Time(stop.Time))
		y.view, playback = r.View(y.world)
		y.checkCards(t, playback.Messages)
		if silenceMs += stop.Travel; silenceMs > maxSilenceMs {
			t.Errorf("nothing new for %d ms after%s", silenceMs, y.moves())
		}
		for _, sentence := range y.view.Narration[shown:] {
			if err := checkSentence(y.world, before, sentence); err != nil {
				t.Errorf("%v\nafter%s", err, y.moves())
			}
			silenceMs = 0
		}
		if err := checkHeadline(y.world, before, y.view.Headline); err != nil {
			t.Errorf("%v\nafter%s", err, y.moves())
		}
		shown, silenceMs = len(y.view.Narration), silenceMs+stop.Hold
	}
	switch v := y.view; {
	case y.world.Now() != r.End() || shown == 0:
		t.Fatalf("the animation ends at %v with %d sentences, after%s", y.world.Now(), shown, y.moves())
	case !y.isDone() && !r.IsExploring() && len(v.Offers) == 0 && v.DeadEnd == "":
		t.Errorf("%d offers and the dead end %q, after%s", len(v.Offers), v.DeadEnd, y.moves())
	case !slices.Equal(r.Goals(), r.Scenario().GoalsAt(y.world)):
		t.Errorf("the replay reaches other goals, after%s", y.moves())
	}
	return y
}

// checkCards checks that every message shown on its way is in the replay's network, and has the fields on its card.
func (x *turn) checkCards(t *testing.T, cards []view.Message) {
	t.Helper()
	flying := x.world.InFlight()
	for _, card := range cards {
		i := slices.IndexFunc(flying, func(m raftsim.MessageView) bool { return m.ID == card.ID })
		isMoving := card.State == view.InFlight || card.State == view.Held
		if isMoving != (i >= 0) {
			t.Errorf("at %v, the state of %+v is wrong, after%s", x.world.Now(), card, x.moves())
		}
		if i < 0 {
			continue
		}

		x.cards[x.world.Now()] = append(x.cards[x.world.Now()], card)
		m, isAppend := flying[i].Message.(*raft.AppendEntries)
		hasFields := !isAppend || len(m.Entries) == len(card.Entries) && uint64(m.Prev.Index) == card.Check.Index
		if int(flying[i].From) != card.From || int(flying[i].To) != card.To || !hasFields {
			t.Errorf("%+v is shown as %+v, after%s", flying[i], card, x.moves())
		}
	}
}

// playAll makes several moves.
func (x *turn) playAll(t *testing.T, moves ...string) *turn {
	t.Helper()
	for _, move := range moves {
		x = x.play(t, move)
	}
	return x
}

// text returns all that the page has said since the start, and at last the members' stores.
func (x *turn) text() (text string) {
	_, playback := x.View(x.world)
	for ; x != nil; x = x.previous {
		text = strings.Join(x.view.Narration, " ") + x.view.DeadEnd + " " + text
	}
	return fmt.Sprintf("%s%q", text, playback.Stores)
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
	x := start(t, "07")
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
		{"14", "client A@S1 put x 2; client A@S1 put y 1", "000", "S3 must be isolated before"},
		{"10", "timeout S1; restart S3", "10", "S1 must be down when S3 restarts"},
		{"10", "timeout S1; crash S1; restart S3; timeout S3; timeout S3", "11", "deleted x = 2 at index 2"},
		{"11", "timeout S1; crash S1; restart S3; timeout S3; timeout S3", "11", "less up to date"},
		{"18", "crash S1; restart S1; timeout S1", "0", "S1 does not know that x = 1 at index 1 is already committed"},
		{"13", "isolate S3", "10", "term 2. S3 timed out and started an election for term 3. S3 timed out"},
		{"02", "client A@S1 put x 1; crash S3; crash S1", "100", "S2 got only 1 of the 2 votes needed"},
		// A request that was refused can be sent again at once.
		{"17", "client A@S2 put x 2; client A@S2 put x 2", "0000", "had no effect: S2 is not the leader, and names S1"},
		{"18", "client A@S1 put x 2", "0", "A got the response **OK**"},
		{"18", "crash S2; crash S3; client A@S1 put x 2", "0", "You have found a violation of **CommittedIsDurable**"},
		{"18", "isolate S3; isolate S4; timeout S2; crash S2; heal S3; timeout S3", "1", "**ElectionSafety** is violated"},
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
	if _, err := start(t, "02").Play("crash S9"); err == nil {
		t.Error("a member that does not exist has crashed")
	}
	x := start(t, "05").play(t, "client A@S1 put x 1")
	for _, move := range []string{"at 1.007s drop 99999", "at 9s drop 1", "at 0s hold 1", "at 1.007s drop", "at soon"} {
		if _, err := x.Play(move); err == nil {
			t.Errorf("%q was played", move)
		}
	}
	lesson, _ := find(t, "05")
	if _, err := raftplay.Start(lesson, view.Setup{Changes: []string{"batch none"}}); err == nil {
		t.Error("an invalid change was accepted")
	}
	sc, _ := scenario.Parse("castaway 1\nrun 1s\n")
	if _, err := raftplay.Start(sc, view.Setup{}); err == nil {
		t.Error("a scenario without goals is a lesson")
	}
}

// Show takes the figure to the moment when its section's goal is reached, by moves that are on offer.
func TestShow(t *testing.T) {
	for _, name := range raftLessons(t) {
		x := start(t, name)
		_, page := find(t, name)
		for i, section := range page.Goals {
			if section.Moves == nil && !x.free {
				t.Errorf("%s: %q has no moves to show", name, section.Title)
			}
			for _, move := range section.Moves {
				isOffered := slices.ContainsFunc(x.view.Offers, func(o view.Offer) bool { return o.Move == move })
				if !isOffered || x.view.Goals[i].Reached {
					t.Errorf("%s: %q is not a move towards goal %d", name, move, i+1)
				}
				x = x.play(t, move)
			}
			if section.Moves != nil && (!x.view.Goals[i].Reached || x.view.DeadEnd != "") {
				t.Errorf("%s: %q does not reach its goal: %s", name, section.Title, x.text())
			}
		}
	}
}

// endings has, for each lesson, what happens under the first rule of its switch and not under the second, and the
// other way round. An ending may be "".
var endings = map[string][2]string{
	"01-why":                  {`["" "x = 3" "x = 2"]`, `["" "x = 2" "x = 2"]`},
	"02-first-leader":         {"A got no response", "The leader lacks a write that was acknowledged"},
	"03-split-vote":           {"The cluster has no leader", "won the election for term 2"},
	"04-one-vote":             {"S2 refused other candidates", "S1 and S3 both lead term 1"},
	"05-replication":          {}, // see TestNextIndexOfFigure2
	"06-commit":               {`["x = 3" "x = 3" "x = 3"]`, `["x = 2" "x = 3" "x = 3"]`},
	"07-two-leaders":          {"A got no response", "The request of A was refused"},
	"08-log-repair":           {"S3 rejected AppendEntries", `"x = 3, y = 2" "x = 3, y = 9"]`},
	"09-election-restriction": {"S3 refused to vote for S1", "The leader lacks a write that was acknowledged"},
	"10-figure-8":             {"A got the response **x = 1**", "**LeaderCompleteness** is violated"},
	"11-no-op":                {"S2 refused to vote for S3", "S2 deleted x = 2"},
	"12-clients":              {"S2 is not the leader, and names S1", "A got the response **OK**"},
	"13-pre-vote":             {"stopped leading term 1", ""},
	"14-snapshot":             {"S3 installed the leader's snapshot", "S3 received x = 2, y = 1 and z = 1"},
	"15-membership":           {"A got no response", "A got the response **OK**"},
	"16-disk":                 {"**LeaderCompleteness** is violated", "S2 refused to vote for S3"},
	"17-two-reads":            {"C got no response to its read", "although a newer write was already acknowledged"},
	"18-find-the-bug":         {"**ElectionSafety** is violated", "S3 got only 2 of the 3 votes"},
}

// script returns the moves with which a lesson's page compares its rules.
func script(name string, page *markdown.Lesson) (moves []string) {
	if name == "18-find-the-bug" { // its page must not give these away
		return []string{"isolate S3", "isolate S4", "timeout S2", "crash S2", "heal S3", "timeout S3"}
	}
	for _, section := range page.Goals {
		moves = append(moves, section.Moves...)
	}
	if page.Experiment.Moves != nil {
		return page.Experiment.Moves
	}
	return moves
}

// The same moves end differently under the two rules of each lesson, and never in a dead end.
func TestSwitches(t *testing.T) {
	for _, name := range raftLessons(t) {
		_, page := find(t, name)
		want, ok := endings[name]
		if !ok || len(page.Experiment.Rules) != 2 {
			t.Fatalf("%s needs a switch with two rules, and their endings", name)
		}
		for i, rule := range page.Experiment.Rules {
			x := start(t, name, rule.Changes...).playAll(t, script(name, page)...)
			own, other := want[i], want[1-i]
			if !strings.Contains(x.text(), own) || other != "" && strings.Contains(x.text(), other) || x.view.DeadEnd != "" {
				t.Errorf("%s, %s: want %q and not %q: %s", name, rule.Label, own, other, x.text())
			}
		}
		for _, value := range page.Experiment.Values {
			start(t, name, value.Changes...).playAll(t, script(name, page)...)
		}
	}
}

// In Figure 2, nextIndex advances only with a success. A leader that pipelines does not wait for that.
func TestNextIndexOfFigure2(t *testing.T) {
	_, page := find(t, "05")
	for i, wantAhead := range []bool{false, true} {
		x := start(t, "05", page.Experiment.Rules[i].Changes...).playAll(t, script("05", page)...)
		w, _ := raftsim.New(x.Scenario().Config())
		isAhead := false
		w.RunWhile(func(w *raftsim.World) bool {
			for _, f := range w.Member(1).Followers {
				isAhead = isAhead || f.Next > f.Match+1
			}
			return true
		}, x.End())
		if isAhead != wantAhead {
			t.Errorf("%s: nextIndex ran ahead of matchIndex: %v", page.Experiment.Rules[i].Label, isAhead)
		}
	}
}

// The figure shows each round of a repair: the entry that is checked, the comparison, and the reply.
func TestCardsOfRepair(t *testing.T) {
	x := start(t, "08").playAll(t, "client A@S2 put x 3", "restart S3")
	var got []string
	for _, at := range slices.Sorted(maps.Keys(x.cards)) {
		for _, card := range x.cards[at] {
			text := card.Title
			if c := card.Check; c != nil {
				text = fmt.Sprintf("%d entries after %d: %s", len(card.Entries), c.Against, c.Comparison)
			}
			got = append(got, text)
		}
	}
	want := []string{
		"1 entries after 4: term 2 ≠ term 1", "Rejected", "2 entries after 3: term 2 ≠ term 1", "Rejected",
		"3 entries after 2: term 1 = term 1", "Success",
	}
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// A held message stays until it is delivered, and a late copy of old entries deletes nothing.
func TestHoldAndDeliver(t *testing.T) {
	x := start(t, "05").play(t, "client A@S1 put x 1")
	at := slices.Min(slices.Collect(maps.Keys(x.cards)))
	id := x.cards[at][0].ID
	x = x.playAll(t, fmt.Sprintf("at %v hold %d", at, id), "client A@S1 put x 2")
	if held := x.cards[x.End()]; len(held) != 1 || held[0].ID != id || held[0].State != view.Held {
		t.Fatalf("on their way: %+v", held)
	}

	x = x.play(t, fmt.Sprintf("at %v deliver %d", x.End(), id))
	if len(x.cards[x.End()]) > 0 || !strings.HasSuffix(x.text(), `["x = 2" "x = 2" "x = 2"]`) {
		t.Errorf("%s: %+v", x.text(), x.cards[x.End()])
	}
}

// Under either rule, random moves that include holding, delivering and dropping messages yield only true sentences.
func TestRandomMessageMoves(t *testing.T) {
	for _, name := range raftLessons(t) {
		_, page := find(t, name)
		for _, rule := range page.Experiment.Rules {
			root := start(t, name, rule.Changes...)
			for seed := range uint64(10) {
				rng, x := rand.New(rand.NewPCG(seed, 1)), root
				for step := 0; step < 8 && len(x.view.Offers) > 0 && !t.Failed(); step++ {
					move := x.view.Offers[rng.IntN(len(x.view.Offers))].Move
					if times := slices.Sorted(maps.Keys(x.cards)); len(times) > 0 && rng.IntN(2) == 0 {
						at := times[rng.IntN(len(times))]
						card := x.cards[at][rng.IntN(len(x.cards[at]))]
						move = fmt.Sprintf("at %v %s %d", at, []string{"hold", "deliver", "drop"}[rng.IntN(3)], card.ID)
					}
					x = x.play(t, move)
				}
				if t.Failed() {
					t.Fatalf("in %s, under the rule %s", name, rule.Label)
				}
			}
		}
	}
}
