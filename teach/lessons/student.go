package lessons

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/homework"
)

// SeedsPerStudent is how many consecutive seeds [ForStudent] tries, starting with that of [SeedFor].
const SeedsPerStudent = 100

// SeedFor returns the seed that is derived from a student's id. Links that students already have contain this seed, so
// it must never change.
func SeedFor(id string) uint64 {
	const numSeeds = 1_000_000
	h := fnv.New64a()
	h.Write([]byte(strings.ToLower(strings.TrimSpace(id))))
	return 1 + h.Sum64()%numSeeds
}

// ForStudent returns task with a seed derived from the student's id. It skips the seeds that make the task easier:
// those with which it earns a goal by itself, or yields to another generic submission.
func ForStudent(task *scenario.Scenario, id string) (*scenario.Scenario, error) {
	first := SeedFor(id)

	// No challenge has a weakness. A lecturer's own task may, and then usually has it with every seed.
	known := Weaknesses(task)
	isNew := func(weakness string) bool { return !slices.Contains(known, weakness) }
	for i := range uint64(SeedsPerStudent) {
		own := task.WithSeed(first + i)
		if CheckTask(own) == nil && !slices.ContainsFunc(Weaknesses(own), isNew) {
			return own, nil
		}
	}
	return nil, fmt.Errorf("the task depends on its seed: none of the %d seeds tried for %q work", SeedsPerStudent, id)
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
