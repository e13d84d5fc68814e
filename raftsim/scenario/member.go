package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// memberByName parses a member name such as S3, without checking that the member exists.
func memberByName(text string) (action.Target, bool) {
	digits, ok := strings.CutPrefix(text, "S")
	if !ok || !syntax.IsDigits(digits) || digits[0] == '0' || len(digits) > 2 {
		return 0, false
	}
	n, _ := strconv.Atoi(digits)
	return action.Target(n), n <= action.MaxIDs
}

// parseMemberID reads the name of a member, whether it exists or not.
func parseMemberID(text string) (action.Target, error) {
	t, ok := memberByName(text)
	if !ok {
		return 0, fmt.Errorf("expected a member from S1 to S%d, found %s", action.MaxIDs, syntax.Quote(text))
	}
	return t, nil
}

// member reads the name of one of the scenario's members, such as S1, or the word `leader`.
func (r *parser) member() action.Target { return r.parseWord("a member", r.sc.parseMember) }

// members reads one or more distinct member names, up to the end of the line or one of stopWords.
func (r *parser) members(stopWords ...string) (list []action.Target) {
	for len(list) == 0 || (!r.Done() && !slices.Contains(stopWords, r.Peek())) {
		t := r.memberOrSuggest("a member", stopWords)
		r.checkNotNamed(t, list)
		list = append(list, t)
	}
	return list
}

// checkNotNamed fails if t is among the members that the action has named before.
func (r *parser) checkNotNamed(t action.Target, earlier []action.Target) {
	if slices.Contains(earlier, t) {
		r.failf("%v is named twice", t)
	}
}

// numberedMember reads a member name such as S1. Unlike parser.member, it rejects the word `leader`.
func (r *parser) numberedMember() raft.ID {
	t := r.member()
	if t == action.Leader {
		r.failf("expected a member's name such as S1, found %s", syntax.Quote(t.String()))
	}
	return raft.ID(t)
}

// parseMember parses text as the name of a member of s, such as S1, or as the word `leader`.
func (s *Scenario) parseMember(text string) (action.Target, error) {
	if text == action.Leader.String() {
		return action.Leader, nil
	}
	t, ok := memberByName(text)
	if ok && (s.anyMember || int(t) <= s.config.Members || slices.Contains(s.joining, t)) {
		return t, nil
	}

	names := append(s.memberNames(), action.Leader.String())
	digits, named := strings.CutPrefix(text, "S")
	if named && syntax.IsDigits(digits) && digits[0] != '0' {
		return 0, fmt.Errorf("member %s does not exist: expected %s", syntax.Quote(text), english.Alternatives(names))
	}
	return 0, syntax.UnknownWord("member", text, names)
}

// memberNames returns the names of the initial members and of those that the schedule adds.
func (s *Scenario) memberNames() []string {
	var names []string
	for i := 1; i <= s.config.Members; i++ {
		names = append(names, action.Target(i).String())
	}
	for _, t := range s.joining {
		names = append(names, t.String())
	}
	return names
}

// groups reads the two sides of a network fault, up to one of stopWords: `A…`, `A… | B…` or one-way `A… > B…`.
func (r *parser) groups(stopWords ...string) (a, b []action.Target, oneWay bool) {
	group := &a
	sides := 1

	// A quoted (Literal) word is never a stop word.
	for !r.Done() && (r.Remaining()[0].Literal || !slices.Contains(stopWords, r.Peek())) {
		if r.Peek() == "|" || r.Peek() == ">" {
			oneWay = r.word("") == ">"
			group = &b
			sides++
			continue
		}

		member := r.memberOrSuggest("a member", stopWords)
		r.checkNotNamed(member, slices.Concat(a, b))
		*group = append(*group, member)
	}

	if sides > 2 || (sides == 2 && (a == nil || b == nil)) {
		r.failf("expected members on both sides of one | or >, such as S1 S2 | S3 S4 S5")
	}
	return a, b, oneWay
}

// memberOrSuggest reads a member name. If the word looks like a misspelling of one of otherKeywords, the error
// suggests that keyword. errorHint describes the word if it is missing.
func (r *parser) memberOrSuggest(errorHint string, otherKeywords []string) action.Target {
	text := r.word(errorHint)
	member, err := r.sc.parseMember(text)
	if err != nil {
		if near := syntax.Nearest(text, otherKeywords); near != "" && syntax.Nearest(text, r.sc.memberNames()) == "" {
			err = fmt.Errorf("unknown word %s: did you mean %q?", syntax.Quote(text), near)
		}
	}
	return r.checked(member, err)
}
