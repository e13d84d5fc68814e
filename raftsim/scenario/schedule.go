package scenario

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// timedStatement is a statement that begins with `at TIME`.
type timedStatement interface {
	statement
	when() unit.Time
}

// statementTime is the time of a timed statement.
type statementTime unit.Time

func (m statementTime) when() unit.Time { return unit.Time(m) }

func (m statementTime) prefix() string { return "at " + m.when().String() + " " }

// advanceSchedule checks that the time is within the run and not before that of an earlier line, and records it.
func (m statementTime) advanceSchedule(sc *Scenario) error {
	at := m.when()
	if at < sc.lastTime {
		return fmt.Errorf("%v is earlier than %v in a line before: put the lines in order of time", at, sc.lastTime)
	}
	if at > sc.length {
		return fmt.Errorf("%v is after the end of the run at %v: make the run longer, or choose an earlier time", at, sc.length)
	}
	sc.lastTime = at
	return nil
}

// atStatement is `at TIME ACTION`.
type atStatement struct {
	statementTime
	parsedAction
}

func parseAt(r *parser) (statement, error) {
	at, err := parseWord(r, "a time", unit.ParseTime)
	if err != nil {
		return nil, err
	}
	pos := r.Offset()
	name, err := r.Choice("action", timedKeywords...)
	if err != nil {
		return nil, err
	}
	var st timedStatement
	if parse := findLessonParser(name); parse != nil {
		st, err = parse(r, statementTime(at))
	} else {
		var d parsedAction
		d, err = parseActionArgs(r, name)
		st = &atStatement{statementTime(at), d}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if err := st.(interface{ advanceSchedule(*Scenario) error }).advanceSchedule(r.sc); err != nil {
		return nil, syntax.ErrorAt(pos, err)
	}
	return st, nil
}

func (s *atStatement) format() string { return s.prefix() + s.parsedAction.format() }

func (s *atStatement) apply(sc *Scenario) error {
	sc.config.Schedule = append(sc.config.Schedule, action.Scheduled{At: s.when(), Action: s.action})
	return nil
}

// runStatement is `run TIME`.
type runStatement unit.Time

func parseRun(r *parser) (statement, error) {
	length, err := parseWord(r, "how long to run, such as 20s", unit.ParsePositiveTime)
	return runStatement(length), err
}

func (s runStatement) format() string { return "run " + unit.Time(s).String() }

func (s runStatement) apply(sc *Scenario) error {
	sc.length = unit.Time(s)
	return nil
}
