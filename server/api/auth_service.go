package api

import (
	"context"
	"encoding/base64"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/internal/admission"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
)

// errNoPermission is returned for a grant without a permission.
var errNoPermission = errors.New("etcdserver: permission not given")

// executeAuth executes a request, and returns its result with the header for the response.
func (s *service) executeAuth(ctx context.Context, r kv.AuthRequest) (kv.AuthResponse, *pb.ResponseHeader, error) {
	response, err := s.backend.Do(ctx, r)
	result, _ := response.(kv.AuthResponse)
	return result, s.newHeader(), err
}

// Authenticate checks a password, and returns a token.
func (s *service) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	token, err := s.config.Authenticator.Login(ctx, s.backend, r.Name, r.Password)
	if errors.Is(err, auth.ErrFailed) || errors.Is(err, authn.ErrNoPassword) {
		// Invented names have a message of their own, so that they can't crowd out those of real users.
		state := s.backend.Status().Auth
		host := admission.FromContext(ctx).RemoteHost()
		if state.User(r.Name) == nil {
			s.log.Warn("a login has failed: there is no such user", "remote-addr", host, "user", r.Name)
		} else {
			s.log.Warn("a login has failed", "user", r.Name, "remote-addr", host)
		}
	}
	return &pb.AuthenticateResponse{Header: s.newHeader(), Token: token}, err
}

// AuthStatus reports whether authentication is enabled.
func (s *service) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	result, h, err := s.executeAuth(ctx, kv.AuthRequest{Action: kv.AuthStatus})
	return &pb.AuthStatusResponse{Header: h, Enabled: result.Enabled, AuthRevision: result.AuthRevision}, err
}

// authChanges returns the methods that only translate a change of users or roles.
func (s *service) authChanges() []method {
	return []method{
		s.authChange("AuthEnable", func(*pb.AuthEnableRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.AuthEnable}
		}),
		s.authChange("AuthDisable", func(*pb.AuthDisableRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.AuthDisable}
		}),
		s.authChange("UserDelete", func(r *pb.AuthUserDeleteRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.UserDelete, User: r.Name}
		}),
		s.authChange("UserGrantRole", func(r *pb.AuthUserGrantRoleRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.UserGrantRole, User: r.User, Role: r.Role}
		}),
		s.authChange("UserRevokeRole", func(r *pb.AuthUserRevokeRoleRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.UserRevokeRole, User: r.Name, Role: r.Role}
		}),
		s.authChange("RoleAdd", func(r *pb.AuthRoleAddRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.RoleAdd, Role: r.Name}
		}),
		s.authChange("RoleDelete", func(r *pb.AuthRoleDeleteRequest) kv.AuthRequest {
			return kv.AuthRequest{Action: kv.RoleDelete, Role: r.Role}
		}),
		s.authChange("RoleRevokePermission", func(r *pb.AuthRoleRevokePermissionRequest) kv.AuthRequest {
			p := kv.Permission{Span: spanFromWire(r.Key, r.RangeEnd)}
			return kv.AuthRequest{Action: kv.RoleRevokePermission, Role: r.Role, Permission: p}
		}),
	}
}

func (s *service) authChange[Q any](name string, translate func(*Q) kv.AuthRequest) method {
	return unary(name, func(ctx context.Context, r *Q) (*authChanged, error) { return s.changeAuth(ctx, translate(r)) })
}

// authChanged is the response to every change of users or roles. They all have only a header, and so the same encoding.
type authChanged = pb.AuthEnableResponse

func (s *service) changeAuth(ctx context.Context, r kv.AuthRequest) (*authChanged, error) {
	_, h, err := s.executeAuth(ctx, r)
	return &authChanged{Header: h}, err
}

// UserAdd adds a user. As in etcd, it ignores HashedPassword, and accepts an empty password.
func (s *service) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (_ *authChanged, err error) {
	add := kv.AuthRequest{Action: kv.UserAdd, User: r.Name, NoPassword: r.Options.GetNoPassword()}
	if !add.NoPassword {
		if add.Hash, err = s.config.Authenticator.Passwords.Hash(r.Name, r.Password); err != nil {
			return nil, err
		}
	}

	return s.changeAuth(ctx, add)
}

// UserChangePassword changes a password, which invalidates the user's tokens. As in etcd, it takes HashedPassword if
// Password is empty.
func (s *service) UserChangePassword(
	ctx context.Context, r *pb.AuthUserChangePasswordRequest,
) (_ *authChanged, err error) {
	change := kv.AuthRequest{Action: kv.UserChangePassword, User: r.Name}
	if r.Password != "" {
		change.Hash, err = s.config.Authenticator.Passwords.Hash(r.Name, r.Password)
	} else if hash, malformed := base64.StdEncoding.DecodeString(r.HashedPassword); malformed == nil {
		change.Hash = string(hash)
	} else {
		// This is etcd's error for a hash that is not base64.
		err = authn.ErrNoPassword
	}
	if err != nil {
		return nil, err
	}

	return s.changeAuth(ctx, change)
}

// UserGet returns the roles of a user.
func (s *service) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	result, h, err := s.executeAuth(ctx, kv.AuthRequest{Action: kv.UserGet, User: r.Name})
	return &pb.AuthUserGetResponse{Header: h, Roles: result.Names}, err
}

// UserList returns the names of all users.
func (s *service) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	result, h, err := s.executeAuth(ctx, kv.AuthRequest{Action: kv.UserList})
	return &pb.AuthUserListResponse{Header: h, Users: result.Names}, err
}

// RoleGet returns the permissions of a role.
func (s *service) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	result, h, err := s.executeAuth(ctx, kv.AuthRequest{Action: kv.RoleGet, Role: r.Role})
	return &pb.AuthRoleGetResponse{Header: h, Perm: etcdformat.PermissionsToWire(result.Permissions)}, err
}

// RoleList returns the names of all roles.
func (s *service) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	result, h, err := s.executeAuth(ctx, kv.AuthRequest{Action: kv.RoleList})
	return &pb.AuthRoleListResponse{Header: h, Roles: result.Names}, err
}

// RoleGrantPermission gives a role a permission, or changes the access of the one on the same span.
func (s *service) RoleGrantPermission(ctx context.Context, r *pb.AuthRoleGrantPermissionRequest) (*authChanged, error) {
	if r.Perm == nil {
		return nil, errNoPermission
	}

	p := etcdformat.PermissionFromWire(r.Perm)
	return s.changeAuth(ctx, kv.AuthRequest{Action: kv.RoleGrantPermission, Role: r.Name, Permission: p})
}
