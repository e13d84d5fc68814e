package run

import (
	"fmt"
	"io"
	"strings"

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

With NAME, print the task file that defines that exercise. Edit the file to make
an exercise of your own, and check your students' answers with castaway grade.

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
		task, err := openExercise(name)
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf("%-21s %s\n", name, task.Title)
	}
	return text, nil
}

// openExercise returns a built-in exercise, or the one in a .task file. It returns nil if nameOrPath is neither.
func openExercise(nameOrPath string) (task *exercises.Task, err error) {
	source, found := exercises.Source(nameOrPath)
	if strings.HasSuffix(nameOrPath, ".task") {
		source, err = readText(nameOrPath, maxSubmissionBytes)
	} else if !found {
		return nil, nil
	}

	if err == nil {
		task, err = exercises.Parse(source)
	}
	if err != nil {
		return nil, cli.FileError(nameOrPath, err)
	}
	return task, nil
}

// gradeAnswers reaches the exercise's one goal if any of texts passes. There is no partial credit, because a wrong
// answer can satisfy most rules by doing nothing. A folder may also hold answers to other exercises, so the reason
// comes from a file that could be checked, if there is one.
func gradeAnswers(task *exercises.Task, texts []submittedText) gradeResult {
	if len(texts) == 0 {
		return gradeResult{reason: "it contains no answer"}
	}

	var best gradeResult
	for _, t := range texts {
		result, err := exercises.Grade(task, t.text)
		switch {
		case err != nil && best.reason == "":
			best.reason = cli.FileError(t.name, err).Error()
		case err != nil:
		case result.Status == exercises.Passed:
			return gradeResult{goals: 1, reason: result.Headline + " " + result.Scope}
		case result.Status == exercises.Failed:
			best.reason = result.Headline + " " + result.Harm.Headline + " " + result.Harm.Explanation
			if result.Variant != "" {
				best.reason += " That is from another starting state: " + result.Variant
			}
		default:
			best.reason = "grade this one by hand: " + result.Headline
			best.unrefuted = 1
		}
	}
	return best
}
