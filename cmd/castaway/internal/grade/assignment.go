package grade

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/exercises"
	"github.com/castaway-kv/castaway/teach/lessons"
)

// assignment is one kind of homework.
type assignment interface {
	// goals returns the number of goals that a student can reach.
	goals() int
	grade(s submission) result
	// link returns the playground's page and the URL fragment that open the task. A task without seeds ignores seed.
	link(seed uint64) (page, fragment string, err error)
}

// seededAssignment is an assignment that can differ from student to student.
type seededAssignment interface {
	// commonSeed returns the seed that everybody gets without --seed-from-id.
	commonSeed() uint64
	// studentSeed returns the seed that a student gets with --seed-from-id.
	studentSeed(id string) (uint64, error)
}

// anySeed implements seededAssignment for a task that works with every seed.
type anySeed struct{}

func (anySeed) commonSeed() uint64 { return 1 }

//nolint:unparam // required by seededAssignment
func (anySeed) studentSeed(id string) (uint64, error) { return lessons.SeedFor(id), nil }

// submission is everything readable that one student handed in.
type submission struct {
	intake.Submission
	// links are the links in all of the documents.
	links []intake.Link
	seeds seedCheck
}

// openAssignment loads the assignment that the first argument names. Warnings go to stderr.
func openAssignment(nameOrPath string, stderr io.Writer) (assignment, error) {
	switch strings.ToLower(filepath.Ext(nameOrPath)) {
	case ".scenario":
		return openScenario(nameOrPath, stderr)
	case ".task":
		source, err := cli.ReadText(nameOrPath, nil, intake.MaxSubmissionBytes)
		if err != nil {
			return nil, err
		}
		return openExercise(nameOrPath, source)
	}

	if source, ok := exercises.Source(nameOrPath); ok {
		return openExercise(nameOrPath, source)
	}
	if names, ok := strings.CutPrefix(nameOrPath, "rules:"); ok {
		return openRules(strings.Split(names, ","))
	}
	switch nameOrPath {
	case "rules":
		return openRules(rule.Names())
	case "logs":
		return logsAssignment{}, nil
	}

	l, err := lessons.Find(nameOrPath)
	if err != nil {
		return nil, fmt.Errorf("%w, an exercise (%s), or a file that ends in .scenario or .task",
			err, strings.Join(exercises.Names(), ", "))
	}
	return openLevel(l)
}
