package embed_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// etcd's client doesn't pass on the reason for a cancellation. It closes the channel, and reports the denial when the
// caller watches again. Its other watches share the same gRPC stream and must continue.
func TestRevokedWatchInEtcdClient(t *testing.T) {
	s := startTarget(t, embed.Config{})
	news := s.c.Watch(s.tenant, "news", clientv3.WithCreatedNotify())
	own := s.c.Watch(s.tenant, "own", clientv3.WithCreatedNotify())
	<-news
	<-own

	s.allowed(s.c.RoleRevokePermission(s.root, "tenant", "news", ""))
	s.allowed(s.c.Put(s.root, "news", "secret"))
	s.allowed(s.c.Put(s.root, "own", "value"))
	if r, isOpen := <-news; isOpen {
		t.Errorf("the revoked watch receives %+v", r)
	}
	if r := <-own; len(r.Events) != 1 {
		t.Errorf("the permitted watch receives %+v", r)
	}

	again := <-s.c.Watch(s.tenant, "news")
	s.denied(nil, again.Err())
}

func TestEnablingAuthenticationEndsAnonymousWatches(t *testing.T) {
	s := start(t, embed.Config{ClientURLs: []string{freePort}, Auth: cheapHashes})
	url := s.ClientURLs()[0] + "/v3/watch"
	response, err := (&http.Client{Transport: &http.Transport{}}).Post(url, "", strings.NewReader(createWatch))
	check(t, err)
	defer func() { check(t, response.Body.Close()) }()
	socket, _, err := websocket.Dial(t.Context(), url, nil)
	check(t, err)
	defer func() { check(t, socket.CloseNow()) }()
	check(t, socket.Write(t.Context(), websocket.MessageText, []byte(createWatch)))

	receivers := map[string]func(any) error{
		"gateway":   json.NewDecoder(response.Body).Decode,
		"WebSocket": func(v any) error { return wsjson.Read(t.Context(), socket, v) },
	}
	for _, receive := range receivers {
		check(t, receive(new(any)))
	}

	enableForAlice(t, s.Client())
	check(t, errOf(s.Node().Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "k"})))
	for protocol, receive := range receivers {
		var got struct{ Result map[string]any }
		check(t, receive(&got))
		if reason, _ := got.Result["cancel_reason"].(string); !strings.HasSuffix(reason, auth.ErrUserEmpty.Error()) {
			t.Errorf("the %s receives %v", protocol, got)
		}
	}
}

func TestEnablingAuthenticationEndsNodeWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, embed.Config{Auth: cheapHashes})
		first := func(ctx context.Context, want error) {
			for _, err := range s.Node().Watch(ctx, watch.CreateRequest{Key: "k"}) {
				if !errors.Is(err, want) {
					t.Errorf("got the error %v, want %v", err, want)
				}
				return
			}
		}
		go first(t.Context(), auth.ErrUserEmpty)
		go first(server.WithFullAccess(t.Context()), nil)
		synctest.Wait()

		enableForAlice(t, s.Client())
		check(t, errOf(s.Node().Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "k"})))
		synctest.Wait()
	})
}

func TestRevocationEndsWaitsForLocksAndElections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startTarget(t, embed.Config{})
		s.allowed(s.c.RoleGrantPermission(s.root, "tenant", "q/", "q0", clientv3.PermissionType(clientv3.PermReadWrite)))
		conn := s.c.ActiveConnection()
		name := []byte("q")
		campaign := func(ctx context.Context) error {
			request := &coordination.CampaignRequest{Name: name, Lease: int64(s.grant(ctx))}
			return conn.Invoke(ctx, "/v3electionpb.Election/Campaign", request, new(coordination.CampaignResponse))
		}
		check(t, campaign(s.root))

		observer, err := conn.NewStream(s.tenant, &grpc.StreamDesc{ServerStreams: true}, "/v3electionpb.Election/Observe")
		check(t, err)
		check(t, observer.SendMsg(&coordination.LeaderRequest{Name: name}))
		check(t, observer.RecvMsg(new(coordination.LeaderResponse)))

		ended := make(chan error, 3)
		go func() { ended <- observer.RecvMsg(new(coordination.LeaderResponse)) }()
		go func() { ended <- campaign(s.tenant) }()
		go func() {
			request := &coordination.LockRequest{Name: name, Lease: int64(s.grant(s.tenant))}
			ended <- conn.Invoke(s.tenant, "/v3lockpb.Lock/Lock", request, new(coordination.LockResponse))
		}()

		s.allowed(s.c.RoleRevokePermission(s.root, "tenant", "news", ""))
		synctest.Wait()
		if len(ended) > 0 {
			t.Fatalf("an unrelated change ends a wait with %v", <-ended)
		}

		s.allowed(s.c.RoleRevokePermission(s.root, "tenant", "q/", "q0"))
		for range cap(ended) {
			s.denied(nil, <-ended)
		}
	})
}

// A watch of etcd's client waits for this global channel, which would stall virtual time.
func init() { goruntime.EtcdValCtxCh = nil }

func TestExpiredJWTEndsStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options := "jwt,sign-method=HS256,ttl=1m,priv-key=" + certtest.TempFile(t, []byte("secret"))
		s := start(t, embed.Config{Auth: embed.Auth{Token: options, BcryptCost: 4}})
		enableForAlice(t, s.Client())
		put := func(value string) {
			check(t, errOf(s.Node().Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "app/e/k", Value: value})))
		}

		login, err := s.Client().Authenticate(t.Context(), "alice", alicePassword)
		check(t, err)
		withToken := metadata.AppendToOutgoingContext(t.Context(), "token", login.Token)
		byToken := s.Client().Watch(withToken, "app/e/k")
		observer, err := s.Client().ActiveConnection().NewStream(withToken, &grpc.StreamDesc{ServerStreams: true},
			"/v3electionpb.Election/Observe")
		check(t, err)
		check(t, observer.SendMsg(&coordination.LeaderRequest{Name: []byte("app/e")}))

		alice, err := s.NewClient(clientv3.Config{Username: "alice", Password: alicePassword})
		check(t, err)
		defer alice.Close() //nolint:errcheck // the server closes too
		byPassword := alice.Watch(t.Context(), "app/e/k")

		time.Sleep(59 * time.Second)
		put("early")
		check(t, observer.RecvMsg(new(coordination.LeaderResponse)))
		for _, events := range []clientv3.WatchChan{byToken, byPassword} {
			if r := <-events; len(r.Events) != 1 {
				t.Errorf("before the token expires, a watch receives %+v", r)
			}
		}

		time.Sleep(2 * time.Second)
		put("secret")
		for r := range byToken {
			if len(r.Events) > 0 {
				t.Fatalf("after its token has expired, a watch receives %+v", r)
			}
		}
		if err := observer.RecvMsg(new(coordination.LeaderResponse)); err == nil || !strings.Contains(err.Error(), "expired") {
			t.Errorf("the observer receives the error %v", err)
		}
		// etcd's client logs in again by itself, and misses nothing.
		if r := <-byPassword; len(r.Events) != 1 || string(r.Events[0].Kv.Value) != "secret" {
			t.Errorf("a client with a password receives %+v", r)
		}
	})
}

// Using a simple token renews it, but a client that only watches never does.
func TestWatchOutlivesSimpleToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startTarget(t, embed.Config{})
		events := s.c.Watch(s.tenant, "own")
		time.Sleep(time.Hour)
		check(t, errOf(s.Node().Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "own"})))
		if r := <-events; len(r.Events) != 1 {
			t.Errorf("the watch receives %+v", r)
		}
	})
}
