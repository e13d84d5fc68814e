// Package lessons embeds the playground's lessons, and has the helpers with which `castaway grade` checks homework.
//
// This package is not a supported API, and may change in any release.
//
// A Raft lesson is a page of Markdown and a scenario, which the learner attacks with package level, or which package
// raftplay records. Package exercises has the other track, on compare-and-swap.
//
// README.md explains how to write a lesson, and docs/teach/homework.md how to grade one.
package lessons

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

//go:embed en/*.md en/*.scenario
var files embed.FS

// Lesson is an interactive tutorial for the playground.
type Lesson struct {
	// Name is the base name of the lesson's files, such as 02-lost-write.
	Name string
	// Scenario is the run in which a Raft lesson's rule is missing: the opening of a level, and then the recorded
	// moves, if any, each of which begins with a mark.
	Scenario *scenario.Scenario
	// Markdown is the source of the lesson's text. Package markdown parses it at build time.
	Markdown []byte
}

// Find returns a lesson by its name, or by the number that the name begins with.
func Find(name string) (*Lesson, error) {
	all, err := All()
	if err != nil {
		return nil, err
	}

	var names []string
	for _, l := range all {
		number, _, _ := strings.Cut(l.Name, "-")
		if name == l.Name || name == number || name == strings.TrimLeft(number, "0") {
			return l, nil
		}
		names = append(names, l.Name)
	}
	return nil, fmt.Errorf("there is no lesson %q: expected one of %s", name, strings.Join(names, ", "))
}

// All returns the lessons in their order.
func All() ([]*Lesson, error) {
	pages, _ := fs.Glob(files, "en/*.md") // the pattern is valid
	var list []*Lesson
	for _, page := range pages {
		l, err := readLesson(files, strings.TrimSuffix(page, ".md"))
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, nil
}

// readLesson loads a lesson from the files base.md and base.scenario. Its errors begin with the file name.
func readLesson(fsys fs.FS, base string) (*Lesson, error) {
	text, err := fs.ReadFile(fsys, base+".md")
	if err != nil {
		return nil, err
	}
	l := &Lesson{Name: path.Base(base), Markdown: text}

	source, err := fs.ReadFile(fsys, base+".scenario")
	if err != nil {
		return nil, err
	}
	if l.Scenario, err = scenario.Parse(string(source)); err != nil {
		return nil, fmt.Errorf("%s.scenario: %w", base, err)
	}
	return l, nil
}
