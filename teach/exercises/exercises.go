// Package exercises holds the transaction exercises, and checks answers to them.
//
// An exercise is a task file of package interleave in which some transactions are blank. To add one, put NAME.task into
// this folder and run make generate. Package interleave describes the format.
package exercises

import (
	"embed"
	"errors"
	"strings"

	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

//go:embed *.task
var files embed.FS

// Names returns the names of the built-in exercises, in alphabetical order.
func Names() (names []string) {
	entries, _ := files.ReadDir(".") // the embedded folder always exists
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), ".task"))
	}
	return names
}

// Source returns the task file of a built-in exercise.
func Source(name string) (text string, found bool) {
	data, err := files.ReadFile(name + ".task")
	return string(data), err == nil
}

// Task is a parsed task file.
type Task = interleave.Task

// Parse reads a task, and checks that it is an exercise.
func Parse(text string) (*Task, error) {
	task, err := interleave.Parse(text)
	switch {
	case err != nil:
		return nil, err
	case task.Title == "":
		return nil, errors.New(`the exercise has no title: add a line such as "title Count to ten"`)
	case len(task.Blanks) == 0:
		return nil, errors.New(`the exercise leaves nothing to write: add a line such as "blank increment"`)
	}
	_, err = interleave.NewSearch(task)
	return task, err
}
