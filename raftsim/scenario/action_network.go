package scenario

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// parsePartition reads the groups of a partition. A single group is isolated from all other members.
func parsePartition(r *parser) action.Action {
	// More than one | means three or more groups.
	if strings.Count(" "+strings.Join(syntax.Texts(r.Remaining()), " ")+" ", " | ") > 1 {
		return parseMultiwayPartition(r)
	}

	a, b, oneWay := r.groups()
	if a == nil {
		r.word("the members to isolate") // the line has ended, so this fails and says what is missing
	}
	return action.Partition{A: a, B: b, OneWay: oneWay}
}

// parseMultiwayPartition reads a network partition into three or more groups, such as `S1 | S2 S3 | S4`.
func parseMultiwayPartition(r *parser) action.Action {
	var a action.MultiPartition
	for more := true; more; more = r.Accept("|") {
		part := r.members("|")
		for _, t := range part {
			if slices.Contains(slices.Concat(a.Parts...), t) {
				r.failf("%v is in two groups", t)
			}
		}
		a.Parts = append(a.Parts, part)
	}
	return a
}

func parseHealAction(r *parser) action.Action {
	a, b, oneWay := r.groups()
	return action.Heal{A: a, B: b, OneWay: oneWay}
}

// parseFlap reads the rest of the action `flap PERIOD GROUPS`, a partition that repeatedly forms and heals.
func parseFlap(r *parser) action.Action {
	period := r.parseWord("a period such as 500ms", unit.ParseTime)
	if period < unit.Millisecond {
		r.failf("a period of %v is shorter than %v", period, unit.Millisecond)
	}

	a, b, oneWay := r.groups()
	if a == nil {
		r.word("the members whose links flap") // the line has ended, so this fails and says what is missing
	}
	return action.Flap{Period: period, A: a, B: b, OneWay: oneWay}
}

// resetLinkKeyword is the keyword that resets links to the settings of the `network` statement.
const resetLinkKeyword = "normal"

// parseLink reads the rest of the action `link [GROUPS] normal|SETTINGS`, which changes the quality of network links.
// Omitted settings default to those of the `network` statement.
func parseLink(r *parser) parsedAction {
	quality := r.sc.config.Network
	settings := linkSettings(&quality)
	words := append(syntax.Names(settings), resetLinkKeyword)

	a, b, oneWay := r.groups(words...)
	act := action.SetLink{A: a, B: b, OneWay: oneWay}
	if r.Done() {
		r.word(english.Alternatives(words)) // fails, and says what is missing
	}
	if r.Accept(resetLinkKeyword) {
		return parsedAction{action: act}
	}

	// SetLink.String would print every link setting, so build a text with only those that the user wrote.
	text := strings.TrimSuffix(act.String(), resetLinkKeyword) + parseSettings(r, settings)
	act.Link = &quality
	return parsedAction{act, text}
}

// messageFaultParser returns the parser of the action that applies fault (drop, delay, …) to a message in flight.
func messageFaultParser(fault action.DeliveryFault) func(*parser) action.Action {
	return func(r *parser) action.Action {
		// Only these two faults can also affect the traffic of a client.
		if fault == action.Drop || fault == action.Delay {
			if response := r.Accept("response"); response || r.Accept("request") {
				return parseRequestFault(r, fault, response)
			}
		}

		name := parseMessage(r, "a message such as S1>S2 AppendEntries 3.7")
		for _, id := range []raft.ID{name.From, name.To} {
			r.checked(r.sc.parseMember(raft.Name(id)))
		}
		term, ordinal := parseOrdinal(r)
		name.Term = raft.Term(term)
		name.Ordinal = ordinal

		// `by TIME` is required for a delay, and optional for a duplicate.
		a := action.MessageFault{Fault: fault, Message: name}
		if fault == action.Delay || (fault == action.Duplicate && !r.Done()) {
			a.By = parseDelay(r)
		}
		return a
	}
}

// parseMessage reads a Raft message such as `S1>S2 AppendEntries`. errorHint describes it if it is missing.
func parseMessage(r *parser, errorHint string) action.MessageName {
	name := r.parseWord(errorHint, parseDirectedLink)
	name.Kind = r.parseEnum("message", raft.MessageKinds())
	return name
}
