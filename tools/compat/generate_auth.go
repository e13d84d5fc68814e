package compat

import (
	"bytes"
	"cmp"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"
)

// usualPassword is the password of root, and most of the time that of the other users.
const usualPassword = "1"

// signedTokens selects JWTs. Any file serves as the secret.
const signedTokens = "jwt,sign-method=HS256,priv-key=go.mod"

var (
	someUsers = []string{"ann", "bob", "root"}
	someRoles = []string{"r", "s", "t"}
	// someSpans overlap, touch, and leave gaps of a single key between the values of someKeys and someEnds.
	someSpans = [][2]string{
		{"a", "b"},
		{"b", "c"},
		{"a", ""},
		{"a\x00", "b"},
		{"a", "ab"},
		{"ab", "b333"},
		{"b333", "\x00"},
		{"b", ""},
		{"c", ""},
		{"c", "\xff"},
		{"\xff", "\x00"},
		{"\x00", "a"},
		{"a", "\x00"},
		{"\x00", "\x00"},
		{"a", "c"},
		{"b", "\x00"},
	}
)

// GenerateAuth returns a random program that enables authentication. Then users, and clients without a token, send the
// requests of Generate and change users and roles. It avoids the intended differences from etcd.
func GenerateAuth(t *rapid.T) Program {
	b := authBuilder{isSigned: oneIn2(t), granted: map[[2]string][]string{}}
	if b.isSigned {
		b.add(Step{Request: wrapperspb.String(signedTokens)})
	}
	for _, request := range generateAuthSetup(t) {
		b.add(Step{Request: request})
	}
	b.login(someUsers...)

	for _, step := range rapid.SliceOfN(rapid.Custom(generateAuthStep), pick(t, 1, 30, 50, 50), 60).Draw(t, "steps") {
		if b.isSigned && step.User != "" && !oneIn4(t) { // or nearly all tokens would be outdated
			b.login(step.User)
		}
		b.add(step)
	}

	// Dump users and roles, and open the store for finalSteps.
	b.login("root")
	for i := range someUsers {
		b.add(Step{User: "root", Request: &pb.AuthUserGetRequest{Name: someUsers[i]}})
		b.add(Step{User: "root", Request: &pb.AuthRoleGetRequest{Role: someRoles[i]}})
	}
	return append(b.steps,
		Step{User: "root", Request: &pb.AuthDisableRequest{}}, Step{Request: &pb.AuthStatusRequest{}})
}

// generateAuthSetup returns requests that create users, roles and leases with keys, and then enable authentication.
func generateAuthSetup(t *rapid.T) (requests []proto.Message) {
	for i := range someUsers {
		requests = append(requests,
			&pb.AuthUserAddRequest{Name: someUsers[i], Password: usualPassword},
			&pb.AuthRoleAddRequest{Name: someRoles[i]},
			&pb.LeaseGrantRequest{ID: int64(i + 1), TTL: 100},
			&pb.PutRequest{Key: generateKey(t), Lease: generateLeaseID(t)})
	}

	for range pick(t, 3, 6, 10, 14) {
		requests = append(requests, generateGrant(t))
	}
	for _, grant := range [][2]string{{"ann", "r"}, {"ann", "s"}, {"bob", "s"}, {"bob", "t"}, {"root", "root"}} {
		requests = append(requests, &pb.AuthUserGrantRoleRequest{User: grant[0], Role: grant[1]})
	}
	return append(requests, &pb.AuthEnableRequest{})
}

// generateAuthStep returns a random request with its sender.
func generateAuthStep(t *rapid.T) Step {
	if oneIn4(t) {
		return Step{User: pick(t, "root", "root", "root", "root", "root", "ann", "bob", ""), Request: generateAdmin(t)}
	}

	step := generateStep(t)
	step.User = pick(t, "ann", "ann", "ann", "ann", "bob", "bob", "bob", "bob", "root", "")
	switch r := step.Request.(type) {
	case *pb.AlarmRequest: // during an alarm, etcd reports it instead of a denial
		if r.Action == pb.AlarmRequest_ACTIVATE {
			r.Alarm = pb.AlarmType_NONE
		}
	case *pb.WatchRequest: // likewise for a negative revision
		if create := r.GetCreateRequest(); create != nil {
			create.StartRevision = max(create.StartRevision, 0)
		}
	case *pb.TxnRequest: // etcd lets anybody send a transaction that names no key
		namesKey := func(op *pb.RequestOp) bool { return op.GetRequestTxn() == nil }
		if len(r.Compare) == 0 && !slices.ContainsFunc(flatten(r), namesKey) {
			r.Compare = append(r.Compare, generateCompare(t))
		}
	}

	removeEmptyRanges(step.Request)
	return step
}

// removeEmptyRanges replaces each range that ends before it begins by its key. Whether etcd permits such a range
// depends on the shape of its interval tree.
func removeEmptyRanges(request proto.Message) {
	_ = protorange.Range(request.ProtoReflect(), func(path protopath.Values) error { // it only returns our errors
		m, ok := path.Index(-1).Value.Interface().(protoreflect.Message)
		if !ok {
			return nil
		}

		r, hasRange := m.Interface().(interface {
			GetKey() []byte
			GetRangeEnd() []byte
		})
		// The end "\x00" means all keys from the key on.
		if hasRange && string(r.GetRangeEnd()) != "\x00" && bytes.Compare(r.GetRangeEnd(), r.GetKey()) <= 0 {
			m.Clear(m.Descriptor().Fields().ByName("range_end"))
		}
		return nil
	})
}

// generateAdmin returns a random request of the Auth service.
func generateAdmin(t *rapid.T) proto.Message {
	user := pick(t, someUsers...)
	role := pick(t, someRoles...)
	password := usualPassword
	if oneIn8(t) {
		user, role = pick(t, user, "", "eve"), pick(t, "root", "root", "", "none")
	}

	options := &authpb.UserAddOptions{}
	if user != "root" && oneIn4(t) { // the end of the program needs root's password
		password, options.NoPassword = pick(t, "2", ""), oneIn2(t)
	}

	grant := generateGrant(t)
	return pick[proto.Message](t,
		grant, grant, grant, &pb.AuthRoleGrantPermissionRequest{Name: role},
		&pb.AuthRoleRevokePermissionRequest{Role: grant.Name, Key: grant.Perm.Key, RangeEnd: grant.Perm.RangeEnd},
		&pb.AuthRoleAddRequest{Name: role}, &pb.AuthRoleDeleteRequest{Role: role}, &pb.AuthRoleGetRequest{Role: role},
		&pb.AuthUserGrantRoleRequest{User: user, Role: role}, &pb.AuthUserRevokeRoleRequest{Name: user, Role: role},
		&pb.AuthUserAddRequest{Name: user, Password: password, Options: options},
		&pb.AuthUserDeleteRequest{Name: user},
		&pb.AuthUserChangePasswordRequest{Name: user, Password: password},
		&pb.AuthUserGetRequest{Name: cmp.Or(user, "eve")}, // etcd takes "" for an anonymous client's own name
		&pb.AuthenticateRequest{Name: user, Password: password},
		&pb.AuthenticateRequest{Name: user, Password: password},
		pick[proto.Message](t, &pb.AuthStatusRequest{}, &pb.AuthUserListRequest{}, &pb.AuthRoleListRequest{}),
		pick[proto.Message](t, &pb.AuthEnableRequest{}, &pb.AuthDisableRequest{}), &pb.AuthEnableRequest{})
}

// generateGrant returns a request to grant a random permission, which is occasionally invalid.
func generateGrant(t *rapid.T) *pb.AuthRoleGrantPermissionRequest {
	span := pick(t, someSpans...)
	if oneIn8(t) {
		span = [2]string{pick(t, someKeys...), pick(t, someEnds...)}
	}

	access := authpb.Permission_READWRITE
	if oneIn2(t) {
		access = authpb.Permission_Type(uniformBelow(t, 9) / 4) // mostly READ or WRITE
	} else if oneIn64(t) {
		// 3 is not a valid type of permission.
		access = 3
	}

	return &pb.AuthRoleGrantPermissionRequest{
		Name: pick(t, someRoles...),
		Perm: &authpb.Permission{PermType: access, Key: []byte(span[0]), RangeEnd: []byte(span[1])},
	}
}

// authBuilder collects the steps of a program, and adds those that keep it clear of intended differences.
type authBuilder struct {
	steps    Program
	isSigned bool
	// granted lists the range ends that may have been granted, by role and key.
	granted map[[2]string][]string
}

// add appends a step.
func (b *authBuilder) add(step Step) {
	// revoked lists the users whose tokens the step may invalidate.
	var revoked []string
	switch r := step.Request.(type) {
	case *pb.AuthRoleGrantPermissionRequest:
		b.avoidDuplicate(step.User, r)
	case *pb.AuthUserAddRequest:
		revoked = []string{r.Name}
	case *pb.AuthUserChangePasswordRequest:
		revoked = []string{r.Name}
	case *pb.AuthUserDeleteRequest:
		revoked = []string{r.Name}
	case *pb.AuthDisableRequest:
		revoked = someUsers
	}

	b.steps = append(b.steps, step)
	if b.isSigned { // etcd would still accept the old JWTs for administration
		b.login(revoked...)
	}
}

// avoidDuplicate revokes a permission that r may grant again. etcd would keep both if another one has the same key.
func (b *authBuilder) avoidDuplicate(user string, r *pb.AuthRoleGrantPermissionRequest) {
	id, end := [2]string{r.Name, string(r.Perm.GetKey())}, string(r.Perm.GetRangeEnd())
	if ends := b.granted[id]; !slices.Contains(ends, end) {
		b.granted[id] = append(ends, end)
	} else if len(ends) > 1 {
		b.add(Step{User: user, Request: &pb.AuthRoleRevokePermissionRequest{
			Role: r.Name, Key: r.Perm.GetKey(), RangeEnd: r.Perm.GetRangeEnd(),
		}})
	}
}

// login appends steps that replace the tokens of users.
func (b *authBuilder) login(users ...string) {
	for _, user := range users {
		b.add(Step{Request: &pb.AuthenticateRequest{Name: user, Password: usualPassword}})
	}
}
