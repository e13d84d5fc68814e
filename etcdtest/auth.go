package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/api"
)

// AddUser enables authentication and adds a user who can read and write keys with the given prefixes, through a role
// with the same name as the user. Log in with [Cluster.ClientAs]. A user named "root" can do anything, including
// managing other users with clientv3.
//
// The cluster issues etcd's simple tokens, not JWTs. A member forgets a token when the member stops or when the token
// has gone unused for the [AuthTokenTTL].
//
// Calling AddUser doesn't start the random faults. If the cluster is unavailable, AddUser retries each of its requests
// for up to two minutes before failing the test.
func (c *Cluster) AddUser(name, password string, prefixes ...string) {
	c.t.Helper()
	hash, err := c.simulation("AddUser").Member(1).Authenticator().Passwords.Hash(name, password)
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
		err := c.retryWhileUnavailable(func() error { return c.sim.Operate(r) })
		if err != nil && !errors.Is(err, auth.ErrUserExists) && !errors.Is(err, auth.ErrRoleExists) {
			c.t.Fatalf("etcdtest: AddUser(%q): %v: %v", name, r, err)
		}
	}
}

// retryWhileUnavailable repeats a step of a test's setup, whose failure would be blamed on the program under test.
func (c *Cluster) retryWhileUnavailable(attempt func() error) error {
	for began := time.Now(); ; time.Sleep(time.Second) {
		err := attempt()
		// The error may come from gRPC, from clientv3, or directly from the simulated cluster.
		code := status.Code(err)
		if fromClient, ok := errors.AsType[rpctypes.EtcdError](err); ok {
			code = fromClient.Code()
		} else if code == codes.Unknown {
			code = api.Code(err)
		}

		isUnavailable := code == codes.Unavailable || code == codes.DeadlineExceeded
		if !isUnavailable || time.Since(began) >= c.setupTimeout {
			return err
		}
	}
}

// loginKey is equal for the logins of one client that nothing tells apart.
type loginKey struct {
	at                    int64
	label, user, password string
}

// sharedLogin is a login in flight. Its other fields are set when done is closed.
type sharedLogin struct {
	done chan struct{}
	// isAbandoned is set if the context of the sender has ended.
	isAbandoned bool
	header      *pb.ResponseHeader
	token       string
	err         error
}

// shareLogin calls send, which fills reply, once for all equal logins of an instant. clientv3 logs in for each stream
// that it opens and each request whose token is refused, often at the same time. If those logins ended at different
// times, the order of goroutines would decide which stream or request continues first.
func (x *client) shareLogin(
	ctx context.Context, r *pb.AuthenticateRequest, reply *pb.AuthenticateResponse, send func(label string) error,
) error {
	md, _ := metadata.FromOutgoingContext(ctx)
	deadline, _ := ctx.Deadline()
	label := fmt.Sprintf("%s%+q,%d", pprofLabels(ctx), md, deadline.UnixMicro())
	key := loginKey{time.Now().UnixNano(), label, r.Name, r.Password}

	x.mu.Lock()
	login, isShared := x.logins[key]
	if !isShared {
		login = &sharedLogin{done: make(chan struct{})}
		x.logins[key] = login
	}
	x.mu.Unlock()

	if !isShared {
		login.err = send(label)
		login.isAbandoned = ctx.Err() != nil
		login.header = reply.Header
		login.token = reply.Token

		x.mu.Lock()
		delete(x.logins, key)
		x.mu.Unlock()
		close(login.done)
		return login.err
	}

	select {
	case <-ctx.Done():
		return status.FromContextError(ctx.Err()).Err()
	case <-login.done:
	}
	if login.isAbandoned {
		// The sender's context has ended, which must not fail this login.
		return x.shareLogin(ctx, r, reply, send)
	}
	reply.Header = login.header
	reply.Token = login.token
	return login.err
}
