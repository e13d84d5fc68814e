package scenario

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
)

// parsePinStatement reads the rest of `pin KIND … VALUE`, which fixes one random choice, such as a message's latency.
func parsePinStatement(r *parser) (text string, err error) {
	var p random.Choice
	if p.Key.Purpose, err = r.parseEnum("kind of choice", random.Purposes()); err != nil {
		return "", err
	}

	switch p.Key.Purpose.Scope() {
	case random.PerLink:
		var name action.MessageName
		name, err = parseMessage(r, "a link such as S1>S2")
		p.Key.From = uint16(name.From)
		p.Key.To = uint16(name.To)
		p.Key.Kind = name.Kind
	case random.PerMember:
		var t action.Target
		t, err = r.parseWord("a member", parseMemberID)
		p.Key.From = uint16(t)
	default:
		var n int64
		n, err = r.Int("a client's number, from 0", 0, raftsim.MaxClients-1)
		p.Key.From = uint16(n)
	}

	if err == nil {
		p.Key.Term, p.Key.Ordinal, err = parseOrdinal(r)
	}
	if err == nil {
		p.Value, err = r.parseWord("a number for the outcome, where 0 is the most harmless", parseUint64)
	}
	if err != nil {
		return "", err
	}

	if r.sc.pinned[p.Key] {
		return "", fmt.Errorf("there is already a pin for %v", p.Key)
	}
	r.sc.pinned[p.Key] = true
	r.sc.config.Choices = append(r.sc.config.Choices, p)
	return formatChoice(p), nil
}

func parseUint64(text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("expected a number from 0 to 18446744073709551615, found %s", syntax.Quote(text))
	}
	return n, nil
}

// parseOrdinal reads a pair such as 3.7: a Raft term, and the sequence number of a message or choice in that term.
func parseOrdinal(r *parser) (term, ordinal uint64, err error) {
	const expected = "a term and a sequence number, such as 3.7"
	text, err := r.Next(expected)
	if err != nil {
		return 0, 0, err
	}

	left, right, _ := strings.Cut(text, ".")
	term, err = strconv.ParseUint(left, 10, 64)
	ordinal, err2 := strconv.ParseUint(right, 10, 64)
	if err != nil || err2 != nil {
		return 0, 0, fmt.Errorf("expected %s, found %s", expected, syntax.Quote(text))
	}
	return term, ordinal, nil
}

func formatChoice(c random.Choice) string { return fmt.Sprintf("%v %d", c.Key, c.Value) }
