package kv

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
)

// AuthAction selects what an AuthRequest does. Each action corresponds to the RPC of the same name in etcd's Auth
// service.
type AuthAction uint8

// The actions on authentication, users, and roles. Their values are part of the log format.
const (
	AuthStatus AuthAction = iota
	AuthEnable
	AuthDisable
	UserList
	UserGet
	UserAdd
	UserDelete
	UserChangePassword
	UserGrantRole
	UserRevokeRole
	RoleList
	RoleGet
	RoleAdd
	RoleDelete
	RoleGrantPermission
	RoleRevokePermission
)

// authCommands holds etcdctl's command for each AuthAction.
var authCommands = [...]string{
	"auth status", "auth enable", "auth disable",
	"user list", "user get", "user add", "user delete", "user passwd", "user grant-role", "user revoke-role",
	"role list", "role get", "role add", "role delete", "role grant-permission", "role revoke-permission",
}

// String returns etcdctl's command for the action, such as "user add".
func (a AuthAction) String() string {
	if int(a) < len(authCommands) {
		return authCommands[a]
	}
	return say.Sprintf("AuthAction(%d)", uint8(a))
}

// isRead reports whether the action changes nothing.
func (a AuthAction) isRead() bool {
	return a == AuthStatus || a == UserList || a == UserGet || a == RoleList || a == RoleGet
}

// Access is the kind of access that a Permission grants. As in etcd, values other than those below can be granted but
// allow nothing.
type Access uint8

// The kinds of access, with etcd's values.
const (
	ReadAccess Access = iota
	WriteAccess
	ReadWriteAccess
)

// String returns etcdctl's name for the access, such as "readwrite".
func (a Access) String() string {
	return formatEnum(uint8(a), []string{"read", "write", "readwrite"}, "")
}

// Permission allows access to the keys of a span.
type Permission struct {
	Access Access
	Span
}

// String returns the permission as the arguments of `etcdctl role grant-permission`.
func (p Permission) String() string { return p.Access.String() + " " + p.Span.String() }

// PasswordLabel is a prefix that marks AuthRequest.Hash as a placeholder rather than a real hash. Because placeholders
// reveal nothing about the password, simulated clusters use them so that runs can be saved and shared.
const PasswordLabel = "label:"

// AuthRequest reads or changes users and roles, or turns authentication on or off. Each action ignores the fields it
// doesn't need.
type AuthRequest struct {
	Action     AuthAction
	User, Role string
	// Hash is the hash of the new password for UserAdd and UserChangePassword. The state machine only stores it.
	Hash string
	// NoPassword makes UserAdd create a user who can only authenticate with a certificate.
	NoPassword bool
	// Permission is the permission to grant or revoke. Its Access is ignored when revoking.
	Permission Permission
}

// AuthResponse is the response to an AuthRequest. Its header contains the store's revision, which auth requests never
// change.
type AuthResponse struct {
	Header
	// Enabled and AuthRevision are the result of AuthStatus. AuthRevision starts at 1 and increases with each change to
	// users and roles.
	Enabled      bool
	AuthRevision uint64
	// Names lists the users for UserList, and the roles for RoleList and UserGet, in ascending order.
	Names []string
	// Permissions is the result of RoleGet, sorted by key.
	Permissions []Permission
}

func (AuthRequest) isRequest() {}

// String returns the request as an etcdctl command. It never contains the hash of a password.
func (r AuthRequest) String() string {
	text := r.Action.String()
	// The actions on one user follow UserList, and those on one role follow RoleList.
	namesUser := r.Action > UserList && r.Action < RoleList
	if namesUser {
		text += " " + quoteArgument(r.User)
	}
	namesRole := r.Action > RoleList || r.Action == UserGrantRole || r.Action == UserRevokeRole
	if namesRole {
		text += " " + quoteArgument(r.Role)
	}

	switch label, isLabel := strings.CutPrefix(r.Hash, PasswordLabel); {
	case r.Action == RoleGrantPermission:
		return text + " " + r.Permission.String()
	case r.Action == RoleRevokePermission:
		return text + " " + r.Permission.Span.String()
	case isLabel:
		text += " --password-label " + quoteArgument(label)
	}
	return text + formatFlag("no-password", r.NoPassword)
}

// String returns the result on one line, or "OK" if there is none.
func (r AuthResponse) String() string {
	switch {
	case r.AuthRevision > 0:
		// Only the response to AuthStatus has an auth revision, which is at least 1.
		return say.Sprintf("enabled: %t, auth revision %d", r.Enabled, r.AuthRevision)
	case len(r.Names) > 0:
		return say.List("%q", r.Names)
	case len(r.Permissions) > 0:
		return join(r.Permissions, ", ")
	}
	return "OK"
}
