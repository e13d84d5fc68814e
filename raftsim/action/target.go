package action

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// Target selects the member that an action applies to: a member ID (from 1), or Leader, which is resolved when the
// action runs. The zero Target is valid only where AllMembers or AnyMember is allowed.
type Target int

// Special targets, which are not member IDs.
const (
	// Leader selects the leader of the highest term.
	Leader Target = -1
	// AllMembers makes a Restart action apply to every stopped member, and a Resume action to every paused member.
	AllMembers Target = 0
	// AnyMember lets a client pick the member for its requests, and fail over to another member after an error.
	AnyMember Target = 0
)

func (t Target) String() string {
	if t == Leader {
		return "leader"
	}
	return "S" + strconv.Itoa(int(t))
}

// FormatTargets returns the members in ts separated by spaces, such as "S1 S2 leader".
func FormatTargets(ts []Target) string {
	return strings.Join(syntax.Names(ts), " ")
}

// formatGroups formats keyword and the member groups a and b: "heal S1 | S2 S3", or with ">" if oneWay is set.
func formatGroups(keyword string, a, b []Target, oneWay bool) string {
	if len(a) > 0 {
		keyword += " " + FormatTargets(a)
	}
	if len(b) > 0 && oneWay {
		keyword += " > " + FormatTargets(b)
	} else if len(b) > 0 {
		keyword += " | " + FormatTargets(b)
	}
	return keyword
}

// formatOptionalTarget returns keyword followed by t, such as "restart S1", or only keyword if t is AllMembers.
func formatOptionalTarget(keyword string, t Target) string {
	if t == 0 {
		return keyword
	}
	return keyword + " " + t.String()
}

// Validate returns an error unless t is Leader, an initial member, or a member that joins during the run that s
// describes.
func (t Target) Validate(s Scope) error {
	if t == Leader || (t >= 1 && int(t) <= s.InitialMembers()) || s.Joins(t) {
		return nil
	}
	if t == 0 {
		return fmt.Errorf("no member is named: set it to action.Leader or a number from 1 to %d", s.InitialMembers())
	}
	return fmt.Errorf("member %v does not exist: the members are S1 to S%d", t, s.InitialMembers())
}

// validateOrAll returns an error unless t is AllMembers, Leader or a member in scope s.
func validateOrAll(s Scope, t Target) error {
	if t == AllMembers {
		return nil
	}
	return t.Validate(s)
}

// validateGroups checks that all members of groups a and b exist in scope s, and that none is in both groups.
func validateGroups(s Scope, a, b []Target) error {
	for _, t := range slices.Concat(a, b) {
		if err := t.Validate(s); err != nil {
			return err
		}
	}

	for _, t := range a {
		if slices.Contains(b, t) {
			return fmt.Errorf("%v is in both groups", t)
		}
	}
	return nil
}
