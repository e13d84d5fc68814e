// Package auth holds the users and roles of a cluster, and decides which requests a caller may make. It follows the
// role-based access control of etcd 3.7. Import it to name a request's [Caller], or to test for one of its errors.
//
// A [State] is part of the replicated state machine, and changes only through [kv.AuthRequest]. A user has roles, and a
// role has permissions to read or write spans of keys. The role root may do everything. While authentication is
// disabled, so may everybody.
//
// The server turns a client's token or certificate into a [Caller], which accompanies the request through the log.
// [State.Authorize] runs when the request is applied. So all members decide alike, and a write that follows the
// revocation of its permission in the log fails, even if it was sent first.
//
// The package neither hashes passwords nor knows tokens, because that is slow and needs randomness. The server does.
package auth
