package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// parsePartition reads two groups of members, or more than two with | between them.
func parsePartition(r *reader) (action.Action, error) {
	if strings.Count(" "+strings.Join(texts(r.remaining), " ")+" ", " | ") > 1 {
		return parseMultiwayPartition(r)
	}
	a, b, oneWay, err := r.groups()
	if err == nil && a == nil {
		_, err = r.next("the members to isolate")
	}
	return action.Partition{A: a, B: b, OneWay: oneWay}, err
}

// parseMultiwayPartition reads groups of members with | between them.
func parseMultiwayPartition(r *reader) (action.Action, error) {
	var a action.MultiPartition
	for {
		part, err := r.members("|")
		if err != nil {
			return nil, err
		}
		for _, t := range part {
			if slices.Contains(slices.Concat(a.Parts...), t) {
				return nil, fmt.Errorf("%v is in two parts", t)
			}
		}
		if a.Parts = append(a.Parts, part); !r.take("|") {
			return a, nil
		}
	}
}

func parseHeal(r *reader) (action.Action, error) {
	a, b, oneWay, err := r.groups()
	return action.Heal{A: a, B: b, OneWay: oneWay}, err
}

func parseFlap(r *reader) (action.Action, error) {
	period, err := value(r, "a period such as 500ms", parseTime)
	if err == nil && period < unit.Millisecond {
		err = fmt.Errorf("a period of %v is shorter than %v", period, unit.Millisecond)
	}
	if err != nil {
		return nil, err
	}
	a, b, oneWay, err := r.groups()
	if err == nil && a == nil {
		_, err = r.next("the members whose links flap")
	}
	return action.Flap{Period: period, A: a, B: b, OneWay: oneWay}, err
}

// resetLinkKeyword is the keyword that resets links to the settings of the `network` statement.
const resetLinkKeyword = "normal"

// parseLink reads `[GROUPS] normal` or `[GROUPS] SETTINGS`. Settings that are not given are
// those of the network.
func parseLink(r *reader) (parsedAction, error) {
	words := append(settingNames(linkSettings), resetLinkKeyword)
	a, b, oneWay, err := r.groups(words...)
	if err != nil {
		return parsedAction{}, err
	}
	act := action.SetLink{A: a, B: b, OneWay: oneWay}
	if r.empty() {
		_, err := r.next(oneOf(words))
		return parsedAction{}, err
	}
	if r.take(resetLinkKeyword) {
		return parsedAction{action: act}, nil
	}
	list, err := parseSettings(r, "setting", linkSettings)
	if err != nil {
		return parsedAction{}, err
	}
	quality := r.sc.config.Network
	for _, c := range list {
		c.set(&quality)
	}
	// String would print all settings; text has only the given ones.
	d := parsedAction{action: act, text: act.String()}
	d.text = d.text[:len(d.text)-len(" "+resetLinkKeyword)] + formatSettings(list)
	act.Link = &quality
	d.action = act
	return d, nil
}

// messageFaultParser returns the parser of a change to a message in flight.
func messageFaultParser(edit action.DeliveryFault) func(*reader) (action.Action, error) {
	return func(r *reader) (action.Action, error) {
		if edit == action.Drop || edit == action.Delay {
			if response := r.take("answer"); response || r.take("request") {
				return parseRequestFault(r, edit, response)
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
		name.Term, name.Ordinal = raft.Term(term), ordinal
		a := action.MessageFault{Fault: edit, Message: name}
		if err != nil || edit != action.Delay && edit != action.Duplicate || edit == action.Duplicate && r.empty() {
			return a, err
		}
		if _, err = r.choice("word", "by"); err == nil {
			a.By, err = value(r, "a time such as 20ms", parseTime)
		}
		return a, err
	}
}

// parseMessage reads a link and a kind of message: `S1>S2 AppendEntries`.
func parseMessage(r *reader, expected string) (action.MessageName, error) {
	text, err := r.next(expected)
	if err != nil {
		return action.MessageName{}, err
	}
	name, err := parseDirectedLink(text)
	if err != nil {
		return name, err
	}
	kinds := raft.MessageKinds()
	kind, err := r.choice("message", kindNames(kinds)...)
	if err == nil {
		name.Kind = kinds[slices.Index(kindNames(kinds), kind)]
	}
	return name, err
}

func kindNames[K fmt.Stringer](kinds []K) []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.String())
	}
	return names
}
