package raftpage

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

func build(l *lessons.Lesson) (*Page, error) {
	text, err := markdown.ParseLesson(l.Markdown)
	if err != nil {
		return nil, err
	}
	return Build(l, text)
}

func buildAll(t *testing.T) (names []string, pages []*Page) {
	all, err := lessons.All()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range all {
		p, err := build(l)
		if err != nil {
			t.Errorf("%s: %v", l.Name, err)
		}
		if p != nil {
			names = append(names, l.Name)
			pages = append(pages, p)
		}
	}
	if len(pages) == 0 {
		t.Fatal("no lesson has a page")
	}
	return names, pages
}

func parse(t *testing.T, text string) *scenario.Scenario {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A transcript has each sentence of a recording above what really happens, down to the clients' responses. If one
// changes, check that the sentence is still true. Package level has the transcripts of the levels.
func TestTranscripts(t *testing.T) {
	names, pages := buildAll(t)
	for i, p := range pages {
		var b strings.Builder
		for _, run := range p.Runs {
			if run.Level != nil {
				continue
			}
			fmt.Fprintln(&b, "#", run.Title)
			for step, known := range run.Views[1:] {
				fmt.Fprintln(&b, known.View.Story[step].Notes[0].Text)
				writeTurn(&b, known.View.Turn)
			}
			for _, c := range run.Cards {
				fmt.Fprintf(&b, "%s: %s\n", c.Name, c.Ending)
			}
			fmt.Fprintln(&b, "holds:", run.Holds)
		}
		if b.Len() > 0 {
			golden.Check(t, "testdata/"+names[i]+".txt", b.String())
		}
	}
}

// Neither the place of a fix in its list nor its length gives the remedy away.
func TestRemediesHide(t *testing.T) {
	_, pages := buildAll(t)
	counts := map[string]int{}
	for _, p := range pages {
		fixes := slices.DeleteFunc(slices.Clone(p.Runs[1:]), func(r Run) bool { return r.Improves })
		longest := slices.MaxFunc(fixes, func(a, b Run) int { return len(a.Title) - len(b.Title) })
		for place, run := range map[string]Run{"first": fixes[0], "last": fixes[len(fixes)-1], "longest": longest} {
			if run.Holds {
				counts[place]++
			}
		}
	}
	for place, count := range counts {
		if 2*count > len(pages) {
			t.Errorf("the remedy is the %s fix in %d of %d lessons", place, count, len(pages))
		}
	}
}

func writeTurn(b *strings.Builder, turn raftplay.Turn) {
	for _, beat := range turn.Beats {
		var messages []string
		for _, m := range beat.Messages {
			messages = append(messages, strings.TrimSpace(fmt.Sprintf("%s>%s %s %s", m.From, m.To, m.Label, m.Fate)))
		}
		if len(messages) > 0 {
			fmt.Fprintf(b, "\t%s\n", strings.Join(messages, "; "))
		}
	}
}

// The template in the lessons' README is a lesson, and stops being one if its runs don't end as the form demands.
func TestTemplate(t *testing.T) {
	guide, err := os.ReadFile("../../lessons/README.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct{ old, new, want string }{
		{"", "", "<nil>"},
		{"show crash S2; write Ann pizza S1", "show write Ann pizza S1", "must win with its last move"},
		{"show crash S2; write Ann pizza S1", "show cut S2", `has no move "cut S2"`},
		{"with no rule", "with no rule\nshow crash S2", "one fix has none"},
		{"with no rule", "with no rul", `no statement begins with "rul"`},
		{"level crash", "level crush", `has no feature "crush"`},
		{"wish Ann", "wish Eve", "has no manual client Eve"},
		{"Figure: values", "Figure: value", `a figure can't draw "value"`},
	} {
		block := func(kind string) string {
			_, after, _ := strings.Cut(strings.Replace(string(guide), test.old, test.new, 1), "```"+kind+"\n")
			text, _, _ := strings.Cut(after, "```")
			return text
		}
		_, err := build(&lessons.Lesson{Scenario: parse(t, block("scenario")), Markdown: []byte(block("markdown"))})
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("with %q instead of %q: got %v, want %s", test.new, test.old, err, test.want)
		}
	}
}
