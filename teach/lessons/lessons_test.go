package lessons

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

// parsedLesson is a lesson with its Markdown parsed.
type parsedLesson struct {
	*Lesson
	Page *markdown.Lesson
}

func parseText(l *Lesson) (*parsedLesson, error) {
	page, err := markdown.ParseLesson(l.Markdown)
	return &parsedLesson{l, page}, err
}

func mustParseAll(t *testing.T, language string) (parsed []*parsedLesson) {
	t.Helper()
	list, err := All(language)
	if err != nil {
		t.Fatal(err)
	}

	for _, l := range list {
		p, err := parseText(l)
		if err != nil {
			t.Fatalf("%s/%s.md:%v", language, l.Name, err)
		}
		parsed = append(parsed, p)
	}
	return parsed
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

// boldTerms returns the terms that a lesson introduces, in lower case.
func boldTerms(l *parsedLesson) (terms []string) {
	text := regexp.MustCompile(`(?s)<!--.*?-->`).ReplaceAll(bytes.ToLower(l.Markdown), nil)
	for _, match := range regexp.MustCompile(`\*\*(.+?)\*\*`).FindAllSubmatch(text, -1) {
		terms = append(terms, string(match[1]))
	}
	return terms
}

// The course teaches the terms that a student will meet elsewhere, and introduces each in bold: at most five per lesson.
func TestStandardTerms(t *testing.T) {
	var all []string
	for _, l := range mustParseAll(t, English) {
		terms := boldTerms(l)
		if len(terms) > 5 {
			t.Errorf("%s introduces %d terms: %q", l.Name, len(terms), terms)
		}
		all = append(all, terms...)
	}

	const standard = "consensus, raft, leader, followers, candidate, heartbeat, term, quorum, committed, state machine, " +
		"no-op, snapshot, learner, linearizable, serializable, revision, lease, transaction"
	const figure2 = "votedfor, log, commitindex, lastapplied, nextindex, matchindex, appendentries, " +
		"leadercommit, prevlogindex, prevlogterm, requestvote"
	for term := range strings.SplitSeq(standard+", "+figure2, ", ") {
		if !slices.Contains(all, term) {
			t.Errorf("no lesson introduces %q", term)
		}
	}
}

// No Raft lesson uses a term that only a later one introduces.
func TestNamesComeLast(t *testing.T) {
	earlier := ""
	for _, l := range mustParseAll(t, English) {
		if l.Scenario == nil {
			continue
		}
		for _, term := range boldTerms(l) {
			if term != "raft" && regexp.MustCompile(`\b`+strings.TrimSuffix(term, "s")+`s?\b`).MatchString(earlier) {
				t.Errorf("%s introduces %q, which an earlier lesson has used", l.Name, term)
			}
		}

		earlier += strings.ToLower(fmt.Sprintln(l.Page.Intro, l.Scenario.Marks(), l.Page.Summary.Blocks))
		for _, run := range l.Page.Goals {
			earlier += strings.ToLower(fmt.Sprintln(run.Title, run.Blocks, run.Cards))
		}
	}
}

// A lesson builds only on earlier ones.
func TestBuildsOnEarlierLessons(t *testing.T) {
	for _, language := range languages(t) {
		var earlier []string
		for _, l := range mustParseAll(t, language) {
			for _, number := range l.Page.BuildsOn {
				if !slices.Contains(earlier, number) {
					t.Errorf("%s/%s builds on %q, which is not an earlier lesson: there are %v", language, l.Name, number, earlier)
				}
			}
			number, _, _ := strings.Cut(l.Name, "-")
			earlier = append(earlier, number)
		}
	}
}

// withoutTexts returns a scenario without its texts.
func withoutTexts(sc *scenario.Scenario) string {
	if sc == nil {
		return ""
	}
	config := sc.Config()
	lines := []string{scenario.Describe(&config, sc.Length(), sc.Bug())}
	for _, m := range sc.Marks() {
		lines = append(lines, fmt.Sprint("mark at ", m.At))
	}
	for _, c := range sc.Captions() {
		lines = append(lines, fmt.Sprint("say at ", c.At))
	}
	for _, g := range sc.Goals() {
		g.Text = ""
		lines = append(lines, g.String(), fmt.Sprint(len(g.Hints), " hints"))
	}
	return strings.Join(lines, "\n")
}

// translationMismatch returns how a translation differs from the original in more than language, or "".
func translationMismatch(l, original *parsedLesson) string {
	a, b := withoutTexts(l.Scenario), withoutTexts(original.Scenario)
	switch {
	case l.Name != original.Name:
		return "its name is not " + original.Name
	case a != b:
		return fmt.Sprintf("the scenarios differ in more than their texts:\n%s\n\nand\n\n%s", a, b)
	case l.Page.Minutes != original.Page.Minutes || !slices.Equal(l.Page.BuildsOn, original.Page.BuildsOn):
		return "the minutes or the earlier lessons differ"
	}
	return ""
}

// A translation differs from the English lesson only in its texts.
func TestTranslations(t *testing.T) {
	english := mustParseAll(t, English)
	for _, language := range languages(t) {
		translated := mustParseAll(t, language)
		if len(translated) != len(english) {
			t.Errorf("%s has %d lessons, and %s has %d", language, len(translated), English, len(english))
			continue
		}
		for i, l := range translated {
			if reason := translationMismatch(l, english[i]); reason != "" {
				t.Errorf("%s/%s: %s", language, l.Name, reason)
			}
		}
	}

	original, err := readOne(validScenario+"at 2s mark Crash\n", validPage)
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		mark, minutes string
		right         bool
	}{{"at 2s mark Absturz", "2", true}, {"at 3s mark Absturz", "2", false}, {"at 2s mark Absturz", "3", false}} {
		l, err := readOne(strings.Replace(validScenario, "Elect a leader", "Wählt jemanden", 1)+test.mark+"\n", strings.Replace(validPage, "Minutes: 2", "Minutes: "+test.minutes, 1))
		if err != nil {
			t.Fatal(err)
		}
		if reason := translationMismatch(l, original); (reason == "") != test.right {
			t.Errorf("%+v: %q", test, reason)
		}
	}
}

func TestFind(t *testing.T) {
	for _, name := range []string{"07-leftover", "07", "7"} {
		if l, err := Find(name); err != nil || l.Name != "07-leftover" || !bytes.HasPrefix(l.Markdown, []byte("# The leftover\n")) {
			t.Errorf("Find(%q): %v, %v", name, l, err)
		}
	}
	if _, err := Find("5-leaders"); err == nil || !strings.HasPrefix(err.Error(), `there is no lesson "5-leaders": expected one of `) {
		t.Errorf("Find: %v", err)
	}
}

const (
	validScenario = "castaway 1\nrun 3s\ngoal 'Elect a leader' becomes-leader\nat 1s mark Wait\n"
	validPage     = "# Who leads?\n\nNobody leads\nyet.\n\n## Wait\n\nJust wait.\n\n## Summary\n\nOne leads.\n\n" +
		"## Reference\n\n[Raft](https://raft.github.io), `etcd`\n\n## For the lecturer\n\n- After it: Wait.\n- Minutes: 2\n" +
		"- Builds on: nothing\n- Figure: ring\n- Ends with: quiz votes\n- Ask first: Who?\n- Likely answers: Me.\n- Say: S1.\n"
)

func readOne(sc, page string) (*parsedLesson, error) {
	dir := fstest.MapFS{"en/01-x.scenario": {Data: []byte(sc)}, "en/01-x.md": {Data: []byte(page)}}
	l, err := readLesson(dir, English, "01-x")
	if err != nil {
		return nil, err
	}
	return parseText(l)
}

func TestScenarioErrorNamesFile(t *testing.T) {
	const want = `en/01-x.scenario: line 3, column 26: goal: is: unknown condition "leadr": did you mean "leader"?`
	_, err := readOne(strings.Replace(validScenario, "becomes-leader", "is leadr any", 1), validPage)
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
