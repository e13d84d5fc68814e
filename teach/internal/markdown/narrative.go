package markdown

import (
	"errors"
	"fmt"
	"strings"
)

// Narrative explains a known bug by two runs of one scenario. Its Markdown source has this form:
//
//	# Title
//
//	The concept that the bug is about.
//
//	<!-- Figure:
//	logs 3
//	-->
//
//	## Wrong
//
//	The wrong rule.
//
//	The outcome of the run, in one sentence.
//
//	1. **Title of the step.** Its text.
//	2. …
//	3. …
//
//	<!-- Script:
//	one line for each step
//	-->
//
//	## Right
//
//	The same parts for the right rule, and optionally a last paragraph with a note.
//
// Package teach/internal/bugpage interprets the comments.
type Narrative struct {
	Title        string
	Intro, Note  Text
	Figure       string
	Wrong, Right Replay
}

// Replay is the part of a Narrative that describes the run under one rule.
type Replay struct {
	Rule    Text
	Outcome string
	Steps   [3]Step
}

// Step is one of the three stages of a Replay. Title has no final period.
type Step struct{ Title, Text, Script string }

// ParseNarrative parses the Markdown explanation of a known bug. The documentation of Narrative shows the format.
func ParseNarrative(source []byte) (*Narrative, error) {
	sections, err := parseSections(source)
	if err != nil {
		return nil, err
	}
	if len(sections) != 3 || sections[1].Title != "Wrong" || sections[2].Title != "Right" {
		return nil, errors.New(`1: expected a title, and the sections "## Wrong" and "## Right"`)
	}

	head, right := sections[0], sections[2]
	if len(head.Blocks) != 1 || head.Blocks[0].Kind != Paragraph || len(head.comment) != 1 {
		return nil, errors.New("1: expected a paragraph, and a comment with one line that names the figure")
	}

	n := &Narrative{Title: head.Title, Intro: head.Blocks[0].Items[0], Figure: head.comment[0]}
	// A paragraph after the last list of steps is the optional note.
	if last := len(right.Blocks) - 1; right.Blocks[last].Kind == Paragraph {
		n.Note = right.Blocks[last].Items[0]
		right.Blocks = right.Blocks[:last]
	}

	if n.Wrong, err = parseReplay(sections[1]); err != nil {
		return nil, err
	}
	if n.Right, err = parseReplay(right); err != nil {
		return nil, err
	}
	return n, nil
}

func parseReplay(s Section) (r Replay, err error) {
	if len(s.Blocks) != 3 || s.Blocks[0].Kind != Paragraph || s.Blocks[1].Kind != Paragraph ||
		s.Blocks[2].Kind != NumberedList || len(s.Blocks[2].Items) != len(r.Steps) {
		return r, fmt.Errorf("%d: expected the rule, the outcome, and a numbered list of three steps", s.line)
	}
	if len(s.comment) != len(r.Steps) {
		return r, fmt.Errorf("%d: expected a comment with one line for each step", s.line)
	}

	r.Rule = s.Blocks[0].Items[0]
	r.Outcome = s.Blocks[1].Items[0].String()
	for i, item := range s.Blocks[2].Items {
		if len(item) < 2 || !item[0].Bold ||
			!strings.HasSuffix(item[0].Text, ".") || !strings.HasSuffix(item.String(), ".") {
			return r, fmt.Errorf("%d: step %d: expected a bold sentence, followed by at least one more", s.line, i+1)
		}
		r.Steps[i] = Step{strings.TrimSuffix(item[0].Text, "."), strings.TrimSpace(item[1:].String()), s.comment[i]}
	}
	return r, nil
}
