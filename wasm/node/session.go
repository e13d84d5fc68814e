package main

import (
	"runtime"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/hostdisk"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// lifecycleID is the ID of the two replies that no call asks for: that the node has opened, and that it has stopped.
// Calls that have no reply when it stops get none.
const lifecycleID = 0

// host is what a session needs from JavaScript. The bytes are only valid during a call.
type host interface {
	// reply takes an encoded nodewire.Reply.
	reply(id uint32, message []byte)
	// operate starts a batch of package hostdisk. The host passes its results to the export resume.
	operate(lane core.Lane, operations []byte)
}

// session serves calls on a core.
type session struct {
	host   host
	config core.Config
	core   *core.Core

	lanes       [len(allLanes)]*lane
	runningLane *lane
	// watches is indexed by the ID of each watch's call, which is also that of its stream. Each watch has a stream of
	// its own, so that a slow reader delays no other.
	watches map[uint32]*activeWatch
	// wakeDelay is the time from the last input until the host should call wake.
	wakeDelay time.Duration
	// hasOpened and hasStopped say which lifecycle replies have been sent.
	hasOpened, hasStopped bool
	output                []byte
}

// newSession begins to open a store.
func newSession(h host, config core.Config) *session {
	s := &session{host: h, config: config, watches: map[uint32]*activeWatch{}}
	for _, id := range allLanes {
		s.lanes[id] = newLane()
	}

	config.Disk = hostdisk.New(s.awaitDisk)
	config.Pause = s.pause
	s.core = core.New(config)
	s.drain()
	return s
}

// receive starts a call, and answers it unless it has to wait.
func (s *session) receive(id uint32, message []byte) {
	c, err := nodewire.DecodeCall(message)
	if err != nil {
		s.sendError(id, err, false)
		return
	}

	switch c.Kind {
	case nodewire.Request:
		s.core.Submit(uint64(id), auth.Caller{}, skipLocks(c.Request))
	case nodewire.Watch:
		s.startWatch(id, c.Watch)
	case nodewire.Cancel:
		s.endWatch(id, nil)
	case nodewire.Next:
		s.acknowledge(id)
	case nodewire.GetStatus:
		s.send(id, nodewire.Reply{Status: s.status()})
	case nodewire.Defragment:
		s.core.Defragment(uint64(id))
	case nodewire.Reclaim:
		s.core.Reclaim(uint64(id))
	case nodewire.Export:
		s.export(id)
	case nodewire.Import:
		s.importSnapshot(id, c.Snapshot, core.ImportMode(c.ImportMode))
	case nodewire.Hold:
		s.core.Hold(c.Reader, c.Revision)
		s.send(id, nodewire.Reply{})
	case nodewire.Release:
		s.core.Release(c.Reader)
		s.send(id, nodewire.Reply{})
	case nodewire.Close:
		s.core.Close()
	}
	s.drain()
}

func (s *session) wake() {
	s.core.Wake()
	s.drain()
}

// drain sends what the inputs since the last drain have caused.
func (s *session) drain() {
	if !s.hasOpened && s.core.IsOpen() {
		s.hasOpened = true
		s.send(lifecycleID, nodewire.Reply{})
	}

	effects := s.core.Drain()
	s.wakeDelay = effects.Wake
	for _, r := range effects.WatchResponses {
		s.forward(uint32(r.Stream), r.Response)
	}
	for i := range effects.Replies {
		s.finish(&effects.Replies[i])
	}

	if effects.Compacting {
		s.requestProgress()
		s.drain()
	}
	if !s.hasStopped && s.core.IsStopped() {
		s.hasStopped = true
		s.send(lifecycleID, nodewire.Reply{Err: lifecycleError(s.config.Dir, s.core.Err())})
	}
}

// export replies with a snapshot of the store.
func (s *session) export(id uint32) {
	var snapshot strings.Builder
	snapshot.Grow(int(s.core.Status().Size)) // growing step by step would leave garbage of several times the size
	if err := s.core.State().Save(&snapshot); err != nil {
		s.sendError(id, err, false)
		return
	}
	s.send(id, nodewire.Reply{Snapshot: new(snapshot.String())})
}

func (s *session) importSnapshot(id uint32, snapshot string, mode core.ImportMode) {
	growMemory(len(snapshot))
	state, err := s.core.LoadExport(auth.Caller{}, strings.NewReader(snapshot))
	if err != nil {
		s.sendError(id, err, false)
		return
	}

	// No holder of the snapshot's locks would ever release them.
	for _, lease := range lockLeases(state) {
		_, _ = state.Apply(0, kv.LeaseRevokeRequest{ID: lease}) // it exists
	}
	s.core.Import(uint64(id), state, mode)
}

func (s *session) status() *nodewire.Status {
	status := s.core.Status()
	identity := s.core.Identity()
	return &nodewire.Status{
		Revision: status.Revision, Compacted: status.Compacted, Size: status.Size, Quota: s.config.Limits.Quota,
		Cluster: identity.Cluster, Member: identity.Member, Term: uint64(status.Term), Index: uint64(status.Index),
	}
}

// growMemory makes room in the heap for loading a snapshot of this many bytes. Go grows WebAssembly's memory in small
// steps, and V8 collects all its garbage after nearly every one, which costs more than the loading itself. Pages that
// stay unused take no physical memory.
func growMemory(bytes int) {
	if bytes > 8<<20 {
		new(strings.Builder).Grow(min(3*bytes, 1<<30)) // unlike make, this does not touch the memory
		runtime.GC()
	}
}
