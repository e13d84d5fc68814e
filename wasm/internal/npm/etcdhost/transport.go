package etcdhost

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
)

// socket copies bytes between an operation and a new connection, until one of them ends.
func (h *Host) socket(ctx context.Context, o *operation, l link) error {
	conn, err := h.dial(ctx, l)
	if err != nil {
		return err
	}

	go func() {
		defer o.cancel()
		o.forward(ctx, func(data []byte) error {
			_, err := conn.Write(data)
			return err
		})
	}()
	context.AfterFunc(ctx, func() { _ = conn.Close() }) // the operation's context always ends

	for buffer := make([]byte, 32<<10); ; {
		n, err := conn.Read(buffer)
		if n > 0 {
			o.output(buffer[:n])
		}
		if err != nil {
			return nil // a peer only learns that the connection has ended
		}
	}
}

// reconnectDelay is how long calls fail at once after a connection could not be made. grpc-js begins with the same
// delay, and then backs off, which would only make a test wait after its faults.
const reconnectDelay = time.Second

// failureDelay is how long a call takes that finds no connection. Without it, a client that retries without a pause
// would keep virtual time from advancing.
const failureDelay = 5 * time.Millisecond

// conn returns the gRPC connection on a link. As in grpc-js, all channels to a member share one. It has the
// keep-alive of its first call.
func (h *Host) conn(l link, c *CallOptions) (conn *grpc.ClientConn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Contains(h.deadClients, l.client) {
		return nil, errors.New("the client's process has crashed")
	}

	if h.conns[l] == nil {
		const never = math.MaxInt32
		pings := keepalive.ClientParameters{
			Time:    time.Duration(cmp.Or(c.KeepAliveTime, never)) * time.Millisecond,
			Timeout: time.Duration(c.KeepAliveTimeout) * time.Millisecond,
		}
		h.conns[l], err = grpc.NewClient("passthrough:castaway",
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return h.dial(ctx, l) }),
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(),
			grpc.WithKeepaliveParams(pings),
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: reconnectDelay, Multiplier: 1, MaxDelay: reconnectDelay},
				MinConnectTimeout: 20 * time.Second, // gRPC's default
			}),
		)
	}
	return h.conns[l], err
}

// call makes a gRPC call of any kind, and returns its status.
func (h *Host) call(ctx context.Context, o *operation, l link, c *CallOptions) error {
	if len(c.Metadata)%2 != 0 {
		return errors.New("the metadata ends with a key")
	}

	conn, err := h.conn(l, c)
	if err != nil {
		return err
	}

	// On the wire, every kind of call is a special case of a bidirectional stream.
	stream, err := conn.NewStream(metadata.AppendToOutgoingContext(ctx, c.Metadata...),
		&grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, c.Method,
		grpc.ForceCodec(rawCodec{}), grpc.WaitForReady(c.WaitForReady), grpc.MaxCallRecvMsgSize(c.MaxResponseBytes))
	if err != nil {
		// Otherwise, a client that retries at once would keep virtual time from advancing.
		if h.cluster != nil {
			time.Sleep(failureDelay)
		}
		return err
	}

	go func() {
		o.forward(ctx, func(data []byte) error { return stream.SendMsg(data) })
		if ctx.Err() == nil {
			_ = stream.CloseSend() // errors are those of RecvMsg
		}
	}()

	for {
		var data []byte
		if err := stream.RecvMsg(&data); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		o.output(data)
	}
}

// rawCodec passes on messages that JavaScript encodes and decodes.
type rawCodec struct{}

// Name implements encoding.Codec.
func (rawCodec) Name() string { return "proto" }

// Marshal implements encoding.Codec.
func (rawCodec) Marshal(message any) ([]byte, error) { return message.([]byte), nil }

// Unmarshal implements encoding.Codec.
func (rawCodec) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = slices.Clone(data)
	return nil
}
