// Package lessons contains the lessons: a scenario each, with a page of text. docs/teach/lessons.md
// says how to write one.
package lessons

import (
	"embed"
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
	secondSuffix   = ".second" + scenarioSuffix
	pageSuffix     = ".md"
)

// Lesson is a lesson with both of its parts.
type Lesson struct {
	// Name is that of its files, such as 04-two-leaders.
	Name     string
	Scenario *scenario.Scenario
	Page     *Page
}

// Find returns an English lesson by its name, or by the number that the name begins with.
func Find(name string) (*Lesson, error) {
	names, err := names(files, English)
	if err != nil {
		return nil, err
	}
	for _, known := range names {
		number, _, _ := strings.Cut(known, "-")
		if name == known || name == number || name == strings.TrimLeft(number, "0") {
			return read(files, English, known)
		}
	}
	return nil, fmt.Errorf("there is no lesson %q: expected one of %s", name, strings.Join(names, ", "))
}

// All returns the lessons of a language in their order.
func All(language string) ([]*Lesson, error) {
	names, err := names(files, language)
	if err != nil {
		return nil, err
	}
	var list []*Lesson
	for _, name := range names {
		l, err := read(files, language, name)
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, nil
}

// names returns the names of all lessons of a language, in order.
func names(from fs.FS, language string) ([]string, error) {
	list, err := fs.ReadDir(from, language)
	if err != nil {
		return nil, fmt.Errorf("lessons: there is no language %q", language)
	}
	var names []string
	for _, file := range list {
		if name, ok := strings.CutSuffix(file.Name(), scenarioSuffix); ok && !strings.HasSuffix(file.Name(), secondSuffix) {
			names = append(names, name)
		}
	}
	return names, nil
}

// read reads both parts of a lesson. Its errors begin with FILE or FILE:LINE.
func read(from fs.FS, language, name string) (*Lesson, error) {
	sc, err := readScenario(from, path.Join(language, name+scenarioSuffix))
	if err != nil {
		return nil, err
	}
	file := path.Join(language, name+pageSuffix)
	text, err := fs.ReadFile(from, file)
	if err != nil {
		return nil, fmt.Errorf("%s: the lesson has a scenario but no page: write this file", file)
	}
	page, err := parsePage(string(text), len(sc.Goals()))
	if err != nil {
		return nil, fmt.Errorf("%s:%w", file, err)
	}
	return &Lesson{Name: name, Scenario: sc, Page: page}, nil
}

func readScenario(from fs.FS, file string) (*scenario.Scenario, error) {
	text, err := fs.ReadFile(from, file)
	if err != nil {
		return nil, err
	}
	sc, err := scenario.Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return sc, nil
}
