package raftplay

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// applyChanges returns lesson with the changes of a view.Setup.
func applyChanges(lesson *scenario.Scenario, changes []string) (_ *scenario.Scenario, err error) {
	for _, change := range changes {
		if at, action, ok := cutTime(change); ok {
			lesson, err = lesson.WithAction(at, action)
		} else {
			lesson, err = replaceStatement(lesson, change)
		}
		if err != nil {
			return nil, err
		}
	}
	return lesson, nil
}

// cutTime splits a line such as "at 1s crash S1" into its time and the rest. ok is false for any other line.
func cutTime(line string) (at unit.Time, rest string, ok bool) {
	line, ok = strings.CutPrefix(line, "at ")
	word, rest, _ := strings.Cut(line, " ")
	at, err := unit.ParseTime(word)
	return at, rest, ok && err == nil
}

// replaceStatement puts a statement in the place of those with the same keyword. "no TEXT" only removes statements.
func replaceStatement(lesson *scenario.Scenario, statement string) (*scenario.Scenario, error) {
	prefix, removes := strings.CutPrefix(statement, "no ")
	if !removes {
		prefix, _, _ = strings.Cut(statement, " ")
	}

	lines := slices.DeleteFunc(strings.Split(lesson.Format(), "\n"), func(line string) bool {
		return strings.HasPrefix(line+" ", prefix+" ")
	})
	if !removes {
		lines = slices.Insert(lines, 1, statement) // line 0 is the version
	}
	return scenario.Parse(strings.Join(lines, "\n"))
}
