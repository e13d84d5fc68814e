package embed_test

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

const alicePassword = "down-the-rabbit-hole"

var cheapHashes = embed.Auth{BcryptCost: 4}

func errOf[T any](_ T, err error) error { return err }

// enableForAlice enables authentication. The user alice may read and write the keys below app/.
func enableForAlice(t testing.TB, c *clientv3.Client) {
	t.Helper()
	ctx := t.Context()
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	if err := cmp.Or(
		errOf(c.UserAdd(ctx, "root", "root")), errOf(c.UserGrantRole(ctx, "root", "root")),
		errOf(c.RoleAdd(ctx, "app")), errOf(c.RoleGrantPermission(ctx, "app", "app/", "app0", readWrite)),
		errOf(c.UserAdd(ctx, "alice", alicePassword)), errOf(c.UserGrantRole(ctx, "alice", "app")), errOf(c.AuthEnable(ctx)),
	); err != nil {
		t.Fatal(err)
	}
}

func dialAs(t *testing.T, s testServer, user, password string, config *tls.Config) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{
		Endpoints: s.ClientURLs(), Username: user, Password: password, TLS: config, Logger: zap.NewNop(),
	})
	check(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func httpText(t *testing.T, method, url, token, body string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	check(t, err)
	request.Close = true
	if token != "" {
		request.Header.Set("Authorization", token)
	}
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	text, err := io.ReadAll(response.Body)
	check(t, errors.Join(err, response.Body.Close()))
	return fmt.Sprint(response.StatusCode, " ", string(text))
}

// Users survive a restart, with and without a snapshot. Simple tokens don't, and etcd's client then logs in again.
func TestUsersSurviveRestart(t *testing.T) {
	config := embed.Config{Dir: t.TempDir(), ClientURLs: []string{"unix://" + filepath.Join(t.TempDir(), "s")}, Auth: cheapHashes}
	s := start(t, config)
	enableForAlice(t, s.Client())
	alice := dialAs(t, s, "alice", alicePassword, nil)
	for range 2 {
		login, err := s.Client().Authenticate(t.Context(), "alice", alicePassword)
		check(t, errors.Join(err, s.Close()))
		s = start(t, config)
		alice.ActiveConnection().ResetConnectBackoff()

		// clientv3 would retry the old token for seconds.
		plain, err := grpc.NewClient(config.ClientURLs[0], grpc.WithTransportCredentials(insecure.NewCredentials()))
		check(t, err)
		t.Cleanup(func() { _ = plain.Close() })
		old := metadata.AppendToOutgoingContext(t.Context(), "token", login.Token)
		got := [...]error{
			errOf(alice.Get(t.Context(), "app/k")), errOf(alice.Put(t.Context(), "other", "")),
			errOf(s.Client().Get(t.Context(), "app/k")),
			rpctypes.Error(errOf(pb.NewKVClient(plain).Range(old, &pb.RangeRequest{Key: []byte("app/k")}))),
		}
		if got != [...]error{nil, rpctypes.ErrPermissionDenied, rpctypes.ErrUserEmpty, rpctypes.ErrInvalidAuthToken} {
			t.Errorf("after a restart: %v", got)
		}
		check(t, s.Node().Defragment(t.Context())) // saves a snapshot
	}
	check(t, errors.Join(s.Close(), os.WriteFile(filepath.Join(config.Dir, "synced.json"), nil, 0o600)))

	plan, err := server.PlanRepair(config.Dir)
	check(t, err)
	check(t, plan.Close())
	if !plan.AuthEnabled {
		t.Error("a repair would turn authentication off")
	}
}

func TestCommonNameIsUser(t *testing.T) {
	ca := certtest.NewAuthority(t, "authority")
	for _, usesName := range []bool{true, false} {
		config := mutualTLS(t, ca)
		config.TLS.ClientCertAuth = usesName
		config.Auth = cheapHashes
		s := start(t, config)
		enableForAlice(t, s.Client())
		for name, want := range map[string]error{"alice": nil, "stranger": rpctypes.ErrPermissionDenied} {
			if !usesName {
				want = rpctypes.ErrUserEmpty
			}
			c := dialAs(t, s, "", "", ca.ClientConfig(ca.Issue(t, name)))
			if _, err := c.Put(t.Context(), "app/k", ""); !errors.Is(err, want) {
				t.Errorf("%s, with --client-cert-auth=%t: got %v, want %v", name, usesName, err, want)
			}
		}

		c := dialAs(t, s, "alice", alicePassword, ca.ClientConfig(ca.Issue(t, "root")))
		if _, err := c.UserList(t.Context()); !errors.Is(err, rpctypes.ErrPermissionDenied) {
			t.Errorf("a token does not take precedence: %v", err)
		}
	}
}

// The server's own work continues while authentication is enabled, the v2 API refuses everything, and no secret is
// written anywhere but to the data directory.
func TestServerWithAuthentication(t *testing.T) {
	record := filepath.Join(t.TempDir(), "history")
	s := start(t, embed.Config{
		ClientURLs: []string{freePort}, V2: true, Record: record, Auth: cheapHashes,
		Compaction: server.Compaction{Age: 10 * time.Millisecond},
	})
	enableForAlice(t, s.Client())
	url := s.ClientURLs()[0]
	alice := dialAs(t, s, "alice", alicePassword, nil)
	lease, err := alice.Grant(t.Context(), 1)
	check(t, err)

	events := alice.Watch(t.Context(), "app/k", clientv3.WithFilterPut(), clientv3.WithCreatedNotify())
	<-events
	check(t, errOf(alice.Put(t.Context(), "app/k", "", clientv3.WithLease(lease.ID))))
	if expiry := <-events; len(expiry.Events) != 1 {
		t.Errorf("the lease does not expire: %+v", expiry)
	}

	for s.Node().Status().Compacted < 2 {
		time.Sleep(time.Millisecond)
	}
	login, err := s.Client().Authenticate(t.Context(), "alice", alicePassword)
	check(t, err)
	if _, err := s.Client().Authenticate(t.Context(), "alice", alicePassword+"?"); !errors.Is(err, rpctypes.ErrAuthFailed) {
		t.Errorf("a wrong password: %v", err)
	}
	if _, err := s.Client().Put(t.Context(), "from-a-stranger", ""); !errors.Is(err, rpctypes.ErrUserEmpty) {
		t.Errorf("an anonymous put: %v", err)
	}

	const get = `{"key":"YXBwL2s="}`
	for want, got := range map[string]string{
		`200 {"health":"true"`: httpText(t, "GET", url+"/health", "", ""),
		`200 ok`:               httpText(t, "GET", url+"/readyz", "", ""),
		`401 {"errorCode":110`: httpText(t, "GET", url+"/v2/keys/app?wait=true&waitIndex=1", login.Token, ""),
		`200 {"header"`:        httpText(t, "POST", url+"/v3/kv/range", login.Token, get),
		`401 {"code":16`:       httpText(t, "POST", url+"/v3/kv/range", login.Token+"0", get),
		`400 {"code":3`:        httpText(t, "POST", url+"/v3/kv/range", "", get),
	} {
		if !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	check(t, errOf(s.Node().Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "other"})))

	history, err := os.ReadFile(record)
	check(t, err)
	if !strings.Contains(string(history), "app/k") || strings.Contains(string(history), "from-a-stranger") {
		t.Errorf("the history must have the requests of users, and no others:\n%s", history)
	}

	output := string(history) + httpText(t, "GET", url+"/metrics", "", "")
	for _, secret := range []string{alicePassword, login.Token, "$2a$"} {
		if strings.Contains(output, secret) || s.log.count(secret) > 0 {
			t.Errorf("the history, the metrics or the log contain %s", secret)
		}
	}
}

// A client that opens a stream before authentication is enabled gets no snapshot for a request that it sends later.
func TestDelayedSnapshotRequest(t *testing.T) {
	s := start(t, embed.Config{Auth: cheapHashes})
	stream, err := s.Client().ActiveConnection().NewStream(t.Context(),
		&grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/etcdserverpb.Maintenance/Snapshot")
	check(t, err)
	enableForAlice(t, s.Client())
	_ = stream.SendMsg(&pb.SnapshotRequest{}) // RecvMsg returns its error
	if err := stream.RecvMsg(&pb.SnapshotResponse{}); !errors.Is(err, rpctypes.ErrGRPCUserEmpty) {
		t.Errorf("got the error %v", err)
	}
}

// While one connection floods the server with logins, another one logs in after only a few of them.
func TestLoginFloodIsFair(t *testing.T) {
	s := start(t, embed.Config{ClientURLs: []string{freePort}, Auth: embed.Auth{BcryptCost: 7}})
	enableForAlice(t, s.Client())
	const logins = 1000 // a connection without a credential has no room for many more
	ctx, stop := context.WithCancel(t.Context())
	flooder := pb.NewAuthClient(dialAs(t, s, "", "", nil).ActiveConnection())
	done := make(chan error, logins)
	var flood sync.WaitGroup
	for range logins {
		flood.Go(func() { done <- errOf(flooder.Authenticate(ctx, &pb.AuthenticateRequest{Name: "root"})) })
	}

	for range 5 {
		if err := <-done; !errors.Is(err, rpctypes.ErrGRPCAuthFailed) {
			t.Fatal(err)
		}
	}
	check(t, errOf(dialAs(t, s, "alice", alicePassword, nil).Put(t.Context(), "app/k", "")))
	if len(done) > logins/2 {
		t.Errorf("the other client has waited for %d of %d logins", len(done), logins)
	}
	stop()
	flood.Wait()
}

// BenchmarkAuthentication measures a request through gRPC, with the client's work, with and without a simple token.
func BenchmarkAuthentication(b *testing.B) {
	for _, operation := range []string{"get", "put"} {
		for _, mode := range []string{"off", "token"} {
			b.Run("op="+operation+"/auth="+mode, func(b *testing.B) {
				s, err := embed.Start(embed.Config{Auth: cheapHashes})
				if err != nil {
					b.Fatal(err)
				}
				defer s.Close() //nolint:errcheck // it has no files
				ctx := b.Context()
				store := pb.NewKVClient(s.Client().ActiveConnection())
				if mode == "token" {
					enableForAlice(b, s.Client())
					login, _ := s.Client().Authenticate(ctx, "alice", alicePassword)
					ctx = metadata.AppendToOutgoingContext(ctx, "token", login.Token)
				}

				key := []byte("app/k")
				_, err = store.Put(ctx, &pb.PutRequest{Key: key, Value: key})
				for b.Loop() {
					if operation == "get" {
						err = cmp.Or(err, errOf(store.Range(ctx, &pb.RangeRequest{Key: key})))
					} else {
						err = cmp.Or(err, errOf(store.Put(ctx, &pb.PutRequest{Key: key, Value: key})))
					}
				}
				if err != nil {
					b.Fatal(err)
				}
			})
		}
	}
}

func TestOwnClientWithPassword(t *testing.T) {
	s := start(t, embed.Config{Auth: cheapHashes})
	enableForAlice(t, s.Client())
	for range 3 {
		if _, err := s.NewClient(clientv3.Config{Username: "alice", Password: "guess"}); err == nil {
			t.Error("a wrong password is accepted")
		}
	}

	alice, err := s.NewClient(clientv3.Config{Username: "alice", Password: alicePassword})
	check(t, err)
	t.Cleanup(func() { _ = alice.Close() })
	check(t, errOf(alice.Put(t.Context(), "app/k", "v")))
	if errOf(alice.Put(t.Context(), "other", "v")) == nil {
		t.Error("alice can write outside her role")
	}

	for text, want := range map[string]int{"changed users or roles": 7, "a login has failed": 1, alicePassword: 0, "$2a$": 0} {
		if got := s.log.count(text); got != want {
			t.Errorf("the log has %q %d times, want %d", text, got, want)
		}
	}
}

// Failures under invented names hide no guesses at a real password, and the gateway hides no address.
func TestFailedLoginsAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, embed.Config{Auth: cheapHashes})
		enableForAlice(t, s.Client())
		for i := range 100 {
			_, _ = s.Client().Authenticate(t.Context(), fmt.Sprint("guest", i), "guess")
		}
		for range 5 {
			_, _ = s.Client().Authenticate(t.Context(), "alice", "guess")
		}
		s.expectLog(t, "user=alice remote-addr=bufconn count=1", "user=alice remote-addr=bufconn count=4", "last-user=guest99")
	})

	s := start(t, embed.Config{Auth: cheapHashes, ClientURLs: []string{freePort}})
	enableForAlice(t, s.Client())
	response, err := http.Post(s.ClientURLs()[0]+"/v3/auth/authenticate", "", strings.NewReader(`{"name":"alice"}`))
	check(t, err)
	check(t, response.Body.Close())
	s.expectLog(t, "user=alice remote-addr=127.0.0.1 count=1")
}

func TestInvalidTokensAreLogged(t *testing.T) {
	s := start(t, embed.Config{Auth: cheapHashes, ClientURLs: []string{freePort}})
	enableForAlice(t, s.Client())

	for _, token := range []string{"", "guess.1"} { // a client without a token is not counted
		for path, body := range map[string]string{
			"kv/range": `{"key":"YQ=="}`, "lock/lock": `{"name":"YQ=="}`, "maintenance/snapshot": `{}`,
			"auth/user/add": `{"name":"a"}`, "watch": `{"create_request":{"key":"YQ=="}}`,
		} {
			request, err := http.NewRequest(http.MethodPost, s.ClientURLs()[0]+"/v3/"+path, strings.NewReader(body))
			check(t, err)
			if token != "" {
				request.Header.Set("Authorization", token)
			}

			response, err := http.DefaultClient.Do(request)
			check(t, err)
			check(t, errOf(response.Body.Read(make([]byte, 1)))) // a watch never ends
			check(t, response.Body.Close())
		}
	}
	s.expectLog(t, `revoked" remote-addr=127.0.0.1 count=1`, `revoked" remote-addr=127.0.0.1 count=4`)
}

func TestStrangersHaveFewPlaces(t *testing.T) {
	depth.SkipIfShort(t, "it opens 2,500 streams")
	s := start(t, embed.Config{ClientURLs: []string{freePort}, Auth: cheapHashes})
	enableForAlice(t, s.Client())
	// open opens watch streams until one is refused, but at most 1500.
	open := func(user, password string) (n int) {
		watches := pb.NewWatchClient(dialAs(t, s, user, password, nil).ActiveConnection())
		create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("app/k")}}
		for ; n < 1500; n++ {
			stream, err := watches.Watch(t.Context())
			check(t, err)
			_ = stream.Send(&pb.WatchRequest{RequestUnion: create}) // receiving reports a failure
			if errOf(stream.Recv()) != nil {
				break
			}
		}
		return n
	}
	if stranger, alice := open("", ""), open("alice", alicePassword); stranger != 1024+32 || alice != 1500 {
		t.Errorf("a stranger gets %d streams, and alice %d", stranger, alice)
	}
}

// Over HTTP, strangers have the same few places. A large header takes several of them.
func TestStrangersHaveFewPlacesOverHTTP(t *testing.T) {
	s := start(t, embed.Config{ClientURLs: []string{freeTLSPort}, TLS: embed.TLS{Auto: true}, Auth: cheapHashes})
	enableForAlice(t, s.Client())
	login, err := s.Client().Authenticate(t.Context(), "alice", alicePassword)
	check(t, err)

	// open opens watch streams on one connection until one is refused, but at most 200.
	open := func(token string) (n int) {
		transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
		for ; n < 200; n++ {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.ClientURLs()[0]+"/v3/watch",
				strings.NewReader(`{"create_request": {"key": "YXBwL2s="}}`))
			check(t, err)
			request.Header = http.Header{"Authorization": {token}, "Padding": {strings.Repeat("x", 29<<10)}}
			response, err := transport.RoundTrip(request)
			check(t, err)
			t.Cleanup(func() { _ = response.Body.Close() })
			if response.StatusCode == http.StatusTooManyRequests {
				break
			}
		}
		return n
	}
	if stranger, alice := open("invalid"), open(login.Token); stranger != (1024+32)/8 || alice != 200 {
		t.Errorf("a stranger gets %d streams, and alice %d", stranger, alice)
	}
}
