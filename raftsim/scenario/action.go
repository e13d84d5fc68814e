package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// parsedAction is an action together with its canonical text, which is empty if it equals the action's String.
type parsedAction struct {
	action action.Action
	text   string
}

func (d parsedAction) format() string {
	if d.text != "" {
		return d.text
	}
	return d.action.String()
}

// actionForm is a kind of action. Its parser reads what follows the word.
type actionForm struct {
	word  string
	parse func(*reader) (action.Action, error)
}

// actions maps each action keyword to its parser. parseActionArgs handles `link`, `client` and `when` itself, because
// their canonical text can differ from the action's String.
var actions = []actionForm{
	{"crash", parseCrash},
	{"kill", multiMemberParser(func(t action.Target) action.Action { return action.Kill{Member: t} })},
	{"restart", parseRestart},
	{"force-new-cluster", singleMemberParser(func(t action.Target) action.Action { return action.ForceNewCluster{Member: t} })},
	{"snapshot", parseSnapshotAction},
	{"pause", parsePause},
	{"resume", parseResume},
	{"clock", parseClock},
	{"timeout", singleMemberParser(func(t action.Target) action.Action { return action.Timeout{Member: t} })},
	{"transfer", singleMemberParser(func(t action.Target) action.Action { return action.Transfer{To: t} })},
	{"settle", parseSettle},
	{"calm", func(*reader) (action.Action, error) { return action.EndFaults{}, nil }},
	{"cut", parsePartition},
	{"heal", parseHeal},
	{"bridge", singleMemberParser(func(t action.Target) action.Action { return action.Bridge{Member: t} })},
	{"ring", func(*reader) (action.Action, error) { return action.Ring{}, nil }},
	{"flap", parseFlap},
	{"link", nil},
	{"drop", messageFaultParser(action.Drop)},
	{"double", messageFaultParser(action.Duplicate)},
	{"delay", messageFaultParser(action.Delay)},
	{"deliver", messageFaultParser(action.Deliver)},
	{"disconnect", parseDisconnect},
	{"disk", parseDisk},
	{"members", parseReconfigure},
	{"client", nil},
	{"when", nil},
}

// actionNames are the action keywords. timedKeywords are all keywords that can follow `at TIME`.
var (
	actionNames   = namesOf(actions, func(a actionForm) string { return a.word })
	timedKeywords = append(slices.Clip(actionNames), teachingNames()...)
)

func namesOf[T any](list []T, name func(T) string) []string {
	names := make([]string, len(list))
	for i := range list {
		names[i] = name(list[i])
	}
	return names
}

// ParseAction reads an action, as it follows `at TIME` in a scenario with that many
// members. Examples are `crash S2`, `cut leader` and `client you@S1 get counter`. It does
// not check whether a client exists; Scenario.WithAction does.
func ParseAction(text string, members int) (action.Action, error) {
	sc := &Scenario{config: raftsim.DefaultConfig(members), anyClient: true}
	d, err := sc.parseAction(text)
	if err != nil {
		return nil, err
	}
	return d.action, nil
}

// parseAction reads an action for the scenario. Its error is an *Error without a line.
func (s *Scenario) parseAction(text string) (parsedAction, error) {
	d, at, err := s.readAction(text)
	if err != nil {
		return parsedAction{}, &Error{Column: columnOf(text, at), Text: err.Error()}
	}
	return d, nil
}

// readAction does the work of parseAction. On failure, at is the byte offset of the error in text.
func (s *Scenario) readAction(text string) (d parsedAction, at int, err error) {
	if err := checkText(text); err != nil {
		return parsedAction{}, placeOf(err, 0), err
	}
	words, _, err := split(text)
	if err != nil {
		return parsedAction{}, placeOf(err, 0), err
	}
	r := newReader(words, s)
	name, err := r.choice("action", actionNames...)
	if err != nil {
		return parsedAction{}, r.at, err
	}
	if d, err = parseActionArgs(r, name); err == nil {
		err = r.atEnd()
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return d, placeOf(err, r.at), err
}

// parseActionArgs reads the arguments of the action with the given keyword.
func parseActionArgs(r *reader, name string) (parsedAction, error) {
	switch name {
	case "link":
		return parseLink(r)
	case "client":
		return parseInvoke(r)
	case "when":
		return parseWhen(r)
	}
	i := slices.IndexFunc(actions, func(a actionForm) bool { return a.word == name })
	a, err := actions[i].parse(r)
	return parsedAction{action: a}, err
}
