package markdown

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

const validLesson = "# Who leads?\n\nNobody leads\nyet.\n\n## Wait\n\nJust wait.\n\n## Summary\n\n**One** leads.\n\n" +
	"## Reference\n\n[Raft](https://raft.github.io), `etcd`\n\n" +
	"## For the lecturer\n\n- After it: Wait.\n- Minutes: 2\n- Builds on: 03, 01\n- Figure: ring\n" +
	"- Ask first: Who?\n" +
	"- Likely answers: Me.\n- Say: One thing: count.\n"

func TestParseLesson(t *testing.T) {
	const want = "Who leads?|[{p [Nobody leads yet.]}]|Wait [{p [Just wait.]}]|Summary [{p [One leads.]}]|" +
		"[ring]|Wait.|2|[01 03]|[{Minutes 2} {Builds on 03, 01} {Ask first Who?} {Likely answers Me.} {Say One thing: count.}]"
	for _, newline := range []string{"\n", "\r\n"} {
		l, err := ParseLesson([]byte(strings.ReplaceAll(validLesson, "\n", newline)))
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%v|%v|%v %v|%v %v|%v|%v|%v|%v|%v", l.Title, l.Intro, l.Goals[0].Title, l.Goals[0].Blocks,
			l.Summary.Title, l.Summary.Blocks, l.Figure, l.Objective, l.Minutes, l.BuildsOn, l.Notes)
		if got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestBugs(t *testing.T) {
	for note, want := range map[string]string{"": "[]", "- Bugs: nothing\n": "[]", "- Bugs: a-b,\n  c\n": `["a-b" "c"]`} {
		l, err := ParseLesson([]byte(strings.Replace(validLesson, "- Ask first", note+"- Ask first", 1)))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%q", l.Bugs); got != want || len(l.Notes) != 5 {
			t.Errorf("%q: got %s, want %s, and the notes %v", note, got, want, l.Notes)
		}
	}
}

func TestComment(t *testing.T) {
	const comment = "Just wait.\n\n<!--\nshow step A; step B\nwith no rule\ndraw logs, terms\ncard Ann: eats alone\n-->"
	l, err := ParseLesson([]byte(strings.Replace(validLesson, "Just wait.", comment, 1)))
	if err != nil {
		t.Fatal(err)
	}
	const want = `["step A" "step B"] ["no rule"] ["logs" "terms"] map["Ann":"eats alone"]`
	s := l.Goals[0]
	if got := fmt.Sprintf("%q %q %q %q", s.Moves, s.Changes, s.Topics, s.Cards); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestFormatting(t *testing.T) {
	sections, err := parseSections([]byte("# T\n\n2 \\* 3 &amp; **bold**\n- `a\\*`\n- [**Raft**](https://raft.github.io)\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := []Block{
		{Paragraph, []Text{{{Text: "2 * 3 & "}, {"bold", Style{Bold: true}}}}},
		{BulletList, []Text{{{`a\*`, Style{Code: true}}}, {{"Raft", Style{Bold: true, URL: "https://raft.github.io"}}}}},
	}
	if got := sections[0].Blocks; !reflect.DeepEqual(got, want) {
		t.Errorf("got  %#v\nwant %#v", got, want)
	}
}

func TestLessonErrors(t *testing.T) {
	tests := []struct{ name, old, text, want string }{
		{"title", "# Who leads?", "Who leads?", `1: expected the title in the first line, and only there, such as "# Two leaders at once?"`},
		{"two titles", "## Wait", "# Wait", `6: expected the title in the first line, and only there, such as "# Two leaders at once?"`},
		{"no section", "## Wait\n\nJust wait.\n\n", "", `1: found 3 sections that begin with ##: expected one for each goal, then the summary, the reference, and the notes for the lecturer`},
		{"no text", "Just wait.", "", `6: there is no text below this title`},
		{"table", "Just wait.", "| a |", "8: " + unsupported},
		{"label", "- Minutes", "- Time", `18: the notes for the lecturer lack "Minutes": expected a list with After it, Minutes, Builds on, Figure, Ask first, Likely answers, Say, in this order`},
		{"minutes", "Minutes: 2", "Minutes: two", `18: minutes: expected a number, found "two"`},
		{"no command", "`etcd`", "etcd", "14: the reference must have a link to its source, and a `command`"},
		{"comment", "Just wait.", "Wait.\n\n<!--\nplay wait\n-->", `6: expected show, with, draw, card, level, wish, hint, first-prompt, wait-prompt, point, or improves in the comment, found "play wait"`},
		{"image", "Just wait.", "![a](a.png)", "8: " + unsupported},
		{"HTML", "Just wait.", "<script>a</script>", "8: " + unsupported},
		{"nested list", "Just wait.", "- a\n  - b", "8: each list item must be a single paragraph"},
	}

	for _, test := range tests {
		_, err := ParseLesson([]byte(strings.Replace(validLesson, test.old, test.text, 1)))
		if err == nil || err.Error() != test.want {
			t.Errorf("%s: %v\nwant %s", test.name, err, test.want)
		}
	}
}

func TestNarrativeErrors(t *testing.T) {
	const replay = "\nRule.\n\nLost.\n\n1. **A.** a.\n2. **B.** b.\n3. **C.** c.\n\n<!-- Script:\n1ms\n2ms\n3ms\n-->\n"
	const valid = "# T\n\nIntro.\n\n<!-- Figure:\nvotes\n-->\n\n## Wrong\n" + replay + "\n## Right\n" + replay
	if _, err := ParseNarrative([]byte(valid)); err != nil {
		t.Fatal(err)
	}
	parts := []string{valid, "# T", "Intro.", "votes\n", "## Right", "Lost.", "2ms\n", "**B.** ", " b.", "3. **C.** c.\n"}
	for _, part := range parts {
		if _, err := ParseNarrative([]byte(strings.Replace(valid, part, "", 1))); err == nil {
			t.Errorf("a narrative without %q was accepted", part)
		}
	}
}
