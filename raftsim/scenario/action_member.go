package scenario

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/action"
)

// singleMemberParser returns the parser of an action on one member.
func singleMemberParser(act func(action.Target) action.Action) func(*reader) (action.Action, error) {
	return func(r *reader) (action.Action, error) {
		member, err := r.member()
		return act(member), err
	}
}

// multiMemberParser returns the parser of an action that can name several members.
func multiMemberParser(act func(action.Target) action.Action) func(*reader) (action.Action, error) {
	return func(r *reader) (action.Action, error) {
		members, err := r.members()
		if err != nil {
			return nil, err
		}
		return forMembers(members, act(members[0])), nil
	}
}

// forMembers returns an action on one or several members.
func forMembers(members []action.Target, a action.Action) action.Action {
	if len(members) == 1 {
		return a
	}
	return action.Each{Action: a, Members: members}
}

func parseCrash(r *reader) (action.Action, error) {
	members, err := r.members("torn")
	if err != nil {
		return nil, err
	}
	return forMembers(members, action.Crash{Member: members[0], Torn: r.take("torn")}), nil
}

func parseRestart(r *reader) (action.Action, error) {
	if r.empty() {
		return action.Restart{}, nil
	}
	if r.take(action.Leader.String()) {
		return nil, fmt.Errorf("the leader is running: expected a member, or nothing to restart all members that are down")
	}
	return multiMemberParser(func(t action.Target) action.Action { return action.Restart{Member: t} })(r)
}

// parsePause reads `MEMBER`, or `client NAME TIME`.
func parsePause(r *reader) (action.Action, error) {
	if !r.take("client") {
		members, err := r.members("client")
		if err != nil {
			return nil, err
		}
		return forMembers(members, action.Pause{Member: members[0]}), nil
	}
	name, err := value(r, "a client's name", r.sc.parseClientName)
	if err != nil {
		return nil, err
	}
	t, err := value(r, "a duration", parseSpan)
	return action.PauseClient{Client: name, For: t}, err
}

func parseResume(r *reader) (action.Action, error) {
	if r.empty() {
		return action.Resume{}, nil
	}
	return multiMemberParser(func(t action.Target) action.Action { return action.Resume{Member: t} })(r)
}

// parseClock reads `MEMBER rate ±PPM`, `MEMBER jump ±TIME` or `MEMBER wall ±TIME`.
func parseClock(r *reader) (action.Action, error) {
	member, err := r.member()
	if err != nil {
		return nil, err
	}
	what, err := r.choice("word", "rate", "jump", "wall")
	if err != nil {
		return nil, err
	}
	if what == "rate" {
		rate, err := value(r, "a rate such as +100ppm", parseRate)
		return action.ClockRate{Member: member, Rate: rate}, err
	}
	by, err := value(r, "a shift such as +20ms", parseShift)
	if what == "wall" {
		return action.SetWallClock{Member: member, By: by}, err
	}
	return action.ClockJump{Member: member, By: by}, err
}

func parseSettle(r *reader) (action.Action, error) {
	within, err := value(r, "a time limit such as 5s", parseSpan)
	return action.Settle{Within: within}, err
}

// membershipChanges lists the keywords of the `members` action in canonical order. isNew marks those that take new members.
var membershipChanges = []struct {
	word  string
	isNew bool
	field func(*action.Reconfigure) *[]action.Target
}{
	{"add", true, func(a *action.Reconfigure) *[]action.Target { return &a.Add }},
	{"add-voter", true, func(a *action.Reconfigure) *[]action.Target { return &a.AddVoter }},
	{"add-learner", true, func(a *action.Reconfigure) *[]action.Target { return &a.AddLearner }},
	{"promote", false, func(a *action.Reconfigure) *[]action.Target { return &a.Promote }},
	{"remove", false, func(a *action.Reconfigure) *[]action.Target { return &a.Remove }},
}

// parseReconfigure reads changes such as `add S6 remove S1`, which together are one change.
func parseReconfigure(r *reader) (action.Action, error) {
	var a action.Reconfigure
	var names []string
	for _, c := range membershipChanges {
		names = append(names, c.word)
	}
	at, err := r.choice("change", names...)
	if err != nil {
		return nil, err
	}
	seen := map[action.Target]bool{}
	for current := at; ; {
		for _, c := range membershipChanges {
			if c.word != current {
				continue
			}
			t, err := r.changedMember(c.isNew)
			if err == nil && seen[t] {
				err = fmt.Errorf("%v is named twice", t)
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", current, err)
			}
			seen[t] = true
			*c.field(&a) = append(*c.field(&a), t)
		}
		a.NotStarted = len(a.NewMembers()) > 0 && r.take("not-started")
		if r.empty() || a.NotStarted {
			return a, nil
		}
		for _, name := range names {
			if r.take(name) {
				current = name
			}
		}
	}
}

// changedMember reads a member that a membership change affects. If isNew is set, it must not be an initial member.
func (r *reader) changedMember(isNew bool) (action.Target, error) {
	if !isNew {
		return r.member()
	}
	t, err := value(r, "a new member", parseMemberID)
	if err == nil && int(t) <= r.sc.config.Members {
		err = fmt.Errorf("%v exists from the beginning: expected a new member from S%d to S%d", t, r.sc.config.Members+1, action.MaxIDs)
	}
	return t, err
}
