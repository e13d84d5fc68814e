package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
)

func (s *service) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	now := s.backend.Status()
	size := max(1, now.Size) // never 0, because etcdctl divides by the size
	resp := &pb.StatusResponse{
		Header: s.newHeader(), Version: Version, StorageVersion: storageVersion, Leader: now.Leader,
		DbSize: size, DbSizeInUse: size, DbSizeQuota: s.config.Quota,
		RaftTerm: uint64(now.Term), RaftIndex: uint64(now.Index), RaftAppliedIndex: uint64(now.Applied),
		IsLearner: now.Learner, DowngradeInfo: &pb.DowngradeInfo{},
	}

	if now.Leader == 0 {
		resp.Errors = append(resp.Errors, kv.ErrNoLeader.Error())
	}
	if now.DiskFull {
		resp.Errors = append(resp.Errors, diskFull)
	}
	for _, a := range now.Alarms {
		resp.Errors = append(resp.Errors, formatAlarm(a))
	}
	return resp, nil
}

// formatAlarm formats an alarm as etcd does.
func formatAlarm(a kv.MemberAlarm) string {
	return fmt.Sprintf("memberID:%d alarm:%v", a.Member, pb.AlarmType(a.Alarm))
}

// Downgrade always fails, because no other version can read the data directory.
func (*service) Downgrade(context.Context, *pb.DowngradeRequest) (*pb.DowngradeResponse, error) {
	return nil, status.Error(codes.FailedPrecondition, "castaway: this server does not support downgrades")
}

// Compact discards the history before a revision.
func (s *service) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	response, err := s.execute(ctx, r)
	if err == nil {
		s.log.Info("compacted the history", clientAttrs(ctx, "revision", r.Revision)...)
	} else if server.MayHaveApplied(err) {
		s.log.Info("may have compacted the history", clientAttrs(ctx, "revision", r.Revision)...)
	}

	compacted, _ := response.(*pb.CompactionResponse)
	return compacted, err
}

// Defragment frees the disk space of deleted and compacted data.
func (s *service) Defragment(ctx context.Context, _ *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	return &pb.DefragmentResponse{}, s.backend.Defragment(ctx)
}

// stateForRoot returns a clone of the state, if that authorizes the caller. A client can delay its request for any
// length of time after the call has been admitted.
func (s *service) stateForRoot(ctx context.Context) (*machine.Machine, error) {
	state, err := s.backend.State(ctx)
	if err == nil {
		err = new(state.Auth()).RequireRoot(frontend.Caller(ctx))
	}
	return state, err
}

// Hash returns a hash of all replicated state, including leases and alarms.
func (s *service) Hash(ctx context.Context, _ *pb.HashRequest) (*pb.HashResponse, error) {
	state, err := s.stateForRoot(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.HashResponse{Header: s.newHeader(), Hash: foldHash(state.Hash())}, nil
}

// HashKV returns etcd's hash of the key history up to r.Revision, or up to the current revision if that is 0.
func (s *service) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	state, err := s.stateForRoot(ctx)
	if err != nil {
		return nil, err
	}

	store := state.Store()
	at := cmp.Or(kv.Revision(r.Revision), store.Revision())
	hash, err := etcdformat.Hash(store, at)
	if err != nil {
		return nil, err
	}
	// As in etcd, the compact revision is -1 if there was no compaction.
	return &pb.HashKVResponse{
		Header: s.newHeader(), Hash: hash, HashRevision: int64(at), CompactRevision: max(-1, int64(store.Compacted())),
	}, nil
}

// foldHash reduces a 64-bit hash to 32 bits.
func foldHash(hash uint64) uint32 { return uint32(hash ^ hash>>32) }

// MoveLeader transfers leadership. In a single-member cluster, the only valid target is the member itself.
func (s *service) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	if s.cluster != nil {
		if err := s.cluster.MoveLeader(ctx, r.TargetID); err != nil {
			return nil, err
		}
	} else if r.TargetID != s.backend.Identity().Member {
		return nil, status.Error(codes.FailedPrecondition, "etcdserver: bad leader transferee")
	}
	return &pb.MoveLeaderResponse{Header: s.newHeader()}, nil
}

// Snapshot streams the state in etcd's snapshot format.
func (s *service) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	ctx := stream.Context()
	state, err := s.stateForRoot(ctx)
	if err != nil {
		return err
	}

	if s.config.SaveSnapshot == nil {
		return status.Error(codes.Unimplemented,
			"castaway: this server has no snapshots in etcd's format; use castaway serve or castaway cluster")
	}

	sent := 0
	send := func(blob []byte, remaining int64) error {
		sent += len(blob)
		return stream.Send(&pb.SnapshotResponse{RemainingBytes: uint64(remaining), Blob: blob, Version: storageVersion})
	}

	// The data directory is the second choice, because there the file competes with the log for space and bandwidth.
	err = s.config.SaveSnapshot(ctx, state, os.TempDir(), send)
	needsScratch := errors.Is(err, etcdformat.ErrTempFile) && ctx.Err() == nil
	if needsScratch && s.config.ScratchDir != nil && s.scratch.TryLock() {
		defer s.scratch.Unlock() // the free space is checked for one backup

		// Half of each page of the file can be unused.
		if dir, noRoom := s.config.ScratchDir(2 * state.Store().Size()); noRoom == nil {
			err = s.config.SaveSnapshot(ctx, state, dir, send)
		} else {
			err = fmt.Errorf("%w; %w", err, noRoom)
		}
	}

	if err != nil {
		s.log.Warn("a backup snapshot has failed", clientAttrs(ctx, "error", err)...)
	} else {
		revision := int64(state.Store().Revision())
		s.log.Info("sent a backup snapshot", clientAttrs(ctx, "revision", revision, "bytes", sent)...)
	}
	return err
}
