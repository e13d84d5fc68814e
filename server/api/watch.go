package api

import (
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
)

type watchService struct {
	pb.UnimplementedWatchServer
	service
}

// Watch serves a stream: one goroutine reads what the client asks for, another sends what there is to say.
func (s *watchService) Watch(stream pb.Watch_WatchServer) error {
	w := s.backend.Watch(stream.Context())
	defer w.Close()
	asked := make(chan error, 1)
	go func() { asked <- listen(stream, w) }()
	tick := time.NewTicker(s.config.ProgressInterval)
	defer tick.Stop()
	for {
		select {
		case err := <-asked:
			if err != nil {
				return err
			}
			asked = nil // it has no more to ask, and goes on listening
		case <-stream.Context().Done():
			return wireError(stream.Context().Err())
		case <-tick.C:
			w.Tick()
		case r, open := <-w.Responses():
			if !open {
				return wireError(w.Err())
			}
			answer := WatchToWire(r)
			s.header(answer.Header)
			if err := stream.Send(answer); err != nil {
				return err
			}
			w.Next()
		}
	}
}

// listen passes on what a client asks for until it has nothing more to ask.
func listen(stream pb.Watch_WatchServer, w server.WatchStream) error {
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		switch r := r.RequestUnion.(type) {
		case *pb.WatchRequest_CreateRequest:
			if r.CreateRequest != nil {
				w.Create(WatchFromWire(r.CreateRequest))
			}
		case *pb.WatchRequest_CancelRequest:
			if r.CancelRequest != nil {
				w.Cancel(watch.ID(r.CancelRequest.WatchId))
			}
		case *pb.WatchRequest_ProgressRequest:
			w.RequestProgress()
		}
	}
}
