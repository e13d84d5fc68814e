package etcdtest

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
)

// sideEffectLog sends each change to the parent at once, because a panic may follow. A nil log does nothing.
type sideEffectLog struct {
	// watchesSessions is set while the test does not expect to lose a session.
	watchesSessions atomic.Bool

	mu    sync.Mutex
	state wire.SideEffects
	// deadlines has a timer for the end of each lease, as its client sees it.
	deadlines sync.Map
}

func (l *sideEffectLog) update(change func(*wire.SideEffects)) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.state)
	wire.Protocol.Write(wire.Record{SideEffects: &l.state})
}

// firstRenewalTimeout returns how long a clientv3 with the given DialTimeout waits for the first renewal of a lease,
// whatever its TTL.
func firstRenewalTimeout(dialTimeout time.Duration) time.Duration {
	if dialTimeout == 0 {
		return 5 * time.Second
	}
	return dialTimeout + time.Second
}

// expectRenewal counts the session of a lease as lost unless it is called again within the timeout, or x no longer
// tries to renew anything by then.
func (l *sideEffectLog) expectRenewal(x *client, id int64, timeout time.Duration) {
	if l == nil || !l.watchesSessions.Load() {
		return
	}
	expire := func() {
		if x.awaitsRenewal.Load() {
			l.noteLostSession()
		}
	}
	if timeout <= 0 {
		l.noteLostSession()
	} else if old, ok := l.deadlines.Swap(id, time.AfterFunc(timeout, expire)); ok {
		old.(*time.Timer).Stop()
	}
}

// noteChosenFault tells l that the test injects faults of its own, which may be meant to end a session.
func (l *sideEffectLog) noteChosenFault() {
	if l != nil {
		l.watchesSessions.Store(false)
	}
}

func (l *sideEffectLog) noteLostSession() {
	const noticeTime = 2 * time.Second // clientv3 looks at its deadlines once per second
	if l != nil && l.watchesSessions.Load() {
		l.update(func(i *wire.SideEffects) { i.LostSessions++ })
		time.AfterFunc(noticeTime, func() { l.update(func(i *wire.SideEffects) { i.LostSessions-- }) })
	}
}

// examineDead sets sideEffects.Survivors and SkippedDefers.
func (c *Cluster) examineDead() {
	if c.sideEffects == nil || !c.hasDeadProcess() {
		return
	}

	dead := process.DeadGoroutines()
	c.sideEffects.update(func(i *wire.SideEffects) {
		i.HasCrashed = true
		i.Survivors = stall.TimerLoops(dead)
		i.SkippedDefers = stall.PendingDefers(dead)
	})
}
