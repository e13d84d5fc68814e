package scenario

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// singleMemberParser returns a parser that reads one member name and passes it to newAction.
func singleMemberParser(newAction func(action.Target) action.Action) func(*parser) (action.Action, error) {
	return func(r *parser) (action.Action, error) {
		member, err := r.member()
		return newAction(member), err
	}
}

// multiMemberParser returns a parser that reads one or more member names and applies newAction's action to each.
func multiMemberParser(newAction func(action.Target) action.Action) func(*parser) (action.Action, error) {
	return func(r *parser) (action.Action, error) {
		members, err := r.members()
		if err != nil {
			return nil, err
		}
		return forMembers(members, newAction(members[0])), nil
	}
}

// forMembers returns an action that repeats base for each member. With one member, it returns base unchanged.
func forMembers(members []action.Target, base action.Action) action.Action {
	if len(members) == 1 {
		return base
	}
	return action.Each{Action: base, Members: members}
}

func parseCrashAction(r *parser) (action.Action, error) {
	members, err := r.members("torn")
	if err != nil {
		return nil, err
	}
	return forMembers(members, action.Crash{Member: members[0], Torn: r.Accept("torn")}), nil
}

func parseRestartAction(r *parser) (action.Action, error) {
	if r.Done() {
		// Without a member, the action restarts all that are down.
		return action.Restart{}, nil
	}
	if r.Accept(action.Leader.String()) {
		return nil, fmt.Errorf(
			"the leader is running: expected a member, or nothing to restart all members that are down")
	}
	return multiMemberParser(func(t action.Target) action.Action { return action.Restart{Member: t} })(r)
}

// parsePause reads the rest of the action `pause MEMBER…` or `pause client NAME DURATION`.
func parsePause(r *parser) (action.Action, error) {
	if !r.Accept("client") {
		// Passing "client" lets the error suggest it for a misspelled word.
		members, err := r.members("client")
		if err != nil {
			return nil, err
		}
		return forMembers(members, action.Pause{Member: members[0]}), nil
	}

	name, err := r.clientName()
	if err != nil {
		return nil, err
	}
	t, err := r.parseWord("a duration", unit.ParsePositiveTime)
	return action.PauseClient{Client: name, For: t}, err
}

func parseResumeAction(r *parser) (action.Action, error) {
	if r.Done() {
		// Without a member, the action resumes all that are paused.
		return action.Resume{}, nil
	}
	if r.Accept("client") {
		name, err := r.clientName()
		return action.ResumeClient{Client: name}, err
	}
	return multiMemberParser(func(t action.Target) action.Action { return action.Resume{Member: t} })(r)
}

// parseClock reads the rest of a `clock` fault: `MEMBER rate ±PPM`, `MEMBER jump ±TIME` or `MEMBER wall ±TIME`.
func parseClock(r *parser) (action.Action, error) {
	member, err := r.member()
	if err != nil {
		return nil, err
	}
	what, err := r.Choice("word", "rate", "jump", "wall")
	if err != nil {
		return nil, err
	}

	if what == "rate" {
		rate, err := r.parseWord("a rate such as +100ppm", unit.ParseRate)
		return action.ClockRate{Member: member, Rate: rate}, err
	}

	by, err := r.parseWord("a shift such as +20ms", unit.ParseSignedTime)
	if what == "wall" {
		return action.SetWallClock{Member: member, By: by}, err
	}
	return action.ClockJump{Member: member, By: by}, err
}

// parseSettle reads the rest of the action `settle TIME [drain-after TIME]`.
func parseSettle(r *parser) (_ action.Action, err error) {
	var a action.Settle
	a.Within, err = r.parseWord("a time limit such as 5s", unit.ParsePositiveTime)
	if err == nil && r.Accept("drain-after") {
		a.DrainAfter, err = r.parseWord("a time such as 1s", unit.ParsePositiveTime)
	}
	return a, err
}

// membershipChanges lists the keywords of the `members` action. Those that begin with "add" name new members.
var membershipChanges = []string{"add", "add-voter", "add-learner", "promote", "remove"}

// parseReconfigure reads a list such as `add S6 remove S1`, and returns it as a single membership change.
func parseReconfigure(r *parser) (action.Action, error) {
	keyword, err := r.Choice("change", membershipChanges...)
	if err != nil {
		return nil, err
	}

	var a action.Reconfigure
	lists := map[string]*[]action.Target{
		"add": &a.Add, "add-voter": &a.AddVoter, "add-learner": &a.AddLearner,
		"promote": &a.Promote, "remove": &a.Remove,
	}
	seen := map[action.Target]bool{}

	// Each iteration reads one member. A keyword applies to all members up to the next keyword.
	for {
		t, err := r.changedMember(strings.HasPrefix(keyword, "add"))
		if err == nil && seen[t] {
			err = fmt.Errorf("%v is named twice", t)
		}
		if err != nil {
			return nil, inKeyword(keyword, err)
		}
		seen[t] = true
		*lists[keyword] = append(*lists[keyword], t)

		// not-started is valid only after a member was added, and ends the list.
		a.NotStarted = len(a.NewMembers()) > 0 && r.Accept("not-started")
		if r.Done() || a.NotStarted {
			return a, nil
		}

		for _, next := range membershipChanges {
			if r.Accept(next) {
				keyword = next
			}
		}
	}
}

// changedMember reads a member that a membership change affects. If isNew is set, it must not be an initial member.
func (r *parser) changedMember(isNew bool) (action.Target, error) {
	if !isNew {
		return r.member()
	}
	t, err := r.parseWord("a new member", parseMemberID)
	if err == nil && int(t) <= r.sc.config.Members {
		err = fmt.Errorf("%v is one of the initial members: expected a new member from S%d to S%d",
			t, r.sc.config.Members+1, action.MaxIDs)
	}
	return t, err
}

// parseSnapshotAction reads `save NAME MEMBER` or `restore NAME MEMBER… [bump N]`.
func parseSnapshotAction(r *parser) (action.Action, error) {
	what, err := r.Choice("snapshot action", "save", "restore")
	if err != nil {
		return nil, err
	}
	name, err := r.NonEmpty("the name of a snapshot")
	if err != nil {
		return nil, err
	}

	if what == "save" {
		member, err := r.member()
		return action.SaveSnapshot{Name: name, Member: member}, err
	}

	a := action.RestoreSnapshot{Name: name}
	if a.Members, err = r.members("bump"); err == nil && r.Accept("bump") {
		var bump int64
		bump, err = r.Int("a revision increment", 1, action.MaxBump)
		a.Bump = kv.Revision(bump)
	}
	return a, err
}
