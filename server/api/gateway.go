package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"go.etcd.io/etcd/api/v3/etcdserverpb/gw"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// exchangeIDKey is the gRPC metadata key under which the gateway names the HTTP request that a call serves.
const exchangeIDKey = "castaway-exchange"

// jsonMarshaler reads and writes JSON as etcd's gateway does.
type jsonMarshaler struct{ runtime.Marshaler }

var marshaler = jsonMarshaler{&runtime.JSONPb{
	UseProtoNames:  true,
	DiscardUnknown: true,
}}

// Marshal implements runtime.Marshaler. It ends a message of a stream, which the gateway wraps in a map, with its
// newline. As a Delimiter, that would be an HTTP chunk of its own, which some clients fail to parse.
func (m jsonMarshaler) Marshal(v any) ([]byte, error) {
	data, err := m.Marshaler.Marshal(v)
	if _, isUnary := v.(proto.Message); !isUnary {
		data = append(data, '\n')
	}
	return data, err
}

// Delimiter implements runtime.Delimited.
func (jsonMarshaler) Delimiter() []byte { return nil }

// NewDecoder implements runtime.Marshaler. It tells a streamBody where each message ends.
func (m jsonMarshaler) NewDecoder(r io.Reader) runtime.Decoder {
	decoder := m.Marshaler.NewDecoder(r)
	body, isStream := r.(*streamBody)
	if !isStream {
		return decoder
	}

	return runtime.DecoderFunc(func(v any) error {
		body.messageBytes = 0
		if decoder.Decode(v) != nil {
			go body.discardRest()
			return io.EOF // the gateway stops reading after any error, but would print the others
		}
		return nil
	})
}

// newGateway returns the JSON gateway, which translates for the gRPC services.
func (s *Server) newGateway() (http.Handler, error) {
	mux := runtime.NewServeMux(runtime.WithMarshalerOption(runtime.MIMEWildcard, marshaler),
		runtime.WithMetadata(func(ctx context.Context, r *http.Request) metadata.MD {
			return metadata.Pairs(ClientKey, r.RemoteAddr, exchangeIDKey, ctx.Value(exchangeID{}).(string))
		}),
		runtime.WithErrorHandler(func(
			ctx context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, r *http.Request,
			err error,
		) {
			writeError(w, r.WithContext(ctx), causeOf(ctx, err))
		}),
		runtime.WithStreamErrorHandler(func(ctx context.Context, err error) *status.Status {
			return status.Convert(causeOf(ctx, err))
		}))

	for _, register := range []func(context.Context, *runtime.ServeMux, *grpc.ClientConn) error{
		gw.RegisterKVHandler, gw.RegisterWatchHandler, gw.RegisterLeaseHandler, gw.RegisterClusterHandler,
		gw.RegisterMaintenanceHandler, gw.RegisterAuthHandler, registerCoordination,
	} {
		if err := register(context.Background(), mux, s.gateway); err != nil {
			return nil, err
		}
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := strconv.FormatUint(s.lastExchange.Add(1), 10)
		s.exchanges.Store(id, w.(*exchange))
		defer s.exchanges.Delete(id)

		r.Header.Del("Content-Type") // every body is JSON, and the gateway would print an error for an invalid type
		mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), exchangeID{}, id)))
	}), nil
}

// exchangeID is the context key for the ID of a request to the gateway.
type exchangeID struct{}

// exchangeFor returns the HTTP request that a call to the gateway's gRPC server serves, or nil for Server.Conn.
func (s *Server) exchangeFor(ctx context.Context) (*exchange, error) {
	ids := metadata.ValueFromIncomingContext(ctx, exchangeIDKey)
	if len(ids) == 0 {
		return nil, nil
	}

	x, ok := s.exchanges.Load(ids[len(ids)-1]) // any others come from the client's headers
	if !ok {
		return nil, wireError(context.Canceled)
	}
	return x.(*exchange), nil
}

// causeOf returns the gRPC status error with which ctx was canceled, or else err.
func causeOf(ctx context.Context, err error) error {
	// s is nil if ctx has not ended.
	if s, isStatus := status.FromError(context.Cause(ctx)); isStatus && s != nil {
		return s.Err()
	}
	return err
}

// errorMux has the default settings for writeError.
var errorMux = runtime.NewServeMux()

// writeError responds with a gRPC status error in the gateway's format.
func writeError(w http.ResponseWriter, r *http.Request, err error) {
	runtime.DefaultHTTPErrorHandler(r.Context(), errorMux, marshaler, w, r, err)
}

// registerCoordination adds the JSON endpoints of the Lock and Election services, as generated code would.
func registerCoordination(_ context.Context, mux *runtime.ServeMux, conn *grpc.ClientConn) (err error) {
	const lock, election = "/" + coordination.LockService + "/", "/" + coordination.ElectionService + "/"
	elected := &coordination.CampaignResponse{}
	leader := &coordination.LeaderResponse{}
	done := &coordination.DoneResponse{}

	for path, route := range map[string]struct {
		method            string
		request, response proto.Message
	}{
		lockPath:                {lock + "Lock", &coordination.LockRequest{}, &coordination.LockResponse{}},
		"/v3/lock/unlock":       {lock + "Unlock", &coordination.UnlockRequest{}, done},
		campaignPath:            {election + "Campaign", &coordination.CampaignRequest{}, elected},
		"/v3/election/proclaim": {election + "Proclaim", &coordination.ProclaimRequest{}, done},
		"/v3/election/resign":   {election + "Resign", &coordination.ResignRequest{}, done},
		"/v3/election/leader":   {election + "Leader", &coordination.LeaderRequest{}, leader},
		observePath:             {election + "Observe", &coordination.LeaderRequest{}, leader},
	} {
		handle := func(w http.ResponseWriter, r *http.Request, _ map[string]string) {
			ctx, stream, err := forward(mux, conn, r, route.method, proto.Clone(route.request), path == observePath)
			receive := func() (proto.Message, error) {
				response := proto.Clone(route.response)
				return response, stream.RecvMsg(response)
			}

			if err == nil && path == observePath {
				runtime.ForwardResponseStream(ctx, mux, marshaler, w, r, receive)
				return
			}

			var response proto.Message
			if err == nil {
				response, err = receive()
			}
			if err != nil {
				writeError(w, r, causeOf(r.Context(), err))
				return
			}
			runtime.ForwardResponseMessage(ctx, mux, marshaler, w, r, response)
		}
		err = errors.Join(err, mux.HandlePath(http.MethodPost, path, handle))
	}
	return err
}

// forward decodes r's body into request, and sends that to a gRPC method. An empty body is the zero request.
func forward(
	mux *runtime.ServeMux, conn *grpc.ClientConn, r *http.Request, method string, request proto.Message, streams bool,
) (context.Context, grpc.ClientStream, error) {
	if err := marshaler.NewDecoder(r.Body).Decode(request); err != nil && !errors.Is(err, io.EOF) {
		return nil, nil, status.Error(codes.InvalidArgument, err.Error())
	}

	ctx, err := runtime.AnnotateContext(r.Context(), mux, r, method)
	if err != nil {
		return nil, nil, err
	}

	// A copy for retries would stay in memory while the call waits for its turn.
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: streams}, method, grpc.MaxRetryRPCBufferSize(0))
	if err == nil {
		err = stream.SendMsg(request)
	}
	return runtime.NewServerMetadataContext(ctx, runtime.ServerMetadata{}), stream, err
}
