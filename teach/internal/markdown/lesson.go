package markdown

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Lesson is the parsed Markdown text of a lesson. teach/lessons/README.md has a template.
// A comment at the end of a section has these lines:
//
//	show MOVE; MOVE     in a level: the shortest win
//	with CHANGE         how the section's run differs from the lesson's scenario
//	draw TOPIC, TOPIC   what its figure shows, besides what the notes for the lecturer list under "Figure"
//	card NAME: TEXT     the caption of a client; in a section with a run, at the end of that run
//	level NAME, NAME    before the first section: the features of a level
//	wish NAME: A, B     before the first section: what a client of a level writes, as KEY VALUE, and "read"
//	hint TEXT           the first hint in a level
//	first-prompt TEXT   replaces the invitation to make the first move
//	wait-prompt TEXT    replaces the invitation to move while the learner can let time pass
//	point NAME, NAME    what the figure points at to teach the taps: a client, or "members"
//	improves            the section's rule is no answer to the question, but improves on the remedy
//
// In the notes for the lecturer, "Figure" may be followed by "Bugs", with the names of known bugs, or "nothing".
type Lesson struct {
	Title string `json:"title"`
	// Intro is the text before the first goal.
	Intro []Block `json:"intro"`
	// Goals has the text for each run.
	Goals []Section `json:"-"`
	// Reference links to the paper or to etcd's documentation, and shows a real command.
	Summary   Section `json:"summary"`
	Reference Section `json:"reference"`
	// Objective says what the learner can do after the lesson.
	Objective string `json:"objective"`
	Minutes   int    `json:"minutes"`
	// BuildsOn lists the numbers of prerequisite lessons, such as "03".
	BuildsOn []string `json:"-"`
	// Figure lists what the figure shows, and Cards has the clients' captions at the start.
	Figure []string          `json:"-"`
	Cards  map[string]string `json:"-"`
	// Features and Wishes make a Raft lesson a level. Without wishes, it is guided.
	Features, Wishes []string `json:"-"`
	// Bugs names the known bugs that break what the lesson teaches. The lesson and their pages link to each other.
	Bugs []string `json:"bugs"`
	// Notes are the remaining notes for the lecturer.
	Notes []Note `json:"notes"`
}

// Note is one item of a lesson's notes for the lecturer, written as "Label: Text".
type Note struct {
	Label string `json:"label"`
	Text  Text   `json:"text"`
}

// noteLabels lists the labels that the notes for the lecturer must have, in order.
var noteLabels = []string{
	"After it", "Minutes", "Builds on", "Figure", "Ask first", "Likely answers", "Say",
}

// ParseLesson parses the text of a lesson.
func ParseLesson(source []byte) (*Lesson, error) {
	sections, err := parseSections(source)
	if err != nil {
		return nil, err
	}

	for i := range sections {
		if err := sections[i].readComment(); err != nil {
			return nil, err
		}
	}

	intro := sections[0]
	rest := sections[1:]
	n := len(rest) - 3 // the number of goals
	if n < 1 {
		return nil, fmt.Errorf("1: found %d sections that begin with ##: expected one for each goal, "+
			"then the summary, the reference, and the notes for the lecturer", len(rest))
	}

	l := &Lesson{
		Title: intro.Title, Intro: intro.Blocks, Cards: intro.Cards, Features: intro.Features, Wishes: intro.Wishes,
		Goals: rest[:n:n], Summary: rest[n], Reference: rest[n+1],
	}
	if !l.Reference.hasSpan(func(s Span) bool { return s.URL != "" }) ||
		!l.Reference.hasSpan(func(s Span) bool { return s.Code }) {
		return nil, fmt.Errorf("%d: the reference must have a link to its source, and a `command`", l.Reference.line)
	}

	notes := rest[n+2]
	if err := l.setNotes(notes.Blocks); err != nil {
		return nil, fmt.Errorf("%d: %w", notes.line, err)
	}
	return l, nil
}

// readComment reads the lines of the section's comment.
func (s *Section) readComment() error {
	s.Cards = map[string]string{}
	for _, line := range s.comment {
		switch keyword, text, _ := strings.Cut(line, " "); keyword {
		case "show":
			s.Moves = append(s.Moves, strings.Split(text, "; ")...)
		case "with":
			s.Changes = append(s.Changes, text)
		case "draw":
			s.Topics = append(s.Topics, strings.Split(text, ", ")...)
		case "card":
			name, caption, _ := strings.Cut(text, ": ")
			s.Cards[name] = caption
		case "level":
			s.Features = strings.Split(text, ", ")
		case "wish":
			s.Wishes = append(s.Wishes, text)
		case "hint":
			s.Hint = text
		case "first-prompt":
			s.FirstPrompt = text
		case "wait-prompt":
			s.WaitPrompt = text
		case "point":
			s.PointsAt = strings.Split(text, ", ")
		case "improves":
			s.Improves = true
		default:
			const keywords = "show, with, draw, card, level, wish, hint, first-prompt, wait-prompt, point, or improves"
			return fmt.Errorf("%d: expected %s in the comment, found %q", s.line, keywords, line)
		}
	}
	return nil
}

// hasSpan reports whether some span of the section's text satisfies matches.
func (s *Section) hasSpan(matches func(Span) bool) bool {
	return slices.ContainsFunc(s.Blocks, func(b Block) bool {
		return slices.ContainsFunc(slices.Concat(b.Items...), matches)
	})
}

// setNotes parses the notes for the lecturer, which are the lesson's last section.
func (l *Lesson) setNotes(blocks []Block) error {
	var items []Text
	for _, block := range blocks {
		items = append(items, block.Items...)
	}
	items = l.cutBugs(items)

	for i, label := range noteLabels {
		if i >= len(items) || len(items[i]) == 0 || !strings.HasPrefix(items[i][0].Text, label+": ") {
			return fmt.Errorf("the notes for the lecturer lack %q: expected a list with %s, in this order",
				label, strings.Join(noteLabels, ", "))
		}
		items[i][0].Text = strings.TrimPrefix(items[i][0].Text, label+": ")
		// The page shows these two elsewhere.
		if label != "After it" && label != "Figure" {
			l.Notes = append(l.Notes, Note{label, items[i]})
		}
	}
	if n := len(noteLabels); len(items) > n {
		return fmt.Errorf("the notes for the lecturer end with %q: found %q after it", noteLabels[n-1], items[n])
	}

	note := func(label string) string { return items[slices.Index(noteLabels, label)].String() }
	minutes, err := strconv.Atoi(note("Minutes"))
	if err != nil || minutes < 1 {
		return fmt.Errorf("minutes: expected a number, found %q", note("Minutes"))
	}

	l.Objective = note("After it")
	l.Minutes = minutes
	l.Figure = strings.Split(note("Figure"), ", ")
	if buildsOn := note("Builds on"); buildsOn != "nothing" {
		l.BuildsOn = slices.Sorted(strings.SplitSeq(buildsOn, ", "))
	}
	return nil
}

// cutBugs parses the optional note "Bugs", such as "ack-own-tail, commit-past-verified", and returns the other notes.
func (l *Lesson) cutBugs(items []Text) []Text {
	l.Bugs = []string{}
	i := slices.Index(noteLabels, "Figure") + 1
	if i >= len(items) {
		return items
	}
	names, ok := strings.CutPrefix(items[i].String(), "Bugs: ")
	if !ok {
		return items
	}

	if names != "nothing" {
		l.Bugs = strings.Split(strings.Join(strings.Fields(names), " "), ", ")
	}
	return slices.Delete(items, i, i+1)
}
