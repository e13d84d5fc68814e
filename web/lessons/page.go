package lessons

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Page is the text of a lesson. Paragraphs are Markdown, on one line each.
type Page struct {
	Title string
	// Intro leads to the question.
	Intro []string
	// Tasks say what to do, one for each goal of the scenario.
	Tasks []Section
	// Happened explains what the reader has seen.
	Happened Section
	Notes    Notes
}

// Section is a part of a page.
type Section struct {
	Title string
	Text  []string
}

// Notes are for the lecturer.
type Notes struct {
	// After says what somebody can do after the lesson.
	After   string
	Minutes int
	// BuildsOn are the numbers of earlier lessons, as they are written.
	BuildsOn         []string
	Ask, Likely, Say string
}

// labels of the notes, in their order.
var labels = []string{"After it", "Minutes", "Builds on", "Ask first", "Likely answers", "Say"}

// nothing follows `Builds on` if a lesson needs no other one.
const nothing = "nothing"

// parsePage reads a page with a section for each goal. Its errors begin with the number of the
// line.
func parsePage(text string, goals int) (*Page, error) {
	sections, err := cutSections(text)
	if err != nil {
		return nil, err
	}
	if want := goals + 3; len(sections) != want {
		return nil, fmt.Errorf("1: found %d sections that begin with ##: expected %d, one for each of the %d goals, and then what happened, and the notes for the lecturer",
			len(sections)-1, want-1, goals)
	}
	p := &Page{Title: sections[0].Title, Intro: sections[0].Text, Happened: sections[goals+1].Section}
	for _, s := range sections[1 : goals+1] {
		p.Tasks = append(p.Tasks, s.Section)
	}
	notes := sections[goals+2]
	p.Notes, err = parseNotes(notes.Text)
	if err != nil {
		return nil, fmt.Errorf("%d: %w", notes.line, err)
	}
	return p, nil
}

// placed is a section, and the line of its title.
type placed struct {
	Section
	line int
}

// cutSections splits a page at its titles. The first section is the part before all others.
func cutSections(text string) ([]placed, error) {
	var list []placed
	ended := true // the last paragraph
	for i, line := range strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n") {
		mark, title, _ := strings.Cut(line, " ")
		switch {
		case i == 0 && mark != "#" || i > 0 && mark == "#":
			return nil, fmt.Errorf("%d: expected the title in the first line, and only there, such as %q", i+1, "# Two leaders at once?")
		case mark == "#", mark == "##":
			if title == "" {
				return nil, fmt.Errorf("%d: the title is empty", i+1)
			}
			list, ended = append(list, placed{Section{Title: title}, i + 1}), true
			continue
		case strings.HasPrefix(line, "#"), strings.HasPrefix(line, "|"), strings.HasPrefix(line, ">"), strings.HasPrefix(line, "```"), strings.HasPrefix(line, "!["):
			return nil, fmt.Errorf("%d: a lesson has only paragraphs, lists, links, bold words and `code`", i+1)
		case strings.TrimSpace(line) == "":
			ended = true
			continue
		}
		s := &list[len(list)-1]
		if ended || strings.HasPrefix(line, "- ") {
			s.Text = append(s.Text, line)
		} else {
			s.Text[len(s.Text)-1] += " " + strings.TrimSpace(line)
		}
		ended = false
	}
	for _, s := range list {
		if len(s.Text) == 0 {
			return nil, fmt.Errorf("%d: there is no text below this title", s.line)
		}
	}
	return list, nil
}

// parseNotes reads the list with the notes for the lecturer.
func parseNotes(list []string) (n Notes, err error) {
	var values []string
	for i, label := range labels {
		value, ok := "", false
		if i < len(list) {
			value, ok = strings.CutPrefix(list[i], "- "+label+": ")
		}
		if !ok || value == "" {
			return n, fmt.Errorf("the notes for the lecturer lack %q: expected a list with %s, in this order", label, strings.Join(labels, ", "))
		}
		values = append(values, value)
	}
	if len(list) > len(labels) {
		return n, fmt.Errorf("the notes for the lecturer end with %q: found %q after it", labels[len(labels)-1], list[len(labels)])
	}
	n = Notes{After: values[0], Ask: values[3], Likely: values[4], Say: values[5]}
	if n.Minutes, err = strconv.Atoi(values[1]); err != nil || n.Minutes < 1 {
		return n, fmt.Errorf("minutes: expected a number, found %q", values[1])
	}
	if values[2] != nothing {
		n.BuildsOn = strings.Split(values[2], ", ")
		slices.Sort(n.BuildsOn)
	}
	return n, nil
}
