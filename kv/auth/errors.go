package auth

import "errors"

// The errors for a caller, with etcd's texts.
var (
	// ErrUserEmpty is returned to an anonymous caller, and for a new user without a name.
	ErrUserEmpty = errors.New("etcdserver: user name is empty")
	// ErrInvalidToken is returned if a token is unknown or has expired, or if it was issued before its user's password
	// changed or authentication was last disabled.
	ErrInvalidToken = errors.New("etcdserver: invalid auth token")
	// ErrOldRevision is returned if users or roles have changed since a JWT was issued, or if its revision is ahead.
	ErrOldRevision = errors.New("etcdserver: revision of auth store is old")
	// ErrPermissionDenied is returned if no role of the caller allows the request.
	ErrPermissionDenied = errors.New("etcdserver: permission denied")
	// ErrNotEnabled is returned for a login while authentication is disabled.
	ErrNotEnabled = errors.New("etcdserver: authentication is not enabled")
	// ErrFailed is returned for a login with an unknown user or a wrong password.
	ErrFailed = errors.New("etcdserver: authentication failed, invalid user ID or password")
)

// The errors of State.Apply. All but the last have etcd's texts.
var (
	ErrNoRootUser           = errors.New("etcdserver: root user does not exist")
	ErrNoRootRole           = errors.New("etcdserver: root user does not have root role")
	ErrUserExists           = errors.New("etcdserver: user name already exists")
	ErrUserNotFound         = errors.New("etcdserver: user name not found")
	ErrRoleEmpty            = errors.New("etcdserver: role name is empty")
	ErrRoleExists           = errors.New("etcdserver: role name already exists")
	ErrRoleNotFound         = errors.New("etcdserver: role name not found")
	ErrRoleNotGranted       = errors.New("etcdserver: role is not granted to the user")
	ErrPermissionNotGranted = errors.New("etcdserver: permission is not granted to the role")
	// ErrInvalidChange is returned for a permission on no key, and for a change that would lock root out.
	ErrInvalidChange = errors.New("etcdserver: invalid auth management")
	// ErrTooLarge is returned if the state would grow beyond MaxBytes.
	ErrTooLarge = errors.New("castaway: users and roles take more than 16 MiB: delete some first")
)

// Denials returns the errors of State.Authorize.
func Denials() []error {
	return []error{ErrUserEmpty, ErrInvalidToken, ErrOldRevision, ErrPermissionDenied, ErrUserNotFound}
}

// DenialByText returns the error of State.Authorize that has the given text, or nil.
func DenialByText(text string) error {
	for _, err := range Denials() {
		if err.Error() == text {
			return err
		}
	}
	return nil
}
