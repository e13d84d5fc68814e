package run

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/homework"
)

// maxAttempts is the maximum number of different runs in one submission.
const maxAttempts = 10

// linkPattern matches the part of a playground URL that encodes a run. Mail programs may escape its prefix.
var linkPattern = regexp.MustCompile(`(?:#|%23)s(?:=|%3[dD])([0-9]+\.[A-Za-z0-9_-]+)`)

var scenarioPattern = regexp.MustCompile(`^\s*castaway\s+[0-9]`)

// attempt is one run in a submission: a link's data, the text of a scenario, or the moves in a lesson's link.
type attempt struct {
	file, text string
	isLink     bool
	// lesson and seed are set for moves.
	lesson, seed string
}

// gradeRuns grades the links and scenarios in texts, and returns the best result. So it does no harm if a message also
// quotes the task's link, or an earlier try.
func gradeRuns(texts []submittedText, grade func(attempt) gradeResult) gradeResult {
	attempts := findAttempts(texts)
	switch {
	case len(attempts) == 0:
		return gradeResult{reason: `it contains neither a link to a run nor a scenario that begins with "castaway 1"`}
	case len(attempts) > maxAttempts:
		return gradeResult{reason: fmt.Sprintf("it contains more than %d runs", maxAttempts)}
	}

	var best gradeResult
	for _, a := range attempts {
		// Of equal results, prefer one that was not rejected, and then the later one.
		// A rejected run has no hash.
		r := grade(a)
		winsTie := r.hash != "" || best.hash == ""
		if r.goals > best.goals || (r.goals == best.goals && winsTie) {
			best = r
		}
	}
	return best
}

// findAttempts returns the different runs in texts, but stops after one more than maxAttempts.
func findAttempts(texts []submittedText) []attempt {
	var list []attempt
	for _, t := range texts {
		var found []attempt
		for _, m := range linkPattern.FindAllStringSubmatch(t.text, -1) {
			found = append(found, attempt{text: m[1], isLink: true})
		}
		for _, m := range movesPattern.FindAllStringSubmatch(t.text, -1) {
			found = append(found, attempt{lesson: m[1], seed: m[2], text: m[3]})
		}
		if scenarioPattern.MatchString(t.text) {
			found = append(found, attempt{file: t.name, text: strings.TrimSpace(t.text)})
		}
		for _, a := range found {
			if len(list) <= maxAttempts && !slices.Contains(list, a) {
				list = append(list, a)
			}
		}
	}
	return list
}

func (a attempt) parse() (*link.Link, error) {
	if a.lesson != "" {
		return nil, fmt.Errorf("the link is for lesson %s", a.lesson)
	}
	if !a.isLink {
		if len(a.text) > homework.MaxBytes { // before parsing, which can take long
			return nil, fmt.Errorf("%s: the scenario is longer than %d bytes", a.file, homework.MaxBytes)
		}
		run, err := scenario.Parse(a.text)
		if err != nil {
			return nil, cli.FileError(a.file, err)
		}
		return &link.Link{Scenario: run}, nil
	}

	// A dash or underscore at the end may belong to the link, or to the text around it.
	const maxTrimmed = 3
	text := a.text
	l, err := link.ParseAtMost(text, homework.MaxBytes)
	for n := 0; n < maxTrimmed && errors.Is(err, link.ErrDamaged) && strings.TrimRight(text, "-_") != text; n++ {
		text = text[:len(text)-1]
		l, err = link.ParseAtMost(text, homework.MaxBytes)
	}
	return l, err
}

// grade replays the attempt, and counts the goals of task that it earns. A rejected run gets no hash.
func (a attempt) grade(task *scenario.Scenario) gradeResult {
	l, err := a.parse()
	if err != nil {
		return gradeResult{reason: err.Error()}
	}

	// marks compares the replay with the hashes of the original run, if the link has any.
	marks := link.NewReplay(l)
	result := homework.Check(task, l.Scenario, marks.Observe)
	r := gradeResult{seed: strconv.FormatUint(l.Scenario.Config().Seed, 10), reason: result.Reason}
	if result.Hash != 0 {
		r.hash = fmt.Sprintf("%016x", result.Hash)
	}
	for _, earned := range result.Earned {
		if earned {
			r.goals++
		}
	}
	if marks.Differs {
		r.reason = strings.TrimSpace(r.reason + " (" + marks.Describe("castaway "+cli.Version()) + ")")
	}
	return r
}
