package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// parsedAction is a fault or request from a scenario. text, if set, replaces action.String() when formatting.
type parsedAction struct {
	action action.Action
	text   string
}

func (d parsedAction) canonicalText() string {
	if d.text != "" {
		return d.text
	}
	return d.action.String()
}

// actions maps each action keyword to its parser, except `link`, `client` and `when` (see parseActionArgs).
var actions = []keywordParser[action.Action]{
	{"crash", parseCrashAction},
	{"kill", multiMemberParser(func(t action.Target) action.Action { return action.Kill{Member: t} })},
	{"restart", parseRestartAction},
	{"force-new-cluster", singleMemberParser(func(t action.Target) action.Action {
		return action.ForceNewCluster{Member: t}
	})},
	{"snapshot", parseSnapshotAction},
	{"pause", parsePause},
	{"resume", parseResumeAction},
	{"clock", parseClock},
	{"timeout", singleMemberParser(func(t action.Target) action.Action { return action.Timeout{Member: t} })},
	{"transfer", singleMemberParser(func(t action.Target) action.Action { return action.Transfer{To: t} })},
	{"settle", parseSettle},
	{"end-faults", func(*parser) (action.Action, error) { return action.EndFaults{}, nil }},
	{"partition", parsePartition},
	{"isolate", parsePartition},
	{"heal", parseHealAction},
	{"bridge", singleMemberParser(func(t action.Target) action.Action { return action.Bridge{Member: t} })},
	{"ring", func(*parser) (action.Action, error) { return action.Ring{}, nil }},
	{"flap", parseFlap},
	{"link", nil},
	{"drop", messageFaultParser(action.Drop)},
	{"duplicate", messageFaultParser(action.Duplicate)},
	{"delay", messageFaultParser(action.Delay)},
	{"deliver", messageFaultParser(action.Deliver)},
	{"disconnect", parseDisconnect},
	{"disk", parseDisk},
	{"members", parseReconfigure},
	{"client", nil},
	{"when", nil},
}

// actionNames lists the action keywords. timedKeywords adds the other keywords that can follow `at TIME`.
var (
	actionNames   = keywordsOf(actions)
	timedKeywords = append(slices.Clip(actionNames), keywordsOf(lessonStatements)...)
)

// ParseAction parses text as an action, such as `crash S2` or `client you@S1 get counter`, for a cluster with
// numMembers members. It does not check that a named client exists; Scenario.WithAction does.
func ParseAction(text string, numMembers int) (action.Action, error) {
	sc := &Scenario{config: raftsim.DefaultConfig(numMembers), anyClient: true}
	d, err := sc.parseAction(text)
	if err != nil {
		return nil, err
	}
	return d.action, nil
}

// parseAction parses text as an action on the members and clients of s. The error is an *Error with Line 0.
func (s *Scenario) parseAction(text string) (parsedAction, error) {
	d, at, err := s.readAction(text)
	if err != nil {
		return parsedAction{}, &Error{Column: syntax.Column(text, at), Text: err.Error()}
	}
	return d, nil
}

// readAction parses text as an action, such as `crash S2`. errOffset is the byte offset of err in text.
func (s *Scenario) readAction(text string) (d parsedAction, errOffset int, err error) {
	if err := syntax.CheckText(text); err != nil {
		return parsedAction{}, syntax.OffsetOf(err, 0), err
	}
	words, _, err := syntax.Split(text)
	if err != nil {
		return parsedAction{}, syntax.OffsetOf(err, 0), err
	}

	r := newParser(s, words, 0)
	name, err := r.Choice("action", actionNames...)
	if err != nil {
		return parsedAction{}, r.Offset(), err
	}

	if d, err = parseActionArgs(r, name); err == nil {
		err = r.ExpectEnd()
	}
	return d, syntax.OffsetOf(err, r.Offset()), inKeyword(name, err)
}

// action reads a fault or a request, such as `crash S2`: a keyword and its arguments.
func (r *parser) action() (parsedAction, error) {
	name, err := r.Choice("action", actionNames...)
	if err != nil {
		return parsedAction{}, err
	}

	d, err := parseActionArgs(r, name)
	return d, inKeyword(name, err)
}

// parseActionArgs reads the arguments of the action whose keyword, such as "crash", is given in name.
func parseActionArgs(r *parser, name string) (parsedAction, error) {
	// These parsers also return the canonical text, so they do not fit the actions table.
	switch name {
	case "link":
		return parseLink(r)
	case "client":
		return parseInvoke(r)
	case "when":
		return parseWhen(r)
	}

	i := slices.Index(actionNames, name)
	a, err := actions[i].parse(r)
	return parsedAction{action: a}, err
}

// parseWhen reads the rest of `when EVENT [times N] ACTION`, which defers ACTION until EVENT occurs.
func parseWhen(r *parser) (parsedAction, error) {
	r.depth++
	if r.depth > action.MaxWhenDepth {
		return parsedAction{}, fmt.Errorf("an action can wait for at most %d events", action.MaxWhenDepth)
	}

	p, err := parsePattern(r)
	if err != nil {
		return parsedAction{}, err
	}

	when := action.When{Pattern: p}
	if when.Times, err = parseTimes(r); err != nil {
		return parsedAction{}, err
	}

	d, err := r.action()
	if err != nil {
		return parsedAction{}, err
	}

	when.Action = d.action
	// Replace the inner action's default spelling with its canonical text.
	text := strings.TrimSuffix(when.String(), d.action.String()) + d.canonicalText()
	return parsedAction{action: when, text: text}, nil
}

// parseAtStatement reads the rest of an `at TIME …` line: a fault, a request, a caption or a bookmark.
func parseAtStatement(r *parser) (string, error) {
	sc := r.sc
	l := r.line
	var err error
	if l.at, err = r.parseWord("a time", sc.parseTime); err != nil {
		return "", err
	}
	if l.at < sc.lastTime {
		return "", fmt.Errorf("%v is earlier than %v on a previous line: sort the lines by time",
			l.at, sc.lastTime)
	}
	if l.at > sc.length {
		return "", fmt.Errorf("%v is after the end of the run at %v: make the run longer or choose an earlier time",
			l.at, sc.length)
	}
	sc.lastTime = l.at

	name, err := r.Choice("action", timedKeywords...)
	if err != nil {
		return "", err
	}

	// timedKeywords lists the actions first, and then the lesson statements.
	if i := slices.Index(timedKeywords, name) - len(actions); i >= 0 {
		text, err := lessonStatements[i].parse(r)
		return joinWords(l.at.String(), name, text), inKeyword(name, err)
	}

	l.scheduled, err = parseActionArgs(r, name)
	sc.config.Schedule = append(sc.config.Schedule, action.Scheduled{At: l.at, Action: l.scheduled.action})
	// An action's canonical text is formatted on demand, from l.scheduled.
	return "", inKeyword(name, err)
}

// formatAt returns the line that schedules d.
func (d parsedAction) formatAt(at unit.Time) string { return d.statementAt(at).Text() }

// parseRunStatement reads the rest of `run TIME`, which sets the virtual duration of the run.
func parseRunStatement(r *parser) (text string, err error) {
	r.sc.length, err = r.parseWord("how long to run, such as 20s", r.sc.parseTime)
	if err == nil && r.sc.length == 0 {
		err = errors.New("expected more than 0")
	}
	return r.sc.length.String(), err
}
