package machine_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// machineWithAlice returns a machine with authentication enabled, where alice may read the keys that start with "a".
func machineWithAlice(config machine.Config) *machine.Machine {
	m := machine.New(config)
	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: "root"},
		{Action: kv.UserGrantRole, User: "root", Role: "root"},
		{Action: kv.UserAdd, User: "alice"},
		{Action: kv.RoleAdd, Role: "app"},
		{Action: kv.UserGrantRole, User: "alice", Role: "app"},
		grantToApp(kv.ReadAccess, "a"),
		{Action: kv.AuthEnable},
	} {
		mustApply(m, 0, r)
	}
	return m
}

func grantToApp(access kv.Access, prefix string) kv.AuthRequest {
	permission := kv.Permission{Access: access, Span: kv.Prefix(prefix)}
	return kv.AuthRequest{Action: kv.RoleGrantPermission, Role: "app", Permission: permission}
}

func TestWatchEndsWithItsPermission(t *testing.T) {
	revoke := kv.AuthRequest{Action: kv.RoleRevokePermission, Role: "app", Permission: kv.Permission{Span: kv.Prefix("a")}}
	type changes = []kv.AuthRequest
	for name, test := range map[string]struct {
		changes changes
		// The watcher ends for a simple token, a JWT, and a certificate, respectively.
		ends [3]bool
	}{
		"revoke the permission": {changes{revoke}, [3]bool{true, true, true}},
		"revoke and grant":      {changes{revoke, grantToApp(kv.ReadAccess, "a")}, [3]bool{true, true, true}},
		"keep only a part":      {changes{grantToApp(kv.ReadAccess, "ab"), revoke}, [3]bool{true, true, true}},
		"allow only writes":     {changes{grantToApp(kv.WriteAccess, "a")}, [3]bool{true, true, true}},
		"revoke the role":       {changes{{Action: kv.UserRevokeRole, User: "alice", Role: "app"}}, [3]bool{true, true, true}},
		"delete the role":       {changes{{Action: kv.RoleDelete, Role: "app"}}, [3]bool{true, true, true}},
		"delete the user":       {changes{{Action: kv.UserDelete, User: "alice"}}, [3]bool{true, true, true}},
		"change the password":   {changes{{Action: kv.UserChangePassword, User: "alice"}}, [3]bool{true, true, false}},
		"disable and enable":    {changes{{Action: kv.AuthDisable}, {Action: kv.AuthEnable}}, [3]bool{true, true, false}},
		"disable":               {changes: changes{{Action: kv.AuthDisable}, revoke}},
		"change another user":   {changes: changes{{Action: kv.UserChangePassword, User: "root"}}},
		"keep another role":     {changes: changes{{Action: kv.UserGrantRole, User: "alice", Role: "root"}, revoke}},
	} {
		for i, credential := range []auth.Credential{auth.Token, auth.JWT, auth.Certificate} {
			for _, lags := range []bool{false, true} {
				t.Run(fmt.Sprint(name, "/", credential, "/", lags), func(t *testing.T) {
					testWatchAfterChanges(t, credential, lags, test.changes, test.ends[i])
				})
			}
		}
	}
}

// testWatchAfterChanges writes a key before and after changes, while alice and the process itself watch on one stream.
func testWatchAfterChanges(t *testing.T, credential auth.Credential, lags bool, changes []kv.AuthRequest, ends bool) {
	config := testConfig()
	if lags {
		config.Watch.Buffer = 1
	}
	m := machineWithAlice(config)
	const alice, own = 1, 2
	s := m.Watches().Open()
	caller := auth.Caller{Credential: credential, User: "alice", Revision: new(m.Auth()).Revision()}
	s.CreateAs(caller, watch.CreateRequest{ID: alice, Span: kv.Prefix("a")})
	s.Create(watch.CreateRequest{ID: own, Span: kv.Prefix("a")})

	mustApply(m, 0, kv.PutRequest{Key: "a", Value: "before"})
	for _, r := range changes {
		mustApply(m, 0, r)
	}
	mustApply(m, 0, kv.PutRequest{Key: "a", Value: "after"})

	last := map[watch.ID]string{}
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		if last[r.ID] == "denied" || last[r.ID] == "after" {
			t.Errorf("%v follows %q", r, last[r.ID])
		}
		if slices.Contains(auth.Denials(), r.Err()) && r.Canceled {
			last[r.ID] = "denied"
		}
		for _, e := range r.Events {
			last[r.ID] = e.KV.Value
		}
	}

	want := map[bool]string{true: "denied", false: "after"}[ends]
	if last[alice] != want || last[own] != "after" {
		t.Errorf("the watchers end with %v, want %q for alice", last, want)
	}
	if err := watch.CheckInvariants(m.Watches()); err != nil {
		t.Error(err)
	}
}

// A snapshot can change permissions too, both on a lagging follower and in an import. The machine is a clone, to
// check that its watchers follow its own users and roles.
func TestWatchEndsWithAdoptedState(t *testing.T) {
	original := machine.New(testConfig())
	id := original.Watches().Open().ID()
	m := original.Clone()
	s := m.Watches().Stream(id)
	const anonymous, alice = 1, 2
	s.CreateAs(auth.Caller{}, watch.CreateRequest{ID: anonymous, Span: kv.Prefix("a")})
	s.CreateAs(auth.Caller{Credential: auth.Certificate, User: "alice"},
		watch.CreateRequest{ID: alice, Span: kv.Prefix("a")})

	state := machineWithAlice(testConfig())
	mustApply(state, 0, kv.PutRequest{Key: "a", Value: "secret"})
	m.Adopt(state)
	for m.Busy() {
		m.Work()
	}

	events, errs := map[watch.ID]int{}, map[watch.ID]error{}
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		events[r.ID] += len(r.Events)
		errs[r.ID] = r.Err()
	}
	if events[anonymous] != 0 || !errors.Is(errs[anonymous], auth.ErrUserEmpty) {
		t.Errorf("the anonymous watcher receives %d events and the error %v", events[anonymous], errs[anonymous])
	}
	if events[alice] != 1 || errs[alice] != nil {
		t.Errorf("alice receives %d events and the error %v", events[alice], errs[alice])
	}
}

func BenchmarkRecheck100000Watchers(b *testing.B) {
	m := machineWithAlice(machine.DefaultConfig(1))
	s := m.Watches().Open()
	for i := range 100_000 {
		s.CreateAs(auth.Caller{Credential: auth.Certificate, User: "alice"},
			watch.CreateRequest{Key: fmt.Sprint("a", i)})
	}
	for b.Loop() {
		m.Watches().CancelDenied()
	}
}
