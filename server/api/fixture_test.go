package api

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/etcddb"
	"github.com/castaway-kv/castaway/server/internal/metrics"
	"github.com/castaway-kv/castaway/server/internal/socket"
	"github.com/castaway-kv/castaway/server/standalone"
)

// fixture is a Server on an in-memory node, with a client for each service.
type fixture struct {
	t      *testing.T
	ctx    context.Context
	node   *server.Node
	server *Server
	pb.KVClient
	pb.WatchClient
	pb.LeaseClient
	pb.MaintenanceClient
	pb.ClusterClient
	pb.AuthClient
}

// withServer runs a test in virtual time, so timers fire as soon as all goroutines are blocked. Each wrap function
// decorates the backend.
func withServer(t *testing.T, config Config, test func(*fixture), wrap ...func(backend.Backend) backend.Backend) {
	synctest.Test(t, func(t *testing.T) {
		node := (*server.Node)(must(standalone.Open(standalone.Config{EtcdSchedule: true})))
		backend := backend.Of(node)
		for _, w := range wrap {
			backend = w(backend)
		}

		// Package extras imports this one, so it can't be used here.
		if config.Metrics == nil {
			config.Metrics = metrics.New(backend, config.Quota)
		}
		config.ServeWebSocket = socket.Serve
		config.SaveSnapshot = etcddb.Save

		s := must(New(backend, config))
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer func() {
			cancel()
			if err := errors.Join(s.Stop(), node.Close()); err != nil {
				t.Error(err)
			}
		}()

		conn := s.gateway
		test(&fixture{
			t, ctx, node, s, pb.NewKVClient(conn), pb.NewWatchClient(conn), pb.NewLeaseClient(conn),
			pb.NewMaintenanceClient(conn), pb.NewClusterClient(conn), pb.NewAuthClient(conn),
		})
	})
}

// must returns the result of a call that is expected to succeed.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func errorOf[T any](_ T, err error) error { return err }

func (f *fixture) noError(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// expect compares two values by their default format. For gRPC errors, that includes the code and the message.
func (f *fixture) expect(name string, got, want any) {
	f.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		f.t.Errorf("%s: got %v, want %v", name, got, want)
	}
}

// apply executes requests directly on the node, and waits until its status reflects them.
func (f *fixture) apply(requests ...kv.Request) {
	f.t.Helper()
	for _, r := range requests {
		f.noError(errorOf(f.node.Do(f.ctx, r)))
	}
	synctest.Wait()
}

// serveHTTP serves a request such as "GET /health".
func (f *fixture) serveHTTP(request, body string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(request, " ")
	r := httptest.NewRequestWithContext(f.ctx, method, path, strings.NewReader(body))
	w := httptest.NewRecorder()
	f.server.http.Handler.ServeHTTP(w, r)
	return w
}

// expectHTTP checks the status code of a response, and that its body contains all fragments.
func (f *fixture) expectHTTP(request, body string, code int, fragments ...string) {
	f.t.Helper()
	w := f.serveHTTP(request, body)
	f.expect(request, w.Code, code)
	for _, fragment := range fragments {
		if !strings.Contains(w.Body.String(), fragment) {
			f.t.Errorf("%s: %q is missing in %.1000s", request, fragment, w.Body)
		}
	}
}

func put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }
