package raftpage

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/golden"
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
		if l.Scenario == nil {
			continue
		}
		p, err := build(l)
		if err != nil {
			t.Errorf("%s: %v", l.Name, err)
		}
		if p != nil {
			names, pages = append(names, l.Name), append(pages, p)
		}
	}
	return names, pages
}

func parse(t rapid.TB, text string) *scenario.Scenario {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A transcript has each sentence of a lesson above what really happens, down to the clients' responses. If one changes,
// check that the sentence is still true.
func TestTranscripts(t *testing.T) {
	names, pages := buildAll(t)
	for i, p := range pages {
		var b strings.Builder
		for _, run := range p.Runs {
			fmt.Fprintln(&b, "#", run.Title)
			for _, step := range run.Steps[1:] {
				fmt.Fprintln(&b, step.Text)
				writeTurn(&b, step.Turn)
			}
			for _, c := range run.Cards {
				fmt.Fprintf(&b, "%s: %s (served: %v)\n", c.Name, c.Ending, c.IsServed)
			}
		}
		golden.Check(t, "testdata/"+names[i]+".txt", b.String())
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
	fmt.Fprintf(b, "\t%s\n", strings.Join(append([]string{"="}, turn.Narration...), " "))
}

// After the remedy, no order of free moves harms a client, and there is always a way back to a cluster that serves
// one. The checker of `castaway run` must agree.
func TestFreeMoves(t *testing.T) {
	_, pages := buildAll(t)
	rapid.Check(t, func(t *rapid.T) {
		p := pages[rapid.IntRange(0, len(pages)-1).Draw(t, "lesson")]
		remedy := p.Runs[slices.IndexFunc(p.Runs, func(r Run) bool { return r.IsRemedy })]
		l := &learner{t: t, run: parse(t, remedy.Scenario)}
		l.play()
		for range rapid.IntRange(1, 10).Draw(t, "moves") {
			l.play(rapid.SampledFrom(l.Offers).Draw(t, "move").Move)
		}

		if !l.recovers() {
			t.Fatalf("no member serves Ann any more:\n%v", l.run)
		}
		if result, err := scenario.Run(l.run, scenario.Options{}); err != nil || !result.OK() {
			t.Fatalf("%v (error %v) in\n%v", result, err, l.run)
		}
	})
}

// learner makes only the moves that the page offers.
type learner struct {
	*raftplay.Position
	t   *rapid.T
	run *scenario.Scenario
}

func (l *learner) play(moves ...string) {
	var err error
	if l.Position, l.run, err = raftplay.Play(l.run, raftplay.AllTopics, moves); err != nil {
		l.t.Fatal(err)
	}
	if l.Harm != "" {
		l.t.Fatalf("%s\n%v", l.Harm, l.run)
	}
}

// click makes a member's move, if it is on offer.
func (l *learner) click(member int, text string) bool {
	for _, o := range l.Offers {
		if o.Member == member && strings.HasPrefix(o.Text, text) {
			l.play(o.Move)
			return true
		}
	}
	return false
}

func (l *learner) recovers() bool {
	members := l.Turn.Still().Cluster.Members
	for _, m := range members {
		l.click(m.ID, "Restart")
		l.click(m.ID, "Reconnect")
	}
	for _, m := range slices.Repeat(members, 2) {
		l.click(m.ID, "Ask for votes")
		if l.click(m.ID, "Ann writes") && l.Turn.Still().Cluster.Clients[0].IsServed() {
			return true
		}
	}
	return false
}

// The template of the guide is a lesson, and stops being one if its runs don't end as the form demands.
func TestTemplate(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/teach/lessons.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct{ old, new, want string }{
		{"", "", "<nil>"},
		{"with members 3", "with members 2", "exactly one fix must serve all clients"},
		{"\nmembers 2", "\nmembers 3", "exactly one fix must serve all clients"},
		{"with no members", "with no member", `no statement of the scenario begins with "member"`},
		{"with no members", "with no members\nwith no at 1s", "the moves differ"},
		{"1. S2 is down.\n", "", "expected a list of 2 steps"},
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
