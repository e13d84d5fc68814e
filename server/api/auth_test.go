package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/authconfig"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// enableAuth enables authentication, and returns a context with a token of the user admin, who has the role root.
func (f *fixture) enableAuth() context.Context {
	for _, user := range []string{"root", "admin"} {
		f.apply(kv.AuthRequest{Action: kv.UserAdd, User: user, NoPassword: true},
			kv.AuthRequest{Action: kv.UserGrantRole, User: user, Role: "root"})
	}
	f.apply(kv.AuthRequest{Action: kv.AuthEnable})
	token := must(f.server.config.Authenticator.Tokens.Issue("admin", new(f.node.Status().Auth).Revision()))
	return metadata.AppendToOutgoingContext(f.ctx, "token", token)
}

// With all slots taken, a call that waited for one would get no response.
func TestDeniedCallsTakeNoSlot(t *testing.T) {
	withServer(t, Config{Authenticator: authn.Default()}, func(f *fixture) {
		root := f.enableAuth()
		f.server.budgets.clones = budget(cloneBytes, cloneBytes, 0)
		must(f.node.Do(server.WithFullAccess(f.ctx), put("k", string(make([]byte, 1<<20)))))
		p := f.listen(nil)
		stalled := must(pb.NewMaintenanceClient(p.grpcClient()).Snapshot(root, &pb.SnapshotRequest{}))
		synctest.Wait()
		began := time.Now()
		_, err := pb.NewMaintenanceClient(p.grpcClient()).Hash(f.ctx, &pb.HashRequest{})
		f.expect("anonymous hash", []any{err, time.Since(began)}, []any{rpctypes.ErrGRPCUserEmpty, time.Duration(0)})
		f.noError(errorOf(stalled.Recv()))
	})
}

// A key that stayed in the queue would block the next waiter until its lease expires. But a user who has lost the
// permission must not delete it: another client with the same lease may be about to get the lock.
func TestWaiterLeavesIfItsUserMay(t *testing.T) {
	const leaves, stays = `[m/holder="" 4]`, `[m/1="" m/holder="" 3]`
	const jwt = "jwt,sign-method=HS256,priv-key=auth.go" // any file serves as the secret
	for _, c := range []struct {
		token  string
		change kv.AuthRequest
		want   string
	}{
		{"simple", kv.AuthRequest{Action: kv.RoleAdd, Role: "other"}, leaves},
		{jwt, kv.AuthRequest{Action: kv.RoleAdd, Role: "other"}, leaves},
		{"simple", kv.AuthRequest{Action: kv.UserDelete, User: "admin"}, stays},
		{jwt, kv.AuthRequest{Action: kv.UserRevokeRole, User: "admin", Role: "root"}, stays},
	} {
		withServer(t, Config{Authenticator: must(authconfig.New(authconfig.Config{Token: c.token}))}, func(f *fixture) {
			f.apply(put("m/holder", ""), kv.LeaseGrantRequest{ID: 1, TTL: 3600})
			ctx, cancel := context.WithTimeout(f.enableAuth(), 2*authn.DefaultTTL) // the token expires first
			defer cancel()
			go func() {
				request := &coordination.LockRequest{Name: []byte("m"), Lease: 1}
				_ = f.server.Conn().Invoke(ctx, "/v3lockpb.Lock/Lock", request, &coordination.LockResponse{})
			}()

			synctest.Wait()
			must(f.node.Do(server.WithFullAccess(f.ctx), c.change))
			<-ctx.Done()
			synctest.Wait()
			queue := must(f.node.Do(server.WithFullAccess(f.ctx), kv.RangeRequest{Span: kv.Prefix("m/")}))
			f.expect("queue and revision", []any{queue, queue.At()}, c.want)
		})
	}
}

// etcd's API could not list such a user or role.
func TestNamesAreUTF8(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.expect("user", status.Code(errorOf(f.UserAdd(f.ctx, &pb.AuthUserAddRequest{Name: "\xff"}))), codes.Internal)
		f.expect("role", status.Code(errorOf(f.RoleAdd(f.ctx, &pb.AuthRoleAddRequest{Name: "\xff"}))), codes.Internal)
		f.noError(errorOf(f.RoleAdd(f.ctx, &pb.AuthRoleAddRequest{Name: "rôle"})))
	})
}
