package lease

import "errors"

// ErrExpired means that a lease has expired, but its revocation has not been applied yet. Do not return it to
// clients: wait for the revocation, then respond that the lease does not exist. If the leader changes first, retry on
// the new one.
var ErrExpired = errors.New("lease: expired and about to be revoked")
