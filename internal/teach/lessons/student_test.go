package lessons

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/teach/homework"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func parseTask(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	task, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return task
}

// withActions returns task with the given actions, which are separated by "; ". The first is at 2 s.
func withActions(t *testing.T, task *scenario.Scenario, interval unit.Time, actions string) *scenario.Scenario {
	t.Helper()
	start := 2 * unit.Second
	for _, q := range task.Questions() {
		start = max(start, q.At+unit.Second)
	}
	for i, text := range strings.Split(actions, "; ") {
		var err error
		if task, err = task.WithAction(start+unit.Time(i)*interval, text); err != nil {
			t.Fatal(err)
		}
	}
	return task
}

// checkUnearned checks that task gives nothing for an untouched run, for no time to recover, or for a storm of faults.
func checkUnearned(t *testing.T, task *scenario.Scenario) {
	t.Helper()
	const storm = "client you put k 1; isolate leader; timeout S1; crash leader; heal; restart; "
	for _, run := range []*scenario.Scenario{
		task,
		withActions(t, task, 0, "crash S1; settle 1ms"),
		withActions(t, task, 300*unit.Millisecond, strings.Repeat(storm, 5)+"heal"),
	} {
		if r := homework.Check(task, run, nil); slices.Contains(r.Earned, true) {
			t.Errorf("this earns %v:\n%v", r.Earned, run)
		}
	}
}

// With a personal seed, a lesson gives nothing away, and its offers earn what they earn on its page.
func TestLessonsAsHomework(t *testing.T) {
	all, err := All(English)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range all {
		if l.Scenario == nil {
			continue
		}
		t.Run(l.Name, func(t *testing.T) {
			task := withLength(t, l.Scenario)
			// ForStudent skips the seeds that add a weakness, so this holds for every personal seed.
			if names := Weaknesses(l.Scenario); len(names) > 0 {
				t.Errorf("generic submissions solve it: %q", names)
			}
			own := task
			if !testing.Short() || l.Name == "16-disk" { // in this lesson, the seed decides what a crash loses
				if own, err = ForStudent(task, l.Name+"@example.org"); err != nil {
					t.Fatal(err)
				}
			}
			checkUnearned(t, own)
			solution := solve(t, l.Name, own).Scenario()
			r := homework.Check(own, solution, nil)
			want := offeredGoals(task)
			if longSolutions[l.Name] != nil {
				want = len(r.Earned)
			}
			if slices.Contains(r.Earned[:want], false) {
				t.Errorf("the offers earn %v, want %d goals: %s", r.Earned, want, r.Reason)
			}
		})
	}
}

// withLength shortens a task to the time in which the tests act, to save time.
func withLength(t *testing.T, task *scenario.Scenario) *scenario.Scenario {
	return parseTask(t, strings.Replace(task.String(), "run 60s", "run 12s", 1))
}

// A goal is not earned by a shortcut that has the same effect as the action that it names.
func TestShortcuts(t *testing.T) {
	const staleRead = "isolate S1; timeout S2; client A@S2 put x 2; client B@S1 get x --consistency=s; "
	const none = -1
	for _, test := range []struct {
		lesson, actions string
		// goal is the index of the first goal that is not earned.
		goal int
	}{
		{"05-replication", "client A@S1 put x 1; isolate S3; client A@S1 put x 2; client A@S1 put y 1; heal", none},
		{"05-replication", "client A@S1 put x 1; pause S3; client A@S1 put x 2; client A@S1 put y 1; isolate S3; heal; resume", 1},
		{"07-two-leaders", "isolate S1; client A@S1 put x 1; client you@leader put x 2; heal", none},
		{"07-two-leaders", "client A@S1 put x 1; client A@S1 put x 2; isolate S1; client A@S1 get x; heal", 1},
		{"08-log-repair", "client A@S2 put x 3; restart S3", none},
		{"08-log-repair", "restart S3; client A@S2 put x 3", 1},
		{"09-election-restriction", "client A@S1 put x 2; crash S3; client A@S1 put y 1", 0},
		{"10-figure-8", "heal; heal; timeout S1; timeout S1; crash S1; restart S3; timeout S3; timeout S3", none},
		{"10-figure-8", "heal; heal; timeout S1; timeout S1; restart S3; timeout S3; client A@S3 put x 3", 1},
		{"13-pre-vote", "isolate S3; client you get x; heal", none},
		{"13-pre-vote", "isolate S3; client you get x; timeout S2", 1},
		{"17-two-reads", staleRead + "client C@S1 get x; client C@S2 get x", none},
		{"17-two-reads", staleRead + "client C@S1 get x; client C@S1 get x --consistency=s", 3},
		{"17-two-reads", staleRead + "when op-arrived drop response; client C@S1 get x --consistency=s", 2},
		{"18-find-the-bug", "partition S1 S2 | S3 S4; timeout S2; timeout S3", none},
		{"18-find-the-bug", "partition S1 S2 | S3 S4; client A@S1 put x 2", 0},
		{"18-find-the-bug", "crash S2; client you@leader put k 1; crash S3; client you@leader put k 1", 0},
		{"18-find-the-bug", "isolate S1; timeout S2; timeout S3", 0},
		{"18-find-the-bug", "client A@S1 put x 2; client A@S1 put x 3; crash S4; client A@S1 put x 4", 0},
	} {
		l, err := Find(test.lesson)
		if err != nil {
			t.Fatal(err)
		}
		r := homework.Check(l.Scenario, withActions(t, l.Scenario, unit.Second, test.actions), nil)
		if slices.Index(r.Earned, false) != test.goal {
			t.Errorf("%s, %s: %+v", test.lesson, test.actions, r)
		}
	}
}

// Here, S1 wins the first election by itself with every third seed.
func TestSeedsDoNotSolveThemselves(t *testing.T) {
	task := parseTask(t, "castaway 1\nrun 1s\ngoal G is leader S1 and term 1\n")
	seeds := map[uint64]bool{}
	for _, id := range strings.Fields("anna ben carla dora eva finn") {
		own, err := ForStudent(task, id)
		if err != nil {
			t.Fatal(err)
		}
		if r := homework.Check(own, own, nil); r.Earned[0] {
			t.Errorf("%s passes without doing anything", id)
		}
		again, err := ForStudent(task, " "+strings.ToUpper(id)+"\n")
		if err != nil || again.Config().Seed != own.Config().Seed {
			t.Errorf("%s has two seeds: %v", id, err)
		}
		seeds[own.Config().Seed] = true
	}
	if len(seeds) != 6 {
		t.Errorf("6 students have %d seeds", len(seeds))
	}
	if _, err := ForStudent(parseTask(t, "castaway 1\nrun 1s\ngoal G is leader any\n"), "anna"); err == nil {
		t.Error("found a seed for a task that always solves itself")
	}
}
