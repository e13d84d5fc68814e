package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/standalone"
	"github.com/castaway-kv/castaway/wasm/internal/nodewire"
)

// lifecycleID is the ID of the two replies that no call asks for: that the node has opened, and that it has stopped.
const lifecycleID = 0

// options configure the node. The host fills in the defaults.
type options struct {
	// Dir, NoSync and AllowUnlocked are as in server.Config.
	Dir           string `json:"dir"`
	NoSync        bool   `json:"noSync"`
	AllowUnlocked bool   `json:"allowUnlocked"`
	// Quota is the size limit of the store in bytes.
	Quota int64 `json:"quota"`
	// History, KeepAll, and Recent are the fields Revisions, KeepAll, and Recent of server.Compaction.
	History int64 `json:"history"`
	KeepAll bool  `json:"keepAll"`
	Recent  bool  `json:"recent"`
}

// session serves calls on a node.
type session struct {
	options
	node *standalone.Node
	send func(id uint32, r nodewire.Reply)
	// writes starts the writes in order. Reads and keep-alives bypass it, because a write may wait long for space.
	writes        *queue
	startedWrites chan startedRequest
	// closing is closed by the call Close.
	closing   chan struct{}
	closeOnce sync.Once

	// mu guards watches, which holds the running watches by the ID of their call.
	mu      sync.Mutex
	watches map[uint32]*activeWatch
}

// open opens the node. If that fails, it sends the error and returns nil.
func open(o options, send func(uint32, nodewire.Reply)) *session {
	growMemory(directorySize(o.Dir))
	node, err := standalone.Open(standalone.Config{
		Dir: o.Dir, NoSync: o.NoSync, AllowUnlocked: o.AllowUnlocked, Limits: standalone.Limits{Quota: o.Quota},
		Compaction:     standalone.Compaction{Revisions: o.History, KeepAll: o.KeepAll, Recent: o.Recent},
		Ballast:        true,
		KeepDeadlines:  true,      // a page may never be open for as long as a lease lasts
		RequestTimeout: time.Hour, // a blocked event loop looks like a stalled disk, and callers can abort
	})
	if err != nil {
		send(lifecycleID, nodewire.Reply{Err: lifecycleError(o.Dir, err)})
		return nil
	}

	s := &session{
		options: o, node: node, send: send, closing: make(chan struct{}), watches: map[uint32]*activeWatch{},
		writes: startQueue(), startedWrites: make(chan startedRequest, maxStartedWrites),
	}
	node.Intercept(s.intercept)
	go s.finishWrites()
	return s
}

// run reports that the node is open, and returns after it has reported that the node has stopped. Calls that have no
// reply by then get none.
func (s *session) run() {
	s.send(lifecycleID, nodewire.Reply{})
	select {
	case <-s.closing:
	case <-s.node.Stopped():
	}
	s.send(lifecycleID, nodewire.Reply{Err: lifecycleError(s.Dir, s.node.Close())})
}

// receive starts a call. Only a read can block it, and only until the node has caught up with what the read must see.
func (s *session) receive(id uint32, message []byte) {
	c, err := nodewire.DecodeCall(message)
	switch {
	case err != nil:
		s.reply(id, nil, err, false)
	case c.Kind == nodewire.Request && replica.IsRead(c.Request):
		s.serve(id, c.Request)
	case c.Kind == nodewire.Request:
		request := c.Request // capturing c would move it to the heap for reads too
		s.writes.add(func() { s.serve(id, request) })
	case c.Kind == nodewire.Watch:
		s.startWatch(id, c.Watch)
	case c.Kind == nodewire.Cancel, c.Kind == nodewire.Next:
		s.signalWatch(id, c.Kind)
	case c.Kind == nodewire.GetStatus:
		s.send(id, nodewire.Reply{Status: s.status()})
	case c.Kind == nodewire.Defragment:
		s.maintain(id, func() error { return s.node.Defragment(context.Background()) })
	case c.Kind == nodewire.Reclaim:
		s.maintain(id, func() error { return s.node.ReclaimSpace(context.Background()) })
	case c.Kind == nodewire.Export:
		go s.export(id)
	case c.Kind == nodewire.Import:
		s.importSnapshot(id, c.Snapshot)
	case c.Kind == nodewire.Hold:
		s.node.Hold(c.Reader, c.Revision)
		s.send(id, nodewire.Reply{})
	case c.Kind == nodewire.Release:
		s.node.Release(c.Reader)
		s.send(id, nodewire.Reply{})
	case c.Kind == nodewire.Close:
		s.closeOnce.Do(func() { close(s.closing) })
	}
}

// maintain runs a call of several steps in the order of the writes. Later ones wait until it has finished.
func (s *session) maintain(id uint32, run func() error) {
	s.writes.add(func() { s.reply(id, nil, run(), true) })
}

func (s *session) importSnapshot(id uint32, snapshot string) {
	s.maintain(id, func() error {
		growMemory(int64(len(snapshot)))
		return s.node.Import(context.Background(), strings.NewReader(snapshot))
	})
}

// export replies with a snapshot of the store.
func (s *session) export(id uint32) {
	var snapshot strings.Builder
	snapshot.Grow(int(s.node.Status().Size)) // growing step by step would leave garbage of several times the size
	if err := s.node.Export(context.Background(), &snapshot); err != nil {
		s.reply(id, nil, err, false)
		return
	}
	s.send(id, nodewire.Reply{Snapshot: new(snapshot.String())})
}

func (s *session) status() *nodewire.Status {
	status := s.node.Status()
	identity := s.node.Identity()
	return &nodewire.Status{
		Revision: status.Revision, Compacted: status.Compacted, Size: status.Size, Quota: s.Quota,
		Cluster: identity.Cluster, Member: identity.Member, Term: uint64(status.Term), Index: uint64(status.Index),
	}
}

// reply sends the outcome of a call: err if it is not nil, otherwise response.
func (s *session) reply(id uint32, response kv.Response, err error, isWrite bool) {
	if err == nil {
		s.send(id, nodewire.Reply{Response: response})
		return
	}

	e := &nodewire.Error{Code: nodewire.Refused, Text: err.Error()}
	switch {
	case errors.Is(err, standalone.ErrStopped):
		return // the reply that the node has stopped ends all calls, and has the cause
	case standalone.MayHaveApplied(err) && isWrite:
		e.Code = nodewire.OutcomeUnknown
	case standalone.MayHaveApplied(err):
		e.Code = nodewire.Unavailable
	case errors.Is(err, kv.ErrCompacted):
		e.Code = nodewire.Compacted
		e.Compacted = s.node.Status().Compacted
	case errors.Is(err, kv.ErrFutureRevision):
		e.Code = nodewire.FutureRevision
	case errors.Is(err, kv.ErrLeaseNotFound):
		e.Code = nodewire.LeaseNotFound
	case errors.Is(err, kv.ErrNoSpace):
		e.Code = nodewire.NoSpace
	}
	s.send(id, nodewire.Reply{Err: e})
}

// lifecycleError classifies an error of opening or closing the node, or returns nil for nil.
func lifecycleError(dir string, err error) *nodewire.Error {
	if err == nil {
		return nil
	}

	e := &nodewire.Error{Code: nodewire.Unavailable, Text: err.Error()}
	if _, isDamaged := errors.AsType[*standalone.DamagedError](err); isDamaged {
		e.Code = nodewire.Damaged
	} else if errors.Is(err, standalone.ErrLocked) {
		e.Code = nodewire.Locked
		e.Text = dir + " is locked" // the host knows better who else can have opened it
	}
	return e
}
