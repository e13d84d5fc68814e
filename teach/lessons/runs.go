package lessons

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Level returns a Raft lesson as a level, under the rule of the section with the given index. The first is the dare,
// and the first without an attack is the remedy. It returns nil if the lesson is guided, or the section is a recording.
func (l *Lesson) Level(section int) (*level.Level, error) {
	text, err := markdown.ParseLesson(l.Markdown)
	if err != nil || len(text.Wishes) == 0 || isRecording(text.Goals[section]) {
		return nil, err
	}

	holds := func(s markdown.Section) bool { return len(s.Moves) == 0 && !isRecording(s) }
	remedy := slices.IndexFunc(text.Goals, holds)
	if remedy < 1 {
		return nil, errors.New(`in a level, the dare and all wrong fixes have a line "show", and one fix has none`)
	}

	own := &text.Goals[section]
	result := &level.Level{Attack: own.Moves, Clients: parseWishes(text.Wishes)}
	for _, name := range text.Features {
		result.Features = append(result.Features, level.Feature(name))
	}

	var errs [4]error
	result.Topics, errs[0] = raftplay.ParseTopics(slices.Concat(text.Figure, own.Topics))
	result.Scenario, errs[1] = l.opening(own.Changes)
	result.Dare, errs[2] = l.opening(text.Goals[0].Changes)
	result.Remedy, errs[3] = l.opening(text.Goals[remedy].Changes)
	return result, cmp.Or(errs[:]...)
}

// isRecording reports whether a section begins with a sentence for each recorded move.
func isRecording(s markdown.Section) bool { return s.Blocks[0].Kind != markdown.Paragraph }

// parseWishes reads lines such as "Ann: lunch sushi, read".
func parseWishes(lines []string) (clients []level.Client) {
	for _, line := range lines {
		name, wishes, _ := strings.Cut(line, ": ")
		c := level.Client{Name: name}
		for wish := range strings.SplitSeq(wishes, ", ") {
			if wish == "read" {
				c.Reads = true
			} else {
				key, value, _ := strings.Cut(wish, " ")
				c.Writes = append(c.Writes, level.Write{Key: key, Value: value})
			}
		}
		clients = append(clients, c)
	}
	return clients
}

// opening returns the text of a Variant, up to its first recorded move.
func (l *Lesson) opening(changes []string) (string, error) {
	s, err := l.Variant(changes)
	if err != nil {
		return "", err
	}

	draft := s.Draft()
	if marks := s.Marks(); len(marks) > 0 {
		draft.Length = marks[0].At
	}
	isTooLate := func(st scenario.Statement) bool { return st.IsTimed() && st.At >= draft.Length }
	return draft.Without(isTooLate).String(), nil
}

// Variant returns the scenario of a Raft lesson with some changes, and without its expectations. See
// [scenario.Scenario.WithChanges].
func (l *Lesson) Variant(changes []string) (*scenario.Scenario, error) {
	s, err := l.Scenario.Draft().WithoutComments().Without(scenario.Statement.IsExpectation).Parse()
	if err != nil {
		return nil, err
	}
	return s.WithChanges(changes)
}
