package main

import (
	"context"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/standalone"
)

// maxStartedWrites limits the writes that share a sync. The node limits only large writes by their size, so this keeps
// the small ones from outgrowing the space that a browser's store has in reserve.
const maxStartedWrites = 512

// startedRequest is a request that the node has taken, with the ID of its call.
type startedRequest struct {
	id uint32
	standalone.Started
}

// serve starts a request and arranges for its reply, without waiting for a sync.
func (s *session) serve(id uint32, request kv.Request) {
	s.announceCompaction(request)
	r := startedRequest{id, s.node.Start(context.Background(), request)}
	switch {
	case setsDeadline(request):
		go s.finish(r) // saving the deadline takes another sync, which these requests should share
	case replica.IsRead(request):
		s.finish(r)
	default:
		s.startedWrites <- r
	}
}

func setsDeadline(request kv.Request) bool {
	switch request.(type) {
	case kv.LeaseGrantRequest, kv.LeaseKeepAliveRequest:
		return true
	}
	return false
}

// finishWrites replies to the started writes. It only has to wait for the first one of each sync.
func (s *session) finishWrites() {
	for r := range s.startedWrites {
		s.finish(r)
	}
}

func (s *session) finish(r startedRequest) {
	response, err := s.node.Finish(context.Background(), r.Started)
	s.reply(r.id, response, err, !replica.IsRead(r.Request))
}

// intercept sees the compactions that the node starts by itself.
func (s *session) intercept(_ context.Context, r kv.Request, do func() (kv.Response, error)) (kv.Response, error) {
	s.announceCompaction(r)
	return do()
}

// announceCompaction gives the watches a revision to resume from that survives r, if r is a compaction.
func (s *session) announceCompaction(r kv.Request) {
	if _, isCompaction := r.(kv.CompactRequest); isCompaction {
		s.requestProgress()
	}
}
