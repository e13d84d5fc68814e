package embed_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/embed"
)

// Each test in this file tries a way around authorization that once worked in etcd, and is named after its advisory or
// its fix. It also makes a similar request that is allowed, so that a denial for another reason does not pass.

// advisoryPassword is the password of all users.
const advisoryPassword = "correct-horse"

// target is a server with authentication. The user "tenant" may read and write "own", only read "news", and only write
// "inbox". The key "secret" is attached to secretLease.
type target struct {
	testServer
	t *testing.T
	c *clientv3.Client
	// The contexts carry the tokens.
	anonymous, tenant, root context.Context
	secretLease             clientv3.LeaseID
}

func startTarget(t *testing.T, config embed.Config) *target {
	config.Auth.BcryptCost = 4
	config.NoSync = true
	s := &target{testServer: start(t, config), t: t, anonymous: t.Context()}
	s.c = s.Client()
	ctx := s.anonymous
	c := s.c
	s.allowed(c.UserAdd(ctx, "root", advisoryPassword))
	s.allowed(c.UserGrantRole(ctx, "root", "root"))
	s.allowed(c.UserAdd(ctx, "tenant", advisoryPassword))
	s.allowed(c.RoleAdd(ctx, "tenant"))
	s.allowed(c.UserGrantRole(ctx, "tenant", "tenant"))
	for key, access := range map[string]authpb.Permission_Type{"own": authpb.Permission_READWRITE, "news": authpb.Permission_READ, "inbox": authpb.Permission_WRITE} {
		s.allowed(c.RoleGrantPermission(ctx, "tenant", key, "", clientv3.PermissionType(access)))
	}

	s.secretLease = s.grant(ctx)
	s.allowed(c.Put(ctx, "secret", "value", clientv3.WithLease(s.secretLease)))
	s.allowed(c.AuthEnable(ctx))
	s.tenant, s.root = s.login("tenant"), s.login("root")
	return s
}

func (s *target) login(user string) context.Context {
	s.t.Helper()
	response, err := s.c.Authenticate(s.anonymous, user, advisoryPassword)
	check(s.t, err)
	return metadata.AppendToOutgoingContext(s.anonymous, "token", response.Token)
}

func (s *target) grant(ctx context.Context) clientv3.LeaseID {
	s.t.Helper()
	response, err := s.c.Grant(ctx, 100_000)
	check(s.t, err)
	return response.ID
}

func (s *target) allowed(_ any, err error) {
	s.t.Helper()
	check(s.t, err)
}

// fails returns a function that checks the result of a call for the error want.
func (s *target) fails(want error) func(any, error) {
	return func(_ any, err error) {
		s.t.Helper()
		if err == nil || !strings.HasSuffix(err.Error(), want.Error()) {
			s.t.Errorf("got the error %v, want %v", err, want)
		}
	}
}

func (s *target) denied(response any, err error) {
	s.t.Helper()
	s.fails(auth.ErrPermissionDenied)(response, err)
}

// watch returns the first response for a watcher, and an error if it was refused.
func (s *target) watch(ctx context.Context, key, end string) (*pb.WatchResponse, error) {
	stream, err := pb.NewWatchClient(s.c.ActiveConnection()).Watch(ctx)
	check(s.t, err)
	create := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end), StartRevision: 1}
	check(s.t, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}))
	response, err := stream.Recv()
	if err == nil && response.Canceled {
		err = errors.New(response.CancelReason)
	}
	return response, err
}

// inTransactions calls try for op in each branch of a transaction, and of transactions nested in each branch.
func inTransactions(op clientv3.Op, depth int, try func(clientv3.Op)) {
	for _, txn := range []clientv3.Op{clientv3.OpTxn(nil, []clientv3.Op{op}, nil), clientv3.OpTxn(nil, nil, []clientv3.Op{op})} {
		try(txn)
		if depth > 1 {
			inTransactions(txn, depth-1, try)
		}
	}
}

// expectInTransactions checks that the tenant may execute one operation but not another, however they are nested.
func (s *target) expectInTransactions(allowed, denied clientv3.Op) {
	s.t.Helper()
	s.allowed(s.c.Do(s.tenant, allowed))
	s.denied(s.c.Do(s.tenant, denied))
	inTransactions(allowed, 3, func(txn clientv3.Op) { s.allowed(s.c.Do(s.tenant, txn)) })
	inTransactions(denied, 3, func(txn clientv3.Op) { s.denied(s.c.Do(s.tenant, txn)) })
}

// CVE-2026-33343: the operations of nested transactions were not checked.
func TestAdvisoryNestedTransactions(t *testing.T) {
	s := startTarget(t, embed.Config{})
	compare := func(key string) clientv3.Op {
		return clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Value(key), ">", "u")}, nil, nil)
	}
	s.expectInTransactions(clientv3.OpGet("news"), clientv3.OpGet("secret"))
	s.expectInTransactions(clientv3.OpPut("inbox", ""), clientv3.OpPut("news", ""))
	s.expectInTransactions(clientv3.OpDelete("own"), clientv3.OpDelete("own", clientv3.WithFromKey()))
	s.expectInTransactions(compare("news"), compare("inbox"))
}

// CVE-2026-44283: a put in a transaction returned the previous value to a user who could only write the key.
func TestAdvisoryPreviousValue(t *testing.T) {
	s := startTarget(t, embed.Config{})
	prev := clientv3.WithPrevKV()
	s.expectInTransactions(clientv3.OpPut("own", "", prev), clientv3.OpPut("inbox", "", prev))
	s.expectInTransactions(clientv3.OpDelete("own", prev), clientv3.OpDelete("inbox", prev))
}

// CVE-2026-44283: a put in a transaction attached a key to the lease of somebody else.
func TestAdvisoryLeaseAttachment(t *testing.T) {
	s := startTarget(t, embed.Config{})
	put := func(id clientv3.LeaseID) clientv3.Op { return clientv3.OpPut("own", "", clientv3.WithLease(id)) }
	s.expectInTransactions(put(s.grant(s.tenant)), put(s.secretLease))
}

// CVE-2026-33413: members, alarms, leases and compaction needed no login. Before etcd's pull request 14663, neither did
// most of the Maintenance service.
func TestAdvisoryUnguardedMethods(t *testing.T) {
	s := startTarget(t, embed.Config{})
	maintenance := pb.NewMaintenanceClient(s.c.ActiveConnection())
	alarm := func(action pb.AlarmRequest_AlarmAction) *pb.AlarmRequest {
		return &pb.AlarmRequest{Action: action, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}
	}

	type call func(context.Context) (any, error)
	for _, forUsers := range []call{
		func(ctx context.Context) (any, error) { return s.c.MemberList(ctx) },
		func(ctx context.Context) (any, error) { return s.c.AlarmList(ctx) },
		func(ctx context.Context) (any, error) { return s.c.Grant(ctx, 100_000) },
		func(ctx context.Context) (any, error) { return s.c.TimeToLive(ctx, s.secretLease) },
		func(ctx context.Context) (any, error) { return maintenance.Status(ctx, &pb.StatusRequest{}) },
	} {
		s.fails(auth.ErrUserEmpty)(forUsers(s.anonymous))
		s.allowed(forUsers(s.tenant))
	}

	for _, forRoot := range []call{
		func(ctx context.Context) (any, error) { return s.c.Compact(ctx, 2) },
		func(ctx context.Context) (any, error) { return s.c.KeepAliveOnce(ctx, s.secretLease) },
		func(ctx context.Context) (any, error) { return s.c.Leases(ctx) },
		func(ctx context.Context) (any, error) { return maintenance.Alarm(ctx, alarm(pb.AlarmRequest_ACTIVATE)) },
		func(ctx context.Context) (any, error) {
			return maintenance.Alarm(ctx, alarm(pb.AlarmRequest_DEACTIVATE))
		},
		func(ctx context.Context) (any, error) { return maintenance.Defragment(ctx, &pb.DefragmentRequest{}) },
		func(ctx context.Context) (any, error) { return maintenance.HashKV(ctx, &pb.HashKVRequest{}) },
	} {
		s.fails(auth.ErrUserEmpty)(forRoot(s.anonymous))
		s.denied(forRoot(s.tenant))
		s.allowed(forRoot(s.root))
	}
}

// GHSA-xg4h-6gfc-h4m8: the permission for one key allowed a watch of all keys from there on.
func TestAdvisoryOpenEndedWatch(t *testing.T) {
	s := startTarget(t, embed.Config{})
	s.allowed(s.watch(s.tenant, "news", ""))
	s.denied(s.watch(s.tenant, "news", "\x00"))
	s.denied(s.watch(s.tenant, "", "\x00"))
}

// CVE-2023-32082: the time to live of a lease came with the names of keys that the user could not read.
func TestAdvisoryKeysOfLease(t *testing.T) {
	s := startTarget(t, embed.Config{})
	s.allowed(s.c.TimeToLive(s.tenant, s.secretLease))
	s.denied(s.c.TimeToLive(s.tenant, s.secretLease, clientv3.WithAttachedKeys()))
	s.allowed(s.c.TimeToLive(s.root, s.secretLease, clientv3.WithAttachedKeys()))
}

// etcd's pull request 8031: revoking a lease deleted keys that the user could not write.
func TestAdvisoryLeaseRevocation(t *testing.T) {
	s := startTarget(t, embed.Config{})
	s.denied(s.c.Revoke(s.tenant, s.secretLease))
	shared := s.grant(s.tenant)
	s.allowed(s.c.Put(s.tenant, "own", "", clientv3.WithLease(shared)))
	s.allowed(s.c.Put(s.root, "news", "", clientv3.WithLease(shared)))
	s.denied(s.c.Revoke(s.tenant, shared))
	s.allowed(s.c.Delete(s.root, "news"))
	s.allowed(s.c.Revoke(s.tenant, shared))
}

// etcd's pull request 22386: while the store was full, deletions and administration were not checked.
func TestAdvisoryAlarm(t *testing.T) {
	s := startTarget(t, embed.Config{})
	s.allowed(pb.NewMaintenanceClient(s.c.ActiveConnection()).Alarm(s.root,
		&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}))
	s.denied(s.c.Delete(s.tenant, "secret"))
	s.denied(s.c.Revoke(s.tenant, s.secretLease))
	s.denied(s.c.AuthDisable(s.tenant))
	s.allowed(s.c.Delete(s.tenant, "own"))
}

// etcd's pull request 15619: a role could get a permission on an empty range, whose meaning was undefined.
func TestAdvisoryEmptyPermission(t *testing.T) {
	s := startTarget(t, embed.Config{})
	for _, span := range [][2]string{{"secret", "secret"}, {"z", "a"}, {"", ""}} {
		s.fails(auth.ErrInvalidChange)(s.c.RoleGrantPermission(s.root, "tenant", span[0], span[1], 0))
	}
	s.allowed(s.c.RoleGrantPermission(s.root, "tenant", "a", "z", 0))
}

// CVE-2018-16886: through the JSON gateway, any client acted as the user named in the server's certificate.
func TestAdvisoryGatewayCertificate(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	config := mutualTLS(t, ca)
	config.TLS.CertFile, config.TLS.KeyFile = ca.Issue(t, "root").WriteFiles(t)
	config.TLS.ClientCertAuth = true
	s := startTarget(t, config)
	url := s.ClientURLs()[0]
	read := func(client *tls.Config) (any, error) {
		conn, err := grpc.NewClient("passthrough:"+strings.TrimPrefix(url, "https://"),
			grpc.WithTransportCredentials(credentials.NewTLS(client)))
		check(t, err)
		defer func() { check(t, conn.Close()) }()
		return pb.NewKVClient(conn).Range(t.Context(), &pb.RangeRequest{Key: []byte("secret")})
	}

	tenant, root := ca.ClientConfig(ca.Issue(t, "tenant")), ca.ClientConfig(ca.Issue(t, "root"))
	s.denied(read(tenant))
	s.allowed(read(root))
	for _, client := range []*tls.Config{tenant, root} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/v3/kv/range", strings.NewReader(`{"key":"c2VjcmV0"}`))
		check(t, err)
		response, err := (&http.Transport{TLSClientConfig: client, DisableKeepAlives: true}).RoundTrip(r)
		check(t, err)
		body, err := io.ReadAll(response.Body)
		check(t, errors.Join(err, response.Body.Close()))
		if !strings.Contains(string(body), auth.ErrUserEmpty.Error()) {
			t.Errorf("the gateway responds %s", body)
		}
	}
}

// etcd's pull requests 14409 and 14648: after a restart, permissions were not loaded. CVE-2021-28235 and etcd's pull
// request 11943: passwords appeared in debug output and in the write-ahead log.
func TestAdvisoryStoredCredentials(t *testing.T) {
	dir := t.TempDir()
	config := embed.Config{Dir: filepath.Join(dir, "data"), Record: filepath.Join(dir, "record")}
	s := startTarget(t, config)
	s.fails(auth.ErrFailed)(s.c.Authenticate(s.anonymous, "nobody", advisoryPassword))
	check(t, s.Close())
	if s.log.count(advisoryPassword) > 0 {
		t.Error("the log has the password")
	}

	hasUser := false
	check(t, filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		hasUser = hasUser || strings.Contains(string(data), "tenant")
		if strings.Contains(string(data), advisoryPassword) {
			t.Errorf("%s has the password", path)
		}
		return err
	}))
	if !hasUser {
		t.Error("no file has the user")
	}

	s.c = start(t, embed.Config{Dir: config.Dir}).Client()
	tenant := s.login("tenant")
	s.fails(auth.ErrUserEmpty)(s.c.Get(s.anonymous, "news"))
	s.allowed(s.c.Get(tenant, "news"))
	s.denied(s.c.Get(tenant, "secret"))
}
