package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Qualifiers of an event.
const (
	atMember = "at"
	byClient = "by"
	ofKind   = "of"
	onKey    = "on"
)

// requestKinds are the commands that can follow `of`.
var requestKinds = slices.DeleteFunc(slices.Clone(commands), func(c string) bool { return c == "compact" || c == "watch" })

// parsePattern reads the name of an event, followed by `at MEMBER`, `by CLIENT`, `of MESSAGE` or
// `of COMMAND`, and `on KEY` in any order.
func parsePattern(r *reader) (p action.Pattern, err error) {
	if p.Event, err = r.choice("event", trace.EventNames()...); err != nil {
		return p, err
	}
	for {
		switch {
		case p.Member == 0 && r.take(atMember):
			var t action.Target
			t, err = r.numberedMember()
			p.Member = raft.ID(t)
		case p.Client == "" && r.take(byClient):
			p.Client, err = value(r, "a client's name", r.sc.parseClientName)
		case p.Of == "" && r.take(ofKind):
			p.Of, err = r.choice("message or command", slices.Concat(kindNames(raft.MessageKinds()), requestKinds)...)
		case p.On == "" && r.take(onKey):
			p.On, err = r.text("a key")
		default:
			return p, nil
		}
		if err != nil {
			return p, err
		}
	}
}

// parseTimes reads `times N`, or returns 1.
func parseTimes(r *reader) (int, error) {
	if !r.take("times") {
		return 1, nil
	}
	n, err := value(r, "a count", func(text string) (int64, error) { return parseNumber(text, 1, maxNumber) })
	return int(n), err
}
