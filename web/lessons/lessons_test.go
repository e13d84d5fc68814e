package lessons

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func all(t *testing.T, language string) []*Lesson {
	t.Helper()
	list, err := All(language)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func languages(t *testing.T) (names []string) {
	t.Helper()
	list, err := files.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range list {
		names = append(names, dir.Name())
	}
	return names
}

// texts returns everything that a lesson says, with the place of each text.
func texts(l *Lesson) map[string]string {
	list := map[string]string{"title": l.Page.Title, "what happened": strings.Join(l.Page.Happened.Text, "\n"), "intro": strings.Join(l.Page.Intro, "\n")}
	for i, s := range l.Page.Tasks {
		list[fmt.Sprint("section ", i+1)] = s.Title + ".\n" + strings.Join(s.Text, "\n")
	}
	n := &l.Page.Notes
	list["notes"] = strings.Join([]string{n.After, n.Ask, n.Likely, n.Say}, "\n")
	for _, q := range l.Scenario.Questions() {
		list["question"] += q.Text + "\n"
		for _, a := range q.Answers {
			list["question"] += a.Text + "\n"
		}
	}
	for _, c := range l.Scenario.Captions() {
		list["captions"] += c.Text + "\n"
	}
	for i, g := range l.Scenario.Goals() {
		list[fmt.Sprint("goal ", i+1)] = g.Text + "\n" + strings.Join(g.Hints, "\n")
	}
	return list
}

const maxWords = 20

var (
	sentenceEnd = regexp.MustCompile(`[.!?:][*"')]*\s+|\n`)
	anyLetter   = regexp.MustCompile(`[\pL\pN]`)
)

// long returns the sentences of a text that have too many words.
func long(text string) (list []string) {
	for _, sentence := range sentenceEnd.Split(text, -1) {
		words := slices.DeleteFunc(strings.Fields(sentence), func(w string) bool { return !anyLetter.MatchString(w) })
		if len(words) > maxWords {
			list = append(list, sentence)
		}
	}
	return list
}

// Every sentence can be read aloud in one breath.
func TestSentencesAreShort(t *testing.T) {
	for _, language := range languages(t) {
		for _, l := range all(t, language) {
			for place, text := range texts(l) {
				for _, sentence := range long(text) {
					t.Errorf("%s/%s, %s: more than %d words: %q", language, l.Name, place, maxWords, sentence)
				}
			}
		}
	}
	if got := long(strings.Repeat("word ", 20) + "- end. " + strings.Repeat("word ", 20) + "and one more. Short."); len(got) != 2 {
		t.Errorf("found %q", got)
	}
}

// A lesson builds only on earlier ones.
func TestBuildsOnEarlierLessons(t *testing.T) {
	for _, language := range languages(t) {
		var earlier []string
		for _, l := range all(t, language) {
			for _, number := range l.Page.Notes.BuildsOn {
				if !slices.Contains(earlier, number) {
					t.Errorf("%s/%s builds on %q, which is no earlier lesson: there are %v", language, l.Name, number, earlier)
				}
			}
			number, _, _ := strings.Cut(l.Name, "-")
			earlier = append(earlier, number)
		}
	}
}

// structure returns a scenario without its texts.
func structure(sc *scenario.Scenario) string {
	cluster, schedule := linesOf(sc)
	lines := slices.Concat(cluster, schedule, goalsOf(sc), []string{fmt.Sprint(sc.Length())})
	for _, q := range sc.Questions() {
		line := fmt.Sprint("ask at ", q.At)
		for _, a := range q.Answers {
			line += fmt.Sprint(" ", a.Right)
		}
		lines = append(lines, line)
	}
	for _, c := range sc.Captions() {
		lines = append(lines, fmt.Sprint("say at ", c.At))
	}
	for _, g := range sc.Goals() {
		lines = append(lines, fmt.Sprint(len(g.Hints), " hints"))
		for _, o := range g.Offers {
			lines = append(lines, "offer "+o.ActionText)
		}
	}
	return strings.Join(lines, "\n")
}

// mistranslated returns why a lesson is no translation of another one, or "".
func mistranslated(l, original *Lesson) string {
	a, b := structure(l.Scenario), structure(original.Scenario)
	switch {
	case l.Name != original.Name:
		return "it has another name than " + original.Name
	case a != b:
		return fmt.Sprintf("the scenarios differ in more than their texts:\n%s\n\nand\n\n%s", a, b)
	case l.Page.Notes.Minutes != original.Page.Notes.Minutes || !slices.Equal(l.Page.Notes.BuildsOn, original.Page.Notes.BuildsOn):
		return "the minutes or the earlier lessons differ"
	}
	return ""
}

// A translation is the same lesson in other words.
func TestTranslations(t *testing.T) {
	english := all(t, English)
	for _, language := range languages(t) {
		translated := all(t, language)
		if len(translated) != len(english) {
			t.Errorf("%s has %d lessons, and %s has %d", language, len(translated), English, len(english))
			continue
		}
		for i, l := range translated {
			if reason := mistranslated(l, english[i]); reason != "" {
				t.Errorf("%s/%s: %s", language, l.Name, reason)
			}
		}
	}
	original, err := readOne(rightScenario+"offer Crash crash S1\n", rightPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		offer, minutes string
		right          bool
	}{{"offer Absturz crash S1", "2", true}, {"offer Absturz crash S2", "2", false}, {"offer Absturz crash S1", "3", false}} {
		l, err := readOne(strings.Replace(rightScenario, "Elect a leader", "Wählt jemanden", 1)+test.offer+"\n", strings.Replace(rightPage, "Minutes: 2", "Minutes: "+test.minutes, 1))
		if err != nil {
			t.Fatal(err)
		}
		if reason := mistranslated(l, original); (reason == "") != test.right {
			t.Errorf("%+v: %q", test, reason)
		}
	}
}

func TestFind(t *testing.T) {
	for _, name := range []string{"04-two-leaders", "04", "4"} {
		if l, err := Find(name); err != nil || l.Name != "04-two-leaders" || l.Page.Title != "Two leaders at once?" {
			t.Errorf("Find(%q): %v, %v", name, l, err)
		}
	}
	if _, err := Find("5-leaders"); err == nil || !strings.HasPrefix(err.Error(), `there is no lesson "5-leaders": expected one of `) {
		t.Errorf("Find: %v", err)
	}
}

const (
	rightScenario = "castaway 1\nrun 3s\ngoal 'Elect a leader' becomes-leader\n"
	rightPage     = "# Who leads?\n\nNobody leads\nyet.\n\n## Wait\n\nJust wait.\n\n## What just happened\n\n**S1** leads.\n\n## For the lecturer\n\n" +
		"- After it: Wait.\n- Minutes: 2\n- Builds on: nothing\n- Ask first: Who?\n- Likely answers: Me.\n- Say: S1.\n"
)

func readOne(sc, page string) (*Lesson, error) {
	return read(fstest.MapFS{"en/01-x.scenario": {Data: []byte(sc)}, "en/01-x.md": {Data: []byte(page)}}, English, "01-x")
}

func TestRead(t *testing.T) {
	l, err := readOne(rightScenario, rightPage)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%+v", *l.Page); got != "{Title:Who leads? Intro:[Nobody leads yet.] Tasks:[{Title:Wait Text:[Just wait.]}] "+
		"Happened:{Title:What just happened Text:[**S1** leads.]} Notes:{After:Wait. Minutes:2 BuildsOn:[] Ask:Who? Likely:Me. Say:S1.}}" {
		t.Errorf("the page is %s", got)
	}
}

func TestReadErrors(t *testing.T) {
	tests := []struct{ name, old, text, want string }{
		{"scenario", "becomes-leader", "is leadr any", `en/01-x.scenario: line 3, column 26: goal: is: unknown condition "leadr": did you mean "leader"?`},
		{"title", "# Who leads?", "Who leads?", `en/01-x.md:1: expected the title in the first line, and only there, such as "# Two leaders at once?"`},
		{"two titles", "## Wait", "# Wait", `en/01-x.md:6: expected the title in the first line, and only there, such as "# Two leaders at once?"`},
		{"no section", "## Wait\n\nJust wait.\n\n", "", `en/01-x.md:1: found 2 sections that begin with ##: expected 3, one for each of the 1 goals, and then what happened, and the notes for the lecturer`},
		{"no text", "Just wait.", "", `en/01-x.md:6: there is no text below this title`},
		{"table", "Just wait.", "| a |", "en/01-x.md:8: a lesson has only paragraphs, lists, links, bold words and `code`"},
		{"label", "- Minutes", "- Time", `en/01-x.md:14: the notes for the lecturer lack "Minutes": expected a list with After it, Minutes, Builds on, Ask first, Likely answers, Say, in this order`},
		{"minutes", "Minutes: 2", "Minutes: two", `en/01-x.md:14: minutes: expected a number, found "two"`},
	}
	for _, test := range tests {
		sc, page := strings.Replace(rightScenario, test.old, test.text, 1), strings.Replace(rightPage, test.old, test.text, 1)
		if _, err := readOne(sc, page); err == nil || err.Error() != test.want {
			t.Errorf("%s: %v\nwant %s", test.name, err, test.want)
		}
	}
}

func TestDiffers(t *testing.T) {
	const lesson = "castaway 1\nmembers 5\nseed 2\nrules paper\nclient A manual\nat 1s client A put x 0\nrun 10s\ngoal 'Elect one' becomes-leader\n"
	tests := []struct{ old, text, want string }{
		{"run 10s", "at 2s isolate S1\nrun 30s", ""},
		{"'Elect one'", "'Wählt eins'", ""},
		{"members 5", "members 3", `the lesson has "members 5", but this run does not`},
		{"seed 2", "seed 3", `the lesson has "seed 2", but this run has "seed 3"`},
		{"rules paper", "rules paper pre-vote", `the lesson has "rules paper", but this run has "rules paper pre-vote"`},
		{"client A manual", "client A manual\nbug commit-old-term", `this run has "bug commit-old-term", but the lesson does not`},
		{"client A manual", "client A manual timeout 2s", `the lesson has "client A manual", but this run does not`},
		{"becomes-leader", "is leader any", "its goals are not those of the lesson"},
		{"put x 0", "put x 1", `the lesson has "at 1s client A@leader put x 0", but this run does not`},
	}
	for _, test := range tests {
		parse := func(text string) *scenario.Scenario {
			sc, err := scenario.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			return sc
		}
		if got := Differs(parse(lesson), parse(strings.Replace(lesson, test.old, test.text, 1))); got != test.want {
			t.Errorf("%s: %s\nwant %s", test.text, got, test.want)
		}
	}
}
