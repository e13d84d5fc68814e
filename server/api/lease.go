package api

import (
	"errors"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
)

func (s *service) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	if s.cluster != nil {
		return s.cluster.KeepAlive(stream.Context(), func() (kv.LeaseID, error) {
			r, err := stream.Recv()
			return kv.LeaseID(r.GetID()), err
		}, func(r kv.LeaseKeepAliveResponse) error { return stream.SendMsg(s.toWire(r)) })
	}

	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		resp, err := s.execute(stream.Context(), r)
		if err != nil {
			return err
		}
		if err := stream.SendMsg(resp); err != nil {
			return err
		}
	}
}
