package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"go.etcd.io/etcd/api/v3/etcdserverpb/gw"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/castaway-kv/castaway/server"
)

// marshaler writes JSON as etcd's gateway does.
var marshaler = &runtime.HTTPBodyMarshaler{Marshaler: &runtime.JSONPb{
	MarshalOptions:   protojson.MarshalOptions{UseProtoNames: true},
	UnmarshalOptions: protojson.UnmarshalOptions{DiscardUnknown: true},
}}

// newGateway returns the JSON gateway, which translates for the gRPC services behind conn.
func newGateway(ctx context.Context, conn *grpc.ClientConn) (*runtime.ServeMux, error) {
	mux := runtime.NewServeMux(runtime.WithMarshalerOption(runtime.MIMEWildcard, marshaler),
		runtime.WithMetadata(func(_ context.Context, r *http.Request) metadata.MD {
			return metadata.Pairs(server.ClientKey, r.RemoteAddr)
		}))
	for _, register := range []func(context.Context, *runtime.ServeMux, *grpc.ClientConn) error{
		gw.RegisterKVHandler, gw.RegisterWatchHandler, gw.RegisterLeaseHandler, gw.RegisterClusterHandler,
		gw.RegisterMaintenanceHandler, gw.RegisterAuthHandler,
	} {
		if err := register(ctx, mux, conn); err != nil {
			return nil, err
		}
	}
	return mux, nil
}

// serveCoordination registers the JSON endpoints of etcd's Lock and Election services on gateway.
func serveCoordination(gateway *runtime.ServeMux, c *coordinator) error {
	for path, handler := range map[string]runtime.HandlerFunc{
		"/v3/lock/lock":         jsonMethod(gateway, c.lock),
		"/v3/lock/unlock":       jsonMethod(gateway, c.unlock),
		"/v3/election/campaign": jsonMethod(gateway, c.campaign),
		"/v3/election/proclaim": jsonMethod(gateway, c.proclaim),
		"/v3/election/leader":   jsonMethod(gateway, c.findLeader),
		"/v3/election/resign":   jsonMethod(gateway, c.resign),
		"/v3/election/observe":  jsonStream(gateway, c.observe),
	} {
		if err := gateway.HandlePath(http.MethodPost, path, handler); err != nil {
			return err
		}
	}
	return nil
}

// jsonMethod returns an HTTP handler that decodes a JSON request, calls the unary method rpc, and encodes its
// response.
func jsonMethod[Q, A any](gateway *runtime.ServeMux, rpc func(context.Context, *Q) (*A, error)) runtime.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request, _ map[string]string) {
		var resp *A
		request, err := decodeJSON[Q](r)
		if err == nil {
			resp, err = rpc(r.Context(), request)
		}
		if err != nil {
			runtime.DefaultHTTPErrorHandler(r.Context(), gateway, marshaler, w, r, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = marshaler.NewEncoder(w).Encode(resp) // fails only if the client has disconnected
	}
}

// jsonStream serves a server-streaming method to JSON clients, one response per line.
func jsonStream[Q, A any](
	gateway *runtime.ServeMux, do func(context.Context, *Q, func(*A) error) error,
) runtime.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request, _ map[string]string) {
		request, err := decodeJSON[Q](r)
		if err == nil {
			err = do(r.Context(), request, func(resp *A) error {
				w.Header().Set("Content-Type", "application/json")
				err := marshaler.NewEncoder(w).Encode(map[string]any{"result": resp})
				return errors.Join(err, http.NewResponseController(w).Flush())
			})
		}
		if r.Context().Err() == nil { // otherwise the client has disconnected
			runtime.DefaultHTTPErrorHandler(r.Context(), gateway, marshaler, w, r, err)
		}
	}
}

// decodeJSON decodes r's body into a new request of type Q. An empty body yields the zero request.
func decodeJSON[Q any](r *http.Request) (*Q, error) {
	request := new(Q)
	if err := marshaler.NewDecoder(r.Body).Decode(request); err != nil && !errors.Is(err, io.EOF) {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	return request, nil
}

// allowOrigins adds CORS headers for the given origins; * allows all.
func allowOrigins(origins []string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		allowed := r.Header.Get("Origin")
		if slices.Contains(origins, "*") {
			allowed = "*"
		}
		if allowed == "*" || slices.Contains(origins, allowed) {
			w.Header().Set("Access-Control-Allow-Origin", allowed)
			w.Header().Set("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
			w.Header().Set("Access-Control-Allow-Headers", "accept, content-type, authorization")
		}
		if r.Method != http.MethodOptions {
			next.ServeHTTP(w, r)
		}
	})
}

// newHTTPMux routes to the JSON gateway, also under the prefixes of older clients, and to the status endpoints.
func newHTTPMux(b server.Backend, gateway, metrics http.Handler) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("/v3/", gateway)
	for _, old := range []string{"/v3alpha/", "/v3beta/"} {
		mux.HandleFunc(old, func(w http.ResponseWriter, r *http.Request) {
			r.URL.Path = "/v3/" + strings.TrimPrefix(r.URL.Path, old)
			gateway.ServeHTTP(w, r)
		})
	}
	mux.Handle("/", newStatusHandler(b, metrics))
	return mux
}

// newStatusHandler serves the health checks, /version and /metrics.
func newStatusHandler(b server.Backend, metrics http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics)
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, r *http.Request) { serveHealth(w, r, b) })
	serveChecks(mux, "/livez", b, liveChecks)
	serveChecks(mux, "/readyz", b, readyChecks)
	mux.HandleFunc("GET /version", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		versions := versionResponse{Version, storageVersion, storageVersion}
		_ = json.NewEncoder(w).Encode(versions) // fails only if the client has disconnected
	})
	return mux
}

// versionResponse is the JSON body of /version.
type versionResponse struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
	Storage string `json:"storage"`
}
