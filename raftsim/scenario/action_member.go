package scenario

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// forMembers returns an action that repeats base for each member. With one member, it returns base unchanged.
func forMembers(members []action.Target, base action.Action) action.Action {
	if len(members) == 1 {
		return base
	}
	return action.Each{Action: base, Members: members}
}

func parseCrashAction(r *parser) action.Action {
	members := r.members("torn")
	return forMembers(members, action.Crash{Member: members[0], Torn: r.Accept("torn")})
}

func parseKill(r *parser) action.Action {
	members := r.members()
	return forMembers(members, action.Kill{Member: members[0]})
}

func parseRestartAction(r *parser) action.Action {
	if r.Done() {
		// Without a member, the action restarts all that are down.
		return action.Restart{}
	}
	if r.Accept(action.Leader.String()) {
		r.failf("the leader is running: expected a member, or nothing to restart all members that are down")
	}

	members := r.members()
	return forMembers(members, action.Restart{Member: members[0]})
}

// parsePause reads the rest of the action `pause MEMBER…` or `pause client NAME DURATION`.
func parsePause(r *parser) action.Action {
	if r.Accept("client") {
		return action.PauseClient{Client: r.clientName(), For: r.parseWord("a duration", unit.ParsePositiveTime)}
	}

	// Passing "client" lets the error suggest it for a misspelled word.
	members := r.members("client")
	return forMembers(members, action.Pause{Member: members[0]})
}

func parseResumeAction(r *parser) action.Action {
	if r.Done() {
		// Without a member, the action resumes all that are paused.
		return action.Resume{}
	}
	if r.Accept("client") {
		return action.ResumeClient{Client: r.clientName()}
	}

	members := r.members()
	return forMembers(members, action.Resume{Member: members[0]})
}

// parseClock reads the rest of a `clock` fault: `MEMBER rate ±PPM`, `MEMBER jump ±TIME` or `MEMBER wall ±TIME`.
func parseClock(r *parser) action.Action {
	member := r.member()
	what := r.choice("word", "rate", "jump", "wall")
	if what == "rate" {
		return action.ClockRate{Member: member, Rate: r.parseWord("a rate such as +100ppm", unit.ParseRate)}
	}

	by := r.parseWord("a shift such as +20ms", unit.ParseSignedTime)
	if what == "wall" {
		return action.SetWallClock{Member: member, By: by}
	}
	return action.ClockJump{Member: member, By: by}
}

// parseSettle reads the rest of the action `settle TIME [drain-after TIME]`.
func parseSettle(r *parser) action.Action {
	a := action.Settle{Within: r.parseWord("a time limit such as 5s", unit.ParsePositiveTime)}
	if r.Accept("drain-after") {
		a.DrainAfter = r.parseWord("a time such as 1s", unit.ParsePositiveTime)
	}
	return a
}

// membershipChanges lists the keywords of the `members` action. Those that begin with "add" name new members.
var membershipChanges = []string{"add", "add-voter", "add-learner", "promote", "remove"}

// parseReconfigure reads a list such as `add S6 remove S1`, and returns it as a single membership change.
func parseReconfigure(r *parser) action.Action {
	var a action.Reconfigure
	lists := map[string]*[]action.Target{
		"add": &a.Add, "add-voter": &a.AddVoter, "add-learner": &a.AddLearner,
		"promote": &a.Promote, "remove": &a.Remove,
	}

	// A keyword applies to all members up to the next keyword.
	keyword := r.choice("change", membershipChanges...)
	parseOne := func(r *parser) action.Target {
		t := r.changedMember(strings.HasPrefix(keyword, "add"))
		r.checkNotNamed(t, slices.Concat(a.NewMembers(), a.Promote, a.Remove))
		return t
	}
	for {
		t := r.within(keyword, parseOne)
		*lists[keyword] = append(*lists[keyword], t)

		// not-started is valid only after a member was added, and ends the list.
		a.NotStarted = len(a.NewMembers()) > 0 && r.Accept("not-started")
		if r.Done() || a.NotStarted {
			return a
		}
		for _, next := range membershipChanges {
			if r.Accept(next) {
				keyword = next
			}
		}
	}
}

// changedMember reads a member that a membership change affects. If isNew is set, it must not be an initial member.
func (r *parser) changedMember(isNew bool) action.Target {
	if !isNew {
		return r.member()
	}

	t := r.parseWord("a new member", parseMemberID)
	if initial := r.sc.config.Members; int(t) <= initial {
		r.failf("%v is one of the initial members: expected a new member from S%d to S%d", t, initial+1, action.MaxIDs)
	}
	return t
}

// parseSnapshotAction reads `save NAME MEMBER` or `restore NAME MEMBER… [bump N]`.
func parseSnapshotAction(r *parser) action.Action {
	what := r.choice("snapshot action", "save", "restore")
	name := r.nonEmpty("the name of a snapshot")
	if what == "save" {
		return action.SaveSnapshot{Name: name, Member: r.member()}
	}

	a := action.RestoreSnapshot{Name: name, Members: r.members("bump")}
	if r.Accept("bump") {
		a.Bump = kv.Revision(r.number("a revision increment", 1, action.MaxBump))
	}
	return a
}
