package lessons

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/teach/homework"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// ForStudent returns task with a seed derived from the student's id. It skips the seeds that make the task easier or
// harder: those with which it earns a goal by itself, yields to another generic submission, or has offers that fail.
func ForStudent(task *scenario.Scenario, id string) (*scenario.Scenario, error) {
	const numSeeds, maxAttempts = 1_000_000, 100
	h := fnv.New64a()
	h.Write([]byte(strings.ToLower(strings.TrimSpace(id))))
	first := 1 + h.Sum64()%numSeeds

	// No lesson or challenge has a weakness. A lecturer's own task may, and then usually has it with every seed.
	offered := offeredGoals(task)
	known := Weaknesses(task)
	isNew := func(weakness string) bool { return !slices.Contains(known, weakness) }
	for i := range uint64(maxAttempts) {
		own := task.WithSeed(first + i)
		if CheckTask(own) == nil && !slices.ContainsFunc(Weaknesses(own), isNew) && offeredGoals(own) >= offered {
			return own, nil
		}
	}
	return nil, fmt.Errorf("the task depends on its seed: none of %d others works for %q", maxAttempts, id)
}

// offeredGoals returns how many goals of task can be reached with its offers alone.
func offeredGoals(task *scenario.Scenario) int {
	if !slices.ContainsFunc(task.Goals(), func(g scenario.Goal) bool { return len(g.Offers) > 0 }) {
		return 0
	}
	run, err := raftplay.Solve(task)
	if err != nil {
		return 0
	}
	return len(slices.DeleteFunc(run.Goals(), func(g scenario.GoalResult) bool { return !g.Reached }))
}

// CheckTask returns an error if task is unfit for grading: if it exceeds the limits on a submission, or earns a goal
// without any action by the student.
func CheckTask(task *scenario.Scenario) error {
	untouched := homework.Check(task, task, nil)
	// Only a run that was rejected has no hash.
	if untouched.Hash == 0 {
		return fmt.Errorf("no submission would be accepted: %s", untouched.Reason)
	}
	if i := slices.Index(untouched.Earned, true); i >= 0 {
		return fmt.Errorf("the goal %q is reached without doing anything: make it require an action",
			task.Goals()[i].Text)
	}
	return nil
}
