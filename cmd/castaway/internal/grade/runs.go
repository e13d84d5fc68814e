package grade

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/homework"
)

// run is one reading of an attempt at a lesson or a scenario: a link from the lesson's page, a link from the lab, or
// the text of a scenario.
type run struct {
	isFromLesson bool
	address      intake.Address
	// shared is the encoded run in a link from the lab.
	shared string
	// file and text are set for a scenario.
	file, text string
}

var sharedRunPattern = intake.LazyRegexp(`^s(?:=|%3[dD])([0-9]+\.[\w-]*)`)

// gradeRuns grades the links and scenarios in s and returns the best result.
func gradeRuns(s submission, maxGoals int, grade func(run) result) result {
	r := findRuns(s.links, s.Documents...).best(maxGoals, grade)
	if r.isMissing {
		r.reason = `it contains neither a link to a run nor a scenario that begins with "castaway 1"`
	}
	return r
}

func findRuns(links []intake.Link, documents ...intake.Document) (all attempts[run]) {
	for _, l := range links {
		var readings []run
		for _, a := range l {
			if m := sharedRunPattern().FindStringSubmatch(string(a)); m != nil {
				readings = append(readings, run{shared: m[1]})
			} else if lessonOf(a) != "" || a.Has("moves") {
				readings = append(readings, run{isFromLesson: true, address: a})
			}
		}
		all.add(readings...)
	}

	for _, d := range documents {
		if intake.ScenarioPattern().MatchString(d.Text) {
			all.add(run{file: d.Name, text: strings.TrimSpace(d.Text)})
		}
	}
	return all
}

// parse decodes a link from the lab or a scenario.
func (r run) parse() (*link.Link, error) {
	if r.shared == "" {
		if len(r.text) > homework.MaxBytes { // before parsing, which can take long
			return nil, fmt.Errorf("%s: the scenario is longer than %d bytes", r.file, homework.MaxBytes)
		}
		parsed, err := scenario.Parse(r.text)
		if err != nil {
			return nil, cli.FileError(r.file, err)
		}
		return &link.Link{Scenario: parsed}, nil
	}

	// A dash or underscore at the end may belong to the link, or to the text around it.
	const maxTrimmed = 3
	text := r.shared
	l, err := link.ParseAtMost(text, homework.MaxBytes)
	for n := 0; n < maxTrimmed && errors.Is(err, link.ErrDamaged) && strings.TrimRight(text, "-_") != text; n++ {
		text = text[:len(text)-1]
		l, err = link.ParseAtMost(text, homework.MaxBytes)
	}
	return l, err
}

// formatHash returns "" for 0, which is the hash of a run that was rejected without a replay.
func formatHash(hash uint64) string {
	if hash == 0 {
		return ""
	}
	return fmt.Sprintf("%016x", hash)
}
