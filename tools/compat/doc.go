// Package compat tests our store against real etcd. Random programs (Generate) run on both. Every response, error,
// header and event must be equal, and so must the final contents at every revision (Compare). A difference is shrunk
// to a minimal program, which is then kept in testdata. docs/reference/compatibility.md lists the intended
// differences.
//
// Programs with users, roles and tokens (GenerateAuth) run on our whole server. A matrix of all RPCs and all kinds of
// callers runs on processes of both servers.
//
// The oracle is a complete single-member etcd server in this process, reached by in-memory gRPC in virtual time.
// Starting one takes tens of milliseconds, so each program gets a fresh one.
//
// It is a module of its own, so that etcd's server does not become a dependency of ours.
package compat
