package markdown

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/teach/view"
)

// Lesson is the parsed Markdown text of a lesson. docs/teach/lessons.md has a template. A comment at the end of a
// section has these lines:
//
//	show MOVE; MOVE              what Show does after the earlier sections; in the switch's section, the whole run
//	rule LABEL | CHANGES | TEXT  a position of the switch
//	slider NAME                  a slider, whose positions are lines "value LABEL | CHANGES"
//	plot NAME                    plots for each value how many seeds reach the first goal
//
// A change is a statement that replaces the scenario's own, such as "bug commit-old-term". One that begins with "at" is
// added, and "no TEXT" removes the statements that begin with TEXT.
//
// In the notes for the lecturer, "Figure" is ring for elections and logs for the rest of Raft, followed by what it
// draws: term, votedFor, log, nextIndex, commitIndex, store, lastApplied or disk. "Ends with" is "quiz KIND" (see
// package quiz), "exercise NAME" or "nothing".
type Lesson struct {
	Title string `json:"title"`
	// Intro is the text before the first goal.
	Intro []Block `json:"intro"`
	// Goals has the text for each goal of the lesson.
	Goals []Section `json:"goals"`
	// Experiment is nil if the lesson has no other rule to try.
	Experiment *Experiment `json:"experiment,omitempty"`
	// Reference links to the paper or to etcd's documentation, and shows a real command.
	Summary   Section `json:"summary"`
	Reference Section `json:"reference"`
	// Objective says what the learner can do after the lesson.
	Objective string `json:"objective"`
	Minutes   int    `json:"minutes"`
	// BuildsOn lists the numbers of prerequisite lessons, such as "03".
	BuildsOn []string `json:"-"`
	// Figure names the figure that shows the run, such as "logs", and Topics what it draws, such as "commitIndex".
	Figure string       `json:"figure"`
	Topics []view.Topic `json:"topics"`
	// Quiz names the kind of generated question that ends the lesson, and Exercises the exercises that follow it.
	Quiz      string   `json:"-"`
	Exercises []string `json:"exercises"`
	// Notes are the remaining notes for the lecturer.
	Notes []Note `json:"notes"`
}

// Experiment is the section after the goals, in which the learner runs the lesson again under another rule.
type Experiment struct {
	Section
	// Rules are the positions of a switch.
	Rules []Option `json:"rules"`
	// Slider names a parameter, and Values are its positions. Plot, if set, names what reaching the first goal means.
	Slider string   `json:"slider"`
	Values []Option `json:"values"`
	Plot   string   `json:"plot"`
}

// Option is a position of a switch or a slider, written as "LABEL | CHANGE; CHANGE | TEXT".
type Option struct {
	Label string `json:"label"`
	// Changes are those of view.Setup. The lesson begins with the option that has none.
	Changes []string `json:"changes"`
	// Text has the markup of view.Lesson's Narration.
	Text string `json:"text"`
	// Percent is the share of runs that reach the first goal. tools/lessonsgen measures it if there is a plot.
	Percent int `json:"percent"`
}

// Note is one item of a lesson's notes for the lecturer, written as "Label: Text".
type Note struct {
	Label string `json:"label"`
	Text  Text   `json:"text"`
}

// noteLabels lists the labels that the notes for the lecturer must have, in order.
var noteLabels = []string{
	"After it", "Minutes", "Builds on", "Figure", "Ends with", "Ask first", "Likely answers", "Say",
}

// ParseLesson parses the text of a lesson.
func ParseLesson(source []byte) (*Lesson, error) {
	sections, err := parseSections(source)
	if err != nil {
		return nil, err
	}

	intro, rest := sections[0], sections[1:]
	n := len(rest) - 3 // the number of goals
	if n < 1 {
		return nil, fmt.Errorf("1: found %d sections that begin with ##: expected one for each goal, "+
			"then the summary, the reference, and the notes for the lecturer", len(rest))
	}

	l := &Lesson{Title: intro.Title, Intro: intro.Blocks, Goals: rest[:n:n], Summary: rest[n], Reference: rest[n+1]}
	if err := l.readComments(); err != nil {
		return nil, err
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

// readComments reads the comments of the goals' sections. If the last has rules, it becomes the Experiment.
func (l *Lesson) readComments() error {
	e := &Experiment{Values: []Option{}}
	for i := range l.Goals {
		s := &l.Goals[i]
		for _, line := range s.comment {
			keyword, text, _ := strings.Cut(line, " ")
			switch keyword {
			case "show":
				s.Moves = append(s.Moves, splitList(text)...)
			case "rule":
				e.Rules = append(e.Rules, parseOption(text))
			case "slider":
				e.Slider = text
			case "value":
				e.Values = append(e.Values, parseOption(text))
			case "plot":
				e.Plot = text
			default:
				return fmt.Errorf("%d: expected show, rule, slider, value or plot in the comment, found %q",
					s.line, line)
			}
		}
	}

	if e.Rules != nil {
		last := len(l.Goals) - 1
		e.Section = l.Goals[last]
		l.Goals = l.Goals[:last]
		l.Experiment = e
	}
	return nil
}

func parseOption(line string) Option {
	label, rest, _ := strings.Cut(line, "|")
	changes, text, _ := strings.Cut(rest, "|")
	return Option{Label: strings.TrimSpace(label), Changes: splitList(changes), Text: strings.TrimSpace(text)}
}

// splitList splits text at its semicolons. The result is never nil.
func splitList(text string) []string {
	if text = strings.TrimSpace(text); text == "" {
		return []string{}
	}
	return strings.Split(text, "; ")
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

	for i, label := range noteLabels {
		if i >= len(items) || len(items[i]) == 0 || !strings.HasPrefix(items[i][0].Text, label+": ") {
			return fmt.Errorf("the notes for the lecturer lack %q: expected a list with %s, in this order",
				label, strings.Join(noteLabels, ", "))
		}
		items[i][0].Text = strings.TrimPrefix(items[i][0].Text, label+": ")
		// The page shows these three elsewhere.
		if label != "After it" && label != "Figure" && label != "Ends with" {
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
	drawn := strings.Split(note("Figure"), ", ")
	l.Figure = drawn[0]
	l.Topics = []view.Topic{}
	for _, topic := range drawn[1:] {
		l.Topics = append(l.Topics, view.Topic(topic))
	}
	if buildsOn := note("Builds on"); buildsOn != "nothing" {
		l.BuildsOn = slices.Sorted(strings.SplitSeq(buildsOn, ", "))
	}
	return l.setEnding(note("Ends with"))
}

// setEnding parses the note "Ends with", such as "exercise counter, exercise transfer".
func (l *Lesson) setEnding(text string) error {
	l.Exercises = []string{}
	for item := range strings.SplitSeq(text, ", ") {
		switch kind, name, _ := strings.Cut(item, " "); {
		case kind == "quiz" && name != "" && l.Quiz == "":
			l.Quiz = name
		case kind == "exercise" && name != "":
			l.Exercises = append(l.Exercises, name)
		case item != "nothing":
			return fmt.Errorf(`ends with: expected "quiz KIND", "exercise NAME" or "nothing", found %q`, item)
		}
	}
	return nil
}
