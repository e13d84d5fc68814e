package scenario

import (
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Keywords that narrow an event pattern: `at MEMBER`, `by CLIENT`, `of KIND` and `on KEY`.
const (
	atMember = "at"
	byClient = "by"
	ofKind   = "of"
	onKey    = "on"
)

// requestKinds lists the etcdctl commands by which an event pattern can filter, as in `of put`.
var requestKinds = slices.DeleteFunc(etcdctl.Commands(), func(c string) bool { return c == "compact" || c == "watch" })

// parsePattern reads an event name and optional filters: `at MEMBER`, `by CLIENT`, `of MESSAGE|COMMAND`, `on KEY`.
func parsePattern(r *parser) action.Pattern {
	p := action.Pattern{Event: r.choice("event", trace.EventNames()...)}

	// Filters can come in any order, but each only once.
	for {
		switch {
		case p.Member == 0 && r.Accept(atMember):
			p.Member = r.numberedMember()
		case p.Client == "" && r.Accept(byClient):
			p.Client = r.clientName()
		case p.Of == "" && r.Accept(ofKind):
			kinds := slices.Concat(syntax.Names(raft.MessageKinds()), requestKinds, []string{trace.AnyWrite})
			p.Of = r.choice("message or command", kinds...)
		case p.On == "" && r.Accept(onKey):
			p.On = r.nonEmpty("a key")
		default:
			return p
		}
	}
}

// parseTimes reads an optional `times N` clause and returns N, which defaults to 1.
func parseTimes(r *parser) int {
	if !r.Accept("times") {
		return 1
	}
	return int(r.number("a count", 1, maxNumber))
}

// countRange is an inclusive range of counts.
type countRange struct{ min, max int }

// parseCountRange parses an exact count ("3"), an inclusive range ("1..3") or a lower bound ("2..").
func parseCountRange(text string) (countRange, error) {
	low, high, isRange := strings.Cut(text, "..")
	from, err := syntax.ParseInt(low, 0, maxNumber)
	to := from
	switch {
	case err != nil || !isRange:
	case high == "":
		to = maxNumber
	default:
		to, err = syntax.ParseInt(high, from, maxNumber)
	}
	return countRange{int(from), int(to)}, err
}

func (a countRange) String() string {
	switch a.max {
	case a.min:
		return strconv.Itoa(a.min)
	case maxNumber:
		return strconv.Itoa(a.min) + ".."
	default:
		return strconv.Itoa(a.min) + ".." + strconv.Itoa(a.max)
	}
}

func (a countRange) contains(n int) bool { return a.min <= n && n <= a.max }

// countRange reads a count or a range of counts, such as `2`, `1..3` or `2..`.
func (r *parser) countRange() countRange {
	return r.parseWord("how many, such as 2, 1..3, or 2..", parseCountRange)
}
