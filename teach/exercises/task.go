package exercises

import (
	"embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

//go:embed *.task
var files embed.FS

// MaxSourceBytes is the size limit of a task file.
const MaxSourceBytes = interleave.MaxTextBytes

// Names returns the names of the built-in levels and exercises, in alphabetical order.
func Names() (names []string) {
	entries, _ := files.ReadDir(".") // the embedded folder always exists
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), ".task"))
	}
	return names
}

// Source returns the task file of a built-in level or exercise.
func Source(name string) (text string, found bool) {
	data, err := files.ReadFile(name + ".task")
	return string(data), err == nil
}

// Task is a parsed task file.
type Task struct {
	Text

	source string
	// offered lists the faults that have a button.
	offered                   []interleave.MoveKind
	model                     *interleave.Task
	drawnKeys                 []drawnKey
	caption, happy, narration interleave.Phrase
}

// drawnKey is a "draw" line.
type drawnKey struct {
	key     string
	picture Picture
	fields  []kv.Target
}

// Parse reads a task, and checks that it can be played. An error about one line is a *syntax.Error.
func Parse(source string) (t *Task, err error) {
	t = &Task{source: source}
	readers := t.lineReaders()
	if t.model, err = interleave.Parse(source, slices.Sorted(maps.Keys(readers))...); err != nil {
		return nil, err
	}
	t.offered = t.model.Faults()
	for _, line := range t.model.Extra {
		if err := readers[line.Keyword](line.Text); err != nil {
			return nil, line.Error(err)
		}
	}

	t.Rules = t.model.Rules
	t.Blanks = t.model.Blanks
	t.Given = t.model.Given.Lines
	for _, c := range t.model.Choices {
		choice := Choice{Prompt: c.Prompt, FillsBlank: c.FillsBlank()}
		for _, o := range c.Options {
			choice.Options = append(choice.Options, Option{o.Label, o.Lines})
		}
		t.Choices = append(t.Choices, choice)
	}

	switch {
	case t.Title == "":
		return nil, errors.New(`the task has no title: add a line such as "title Count to ten"`)
	case len(t.Blanks)+len(t.Choices) == 0:
		return nil, errors.New(`the task leaves nothing to write: add a line such as "blank increment"`)
	}
	_, _, err = t.newCheck(nil)
	return t, err
}

// lineReaders returns the functions that read the lines of the package comment, by keyword.
func (t *Task) lineReaders() map[string]func(text string) error {
	readers := map[string]func(string) error{
		"draw": t.readDraw, "offer": t.readOffer, "```sh": t.readCommands,
		"minutes": func(text string) (err error) {
			t.Minutes, err = syntax.ParseInt(text, 1, 180)
			return err
		},
		"keep": func(text string) error {
			note, err := parseNote(text)
			t.Keep = &note
			return err
		},
		"lecturer": func(text string) error {
			note, err := parseNote(text)
			t.Lecturer = append(t.Lecturer, note)
			return err
		},
	}

	for keyword, field := range map[string]*string{
		"title": &t.Title, "dare": &t.Dare, "how": &t.How, "question": &t.Question, "invents": &t.Invents,
		"practice": &t.Practice, "objective": &t.Objective, "reference": &t.Reference, "```go": &t.Go,
	} {
		readers[keyword] = func(text string) error {
			*field = text
			return nil
		}
	}
	for keyword, list := range map[string]*[]string{
		"about": &t.About, "hint": &t.Hints, "note": &t.Notes, "passed": &t.Passed,
	} {
		readers[keyword] = func(text string) error {
			*list = append(*list, text)
			return nil
		}
	}
	for keyword, phrase := range map[string]*interleave.Phrase{
		"caption": &t.caption, "happy": &t.happy, "narrate": &t.narration,
	} {
		readers[keyword] = func(text string) error { return phrase.Add(t.model, text) }
	}
	return readers
}

func parseNote(line string) (Note, error) {
	label, text, found := strings.Cut(line, ": ")
	if !found {
		return Note{}, errors.New(`expected a label and a colon before the text, as in "Ask first: Who wins?"`)
	}
	return Note{label, text}, nil
}

// drawableFields are the numbers that the figure can show beside a key.
var drawableFields = []kv.Target{kv.TargetCreate, kv.TargetMod, kv.TargetVersion}

// readDraw reads `KEY PICTURE FIELD…`.
func (t *Task) readDraw(text string) error {
	words := strings.Fields(text)
	if len(words) < 2 || !slices.Contains(pictures, Picture(words[1])) {
		return fmt.Errorf("expected a key and one of the pictures %v", pictures)
	}

	d := drawnKey{key: words[0], picture: Picture(words[1])}
	for _, word := range words[2:] {
		i := slices.Index(syntax.Names(drawableFields), word)
		if i < 0 {
			return syntax.UnknownWord("field", word, syntax.Names(drawableFields))
		}
		d.fields = append(d.fields, drawableFields[i])
	}
	t.drawnKeys = append(t.drawnKeys, d)
	return nil
}

// readOffer reads a list of faults, such as `pause delay`.
func (t *Task) readOffer(text string) error {
	var names []string
	for _, kind := range t.model.Faults() {
		names = append(names, moveVerbs[kind].id)
	}

	t.offered = nil
	for name := range strings.FieldsSeq(text) {
		i := slices.Index(names, name)
		if i < 0 {
			return fmt.Errorf("the task has no fault %s: it has %v", syntax.Quote(name), names)
		}
		t.offered = append(t.offered, t.model.Faults()[i])
	}
	return nil
}

// readCommands splits a script into commands. One continues after a pipe, and to the end of its here-document.
func (t *Task) readCommands(script string) error {
	command := ""
	for line := range strings.Lines(script) {
		if output, ok := strings.CutPrefix(line, "# prints "); ok && len(t.Commands) > 0 {
			t.Commands[len(t.Commands)-1].Prints = strings.TrimSpace(output)
			continue
		}

		command += line
		inDocument := strings.Contains(command, "<<EOF") && line != "EOF\n"
		if !inDocument && !strings.HasSuffix(line, "|\n") {
			t.Commands = append(t.Commands, Command{Text: strings.TrimSuffix(command, "\n")})
			command = ""
		}
	}

	if command != "" {
		return errors.New("the last command is incomplete: end its pipe, or add a line EOF")
	}
	return nil
}
