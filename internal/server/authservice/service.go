// Package authservice implements etcd's Auth service. Its methods return errors without a gRPC status code, which
// [Code] supplies.
package authservice

import (
	"context"
	"encoding/base64"
	"errors"
	"math"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"

	"github.com/castaway-kv/castaway/internal/server/authn"
	"github.com/castaway-kv/castaway/internal/server/shape"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server"
)

// Service implements etcd's Auth service. The backend authorizes each request.
type Service struct {
	Backend       server.Backend
	Authenticator *authn.Authenticator
	// Header returns a response header with the current revision.
	Header func() *pb.ResponseHeader
}

// errNoPermission is returned for a grant without a permission.
var errNoPermission = errors.New("etcdserver: permission not given")

// errorCodes maps the errors of authentication to the status codes that etcd uses for them.
var errorCodes = map[codes.Code][]error{
	codes.InvalidArgument: {
		auth.ErrUserEmpty, auth.ErrRoleEmpty, auth.ErrFailed, auth.ErrInvalidChange, auth.ErrOldRevision,
		errNoPermission,
	},
	codes.FailedPrecondition: {
		auth.ErrNoRootUser, auth.ErrNoRootRole, auth.ErrUserExists, auth.ErrUserNotFound, auth.ErrRoleExists,
		auth.ErrRoleNotFound, auth.ErrRoleNotGranted, auth.ErrPermissionNotGranted, auth.ErrNotEnabled,
	},
	codes.PermissionDenied:  {auth.ErrPermissionDenied},
	codes.Unauthenticated:   {auth.ErrInvalidToken},
	codes.ResourceExhausted: {auth.ErrTooLarge},
}

// Code returns the status code with which etcd sends an error of authentication, or codes.Unknown for other errors.
func Code(err error) codes.Code {
	for code, list := range errorCodes {
		for _, known := range list {
			if errors.Is(err, known) {
				return code
			}
		}
	}
	return codes.Unknown
}

// do executes a request, and returns its result with the header for the response.
func (s *Service) do(ctx context.Context, r kv.AuthRequest) (kv.AuthResponse, *pb.ResponseHeader, error) {
	// etcd 3.7 rejects invalid UTF-8 when it decodes a request. Its clients could not decode a list with such a name.
	if !utf8.ValidString(r.User) || !utf8.ValidString(r.Role) {
		return kv.AuthResponse{}, nil, shape.Malformed(errors.New("string field contains invalid UTF-8"))
	}
	response, err := s.Backend.Do(ctx, r)
	result, _ := response.(kv.AuthResponse)
	return result, s.Header(), err
}

// Authenticate checks a password, and returns a token.
func (s *Service) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	token, err := s.Authenticator.Login(ctx, s.Backend, r.Name, r.Password)
	return &pb.AuthenticateResponse{Header: s.Header(), Token: token}, err
}

// AuthStatus reports whether authentication is enabled.
func (s *Service) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	result, h, err := s.do(ctx, kv.AuthRequest{Action: kv.AuthStatus})
	return &pb.AuthStatusResponse{Header: h, Enabled: result.Enabled, AuthRevision: result.AuthRevision}, err
}

// AuthEnable enables authentication.
func (s *Service) AuthEnable(ctx context.Context, _ *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.AuthEnable})
	return &pb.AuthEnableResponse{Header: h}, err
}

// AuthDisable disables authentication, which invalidates all tokens.
func (s *Service) AuthDisable(ctx context.Context, _ *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.AuthDisable})
	return &pb.AuthDisableResponse{Header: h}, err
}

// UserAdd adds a user. As in etcd, it ignores HashedPassword, and accepts an empty password.
func (s *Service) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (_ *pb.AuthUserAddResponse, err error) {
	add := kv.AuthRequest{Action: kv.UserAdd, User: r.Name, NoPassword: r.Options != nil && r.Options.NoPassword}
	if !add.NoPassword {
		if add.Hash, err = s.Authenticator.Passwords.Hash(r.Name, r.Password); err != nil {
			return nil, err
		}
	}
	_, h, err := s.do(ctx, add)
	return &pb.AuthUserAddResponse{Header: h}, err
}

// UserChangePassword changes a password, which invalidates the user's tokens. As in etcd, it takes HashedPassword if
// Password is empty.
func (s *Service) UserChangePassword(
	ctx context.Context, r *pb.AuthUserChangePasswordRequest,
) (_ *pb.AuthUserChangePasswordResponse, err error) {
	change := kv.AuthRequest{Action: kv.UserChangePassword, User: r.Name}
	if r.Password != "" {
		change.Hash, err = s.Authenticator.Passwords.Hash(r.Name, r.Password)
	} else if hash, malformed := base64.StdEncoding.DecodeString(r.HashedPassword); malformed == nil {
		change.Hash = string(hash)
	} else {
		err = authn.ErrNoPassword
	}
	if err != nil {
		return nil, err
	}
	_, h, err := s.do(ctx, change)
	return &pb.AuthUserChangePasswordResponse{Header: h}, err
}

// UserGet returns the roles of a user.
func (s *Service) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	result, h, err := s.do(ctx, kv.AuthRequest{Action: kv.UserGet, User: r.Name})
	return &pb.AuthUserGetResponse{Header: h, Roles: result.Names}, err
}

// UserList returns the names of all users.
func (s *Service) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	result, h, err := s.do(ctx, kv.AuthRequest{Action: kv.UserList})
	return &pb.AuthUserListResponse{Header: h, Users: result.Names}, err
}

// UserDelete deletes a user, which invalidates the user's tokens.
func (s *Service) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.UserDelete, User: r.Name})
	return &pb.AuthUserDeleteResponse{Header: h}, err
}

// UserGrantRole gives a user a role.
func (s *Service) UserGrantRole(
	ctx context.Context, r *pb.AuthUserGrantRoleRequest,
) (*pb.AuthUserGrantRoleResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.UserGrantRole, User: r.User, Role: r.Role})
	return &pb.AuthUserGrantRoleResponse{Header: h}, err
}

// UserRevokeRole takes a role from a user.
func (s *Service) UserRevokeRole(
	ctx context.Context, r *pb.AuthUserRevokeRoleRequest,
) (*pb.AuthUserRevokeRoleResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.UserRevokeRole, User: r.Name, Role: r.Role})
	return &pb.AuthUserRevokeRoleResponse{Header: h}, err
}

// RoleAdd adds a role without permissions.
func (s *Service) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleAdd, Role: r.Name})
	return &pb.AuthRoleAddResponse{Header: h}, err
}

// RoleGet returns the permissions of a role.
func (s *Service) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	result, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleGet, Role: r.Role})
	return &pb.AuthRoleGetResponse{Header: h, Perm: PermissionsToWire(result.Permissions)}, err
}

// RoleList returns the names of all roles.
func (s *Service) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	result, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleList})
	return &pb.AuthRoleListResponse{Header: h, Roles: result.Names}, err
}

// RoleDelete deletes a role, and takes it from all users.
func (s *Service) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleDelete, Role: r.Role})
	return &pb.AuthRoleDeleteResponse{Header: h}, err
}

// RoleGrantPermission gives a role a permission, or changes the access of the one on the same span.
func (s *Service) RoleGrantPermission(
	ctx context.Context, r *pb.AuthRoleGrantPermissionRequest,
) (*pb.AuthRoleGrantPermissionResponse, error) {
	if r.Perm == nil {
		return nil, errNoPermission
	}
	p := PermissionFromWire(r.Perm)
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleGrantPermission, Role: r.Name, Permission: p})
	return &pb.AuthRoleGrantPermissionResponse{Header: h}, err
}

// RoleRevokePermission takes the permission on exactly the given span from a role.
func (s *Service) RoleRevokePermission(
	ctx context.Context, r *pb.AuthRoleRevokePermissionRequest,
) (*pb.AuthRoleRevokePermissionResponse, error) {
	p := kv.Permission{Span: kv.Span{Key: string(r.Key), End: string(r.RangeEnd)}}
	_, h, err := s.do(ctx, kv.AuthRequest{Action: kv.RoleRevokePermission, Role: r.Role, Permission: p})
	return &pb.AuthRoleRevokePermissionResponse{Header: h}, err
}

// PermissionFromWire converts a permission from etcd's form. An unknown type of access stays unknown.
func PermissionFromWire(p *authpb.Permission) kv.Permission {
	access := kv.Access(min(uint32(p.PermType), math.MaxUint8)) //nolint:gosec // a negative type becomes a large one
	return kv.Permission{Access: access, Span: kv.Span{Key: string(p.Key), End: string(p.RangeEnd)}}
}

// PermissionsToWire converts permissions to etcd's form.
func PermissionsToWire(permissions []kv.Permission) (list []*authpb.Permission) {
	for _, p := range permissions {
		list = append(list, &authpb.Permission{
			PermType: authpb.Permission_Type(p.Access), Key: []byte(p.Key), RangeEnd: []byte(p.End),
		})
	}
	return list
}
