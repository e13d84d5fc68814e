package grade

import (
	"encoding/csv"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command { return []*cobra.Command{newGradeCommand(), newExercisesCommand()} }

// options holds the flags of castaway grade.
type options struct {
	seedFromID, links bool
	base              string
	intake.Options
}

func newGradeCommand() *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "grade LESSON SUBMISSION…",
		Short: "Grade students' submissions for a lesson",
		Long: `Grade homework from the playground. This command checks what each student
submitted and prints CSV with one row per student. The "goals" column counts the
goals that the student reached, and "reason" explains what's missing.

LESSON is the assignment, which can be any of these:

  The number or name of a Raft lesson
      Students submit a link or a scenario. The goal is a run in which a client
      gets a wrong response (or none), and which the lesson's rule would fix.
  A scenario file with goals
      Students submit a link or a scenario. They must not change the members,
      rules, bug, seed, clients, or goals.
  A name from castaway exercises, or a .task file
      Students submit the answer they downloaded from the exercise's page. It
      must be correct for every order of the clients' requests.
  "rules", for the Write Figure 2 page
      Students submit the page's link or "rule" statements. Each rule that
      agrees with the Raft paper counts as a goal. To assign only some of the
      rules, list them, as in rules:up-to-date,quorum.
  "logs", for a table of logs
      Students mark who can win an election and which entries are safe (one goal
      each), then submit the page's link.

SUBMISSION is one student's file, a directory with a file or folder named after
each student's ID, or a form's CSV export. If it's unclear which columns to
read, or whether a folder is a student or a section, the command prints no
grades and names the flag that settles it.

The "all" column says "yes" if the student reached every goal, "no" for a wrong
answer, "missing" if there's no answer, and "review" if the submission can't be
read or might be somebody else's. If a student submits several answers, the best
one counts (except for "logs", where that would reward guessing).

Wrong answers don't affect the exit status.

Guide: docs/teach/homework.md`,
		Example: `  # Grade lesson 7.
  castaway grade 7 submissions/ > results.csv

  # Give each student a link with their own seed, then grade with those seeds.
  castaway grade 7 --seed-from-id --links --base https://example.org/lessons.html anna ben
  castaway grade 7 --seed-from-id submissions/ > results.csv`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.links {
				return cli.ArgCount(1, -1)(cmd, args)
			}
			return cli.ArgCount(2, -1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			task, err := openAssignment(args[0], cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			r, err := o.run(task, args[1:])
			if err != nil {
				return err
			}
			return r.print(cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().BoolVar(&o.seedFromID, "seed-from-id", false,
		"derive each student's seed from their ID; a copied solution may still work with another seed")
	cmd.Flags().StringVar(&o.IDColumn, "id-column", "",
		"`heading` of the table's ID column, or its number")
	cmd.Flags().StringArrayVar(&o.AnswerColumns, "answer-column", nil,
		"`heading` of the table's answer column, or its number; repeat the flag for several columns")
	cmd.Flags().StringVar(&o.Folders, "folders", "",
		"`kind` of the folders: students (each is one student's work) or sections (each contains several students)")
	cmd.Flags().BoolVar(&o.links, "links", false,
		"instead of grading, print the task's link for each given ID, or one link for all students")
	cmd.Flags().StringVar(&o.base, "base", "", "`URL` of the playground for --links, such as https://example.org/")
	return cmd
}

// run grades the submissions that args name or, with --links, makes a link for each ID in args.
func (o options) run(task assignment, args []string) (*report, error) {
	seeded, hasSeed := task.(seededAssignment)
	switch {
	case !hasSeed && o.seedFromID:
		return nil, errors.New("this task has no seed, so it's the same for all students: omit --seed-from-id")
	case o.links:
		return taskLinks(task, args, o)
	}

	c, err := intake.Collect(args, o.Options)
	if err != nil {
		return nil, err
	}
	seeds := newSeedIndex(seeded, c.Students, o.seedFromID)
	if err := c.CheckFolders(seeds.hasOwnSeed); err != nil {
		return nil, err
	}
	return gradeClass(task, c, seeds)
}

// report is the output of castaway grade. It's complete before any of it is printed, so that a refusal never leaves
// half a table behind.
type report struct {
	rows    [][]string
	summary string
	// notes tell the teacher how the input was read.
	notes []string
}

func (r *report) addRow(cells ...string) {
	for i := range cells {
		cells[i] = escape.Cell(cells[i])
	}
	r.rows = append(r.rows, cells)
}

func (r *report) print(stdout, stderr io.Writer) error {
	out := cli.Buffered(stdout)
	if err := errors.Join(csv.NewWriter(out).WriteAll(r.rows), out.Flush()); err != nil {
		return cli.Failure(err)
	}

	p := terminal.New(stderr)
	p.Answer(r.summary)
	for _, note := range r.notes {
		p.Text(note)
	}
	return p.Flush()
}
