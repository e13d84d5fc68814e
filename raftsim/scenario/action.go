package scenario

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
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

// actions maps each action keyword to its parser, except `link`, `client` and `when` (see actionParser).
var actions = []keywordParser[action.Action]{
	{"crash", parseCrashAction},
	{"kill", parseKill},
	{"restart", parseRestartAction},
	{"force-new-cluster", func(r *parser) action.Action { return action.ForceNewCluster{Member: r.member()} }},
	{"snapshot", parseSnapshotAction},
	{"pause", parsePause},
	{"resume", parseResumeAction},
	{"clock", parseClock},
	{"timeout", func(r *parser) action.Action { return action.Timeout{Member: r.member()} }},
	{"transfer", func(r *parser) action.Action { return action.Transfer{To: r.member()} }},
	{"settle", parseSettle},
	{"end-faults", func(*parser) action.Action { return action.EndFaults{} }},
	{"partition", parsePartition},
	{"isolate", parsePartition},
	{"heal", parseHealAction},
	{"bridge", func(r *parser) action.Action { return action.Bridge{Member: r.member()} }},
	{"ring", func(*parser) action.Action { return action.Ring{} }},
	{"flap", parseFlap},
	{"link", nil},
	{"drop", messageFaultParser(action.Drop)},
	{"duplicate", messageFaultParser(action.Duplicate)},
	{"delay", messageFaultParser(action.Delay)},
	{"deliver", messageFaultParser(action.Deliver)},
	{"disconnect", func(r *parser) action.Action { return action.Disconnect{Client: r.clientName()} }},
	{"disk", parseDisk},
	{"members", parseReconfigure},
	{"client", nil},
	{"when", nil},
}

// actionNames lists the action keywords. timedKeywords adds the other keywords that can follow `at TIME`.
var (
	actionNames   = syntax.Names(actions)
	timedKeywords = append(slices.Clip(actionNames), syntax.Names(lessonStatements)...)
)

// ParseAction parses text as an action, such as `crash S2` or `client you@S1 get counter`, for a cluster with
// numMembers members. It does not check that a named client exists; Scenario.WithAction does.
func ParseAction(text string, numMembers int) (action.Action, error) {
	sc := &Scenario{config: raftsim.DefaultConfig(numMembers), anyClient: true}
	d, err := sc.parseAction(text)
	return d.action, err
}

// parseAction parses text as an action on the members and clients of s. The error is an *Error with Line 0.
func (s *Scenario) parseAction(text string) (parsedAction, error) {
	r := &parser{sc: s}
	r.check(syntax.CheckText(text))
	if r.err == nil {
		words, _, err := syntax.Split(text)
		r.Reader = syntax.NewReader(words, 0)
		r.check(err)
	}

	keyword := r.Peek()
	d := r.action()
	r.check(inKeyword(keyword, r.ExpectEnd()))
	if r.err != nil {
		column := syntax.Column(text, syntax.OffsetOf(r.err, r.Offset()))
		return parsedAction{}, &Error{Column: column, Text: r.err.Error()}
	}
	return d, nil
}

// action reads a fault or a request, such as `crash S2`: a keyword and its arguments.
func (r *parser) action() parsedAction {
	name := r.choice("action", actionNames...)
	return r.within(name, actionParser(name))
}

// actionParser returns the parser for the arguments of the action with a keyword, such as "crash".
func actionParser(keyword string) func(*parser) parsedAction {
	// These parsers also return the canonical text, so they do not fit the actions table.
	switch keyword {
	case "link":
		return parseLink
	case "client":
		return parseInvoke
	case "when":
		return parseWhen
	}

	parse := actions[slices.Index(actionNames, keyword)].parse
	return func(r *parser) parsedAction { return parsedAction{action: parse(r)} }
}

// parseWhen reads the rest of `when EVENT [times N] ACTION`, which defers ACTION until EVENT occurs.
func parseWhen(r *parser) parsedAction {
	r.depth++
	if r.depth > action.MaxWhenDepth {
		r.failf("an action can wait for at most %d events", action.MaxWhenDepth)
	}

	when := action.When{Pattern: parsePattern(r), Times: parseTimes(r)}
	d := r.action()
	if r.err != nil {
		return parsedAction{}
	}
	when.Action = d.action

	// Replace the inner action's default spelling with its canonical text.
	text := strings.TrimSuffix(when.String(), d.action.String()) + d.canonicalText()
	return parsedAction{action: when, text: text}
}

// parseAtStatement reads the rest of an `at TIME …` line: a fault, a request, a caption or a bookmark.
func parseAtStatement(r *parser) string {
	sc := r.sc
	l := r.line

	l.at = r.parseWord("a time", sc.parseTime)
	if l.at < sc.lastTime {
		r.failf("%v is earlier than %v on a previous line: sort the lines by time", l.at, sc.lastTime)
	}
	if l.at > sc.length {
		r.failf("%v is after the end of the run at %v: make the run longer or choose an earlier time", l.at, sc.length)
	}
	sc.lastTime = l.at

	// timedKeywords lists the actions first, and then the lesson statements.
	name := r.choice("action", timedKeywords...)
	if i := slices.Index(timedKeywords, name) - len(actions); i >= 0 {
		return joinWords(l.at.String(), name, r.within(name, lessonStatements[i].parse))
	}

	l.scheduled = r.within(name, actionParser(name))
	sc.config.Schedule = append(sc.config.Schedule, action.Scheduled{At: l.at, Action: l.scheduled.action})
	// An action's canonical text is formatted on demand, from l.scheduled.
	return ""
}

// parseRunStatement reads the rest of `run TIME`, which sets the virtual duration of the run.
func parseRunStatement(r *parser) string {
	r.sc.length = r.parseWord("how long to run, such as 20s", r.sc.parseTime)
	if r.sc.length == 0 {
		r.failf("expected more than 0")
	}
	return r.sc.length.String()
}
