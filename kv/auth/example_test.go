package auth_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
)

// Alice may read the keys under app/, but not write them. An anonymous caller may do neither.
func Example() {
	var s auth.State
	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: "root"},
		{Action: kv.UserGrantRole, User: "root", Role: "root"},
		{Action: kv.RoleAdd, Role: "app"},
		{Action: kv.RoleGrantPermission, Role: "app", Permission: kv.Permission{Span: kv.Prefix("app/")}},
		{Action: kv.UserAdd, User: "alice"},
		{Action: kv.UserGrantRole, User: "alice", Role: "app"},
		{Action: kv.AuthEnable},
	} {
		s, _, _ = s.Apply(r)
	}
	alice := auth.Caller{Credential: auth.Certificate, User: "alice"}
	fmt.Println(s.Authorize(alice, kv.RangeRequest{Span: kv.Prefix("app/users/")}, nil))
	fmt.Println(s.Authorize(alice, kv.PutRequest{Key: "app/x"}, nil))
	fmt.Println(s.Authorize(auth.Caller{}, kv.RangeRequest{Span: kv.Prefix("app/")}, nil))
	// Output:
	// <nil>
	// etcdserver: permission denied
	// etcdserver: user name is empty
}
