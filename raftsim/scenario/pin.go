package scenario

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/random"
)

// parsePinStatement reads the rest of `pin KIND … VALUE`, which fixes one random choice, such as a message's latency.
func parsePinStatement(r *parser) string {
	key := random.Key{Purpose: r.parseEnum("kind of choice", random.Purposes())}
	switch key.Purpose.Scope() {
	case random.PerLink:
		name := parseMessage(r, "a link such as S1>S2")
		key.From = uint16(name.From)
		key.To = uint16(name.To)
		key.Kind = name.Kind
	case random.PerMember:
		key.From = uint16(r.parseWord("a member", parseMemberID))
	default:
		key.From = uint16(r.number("a client's number, from 0", 0, raftsim.MaxClients-1))
	}
	key.Term, key.Ordinal = parseOrdinal(r)
	value := r.parseWord("a number for the outcome, where 0 is the most harmless", parseUint64)

	if r.sc.pinned[key] {
		r.failf("there is already a pin for %v", key)
	}
	r.sc.pinned[key] = true

	choice := random.Choice{Key: key, Value: value}
	r.sc.config.Choices = append(r.sc.config.Choices, choice)
	return formatChoice(choice)
}

func parseUint64(text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("expected a number from 0 to 18446744073709551615, found %s", syntax.Quote(text))
	}
	return n, nil
}

// parseOrdinal reads a pair such as 3.7: a Raft term, and the sequence number of a message or choice in that term.
func parseOrdinal(r *parser) (term, ordinal uint64) {
	const expected = "a term and a sequence number, such as 3.7"
	text := r.word(expected)

	left, right, _ := strings.Cut(text, ".")
	term, badTerm := parseUint64(left)
	ordinal, badOrdinal := parseUint64(right)
	if badTerm != nil || badOrdinal != nil {
		r.failf("expected %s, found %s", expected, syntax.Quote(text))
	}
	return term, ordinal
}

func formatChoice(c random.Choice) string { return fmt.Sprintf("%v %d", c.Key, c.Value) }
