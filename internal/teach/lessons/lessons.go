// Package lessons embeds the playground's lessons, and has the helpers with which `castaway grade` checks homework.
//
// A lesson is a page of Markdown and a run. In the Raft track, the run is a scenario with goals, which package raftplay
// plays. In the track on transactions, it is a task file, which package storeplay plays. Package quiz generates the
// closing questions. Runs are deterministic, so a submission for a Raft lesson is just a scenario: package homework
// replays it to see which goals it earns.
//
// docs/teach/lessons.md explains how to write a lesson, and docs/teach/homework.md how to grade one.
package lessons

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

//go:embed */*.md */*.scenario
var files embed.FS

// English is the language that all others are translated from.
const English = "en"

const (
	scenarioSuffix = ".scenario"
	pageSuffix     = ".md"
)

// Lesson is an interactive tutorial for the playground.
type Lesson struct {
	// Name is the base name of the lesson's files, such as 04-two-leaders.
	Name string
	// Scenario is the run of a lesson of the Raft track. It is nil in the other track, which needs no cluster.
	Scenario *scenario.Scenario
	// Markdown is the source of the lesson's text. Package markdown parses it at build time.
	Markdown []byte
}

// Find returns an English lesson by its name, or by the number that the name begins with.
func Find(name string) (*Lesson, error) {
	names, err := lessonNames(files, English)
	if err != nil {
		return nil, err
	}
	for _, known := range names {
		number, _, _ := strings.Cut(known, "-")
		if name == known || name == number || name == strings.TrimLeft(number, "0") {
			return readLesson(files, English, known)
		}
	}
	return nil, fmt.Errorf("there is no lesson %q: expected one of %s", name, strings.Join(names, ", "))
}

// All returns the lessons of a language in their order.
func All(language string) ([]*Lesson, error) {
	names, err := lessonNames(files, language)
	if err != nil {
		return nil, err
	}
	var list []*Lesson
	for _, name := range names {
		l, err := readLesson(files, language, name)
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, nil
}

// lessonNames returns the names of all lessons of a language, in order.
func lessonNames(fsys fs.FS, language string) ([]string, error) {
	list, err := fs.ReadDir(fsys, language)
	if err != nil {
		return nil, fmt.Errorf("lessons: there is no language %q", language)
	}
	var names []string
	for _, file := range list {
		if name, ok := strings.CutSuffix(file.Name(), pageSuffix); ok {
			names = append(names, name)
		}
	}
	return names, nil
}

// readLesson loads the scenario and the Markdown text of the lesson called name. Its errors begin with the file name.
func readLesson(fsys fs.FS, language, name string) (*Lesson, error) {
	text, err := fs.ReadFile(fsys, path.Join(language, name+pageSuffix))
	if err != nil {
		return nil, err
	}
	sc, err := readScenario(fsys, path.Join(language, name+scenarioSuffix))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return &Lesson{Name: name, Scenario: sc, Markdown: text}, nil
}

func readScenario(fsys fs.FS, file string) (*scenario.Scenario, error) {
	text, err := fs.ReadFile(fsys, file)
	if err != nil {
		return nil, err
	}
	sc, err := scenario.Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return sc, nil
}
