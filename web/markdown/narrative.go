package markdown

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Narrative explains in three steps how a known Raft bug leads to a violation. Its Markdown source has this form:
//
//	# Title
//
//	What is violated, in one sentence. Why that matters to users.
//
//	<!-- Events of steps 1 and 2:
//	S2 sends S1 RequestVoteReply
//	S2 crashes
//	-->
//
//	1. **Title of the step.** Its text.
//	2. …
//	3. …
type Narrative struct {
	Title string
	// Violation says in one sentence what the bug violates, and Impact why that matters to users.
	Violation, Impact string
	// Events ties the first two steps of the explanation to the bug's example run. Each is a substring of a trace
	// line, such as "S2 crashes". The third step is always the violation itself.
	Events [2]string
	Steps  [3]Step
}

// Step is one of the three stages in which a Narrative explains a bug. Title has no final period.
type Step struct{ Title, Text string }

// ParseNarrative parses the Markdown explanation of a known bug. The documentation of Narrative shows the format.
func ParseNarrative(source []byte) (*Narrative, error) {
	sections, err := parseSections(source)
	if err != nil {
		return nil, err
	}
	s := sections[0]
	n := &Narrative{Title: s.Title}
	if len(sections) != 1 || len(s.Blocks) != 2 || s.Blocks[0].Kind != Paragraph ||
		s.Blocks[1].Kind != NumberedList || len(s.Blocks[1].Items) != len(n.Steps) {
		return nil, errors.New("1: expected a title, a paragraph, and a numbered list of three steps")
	}
	if len(s.comment) != len(n.Events) || slices.Contains(s.comment, "") {
		return nil, errors.New("1: expected a comment that quotes the events of steps 1 and 2, each on its own line")
	}
	violation, impact, _ := strings.Cut(s.Blocks[0].Items[0].String(), ". ")
	if !strings.HasSuffix(impact, ".") {
		return nil, errors.New("1: expected at least two sentences below the title: the violation and its impact")
	}
	n.Violation, n.Impact, n.Events = violation+".", impact, [2]string(s.comment)
	for i, item := range s.Blocks[1].Items {
		if len(item) < 2 || !item[0].Bold ||
			!strings.HasSuffix(item[0].Text, ".") || !strings.HasSuffix(item.String(), ".") {
			return nil, fmt.Errorf("1: step %d: expected a bold sentence, followed by at least one more", i+1)
		}
		n.Steps[i] = Step{strings.TrimSuffix(item[0].Text, "."), strings.TrimSpace(item[1:].String())}
	}
	return n, nil
}
