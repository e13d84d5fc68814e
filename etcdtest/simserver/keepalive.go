package simserver

import (
	"cmp"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// OrderKeepAlives is a server interceptor that makes lease renewals deterministic. clientv3 renews all its leases at
// once, in map order; the interceptor sorts them by ID.
func OrderKeepAlives(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if info.FullMethod != "/etcdserverpb.Lease/LeaseKeepAlive" {
		return next(srv, stream)
	}
	s := &sortedKeepAliveStream{ServerStream: stream, arrived: make(chan struct{}, 1)}
	go s.readLoop()
	return next(srv, s)
}

// sortedKeepAliveStream sorts the keep-alive requests that arrive at the same virtual time.
type sortedKeepAliveStream struct {
	grpc.ServerStream
	arrived chan struct{}
	// sorted holds the requests that RecvMsg returns next.
	sorted []*pb.LeaseKeepAliveRequest

	mu       sync.Mutex
	unsorted []*pb.LeaseKeepAliveRequest
	err      error
}

// readLoop receives requests until the stream ends.
func (s *sortedKeepAliveStream) readLoop() {
	for {
		r := &pb.LeaseKeepAliveRequest{}
		err := s.ServerStream.RecvMsg(r)
		s.mu.Lock()
		if err == nil {
			s.unsorted = append(s.unsorted, r)
		}
		s.err = err
		s.mu.Unlock()
		select {
		case s.arrived <- struct{}{}:
		default: // already signaled
		}
		if err != nil {
			return
		}
	}
}

// RecvMsg implements grpc.ServerStream.
func (s *sortedKeepAliveStream) RecvMsg(m any) error {
	for len(s.sorted) == 0 {
		<-s.arrived
		time.Sleep(time.Nanosecond) // wait for the other requests of this instant
		s.mu.Lock()
		s.sorted, s.unsorted = s.unsorted, nil
		err := s.err
		s.mu.Unlock()
		slices.SortFunc(s.sorted, func(a, b *pb.LeaseKeepAliveRequest) int { return cmp.Compare(a.ID, b.ID) })
		if len(s.sorted) == 0 && err != nil {
			return err
		}
	}
	*m.(*pb.LeaseKeepAliveRequest) = pb.LeaseKeepAliveRequest{ID: s.sorted[0].ID}
	s.sorted = s.sorted[1:]
	return nil
}
