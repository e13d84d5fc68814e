package scenario

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
)

// singleMemberParser returns the parser of an action on one member.
func singleMemberParser(action func(raftsim.Target) raftsim.Action) func(*reader) (raftsim.Action, error) {
	return func(r *reader) (raftsim.Action, error) {
		member, err := r.member()
		return action(member), err
	}
}

// multiMemberParser returns the parser of an action that can name several members.
func multiMemberParser(action func(raftsim.Target) raftsim.Action) func(*reader) (raftsim.Action, error) {
	return func(r *reader) (raftsim.Action, error) {
		members, err := r.members()
		if err != nil {
			return nil, err
		}
		return forMembers(members, action(members[0])), nil
	}
}

// forMembers returns an action on one or several members.
func forMembers(members []raftsim.Target, a raftsim.Action) raftsim.Action {
	if len(members) == 1 {
		return a
	}
	return raftsim.Each{Action: a, Members: members}
}

func parseCrash(r *reader) (raftsim.Action, error) {
	members, err := r.members("torn")
	if err != nil {
		return nil, err
	}
	return forMembers(members, raftsim.Crash{Member: members[0], Torn: r.take("torn")}), nil
}

func parseRestart(r *reader) (raftsim.Action, error) {
	if r.empty() {
		return raftsim.Restart{}, nil
	}
	if r.take(raftsim.TheLeader.String()) {
		return nil, fmt.Errorf("the leader is running: expected a member, or nothing to restart all members that are down")
	}
	return multiMemberParser(func(t raftsim.Target) raftsim.Action { return raftsim.Restart{Member: t} })(r)
}

// parsePause reads `MEMBER`, or `client NAME TIME`.
func parsePause(r *reader) (raftsim.Action, error) {
	if !r.take("client") {
		members, err := r.members("client")
		if err != nil {
			return nil, err
		}
		return forMembers(members, raftsim.Pause{Member: members[0]}), nil
	}
	name, err := value(r, "a client's name", r.sc.parseClientName)
	if err != nil {
		return nil, err
	}
	t, err := value(r, "a duration", parseSpan)
	return raftsim.PauseClient{Client: name, For: t}, err
}

func parseResume(r *reader) (raftsim.Action, error) {
	if r.empty() {
		return raftsim.Resume{}, nil
	}
	return multiMemberParser(func(t raftsim.Target) raftsim.Action { return raftsim.Resume{Member: t} })(r)
}

// parseClock reads `MEMBER rate ±PPM`, `MEMBER jump ±TIME` or `MEMBER wall ±TIME`.
func parseClock(r *reader) (raftsim.Action, error) {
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
		return raftsim.ClockRate{Member: member, Rate: rate}, err
	}
	by, err := value(r, "a shift such as +20ms", parseShift)
	if what == "wall" {
		return raftsim.SetWallClock{Member: member, By: by}, err
	}
	return raftsim.ClockJump{Member: member, By: by}, err
}

func parseSettle(r *reader) (raftsim.Action, error) {
	within, err := value(r, "a time limit such as 5s", parseSpan)
	return raftsim.Settle{Within: within}, err
}

// membershipChanges lists the keywords of the `members` action in canonical order. isNew marks those that take new members.
var membershipChanges = []struct {
	word  string
	isNew bool
	field func(*raftsim.Reconfigure) *[]raftsim.Target
}{
	{"add", true, func(a *raftsim.Reconfigure) *[]raftsim.Target { return &a.Add }},
	{"add-voter", true, func(a *raftsim.Reconfigure) *[]raftsim.Target { return &a.AddVoter }},
	{"add-learner", true, func(a *raftsim.Reconfigure) *[]raftsim.Target { return &a.AddLearner }},
	{"promote", false, func(a *raftsim.Reconfigure) *[]raftsim.Target { return &a.Promote }},
	{"remove", false, func(a *raftsim.Reconfigure) *[]raftsim.Target { return &a.Remove }},
}

// parseReconfigure reads changes such as `add S6 remove S1`, which together are one change.
func parseReconfigure(r *reader) (raftsim.Action, error) {
	var a raftsim.Reconfigure
	var names []string
	for _, c := range membershipChanges {
		names = append(names, c.word)
	}
	at, err := r.choice("change", names...)
	if err != nil {
		return nil, err
	}
	seen := map[raftsim.Target]bool{}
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
		a.NotStarted = len(a.Newcomers()) > 0 && r.take("not-started")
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
func (r *reader) changedMember(isNew bool) (raftsim.Target, error) {
	if !isNew {
		return r.member()
	}
	t, err := value(r, "a new member", parseMemberID)
	if err == nil && int(t) <= r.sc.config.Members {
		err = fmt.Errorf("%v exists from the beginning: expected a new member from S%d to S%d", t, r.sc.config.Members+1, raftsim.MaxIDs)
	}
	return t, err
}
