package programs

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

// Account logs in by itself, as the client libraries of many languages do. Its Client has no user.
type Account struct {
	Client         *clientv3.Client
	User, Password string
	token          string
}

// PutWithFirstToken logs in before its first write. That alone is wrong: a token expires, and a member that restarts
// forgets it.
func (a *Account) PutWithFirstToken(ctx context.Context, key, value string) error {
	if a.token == "" {
		r, err := a.Client.Authenticate(ctx, a.User, a.Password)
		if err != nil {
			return err
		}
		a.token = r.Token
	}
	_, err := a.Client.Put(metadata.AppendToOutgoingContext(ctx, "token", a.token), key, value)
	return err
}

// Put logs in again after any error. A request whose token is refused has had no effect, so Put repeats that one.
func (a *Account) Put(ctx context.Context, key, value string) error {
	err := a.PutWithFirstToken(ctx, key, value)
	if err != nil { // clientv3 tries other members after a refusal, so the error may be that of the last one
		a.token = ""
	}
	if errors.Is(err, rpctypes.ErrInvalidAuthToken) {
		return a.PutWithFirstToken(ctx, key, value)
	}
	return err
}
