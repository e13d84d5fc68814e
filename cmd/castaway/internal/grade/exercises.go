package grade

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// newExercisesCommand returns castaway exercises, which gives lecturers the built-in task files to start from.
func newExercisesCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "exercises [NAME]",
		Short: "List the compare-and-swap exercises, or print one to edit",
		Long: `List the playground's lessons and exercises on compare-and-swap.

With NAME, print the task file that defines that exercise. You can edit it to
make your own exercise, then check your students' answers with castaway grade.

Guide: docs/teach/exercises.md`,
		Example: `  castaway exercises

  # Start your own exercise from an existing one.
  castaway exercises counter > mine.task`,
		Args: cli.ArgCount(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := formatExercises(args)
			if err != nil {
				return err
			}
			_, err = io.WriteString(cmd.OutOrStdout(), text)
			return cli.Failure(err)
		},
	}
}

// formatExercises returns the task file that args name or, if args is empty, the list of all.
func formatExercises(args []string) (text string, err error) {
	if len(args) == 1 {
		source, found := exercises.Source(args[0])
		if !found {
			return "", syntax.UnknownWord("exercise", args[0], exercises.Names())
		}
		return source, nil
	}

	for _, name := range exercises.Names() {
		source, _ := exercises.Source(name)
		task, err := exercises.Parse(source)
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf("%-21s %s\n", name, task.Title)
	}
	return text, nil
}
