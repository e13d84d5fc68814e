package lessons

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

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

func mustParseAll(t *testing.T) (parsed []*parsedLesson) {
	t.Helper()
	list, err := All()
	if err != nil {
		t.Fatal(err)
	}

	for _, l := range list {
		p, err := parseText(l)
		if err != nil {
			t.Fatalf("%s.md:%v", l.Name, err)
		}
		parsed = append(parsed, p)
	}
	return parsed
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
	for _, l := range mustParseAll(t) {
		terms := boldTerms(l)
		if len(terms) > 5 {
			t.Errorf("%s introduces %d terms: %q", l.Name, len(terms), terms)
		}
		all = append(all, terms...)
	}

	const standard = "consensus, raft, leader, followers, candidate, heartbeat, term, quorum, committed, state machine, " +
		"no-op, snapshot, learner, linearizable, serializable"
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
	for _, l := range mustParseAll(t) {
		for _, term := range boldTerms(l) {
			if term != "raft" && regexp.MustCompile(`\b`+strings.TrimSuffix(term, "s")+`s?\b`).MatchString(earlier) {
				t.Errorf("%s introduces %q, which an earlier lesson has used", l.Name, term)
			}
		}

		earlier += strings.ToLower(fmt.Sprintln(l.Page.Intro, l.Scenario.Marks(), l.Page.Summary.Blocks))
		for _, run := range l.Page.Goals {
			earlier += strings.ToLower(fmt.Sprintln(run.Title, run.Blocks, run.Cards, run.Hint))
		}
	}
}

// A lesson builds only on earlier ones.
func TestBuildsOnEarlierLessons(t *testing.T) {
	var earlier []string
	for _, l := range mustParseAll(t) {
		for _, number := range l.Page.BuildsOn {
			if !slices.Contains(earlier, number) {
				t.Errorf("%s builds on %q, which is not an earlier lesson: there are %v", l.Name, number, earlier)
			}
		}
		number, _, _ := strings.Cut(l.Name, "-")
		earlier = append(earlier, number)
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
		"- Builds on: nothing\n- Figure: ring\n- Ask first: Who?\n- Likely answers: Me.\n- Say: S1.\n"
)

func readOne(sc, page string) (*parsedLesson, error) {
	dir := fstest.MapFS{"en/01-x.scenario": {Data: []byte(sc)}, "en/01-x.md": {Data: []byte(page)}}
	l, err := readLesson(dir, "en/01-x")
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
