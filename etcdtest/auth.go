package etcdtest

import (
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
)

// AddUser enables authentication, and adds a user with a role of the same name, which may read and write the keys with
// the given prefixes. The user "root" may do everything, such as managing other users with clientv3.
//
// These requests don't start the random faults, so call AddUser before the first client's request.
func (c *Cluster) AddUser(name, password string, prefixes ...string) {
	c.t.Helper()
	hash, err := c.sim.Member(1).Authenticator().Passwords.Hash(name, password)
	if err != nil {
		c.t.Fatalf("etcdtest: AddUser(%q): %v", name, err)
	}
	requests := []kv.AuthRequest{
		{Action: kv.UserAdd, User: auth.Root}, // nobody can log in as root until it gets a password
		{Action: kv.UserGrantRole, User: auth.Root, Role: auth.Root},
		{Action: kv.UserAdd, User: name},
		{Action: kv.UserChangePassword, User: name, Hash: hash},
		{Action: kv.RoleAdd, Role: name},
		{Action: kv.UserGrantRole, User: name, Role: name},
	}
	for _, prefix := range prefixes {
		p := kv.Permission{Access: kv.ReadWriteAccess, Span: kv.Prefix(prefix)}
		requests = append(requests, kv.AuthRequest{Action: kv.RoleGrantPermission, Role: name, Permission: p})
	}
	for _, r := range append(requests, kv.AuthRequest{Action: kv.AuthEnable}) {
		err := c.sim.Operate(r)
		if err != nil && !errors.Is(err, auth.ErrUserExists) && !errors.Is(err, auth.ErrRoleExists) {
			c.t.Fatalf("etcdtest: AddUser(%q): %v: %v", name, r, err)
		}
	}
}
