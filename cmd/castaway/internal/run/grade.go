package run

import (
	"encoding/csv"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/scenario/link"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/web/lessons"
)

// maxSubmissionLength is the longest simulated duration that castaway grade accepts in a student's submission.
const maxSubmissionLength = 10 * 60 * unit.Second

// newGradeCommand returns castaway grade, which grades students' solutions to a lesson.
func newGradeCommand() *cobra.Command {
	var g grader
	cmd := &cobra.Command{
		Use:   "grade LESSON SUBMISSION…",
		Short: "Grade students' submissions for a lesson",
		Long: `Replay the runs that students submit, and print as CSV which goals of the lesson
each one reaches. LESSON is a lesson's number or name, or a scenario with goals.

SUBMISSION is a file that is named after the student's ID and contains a link or a
scenario, or a directory of such files. A file can also have one line per student:
the ID, followed by the link.

A run is rejected if its members, rules, bug, seed, clients or goals differ from the
lesson's. The column "reason" names the difference.

With --seed-from-id, each student gets a different seed, derived from the ID. To
create the students' links, first run the command with --links and their IDs.

Exit status: 0 if everything was graded, 1 if the results can't be written, 2 for
invalid input.`,
		Example: `  castaway grade 4 submissions/ > results.csv
  castaway grade 4 --seed-from-id --links --base https://example.org/lab.html anna ben`,
		Args: cli.ArgCount(2, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var err error
			if g.lesson, err = openLesson(args[0]); err != nil {
				return err
			}
			out := cli.Buffered(cmd.OutOrStdout())
			g.table = csv.NewWriter(out)
			if g.links {
				err = g.printLinks(args[1:])
			} else {
				err = g.grade(args[1:])
			}
			if err != nil {
				return err
			}
			g.table.Flush()
			if err := errors.Join(g.table.Error(), out.Flush()); err != nil {
				return cli.Failure(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&g.seedFromID, "seed-from-id", false, "derive each student's seed from the ID")
	cmd.Flags().BoolVar(&g.links, "links", false, "instead of grading, print the lesson's link for each given ID")
	cmd.Flags().StringVar(&g.base, "base", "", "put this `address` before links, such as https://example.org/lab.html")
	return cmd
}

// openLesson returns the scenario of a built-in lesson, given its name or number. If nameOrPath ends in .scenario, it
// reads that file instead.
func openLesson(nameOrPath string) (*scenario.Scenario, error) {
	if !strings.HasSuffix(nameOrPath, ".scenario") {
		l, err := lessons.Find(nameOrPath)
		if err != nil {
			return nil, fmt.Errorf("%w, or a file that ends in .scenario", err)
		}
		return l.Scenario, nil
	}
	s, err := cli.ReadScenario(nameOrPath, nil)
	if err == nil && len(s.Goals()) == 0 {
		err = fmt.Errorf("%s: there is nothing to grade: add a line that begins with goal", nameOrPath)
	}
	return s, err
}

// grader implements castaway grade: it replays students' submissions and reports, as CSV, which goals of a lesson they
// reach.
type grader struct {
	lesson            *scenario.Scenario
	seedFromID, links bool
	base              string
	table             *csv.Writer
}

// assignedScenario returns the scenario assigned to student id: the lesson, with a seed derived from id if
// --seed-from-id is set.
func (g *grader) assignedScenario(id string) *scenario.Scenario {
	if g.seedFromID {
		return lessons.ForStudent(g.lesson, id)
	}
	return g.lesson
}

// printLinks writes a CSV row for each student in ids, with the playground link to that student's assignment.
func (g *grader) printLinks(ids []string) error {
	g.writeRow("id", "link")
	for _, id := range ids {
		l, err := link.Make(g.assignedScenario(id), cli.Version())
		if err != nil {
			return err
		}
		g.writeRow(id, strings.TrimSuffix(g.base, "#")+l.String())
	}
	return nil
}

// writeRow writes a CSV row. The caller checks g.table.Error at the end.
func (g *grader) writeRow(cells ...string) { g.table.Write(cells) } //nolint:errcheck // the error is sticky

// grade replays the submissions in the files or directories in paths, and writes one CSV row per submission.
func (g *grader) grade(paths []string) error {
	list, err := collectSubmissions(paths)
	if err != nil {
		return err
	}
	g.writeRow("id", "goals", "all", "hash", "seed", "reason")
	for i := range list {
		s := &list[i]
		r, seed := gradeResult{}, ""
		if s.err != nil {
			r.reason = s.err.Error()
		} else {
			r, seed = g.gradeSubmission(s), strconv.FormatUint(s.run.Scenario.Config().Seed, 10)
		}
		all := "no"
		if r.goals == len(g.lesson.Goals()) {
			all = "yes"
		}
		g.writeRow(s.id, strconv.Itoa(r.goals), all, r.hash, seed, r.reason)
	}
	return nil
}

// gradeResult is the result of one submission. reason explains a rejection, or names the first goal that was not
// reached.
type gradeResult struct {
	goals        int
	hash, reason string
}

// gradeSubmission replays a student's submitted run and counts how many of the lesson's goals it reaches.
func (g *grader) gradeSubmission(s *submission) gradeResult {
	run, marks := s.run.Scenario, link.NewReplay(s.run)
	if reason := lessons.Mismatch(g.assignedScenario(s.id), run); reason != "" {
		return gradeResult{reason: reason}
	}
	if run.Length() > maxSubmissionLength {
		return gradeResult{reason: fmt.Sprintf("the run lasts %v: expected at most %v",
			run.Length(), maxSubmissionLength)}
	}
	w, err := raftsim.New(run.Config())
	if err != nil {
		return gradeResult{reason: err.Error()}
	}
	run.TrackGoals(w)
	for next, ok := w.NextStepTime(); ok && next <= run.Length(); next, ok = w.NextStepTime() {
		w.Step()
		marks.Observe(w)
	}
	r := gradeResult{hash: fmt.Sprintf("%016x", w.Hash())}
	for _, goal := range run.GoalsAt(w) {
		if goal.Reached {
			r.goals++
		} else if r.reason == "" {
			r.reason = "not reached: " + goal.Text
		}
	}
	if marks.Differs {
		r.reason = marks.Describe("castaway " + cli.Version())
	}
	return r
}
