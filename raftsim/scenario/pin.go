package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
)

// benignStatement is the line `benign`, which makes every random choice default to its fault-free outcome.
type benignStatement struct{}

// parseBenignStatement parses the line `benign`, which makes every random choice default to its fault-free outcome.
func parseBenignStatement(*parser) (statement, error) { return benignStatement{}, nil }

func (benignStatement) canonicalText() string { return "benign" }

// applyTo makes every random choice in sc default to its fault-free outcome.
func (benignStatement) applyTo(sc *Scenario) error {
	sc.config.Benign = true
	return nil
}

// pinStatement is the line `pin KIND … VALUE`, which fixes the outcome of one random choice regardless of the seed.
type pinStatement random.Choice

// parsePinStatement reads the rest of a `pin` line, which fixes one random choice, such as a message's latency.
func parsePinStatement(r *parser) (statement, error) {
	kinds := random.Purposes()
	names := syntax.Names(kinds)
	name, err := r.Choice("kind of choice", names...)
	if err != nil {
		return nil, err
	}
	p := pinStatement{Key: random.Key{Purpose: kinds[slices.Index(names, name)]}}
	switch p.Key.Purpose.Scope() {
	case random.PerLink:
		err = p.parseLink(r)
	case random.PerMember:
		var t action.Target
		t, err = parseWord(r, "a member", parseMemberID)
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
		p.Value, err = parseWord(r, "the choice: a number, 0 is the benign one", parseUint64)
	}
	return p, err
}

// parseLink reads a network link and a message kind, such as `S1>S2 AppendEntries`, into p.Key.
func (p *pinStatement) parseLink(r *parser) error {
	name, err := parseMessage(r, "a link such as S1>S2")
	p.Key.From, p.Key.To, p.Key.Kind = uint16(name.From), uint16(name.To), name.Kind
	return err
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
	const expected = "its term and number in it, such as 3.7"
	text, err := r.Next(expected)
	if err != nil {
		return 0, 0, err
	}
	left, right, ok := strings.Cut(text, ".")
	term, err = strconv.ParseUint(left, 10, 64)
	ordinal, err2 := strconv.ParseUint(right, 10, 64)
	if !ok || err != nil || err2 != nil || !syntax.IsDigits(left) || !syntax.IsDigits(right) {
		return 0, 0, fmt.Errorf("expected %s, found %s", expected, syntax.Quote(text))
	}
	return term, ordinal, nil
}

func (p pinStatement) canonicalText() string { return fmt.Sprintf("pin %v %d", p.Key, p.Value) }

// applyTo records the fixed outcome of a random choice in sc. It fails if that choice is already fixed.
func (p pinStatement) applyTo(sc *Scenario) error {
	if sc.pinned[p.Key] {
		return fmt.Errorf("there is already a pin for %v", p.Key)
	}
	if sc.pinned == nil {
		sc.pinned = map[random.Key]bool{}
	}
	sc.pinned[p.Key] = true
	sc.config.Choices = append(sc.config.Choices, random.Choice(p))
	return nil
}
