package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// parsePartition reads the groups of a partition. A single group is isolated from all other members.
func parsePartition(r *parser) (action.Action, error) {
	// More than one | means three or more groups.
	if strings.Count(" "+strings.Join(syntax.Texts(r.Remaining()), " ")+" ", " | ") > 1 {
		return parseMultiwayPartition(r)
	}

	a, b, oneWay, err := r.groups()
	if err == nil && a == nil {
		// The line has ended, so Next fails and says what is missing.
		_, err = r.Next("the members to isolate")
	}
	return action.Partition{A: a, B: b, OneWay: oneWay}, err
}

// parseMultiwayPartition reads a network partition into three or more groups, such as `S1 | S2 S3 | S4`.
func parseMultiwayPartition(r *parser) (action.Action, error) {
	var a action.MultiPartition
	for {
		part, err := r.members("|")
		if err != nil {
			return nil, err
		}
		for _, t := range part {
			if slices.Contains(slices.Concat(a.Parts...), t) {
				return nil, fmt.Errorf("%v is in two groups", t)
			}
		}

		a.Parts = append(a.Parts, part)
		if !r.Accept("|") {
			return a, nil
		}
	}
}

func parseHealAction(r *parser) (action.Action, error) {
	a, b, oneWay, err := r.groups()
	return action.Heal{A: a, B: b, OneWay: oneWay}, err
}

// parseFlap reads the rest of the action `flap PERIOD GROUPS`, a partition that repeatedly forms and heals.
func parseFlap(r *parser) (action.Action, error) {
	period, err := r.parseWord("a period such as 500ms", unit.ParseTime)
	if err == nil && period < unit.Millisecond {
		err = fmt.Errorf("a period of %v is shorter than %v", period, unit.Millisecond)
	}
	if err != nil {
		return nil, err
	}

	a, b, oneWay, err := r.groups()
	if err == nil && a == nil {
		// The line has ended, so Next fails and says what is missing.
		_, err = r.Next("the members whose links flap")
	}
	return action.Flap{Period: period, A: a, B: b, OneWay: oneWay}, err
}

// resetLinkKeyword is the keyword that resets links to the settings of the `network` statement.
const resetLinkKeyword = "normal"

// parseLink reads the rest of the action `link [GROUPS] normal|SETTINGS`, which changes the quality of network links.
// Omitted settings default to those of the `network` statement.
func parseLink(r *parser) (parsedAction, error) {
	quality := r.sc.config.Network
	settings := linkSettings(&quality)
	words := append(settingNames(settings), resetLinkKeyword)
	a, b, oneWay, err := r.groups(words...)
	if err != nil {
		return parsedAction{}, err
	}

	act := action.SetLink{A: a, B: b, OneWay: oneWay}
	if r.Done() {
		// Next fails, and says what is missing.
		_, err := r.Next(english.Alternatives(words))
		return parsedAction{}, err
	}
	if r.Accept(resetLinkKeyword) {
		return parsedAction{action: act}, nil
	}

	// SetLink.String would print every link setting, so build a text with only those that the user wrote.
	written, err := parseSettings(r, "setting", settings)
	text := strings.TrimSuffix(act.String(), resetLinkKeyword) + written
	act.Link = &quality
	return parsedAction{act, text}, err
}

// messageFaultParser returns the parser of the action that applies fault (drop, delay, …) to a message in flight.
func messageFaultParser(fault action.DeliveryFault) func(*parser) (action.Action, error) {
	return func(r *parser) (action.Action, error) {
		// Only these two faults can also affect the traffic of a client.
		if fault == action.Drop || fault == action.Delay {
			if response := r.Accept("response"); response || r.Accept("request") {
				return parseRequestFault(r, fault, response)
			}
		}

		name, err := parseMessage(r, "a message such as S1>S2 AppendEntries 3.7")
		if err != nil {
			return nil, err
		}
		for _, id := range []raft.ID{name.From, name.To} {
			if _, err := r.sc.parseMember(raft.Name(id)); err != nil {
				return nil, err
			}
		}

		term, ordinal, err := parseOrdinal(r)
		name.Term = raft.Term(term)
		name.Ordinal = ordinal
		a := action.MessageFault{Fault: fault, Message: name}

		// `by TIME` is required for a delay, and optional for a duplicate.
		hasDelay := fault == action.Delay || (fault == action.Duplicate && !r.Done())
		if err != nil || !hasDelay {
			return a, err
		}
		if _, err = r.Choice("word", "by"); err == nil {
			a.By, err = r.parseWord("a time such as 20ms", unit.ParseTime)
		}
		return a, err
	}
}

// parseMessage reads a Raft message such as `S1>S2 AppendEntries`. errorHint describes it if it is missing.
func parseMessage(r *parser, errorHint string) (action.MessageName, error) {
	text, err := r.Next(errorHint)
	if err != nil {
		return action.MessageName{}, err
	}
	name, err := parseDirectedLink(text)
	if err != nil {
		return name, err
	}
	name.Kind, err = r.parseEnum("message", raft.MessageKinds())
	return name, err
}
