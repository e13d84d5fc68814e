package auth_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
)

func addUser(name string) kv.AuthRequest {
	return kv.AuthRequest{Action: kv.UserAdd, User: name, Hash: "hash of " + name}
}

func grantRole(user, role string) kv.AuthRequest {
	return kv.AuthRequest{Action: kv.UserGrantRole, User: user, Role: role}
}

func grant(role string, access kv.Access, key, end string) kv.AuthRequest {
	p := kv.Permission{Access: access, Key: key, End: end}
	return kv.AuthRequest{Action: kv.RoleGrantPermission, Role: role, Permission: p}
}

func apply(t rapid.TB, s auth.State, requests ...kv.AuthRequest) auth.State {
	t.Helper()
	for _, r := range requests {
		var err error
		if s, _, err = s.Apply(r); err != nil {
			t.Fatalf("%v: %v", r, err)
		}
	}
	return s
}

// enabled returns a state with the users root and alice. She has the roles one and two, which have no permissions.
func enabled(t rapid.TB) auth.State {
	t.Helper()
	return apply(t, auth.State{}, addUser("root"), grantRole("root", "root"), addUser("alice"),
		kv.AuthRequest{Action: kv.RoleAdd, Role: "one"}, kv.AuthRequest{Action: kv.RoleAdd, Role: "two"},
		grantRole("alice", "one"), grantRole("alice", "two"), kv.AuthRequest{Action: kv.AuthEnable})
}

var alice, root = auth.Caller{Credential: auth.Certificate, User: "alice"}, auth.Caller{Credential: auth.Certificate, User: "root"}

// leasesWith returns a lessor in which the lease i+1 has the keys keys[i].
func leasesWith(t rapid.TB, keys ...[]string) *lease.Lessor {
	l := lease.New(lease.Config{Rules: lease.StandardRules()})
	for i, list := range keys {
		if _, err := l.Grant(0, kv.LeaseID(i+1), 10); err != nil {
			t.Fatal(err)
		}
		for _, key := range list {
			l.Attach(key, kv.LeaseID(i+1))
		}
	}
	return l
}

func save(t rapid.TB, s auth.State) []byte {
	var file bytes.Buffer
	w := blocks.NewWriter(&file, "test", 1)
	s.Save(w)
	if w.Close() != nil {
		t.Fatal(w.Close())
	}
	return file.Bytes()
}

func TestApply(t *testing.T) {
	before := apply(t, enabled(t), grant("one", kv.ReadAccess, "a", "c"))
	revoke := func(key, end string) kv.AuthRequest {
		r := grant("one", kv.WriteAccess, key, end)
		r.Action = kv.RoleRevokePermission
		return r
	}

	for _, test := range []struct {
		request kv.AuthRequest
		err     error
		// If the request changes the state, query then gets this response.
		query kv.AuthRequest
		want  string
	}{
		{request: addUser(""), err: auth.ErrUserEmpty},
		{request: addUser("alice"), err: auth.ErrUserExists},
		{request: kv.AuthRequest{Action: kv.UserDelete, User: "root"}, err: auth.ErrInvalidChange},
		{request: kv.AuthRequest{Action: kv.UserRevokeRole, User: "root", Role: "root"}, err: auth.ErrInvalidChange},
		{request: kv.AuthRequest{Action: kv.RoleDelete, Role: "root"}, err: auth.ErrInvalidChange},
		{request: kv.AuthRequest{Action: kv.UserChangePassword, User: "bob"}, err: auth.ErrUserNotFound},
		{request: kv.AuthRequest{Action: kv.UserGet, User: "bob"}, err: auth.ErrUserNotFound},
		{request: kv.AuthRequest{Action: kv.UserRevokeRole, User: "root", Role: "one"}, err: auth.ErrRoleNotGranted},
		{request: grantRole("alice", "three"), err: auth.ErrRoleNotFound},
		{request: kv.AuthRequest{Action: kv.RoleGet, Role: "root"}, err: auth.ErrRoleNotFound},
		{request: kv.AuthRequest{Action: kv.RoleDelete, Role: "three"}, err: auth.ErrRoleNotFound},
		{request: kv.AuthRequest{Action: kv.RoleAdd}, err: auth.ErrRoleEmpty},
		{request: kv.AuthRequest{Action: kv.RoleAdd, Role: "one"}, err: auth.ErrRoleExists},
		{request: grant("three", kv.ReadAccess, "a", ""), err: auth.ErrRoleNotFound},
		{request: grant("one", kv.ReadAccess, "", "\x00"), err: auth.ErrInvalidChange},
		{request: grant("one", kv.ReadAccess, "b", "b"), err: auth.ErrInvalidChange},
		{request: revoke("a", "b"), err: auth.ErrPermissionNotGranted},
		{request: addUser(strings.Repeat("x", auth.MaxBytes)), err: auth.ErrTooLarge},
		{request: kv.AuthRequest{Action: 200}, err: kv.ErrUnknownAuthAction},
		{request: grantRole("alice", "one")},
		{request: kv.AuthRequest{Action: kv.AuthEnable}},
		{addUser("bob"), nil, kv.AuthRequest{Action: kv.UserList}, `["alice" "bob" "root"]`},
		{kv.AuthRequest{Action: kv.UserDelete, User: "alice"}, nil, kv.AuthRequest{Action: kv.UserList}, `["root"]`},
		{grantRole("alice", "root"), nil, kv.AuthRequest{Action: kv.UserGet, User: "alice"}, `["one" "root" "two"]`},
		{kv.AuthRequest{Action: kv.UserRevokeRole, User: "alice", Role: "two"}, nil, kv.AuthRequest{Action: kv.UserGet, User: "alice"}, `["one"]`},
		{kv.AuthRequest{Action: kv.RoleDelete, Role: "one"}, nil, kv.AuthRequest{Action: kv.UserGet, User: "alice"}, `["two"]`},
		{kv.AuthRequest{Action: kv.RoleDelete, Role: "one"}, nil, kv.AuthRequest{Action: kv.RoleList}, `["two"]`},
		{grant("one", kv.WriteAccess, "a", "c"), nil, kv.AuthRequest{Action: kv.RoleGet, Role: "one"}, "write a c"},
		{grant("one", kv.WriteAccess, "0", ""), nil, kv.AuthRequest{Action: kv.RoleGet, Role: "one"}, "write 0, read a c"},
		{revoke("a", "c"), nil, kv.AuthRequest{Action: kv.RoleGet, Role: "one"}, "OK"},
		{kv.AuthRequest{Action: kv.AuthDisable}, nil, kv.AuthRequest{}, "enabled: false, auth revision 10"},
	} {
		saved := save(t, before)
		after, _, err := before.Apply(test.request)
		if !errors.Is(err, test.err) || !bytes.Equal(save(t, before), saved) {
			t.Errorf("%.50v: the error is %v, want %v; or the old state has changed", test.request, err, test.err)
		}
		_, got, _ := after.Apply(test.query)
		unwantedChange := test.want == "" && !bytes.Equal(save(t, after), saved)
		wrongChange := test.want != "" && (got.String() != test.want || after.Revision() != before.Revision()+1)
		if unwantedChange || wrongChange {
			t.Errorf("after %.50v, at revision %d, %v gets %v; want %q", test.request, after.Revision(), test.query, got, test.want)
		}
	}
}

func TestEnableNeedsRoot(t *testing.T) {
	for want, s := range map[error]auth.State{auth.ErrNoRootUser: {}, auth.ErrNoRootRole: apply(t, auth.State{}, addUser("root"))} {
		if next, _, err := s.Apply(kv.AuthRequest{Action: kv.AuthEnable}); !errors.Is(err, want) || next.Enabled() {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestAuthorize(t *testing.T) {
	s := apply(t, enabled(t), grant("one", kv.ReadAccess, "r", ""), grant("one", kv.WriteAccess, "w", ""))
	leases := leasesWith(t, []string{"r"}, []string{"w"})
	r, w := kv.Span{Key: "r"}, kv.Span{Key: "w"}
	nested := func(op kv.Request) kv.Request {
		return kv.TxnRequest{Failure: []kv.Request{kv.TxnRequest{Success: []kv.Request{op}}}}
	}

	allowed := []kv.Request{
		kv.RangeRequest{Span: r},
		kv.PutRequest{Key: "w", Lease: 2},
		kv.DeleteRangeRequest{Span: w},
		nested(kv.TxnRequest{Compare: []kv.Compare{{Key: "r"}}}), nested(kv.PutRequest{Key: "w"}),
		kv.TxnRequest{},
		kv.LeaseGrantRequest{},
		kv.LeaseRevokeRequest{ID: 2},
		kv.LeaseKeepAliveRequest{ID: 2},
		kv.LeaseRevokeRequest{},
		kv.LeaseTimeToLiveRequest{ID: 2},
		kv.LeaseTimeToLiveRequest{ID: 1, Keys: true},
		kv.AlarmRequest{},
		kv.AuthRequest{Action: kv.UserGet, User: "alice"},
		kv.AuthRequest{Action: kv.RoleGet, Role: "two"},
	}

	denied := []kv.Request{
		kv.RangeRequest{Span: w},
		kv.PutRequest{Key: "r"},
		kv.DeleteRangeRequest{Span: r},
		kv.PutRequest{Key: "w", PrevKV: true},
		kv.DeleteRangeRequest{Span: w, PrevKV: true},
		kv.PutRequest{Key: "w", Lease: 1},
		nested(kv.PutRequest{Key: "w", Lease: 1}),
		nested(kv.TxnRequest{Compare: []kv.Compare{{Key: "r", End: "s"}}}), nested(kv.RangeRequest{Span: w}),
		kv.LeaseRevokeRequest{ID: 1},
		kv.LeaseKeepAliveRequest{ID: 1},
		kv.LeaseTimeToLiveRequest{ID: 2, Keys: true},
		kv.LeaseListRequest{},
		kv.CompactRequest{},
		kv.AlarmRequest{Action: kv.DisarmAlarm},
		kv.CommandRequest{},
		kv.AuthRequest{Action: kv.UserGet, User: "root"},
		kv.AuthRequest{Action: kv.RoleGet, Role: "root"},
	}

	for action := kv.AuthEnable; action <= kv.RoleRevokePermission; action++ {
		if action != kv.UserGet && action != kv.RoleGet {
			denied = append(denied, kv.AuthRequest{Action: action, User: "alice", Role: "one"})
		}
	}

	disabled := apply(t, s, kv.AuthRequest{Action: kv.AuthDisable})
	for i, request := range slices.Concat(allowed, denied) {
		for caller, want := range map[auth.Caller]error{
			{}: auth.ErrUserEmpty, {Credential: auth.Invalid}: auth.ErrInvalidToken, {Credential: auth.Internal}: nil, root: nil,
			alice: map[bool]error{true: auth.ErrPermissionDenied}[i >= len(allowed)],
		} {
			if err := s.Authorize(caller, request, leases); !errors.Is(err, want) || disabled.Authorize(caller, request, leases) != nil {
				t.Errorf("%v by %+v: got %v, want %v, and nil if disabled", request, caller, err, want)
			}
		}
	}

	if err := s.Authorize(auth.Caller{}, kv.AuthRequest{Action: kv.AuthStatus}, leases); err != nil {
		t.Errorf("auth status: %v", err)
	}
}

// Some changes invalidate the tokens from before them, but never those from after them.
func TestTokensAfterChanges(t *testing.T) {
	before := apply(t, enabled(t), grantRole("alice", "root"))
	for _, test := range []struct {
		changes []kv.AuthRequest
		revokes bool
	}{
		{[]kv.AuthRequest{addUser("bob"), {Action: kv.UserChangePassword, User: "bob"}}, false},
		{[]kv.AuthRequest{{Action: kv.UserChangePassword, User: "alice"}}, true},
		{[]kv.AuthRequest{{Action: kv.UserDelete, User: "alice"}, addUser("alice"), grantRole("alice", "root")}, true},
		{[]kv.AuthRequest{{Action: kv.AuthDisable}, {Action: kv.AuthEnable}}, true},
	} {
		s := apply(t, before, test.changes...)
		results := func(credential auth.Credential, revision uint64) [3]error {
			c := auth.Caller{Credential: credential, User: "alice", Revision: revision}
			return [3]error{s.Authorize(c, kv.PutRequest{Key: "k"}, nil), s.RequireUser(c), s.RequireRoot(c)}
		}

		token := [3]error{}
		jwt := [3]error{auth.ErrOldRevision}
		if test.revokes {
			token = [3]error{auth.ErrInvalidToken, auth.ErrInvalidToken, auth.ErrInvalidToken}
			jwt = [3]error{auth.ErrOldRevision, auth.ErrOldRevision, auth.ErrOldRevision}
		}

		got := [...][3]error{
			results(auth.Token, before.Revision()), results(auth.JWT, before.Revision()),
			results(auth.Token, s.Revision()), results(auth.JWT, s.Revision()),
		}
		if want := [...][3]error{token, jwt, {}, {}}; got != want {
			t.Errorf("after %v: got %v, want %v", test.changes, got, want)
		}
	}
}

func TestDeletedUserHasNoTokens(t *testing.T) {
	before := enabled(t)
	s := apply(t, before, kv.AuthRequest{Action: kv.UserDelete, User: "alice"})
	for _, credential := range []auth.Credential{auth.Token, auth.JWT} {
		if s.RequireUser(auth.Caller{Credential: credential, User: "alice", Revision: before.Revision()}) == nil {
			t.Errorf("the credential %d still works", credential)
		}
	}
}

// A restore or a repair can take the state back to before a token was issued.
func TestTokenFromTheFuture(t *testing.T) {
	s := enabled(t)
	for ahead, want := range []error{nil, auth.ErrOldRevision} {
		c := auth.Caller{Credential: auth.JWT, User: "root", Revision: s.Revision() + uint64(ahead)}
		if err := s.RequireRoot(c); !errors.Is(err, want) {
			t.Errorf("%d revisions ahead: got %v, want %v", ahead, err, want)
		}
	}
}

// A span or a lease is permitted exactly if each of its keys is, and a restored state decides alike.
func TestPermissionsAgainstEachKey(t *testing.T) {
	bounds := []string{"\x00", "a", "a\x00", "a\x00\x00", "b", "c", "d"}
	keys := append(slices.Clone(bounds), "\x00\x00", "a\x00\x00\x00", "b\x00", "c\x00", "d\x00") // one in each gap
	span := rapid.Custom(func(t *rapid.T) kv.Span {
		return kv.Span{Key: rapid.SampledFrom(bounds).Draw(t, "key"), End: rapid.SampledFrom(append(bounds, "", "")).Draw(t, "end")}
	}).Filter(func(s kv.Span) bool { return s.Contains(s.Key) })
	rapid.Check(t, func(t *rapid.T) {
		s := enabled(t)
		for _, x := range rapid.SliceOfN(span, 0, 8).Draw(t, "permissions") {
			role := rapid.SampledFrom([]string{"one", "two"}).Draw(t, "role")
			access := rapid.Byte().Draw(t, "access") % 4
			s = apply(t, s, grant(role, kv.Access(access), x.Key, x.End))
		}

		file := blocks.NewReader(bytes.NewReader(save(t, s)), "test", 1)
		if restored := auth.Restore(file); file.Close() != nil || !reflect.DeepEqual(restored, s) {
			t.Fatalf("the restored state differs: %v", file.Close())
		}

		permitsAll := func(access kv.Access, list []string) bool {
			return !slices.ContainsFunc(list, func(key string) bool {
				return !slices.ContainsFunc(slices.Concat(s.Roles()[0].Permissions, s.Roles()[1].Permissions), func(p kv.Permission) bool {
					return p.Contains(key) && (p.Access == access || p.Access == kv.ReadWriteAccess)
				})
			})
		}

		x := span.Draw(t, "span")
		attached := rapid.SliceOfNDistinct(rapid.SampledFrom(keys), 0, 5, rapid.ID).Draw(t, "attached")
		inSpan := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !x.Contains(key) })
		first := attached[:len(attached)/2]
		second := attached[len(attached)/2:]
		for _, test := range []struct {
			request kv.Request
			want    bool
		}{
			{kv.RangeRequest{Span: x}, permitsAll(kv.ReadAccess, inSpan)},
			{kv.DeleteRangeRequest{Span: x}, permitsAll(kv.WriteAccess, inSpan)},
			{kv.LeaseRevokeRequest{ID: 1}, permitsAll(kv.WriteAccess, first)},
			{kv.LeaseTimeToLiveRequest{ID: 2, Keys: true}, permitsAll(kv.ReadAccess, second)},
			{kv.LeaseListRequest{}, permitsAll(kv.ReadAccess, attached)},
		} {
			if err := s.Authorize(alice, test.request, leasesWith(t, first, second)); (err == nil) != test.want {
				t.Fatalf("%v: %v", test.request, err)
			}
		}
	})
}

// Otherwise a revocation would remove only one copy of the role.
func TestAssembleMergesRepeatedRoles(t *testing.T) {
	s, err := auth.Assemble(false, 5, []*auth.User{{Name: "alice", Roles: []string{"b", "a", "b"}}}, nil)
	if err != nil || fmt.Sprint(s.User("alice").Roles) != "[a b]" {
		t.Errorf("got %+v, %v", s.User("alice"), err)
	}
}

func TestAssembleRejects(t *testing.T) {
	for want, users := range map[string][]*auth.User{
		"not unique": {{Name: "root"}, {Name: "root"}}, "empty": {{}}, "no user root": {{Name: "root"}},
	} {
		if _, err := auth.Assemble(true, 5, users, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestEncoding(t *testing.T) {
	put := kv.PutRequest{Key: "k"}
	if !bytes.Equal(auth.AppendRequest(nil, auth.Caller{}, put), kv.AppendRequest(nil, put)) {
		t.Error("an anonymous request has a new encoding")
	}

	want := auth.Caller{Credential: auth.JWT, User: "alice", Revision: 300}
	data := string(auth.AppendRequest(nil, want, put))
	if c, r, err := auth.DecodeRequest(data); c != want || r != kv.Request(put) || err != nil || data[:10] != "\x7f\x03\xac\x02\x05alice" {
		t.Errorf("%q decodes to %+v, %v, %v", data, c, r, err)
	}

	malformed := []string{"\x7f\x00" + data[2:], "\x7f\x06" + data[2:], data[:10] + data}
	for n := range data {
		malformed = append(malformed, data[:n])
	}

	for _, text := range malformed {
		if _, _, err := auth.DecodeRequest(text); !errors.Is(err, kv.ErrMalformed) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
