package auth

import (
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// Root is the name of the user who must exist before authentication can be enabled, and of the role that allows
// everything. That role can be granted without being added.
const Root = "root"

// MaxBytes limits the size of users and roles, which the store's quota does not count.
const MaxBytes = 16 << 20

// User is an account, with its password hash and its roles. Its slices must not be modified.
type User struct {
	Name string
	// Hash is the hash of the password. No password matches an empty one.
	Hash string
	// NoPassword is set for a user who never gets a password.
	NoPassword bool
	// Roles lists the names of the user's roles in ascending order.
	Roles []string
	// minTokenRevision is the revision at which the user was added, the password last changed,
	// or authentication was disabled.
	minTokenRevision uint64
}

// Role is a named set of permissions. Its slices must not be modified.
type Role struct {
	Name string
	// Permissions is sorted by key.
	Permissions []kv.Permission
	// readable and writable are the unions of the permissions that allow that.
	readable, writable keySet
}

// State holds users and roles. It is immutable, so a copy is a clone, and goroutines may share it. The zero value is
// the state of a new cluster.
type State struct {
	enabled bool
	// changes is the revision minus one.
	changes uint64
	// users and roles are sorted by name.
	users []*User
	roles []*Role
}

// Enabled reports whether callers must be authenticated.
func (s *State) Enabled() bool { return s.enabled }

// Revision counts the changes of users and roles, from 1. As in etcd, disabling authentication counts too, but enabling
// it does not.
func (s *State) Revision() uint64 { return s.changes + 1 }

// Users returns all users, sorted by name. The caller must not modify them.
func (s *State) Users() []*User { return s.users }

// Roles returns all roles, sorted by name. The caller must not modify them.
func (s *State) Roles() []*Role { return s.roles }

// User returns the named user, or nil.
func (s *State) User(name string) *User { return find(s.users, name) }

// Apply returns the state after r, and the response without its header. It does not authorize r. After an error, which
// is one of this package's, the state is unchanged.
func (s *State) Apply(r kv.AuthRequest) (State, kv.AuthResponse, error) {
	if kv.ReadOnly(r) {
		response, err := s.read(r)
		return *s, response, err
	}

	next := *s
	next.changes++
	changed, err := next.change(r)
	switch {
	case err != nil || !changed:
		return *s, kv.AuthResponse{}, err
	case next.size() > MaxBytes && next.size() > s.size(): // a state that is too large may still shrink
		return *s, kv.AuthResponse{}, ErrTooLarge
	}
	return next, kv.AuthResponse{}, nil
}

// read responds to a request that changes nothing.
func (s *State) read(r kv.AuthRequest) (response kv.AuthResponse, err error) {
	user := s.User(r.User)
	role := find(s.roles, r.Role)
	switch {
	case r.Action == kv.AuthStatus:
		response.Enabled = s.enabled
		response.AuthRevision = s.Revision()
	case r.Action == kv.UserList:
		response.Names = lists.Map(s.users, (*User).name)
	case r.Action == kv.RoleList:
		response.Names = lists.Map(s.roles, (*Role).name)
	case r.Action == kv.UserGet && user == nil:
		err = ErrUserNotFound
	case r.Action == kv.UserGet:
		response.Names = slices.Clone(user.Roles)
	case role == nil: // RoleGet from here on
		err = ErrRoleNotFound
	case role.Name == Root:
		// The role root may read and write all keys, whatever permissions it was granted.
		response.Permissions = []kv.Permission{{Access: kv.ReadWriteAccess, End: "\x00"}}
	default:
		response.Permissions = slices.Clone(role.Permissions)
	}
	return response, err
}

// change applies r to s, whose revision is already the next one. It must replace the slices of s, not modify them.
func (s *State) change(r kv.AuthRequest) (changed bool, err error) {
	switch r.Action {
	case kv.AuthEnable:
		return true, s.enable()
	case kv.AuthDisable:
		changed = s.enabled
		s.enabled = false
		// Invalidate all tokens issued so far.
		s.editUsers(func(u *User) { u.minTokenRevision = s.Revision() })
		return changed, nil
	case kv.UserAdd:
		return true, s.addUser(r)
	case kv.UserDelete, kv.UserChangePassword, kv.UserGrantRole, kv.UserRevokeRole:
		return s.changeUser(r)
	case kv.RoleAdd:
		return true, s.addRole(r.Role)
	case kv.RoleDelete:
		return true, s.deleteRole(r.Role)
	case kv.RoleGrantPermission, kv.RoleRevokePermission:
		return true, s.changePermission(r)
	default:
		return false, kv.ErrUnknownAuthAction
	}
}

// enable turns authentication on. That does not count as a change, so it takes back Apply's increment of the revision.
func (s *State) enable() error {
	switch root := s.User(Root); {
	case root == nil:
		return ErrNoRootUser
	case !root.hasRole(Root):
		return ErrNoRootRole
	}

	s.enabled = true
	s.changes-- // as in etcd
	return nil
}

func (s *State) addUser(r kv.AuthRequest) error {
	switch {
	case r.User == "":
		return ErrUserEmpty
	case s.User(r.User) != nil:
		return ErrUserExists
	}

	user := &User{Name: r.User, NoPassword: r.NoPassword}
	user.setPassword(r.Hash, s.Revision())
	s.users = with(s.users, user)
	return nil
}

// setPassword stores hash, unless u never gets a password. In either case, it invalidates the tokens from before
// revision.
func (u *User) setPassword(hash string, revision uint64) {
	u.minTokenRevision = revision
	if !u.NoPassword {
		u.Hash = hash
	}
}

// changeUser deletes a user, or changes the password or the roles.
func (s *State) changeUser(r kv.AuthRequest) (changed bool, err error) {
	revokesRoot := r.Action == kv.UserRevokeRole && r.Role == Root
	endsRootAccess := r.Action == kv.UserDelete || revokesRoot
	if s.enabled && r.User == Root && endsRootAccess {
		return false, ErrInvalidChange
	}
	old := s.User(r.User)
	if old == nil {
		return false, ErrUserNotFound
	}

	user := *old // a copy, because earlier states share the user
	switch i, isGranted := slices.BinarySearch(user.Roles, r.Role); {
	case r.Action == kv.UserDelete:
		s.users = without(s.users, r.User)
		return true, nil
	case r.Action == kv.UserChangePassword:
		user.setPassword(r.Hash, s.Revision())
	case r.Action == kv.UserRevokeRole && !isGranted:
		return false, ErrRoleNotGranted
	case r.Action == kv.UserRevokeRole:
		user.Roles = slices.Delete(slices.Clone(user.Roles), i, i+1)
	case r.Role != Root && find(s.roles, r.Role) == nil: // UserGrantRole from here on
		return false, ErrRoleNotFound
	case isGranted:
		return false, nil
	default:
		user.Roles = slices.Insert(slices.Clone(user.Roles), i, r.Role)
	}

	s.users = with(s.users, &user)
	return true, nil
}

// editUsers replaces each user by a copy that edit has changed.
func (s *State) editUsers(edit func(*User)) {
	s.users = slices.Clone(s.users)
	for i, user := range s.users {
		s.users[i] = new(*user)
		edit(s.users[i])
	}
}

func (s *State) addRole(name string) error {
	switch {
	case name == "":
		return ErrRoleEmpty
	case find(s.roles, name) != nil:
		return ErrRoleExists
	}
	s.roles = with(s.roles, newRole(name, nil))
	return nil
}

// deleteRole deletes a role, and revokes it from all users.
func (s *State) deleteRole(name string) error {
	switch {
	case s.enabled && name == Root:
		return ErrInvalidChange
	case find(s.roles, name) == nil:
		return ErrRoleNotFound
	}

	s.roles = without(s.roles, name)
	s.editUsers(func(u *User) {
		if i, isGranted := slices.BinarySearch(u.Roles, name); isGranted {
			u.Roles = slices.Delete(slices.Clone(u.Roles), i, i+1)
		}
	})
	return nil
}

// changePermission grants or revokes a permission. A grant replaces the permission with the same span, if there is one.
func (s *State) changePermission(r kv.AuthRequest) error {
	p := r.Permission
	role := find(s.roles, r.Role)
	switch {
	case r.Action == kv.RoleGrantPermission && !hasKeys(p.Span):
		return ErrInvalidChange
	case role == nil:
		return ErrRoleNotFound
	}

	// Remove the permission for this span. A grant then puts the new one in its place.
	hasSpan := func(other kv.Permission) bool { return other.Span == p.Span }
	i := slices.IndexFunc(role.Permissions, hasSpan)
	list := slices.DeleteFunc(slices.Clone(role.Permissions), hasSpan)
	switch {
	case r.Action == kv.RoleGrantPermission && i < 0:
		list = append(list, p)
	case r.Action == kv.RoleGrantPermission:
		list = slices.Insert(list, i, p)
	case i < 0:
		return ErrPermissionNotGranted
	}

	s.roles = with(s.roles, newRole(r.Role, list))
	return nil
}

// hasKeys reports whether a permission on span would apply to any key.
func hasKeys(span kv.Span) bool { return span.Key != "" && span.Contains(span.Key) }

// newRole returns a role that owns permissions.
func newRole(name string, permissions []kv.Permission) *Role {
	slices.SortStableFunc(permissions, func(a, b kv.Permission) int { return strings.Compare(a.Key, b.Key) })
	role := &Role{Name: name, Permissions: permissions}
	for _, p := range permissions {
		if p.Access == kv.ReadAccess || p.Access == kv.ReadWriteAccess {
			role.readable = role.readable.extend(p.Span)
		}
		if p.Access == kv.WriteAccess || p.Access == kv.ReadWriteAccess {
			role.writable = role.writable.extend(p.Span)
		}
	}
	return role
}

// size estimates the memory of the state in bytes.
func (s *State) size() (bytes int) {
	const overhead, stringHeader = 128, 16
	for _, u := range s.users {
		bytes += overhead + len(u.Name) + len(u.Hash)
		for _, name := range u.Roles {
			bytes += stringHeader + len(name)
		}
	}
	for _, r := range s.roles {
		bytes += overhead + len(r.Name)
		for _, p := range r.Permissions {
			bytes += overhead + len(p.Key) + len(p.End)
		}
	}
	return bytes
}

func (u *User) hasRole(name string) bool {
	_, found := slices.BinarySearch(u.Roles, name)
	return found
}

// named is a *User or a *Role.
type named interface{ name() string }

func (u *User) name() string { return u.Name }
func (r *Role) name() string { return r.Name }

// search returns the position of name in a sorted list, and whether it is there.
func search[T named](list []T, name string) (int, bool) {
	i := sort.Search(len(list), func(i int) bool { return list[i].name() >= name })
	return i, i < len(list) && list[i].name() == name
}

// find returns the element of a sorted list that has the given name, or nil.
func find[T named](list []T, name string) (x T) {
	if i, found := search(list, name); found {
		x = list[i]
	}
	return x
}

// with returns a copy of a sorted list in which x has been inserted, or replaces the element with its name.
func with[T named](list []T, x T) []T {
	i, found := search(list, x.name())
	if found {
		return slices.Concat(list[:i], []T{x}, list[i+1:])
	}
	return slices.Concat(list[:i], []T{x}, list[i:])
}

// without returns a copy of a sorted list without the named element, which must exist.
func without[T named](list []T, name string) []T {
	i, _ := search(list, name)
	return slices.Concat(list[:i], list[i+1:])
}
