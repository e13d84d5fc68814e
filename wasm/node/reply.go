package main

import (
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// maxKeptBuffer is the largest buffer that is kept for the next reply.
const maxKeptBuffer = 1 << 20

func (s *session) send(id uint32, r nodewire.Reply) {
	// Growing the buffer step by step would copy a long range five times.
	const maxPairOverhead = 48
	size := 0
	page, _ := r.Response.(kv.RangeResponse)
	for i := range page.KVs {
		size += len(page.KVs[i].Key) + len(page.KVs[i].Value) + maxPairOverhead
	}

	message := nodewire.AppendReply(slices.Grow(s.output[:0], size), r)
	s.host.reply(id, message)
	if cap(message) <= maxKeptBuffer {
		s.output = message
	}
}

// finish sends a reply of the core.
func (s *session) finish(r *core.Reply) {
	response, err := r.Finish(s.core.Finisher())
	if err != nil {
		s.sendError(uint32(r.ID), err, r.Request == nil || !replica.IsRead(r.Request))
		return
	}
	s.send(uint32(r.ID), nodewire.Reply{Response: response})
}

func (s *session) sendError(id uint32, err error, isWrite bool) {
	e := &nodewire.Error{Code: nodewire.Refused, Text: err.Error()}
	switch {
	case errors.Is(err, core.ErrStopped):
		return // the reply that the node has stopped ends all calls, and has the cause
	case core.MayHaveApplied(err) && isWrite:
		e.Code = nodewire.OutcomeUnknown
	case core.MayHaveApplied(err):
		e.Code = nodewire.Unavailable
	case errors.Is(err, kv.ErrCompacted):
		e.Code = nodewire.Compacted
		e.Compacted = s.core.Status().Compacted
	case errors.Is(err, kv.ErrFutureRevision):
		e.Code = nodewire.FutureRevision
	case errors.Is(err, kv.ErrLeaseNotFound):
		e.Code = nodewire.LeaseNotFound
	case errors.Is(err, kv.ErrNoSpace):
		e.Code = nodewire.NoSpace
	case errors.Is(err, core.ErrNotNew):
		e.Code = nodewire.NotNew
	}
	s.send(id, nodewire.Reply{Err: e})
}

// lifecycleError classifies an error of opening or closing the node, or returns nil for nil.
func lifecycleError(dir string, err error) *nodewire.Error {
	if err == nil {
		return nil
	}

	e := &nodewire.Error{Code: nodewire.Unavailable, Text: err.Error()}
	if _, isDamaged := errors.AsType[*core.DamagedError](err); isDamaged {
		e.Code = nodewire.Damaged
	} else if errors.Is(err, core.ErrLocked) {
		e.Code = nodewire.Locked
		e.Text = dir + " is locked" // the host knows better who else can have opened it
	}
	return e
}
