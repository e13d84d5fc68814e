package api

import (
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

// Watch serves a watch stream. One goroutine receives requests while this one sends responses.
func (s *service) Watch(stream pb.Watch_WatchServer) error {
	w := s.backend.Watch(stream.Context())
	defer w.Close()

	recvErr := make(chan error, 1)
	go func() { recvErr <- receiveWatchRequests(stream, w) }()

	tick := time.NewTicker(s.config.ProgressInterval)
	defer tick.Stop()
	for {
		select {
		case err := <-recvErr:
			if err != nil {
				return err
			}
			recvErr = nil // the client has half-closed the stream, and still receives
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-tick.C:
			w.Tick()
		case r, open := <-w.Responses():
			if !open {
				return w.Err()
			}
			if err := s.sendWatchResponse(stream, r); err != nil {
				return err
			}
			w.Next()
		}
	}
}

// sendWatchResponse sends r with a complete header.
func (s *service) sendWatchResponse(stream pb.Watch_WatchServer, r watch.Response) error {
	// The events bypass WatchToWire, which would copy them; see directMessage.
	events := r.Events
	r.Events = nil
	if r.Reason != "" && auth.DenialByText(r.Reason) != nil {
		s.logIfInvalidToken(admission.FromContext(stream.Context()), r.Reason)
		r.Reason = wireError(auth.DenialByText(r.Reason)).Error() // etcd sends the text of the whole status
	}

	message := WatchToWire(r)
	s.fillHeader(message.Header)
	head, err := proto.Marshal(message)
	if err != nil {
		return err
	}
	return stream.SendMsg(watchMessage(&s.watchEncoding, head, events))
}

// receiveWatchRequests passes a client's requests to w until the client closes its side of the stream. While the
// client does not read the responses, neither are its requests read, and gRPC's flow control makes it wait.
func receiveWatchRequests(stream pb.Watch_WatchServer, w frontend.WatchStream) error {
	for {
		if err := w.AwaitCapacity(stream.Context()); err != nil {
			return err
		}
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		switch {
		case r.GetCreateRequest() != nil:
			w.Create(WatchFromWire(r.GetCreateRequest()))
		case r.GetCancelRequest() != nil:
			w.Cancel(watch.ID(r.GetCancelRequest().WatchId))
		case r.GetProgressRequest() != nil:
			w.RequestProgress()
		}
	}
}
