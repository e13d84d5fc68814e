package lessons

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/homework"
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
	const start = 2 * unit.Second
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

// Here, S1 wins the first election by itself with every third seed.
func TestSeedsDoNotSolveThemselves(t *testing.T) {
	task := parseTask(t, "castaway 1\nrun 1s\ngoal G is leader S1 and term 1\n")
	seeds := map[uint64]bool{}
	for id := range strings.FieldsSeq("anna ben carla dora eva finn") {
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

// withLength shortens a task to the time in which the tests act, to save time.
func withLength(t *testing.T, task *scenario.Scenario) *scenario.Scenario {
	return parseTask(t, strings.Replace(task.String(), "run 60s", "run 12s", 1))
}
