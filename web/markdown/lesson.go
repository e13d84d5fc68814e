package markdown

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Lesson is the parsed Markdown text of a playground tutorial. docs/teach/lessons.md describes its format.
type Lesson struct {
	Title string `json:"title"`
	// Intro is the introductory text, which is shown before the lesson's quiz question.
	Intro []Block `json:"intro"`
	// Goals holds the reader's instructions for each task of the lesson, one per `goal` line in its scenario.
	Goals []Section `json:"goals"`
	// Explanation is the closing text, which is shown once the reader has completed all of the lesson's tasks.
	Explanation Section `json:"explanation"`
	// Objective says what the reader can do after the lesson.
	Objective string `json:"objective"`
	Minutes   int    `json:"minutes"`
	// BuildsOn lists the numbers of prerequisite lessons, such as "03".
	BuildsOn []string `json:"-"`
	// Notes holds the teaching notes for the lecturer, except the learning objective, which has its own field.
	Notes []Note `json:"notes"`
}

// Note is one item of a lesson's teaching notes, written as "Label: Text".
type Note struct {
	Label string `json:"label"`
	Text  Text   `json:"text"`
}

// noteLabels lists the labels that the items of a lesson's teaching notes must have, in order.
var noteLabels = []string{"After it", "Minutes", "Builds on", "Ask first", "Likely answers", "Say"}

// ParseLesson parses the text of a lesson whose scenario has numGoals goals.
func ParseLesson(source []byte, numGoals int) (*Lesson, error) {
	sections, err := parseSections(source)
	if err != nil {
		return nil, err
	}
	intro, rest := sections[0], sections[1:]
	if len(rest) != numGoals+2 {
		return nil, fmt.Errorf("1: found %d sections that begin with ##: expected %d, one for each of the %d goals, "+
			"and then what happened, and the notes for the lecturer", len(rest), numGoals+2, numGoals)
	}
	l := &Lesson{Title: intro.Title, Intro: intro.Blocks, Goals: rest[:numGoals:numGoals], Explanation: rest[numGoals]}
	notes := rest[numGoals+1]
	if err := l.setNotes(notes.Blocks); err != nil {
		return nil, fmt.Errorf("%d: %w", notes.line, err)
	}
	return l, nil
}

// setNotes parses blocks, the teaching notes in the lesson's last section, into Objective, Minutes, BuildsOn and
// Notes.
func (l *Lesson) setNotes(blocks []Block) error {
	var items []Text
	for _, block := range blocks {
		items = append(items, block.Items...)
	}
	var notes []Note
	for i, label := range noteLabels {
		if i >= len(items) || len(items[i]) == 0 || !strings.HasPrefix(items[i][0].Text, label+": ") {
			return fmt.Errorf("the notes for the lecturer lack %q: expected a list with %s, in this order",
				label, strings.Join(noteLabels, ", "))
		}
		items[i][0].Text = strings.TrimPrefix(items[i][0].Text, label+": ")
		notes = append(notes, Note{label, items[i]})
	}
	if n := len(notes); len(items) > n {
		return fmt.Errorf("the notes for the lecturer end with %q: found %q after it", noteLabels[n-1], items[n])
	}
	minutes, err := strconv.Atoi(notes[1].Text.String())
	if err != nil || minutes < 1 {
		return fmt.Errorf("minutes: expected a number, found %q", notes[1].Text)
	}
	l.Objective, l.Minutes, l.Notes = notes[0].Text.String(), minutes, notes[1:]
	if buildsOn := notes[2].Text.String(); buildsOn != "nothing" {
		l.BuildsOn = slices.Sorted(strings.SplitSeq(buildsOn, ", "))
	}
	return nil
}
