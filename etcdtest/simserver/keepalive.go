package simserver

import (
	"cmp"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// OrderKeepAlives is an interceptor for servers whose clients must get the same answers each time. clientv3 renews all its
// leases at once, in the order of a map. The interceptor passes them on in the order of their numbers.
func OrderKeepAlives(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if info.FullMethod != "/etcdserverpb.Lease/LeaseKeepAlive" {
		return next(srv, stream)
	}
	s := &ordered{ServerStream: stream, arrived: make(chan struct{}, 1)}
	go s.read()
	return next(srv, s)
}

// ordered is a stream of keep-alives that sorts those that arrive at one moment.
type ordered struct {
	grpc.ServerStream
	arrived chan struct{}
	// sorted are to be passed on next.
	sorted []*pb.LeaseKeepAliveRequest

	mu   sync.Mutex
	list []*pb.LeaseKeepAliveRequest
	err  error
}

// read receives requests until the stream ends.
func (s *ordered) read() {
	for {
		r := &pb.LeaseKeepAliveRequest{}
		err := s.ServerStream.RecvMsg(r)
		s.mu.Lock()
		if err == nil {
			s.list = append(s.list, r)
		}
		s.err = err
		s.mu.Unlock()
		select {
		case s.arrived <- struct{}{}:
		default: // there is a signal already
		}
		if err != nil {
			return
		}
	}
}

// RecvMsg implements grpc.ServerStream.
func (s *ordered) RecvMsg(m any) error {
	for len(s.sorted) == 0 {
		<-s.arrived
		time.Sleep(time.Nanosecond) // then all that were sent at that moment are here
		s.mu.Lock()
		s.sorted, s.list = s.list, nil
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
