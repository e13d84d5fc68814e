package generate

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/kvgen"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// authNames are those of the users, and of the roles. Most changes concern anna, who also sends most requests.
var authNames = []string{auth.Root, "anna", "anna", "anna", "anna", "b c"}

// AddUsers makes users, roles and alarms change in c, a result of Case, and adds requests of random callers. All that
// happens in the second half of the faults, because authentication locks out the workloads, which are anonymous.
func AddUsers(c *raftsim.Config, rng Source) {
	g := &storeGenerator{kvgen.WellFormed(rng, []string{"x", "y", "z"}, 1), rng}
	end := lastAction(c).At - ms
	addManualClient(c, "guest", 100*ms)
	invoke := func(at unit.Time, r kv.Request) {
		addAction(c, at, action.Invoke{Client: "guest", Member: randomMember(rng, c), Request: r})
	}

	invoke(end/3, kv.LeaseGrantRequest{ID: 1, TTL: 9})
	for _, r := range append(g.Requests(), kv.AlarmRequest{Action: kv.RaiseAlarm, Member: 1, Alarm: kv.NoSpace}) {
		switch r.(type) {
		case kv.DeleteRangeRequest, kv.TxnRequest: // they could delete the keys of a workload
		default:
			invoke(g.timeIn(end/2, end), r)
		}
	}

	addAuth(c, g, end/2, end)
	c.Schedule = action.Sorted(c.Schedule)
}

func (g *storeGenerator) timeIn(from, to unit.Time) unit.Time {
	return millis(g.rng, "at", int(from/ms), int(to/ms))
}

// addAuth gives the requests and watches of c random callers, enables authentication at the time begin, and changes
// users and roles until end. The checkers leave denied requests out of the log that they replay, so they notice if one
// has had an effect.
func addAuth(c *raftsim.Config, g *storeGenerator, begin, end unit.Time) {
	for i, s := range c.Schedule {
		switch a := s.Action.(type) {
		case action.Invoke:
			a.Caller = g.caller()
			c.Schedule[i].Action = a
		case action.StartWatch:
			a.Caller = g.caller()
			c.Schedule[i].Action = a
		}
	}

	addManualClient(c, "admin", 500*ms)
	add := func(at unit.Time, caller auth.Caller, r kv.AuthRequest) {
		addAction(c, at, action.Invoke{Client: "admin", Member: action.Leader, Caller: caller, Request: r})
	}

	// There are few permissions, so that a revocation often names one that was granted.
	permissions := []kv.Permission{g.permission(), g.permission(), g.permission()}
	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: auth.Root},
		{Action: kv.UserGrantRole, User: auth.Root, Role: auth.Root},
		{Action: kv.UserAdd, User: "anna"},
		{Action: kv.RoleAdd, Role: "anna"},
		{Action: kv.UserGrantRole, User: "anna", Role: "anna"},
		{Action: kv.RoleGrantPermission, Role: "anna", Permission: permissions[0]},
		{Action: kv.AuthEnable},
	} {
		add(begin, auth.Caller{}, r)
	}

	for range g.rng("auth requests", 32) {
		add(g.timeIn(begin, end), g.caller(), g.authRequest(g.rng.Pick("permission", permissions...)))
	}
}

// caller returns root a third of the time, so that the store does not stay empty.
func (g *storeGenerator) caller() auth.Caller {
	if g.rng.OneInThree("root") {
		return auth.Caller{Credential: auth.Certificate, User: auth.Root}
	}

	user := g.rng.Pick("user", authNames...)
	revision := uint64(g.rng("auth revision", 12))
	certified := auth.Caller{Credential: auth.Certificate, User: user}
	return g.rng.Pick("caller", certified, certified, certified, certified,
		auth.Caller{Credential: auth.Token, User: user, Revision: revision},
		auth.Caller{Credential: auth.JWT, User: user, Revision: revision},
		auth.Caller{}, auth.Caller{Credential: auth.Invalid}, auth.Caller{Credential: auth.Internal})
}

// authRequest sets only the fields that its action needs, so that a scenario can show it as a command.
func (g *storeGenerator) authRequest(p kv.Permission) kv.AuthRequest {
	r := kv.AuthRequest{Action: kv.AuthAction(g.rng("auth action", int(kv.RoleRevokePermission)+1))}
	// The actions on one user lie between UserList and RoleList, and those on one role follow RoleList.
	if r.Action > kv.UserList && r.Action < kv.RoleList {
		r.User = g.rng.Pick("user", authNames...)
	}
	if r.Action > kv.RoleList || r.Action == kv.UserGrantRole || r.Action == kv.UserRevokeRole {
		r.Role = g.rng.Pick("role", authNames...)
	}
	if r.Action == kv.RoleGrantPermission {
		r.Permission = p
	}
	if r.Action == kv.RoleRevokePermission {
		r.Permission.Span = p.Span
	}
	return r
}

func (g *storeGenerator) permission() kv.Permission {
	access := g.rng.Pick("access", kv.ReadWriteAccess, kv.ReadAccess, kv.WriteAccess)
	return kv.Permission{Access: access, Span: g.Span()}
}
