package generate

import (
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// authNames are those of the users, and of the roles.
var authNames = []string{auth.Root, "anna", "b c"}

// addAuth gives the requests and watches of c random callers, enables authentication, and schedules changes of users
// and roles up to the time end. The checkers leave denied requests out of the log that they replay, so they notice if
// one has had an effect.
func addAuth(c *raftsim.Config, g *storeGenerator, end unit.Time) {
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

	// Enable authentication with two users, once a leader is likely.
	begin := min(c.Timing.Election.Max, end)
	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: auth.Root},
		{Action: kv.UserGrantRole, User: auth.Root, Role: auth.Root},
		{Action: kv.UserAdd, User: "anna"},
		{Action: kv.RoleAdd, Role: "anna"},
		{Action: kv.UserGrantRole, User: "anna", Role: "anna"},
		{Action: kv.RoleGrantPermission, Role: "anna", Permission: g.permission()},
		{Action: kv.AuthEnable},
	} {
		add(begin, auth.Caller{}, r)
	}

	for range g.rng("auth requests", 16) {
		add(begin+millis(g.rng, "at", 0, int((end-begin)/ms)), g.caller(), g.authRequest())
	}
}

// caller returns root about half of the time, so that the store does not stay empty.
func (g *storeGenerator) caller() auth.Caller {
	if !g.rng.CoinFlip("other caller") {
		return auth.Caller{Credential: auth.Certificate, User: auth.Root}
	}

	user, revision := mix.Pick(g.rng, "user", authNames...), uint64(g.rng("auth revision", 12))
	return mix.Pick(g.rng, "caller", auth.Caller{Credential: auth.Certificate, User: "anna"},
		auth.Caller{Credential: auth.Token, User: user, Revision: revision},
		auth.Caller{Credential: auth.JWT, User: user, Revision: revision},
		auth.Caller{}, auth.Caller{Credential: auth.Invalid}, auth.Caller{Credential: auth.Internal})
}

// authRequest sets only the fields that its action needs, so that a scenario can show it as a command.
func (g *storeGenerator) authRequest() kv.AuthRequest {
	r := kv.AuthRequest{Action: kv.AuthAction(g.rng("auth action", int(kv.RoleRevokePermission)+1))}
	// The actions on one user lie between UserList and RoleList, and those on one role follow RoleList.
	if r.Action > kv.UserList && r.Action < kv.RoleList {
		r.User = mix.Pick(g.rng, "user", authNames...)
	}
	if r.Action > kv.RoleList || r.Action == kv.UserGrantRole || r.Action == kv.UserRevokeRole {
		r.Role = mix.Pick(g.rng, "role", authNames...)
	}
	if r.Action == kv.RoleGrantPermission {
		r.Permission = g.permission()
	}
	if r.Action == kv.RoleRevokePermission {
		r.Permission.Span = g.Span()
	}
	return r
}

func (g *storeGenerator) permission() kv.Permission {
	access := mix.Pick(g.rng, "access", kv.ReadWriteAccess, kv.ReadAccess, kv.WriteAccess)
	return kv.Permission{Access: access, Span: g.Span()}
}
