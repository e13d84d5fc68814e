package aim

import (
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/replica"
)

// openWatcher is the latest watcher of some keys.
type openWatcher struct {
	site     Site
	created  time.Time
	hasEvent bool
}

// Watch must be called before a client creates a watcher. lines is a result of stall.JoinCallers, and member will
// serve the watcher.
func (in *Injector) Watch(name string, lines string, span kv.Span, member raft.ID, requiresLeader bool) {
	c := in.newCall(name, "watch", watcher, span.Key, stall.FramesOf(lines))
	c.Site.Lines = lines
	c.member = member
	c.CanGoSilent = !requiresLeader
	f := in.observe(c)
	in.locked(func() { c.client.watchers[span] = &openWatcher{site: c.Site, created: time.Now()} })

	if f != nil {
		f.strikeWatch(span)
	}
}

// Event tells the injector that a client's watcher of a span has received an event.
func (in *Injector) Event(name string, span kv.Span) {
	in.mu.Lock()
	defer in.mu.Unlock()
	w := in.clientNamed(name).watchers[span]
	if w == nil || in.sites[w.site] == nil || in.active.Err() != nil {
		return
	}

	// Ignore a very early event, whose write may have begun before the watcher was created. Also ignore one that is too
	// late for any gap to outlast.
	u := in.sites[w.site]
	delay := time.Since(w.created)
	if delay < commitTime || delay > maxPeriod {
		return
	}
	if !w.hasEvent {
		w.hasEvent = true
		u.FirstEvent = max(u.FirstEvent, delay)
	}
	u.LastEvent = max(u.LastEvent, delay)
}

// strikeWatch injects f into the watcher of span, which the client is about to create.
func (f *fault) strikeWatch(span kv.Span) {
	whenHeld := func(kind simserver.CallKind, inject func(*simserver.HeldCall)) {
		matches := func(c simserver.Call) bool {
			r, hasEvents := c.Content.(watch.Response)
			return c.Client == f.call.client.name && c.Kind == kind && (!hasEvents || span.Contains(r.Events[0].KV.Key))
		}
		if held := f.sim.Hold(f.active, matches, 0, 0); held != nil {
			inject(held)
		}
	}

	f.start(func() {
		switch kind := f.shot.Kind; {
		case kind == faults.WatchGap:
			whenHeld(simserver.Watch, func(held *simserver.HeldCall) {
				held.Delay(func() { f.delayCreation(span) }, simserver.CallFault{})
			})
		case kind == faults.WatchLag:
			whenHeld(simserver.Events, func(held *simserver.HeldCall) {
				held.Delay(func() { f.delayWatch(reactionTime) }, simserver.CallFault{IsLagging: true})
			})
		case kind == faults.IsolatedMember:
			f.isolateMember(span)
		case kind != faults.Compaction:
			f.strikeCluster()
		case f.shot.IsVariant: // compact when an event is on its way, so that the watcher is sure to miss one
			whenHeld(simserver.Events, func(held *simserver.HeldCall) {
				f.compactBehindWatch(span)
				held.Pass()
			})
		case f.sleep(time.Second):
			f.compactBehindWatch(span)
		}
	})
}

// delayCreation holds back a new watcher of a span beyond the time at which it would have had an event.
func (f *fault) delayCreation(span kv.Span) {
	var before kv.Revision
	f.observeLeader(func(r *replica.Replica) { before = r.Store().Revision() })
	f.delayWatch(max(reactionTime, f.shot.EventDelay.Round(time.Second)+time.Second))

	hasMissedWrite := false
	f.observeLeader(func(r *replica.Replica) { hasMissedWrite = hasChanged(r, span, before) })
	if !hasMissedWrite {
		f.recordNoEffect(noWrite)
	}
}

// isolateMember cuts the member that serves a new watcher off from its peers for good, if the clients can spare it.
func (f *fault) isolateMember(span kv.Span) {
	const dialTime = 10 * time.Millisecond // by then, a new client has dialed all its endpoints
	member := action.Target(f.call.member)
	if !f.sleep(dialTime) || !f.sim.CanIsolate(member) {
		return
	}

	var seen kv.Revision
	f.observeLeader(func(r *replica.Replica) { seen = r.Store().Revision() })
	lookForWrite := func(r *replica.Replica) {
		if hasChanged(r, span, seen) {
			f.locked(func() { f.noEffect = "" })
		}
		seen = max(seen, r.Store().Revision())
	}

	f.hit("%s is permanently isolated while serving %s's %v, which doesn't require a leader",
		member, f.call.client.name, f.shot.Site)
	f.recordNoEffect(noLaterWrite)
	f.isolating.Go(func() { f.sim.Isolate(f.permanent, member, func() { f.observeLeader(lookForWrite) }) })
}

// hasChanged reports whether a replica has the history of a change in a span after some revision.
func hasChanged(r *replica.Replica, span kv.Span, after kv.Revision) bool {
	revisions, _ := r.Store().Events(max(after+1, r.Store().Compacted())) // only a compacted revision is an error
	for _, events := range revisions {
		for _, e := range events {
			if span.Contains(e.KV.Key) {
				return true
			}
		}
	}
	return false
}

// delayWatch records the fault, and waits for length.
func (f *fault) delayWatch(length time.Duration) {
	f.hit("%s's %v is %v late", f.call.client.name, f.shot.Site, length)
	f.lastFor(length)
}

func (f *fault) compactBehindWatch(span kv.Span) {
	f.hit("the store is compacted while %s's %v is disconnected", f.call.client.name, f.shot.Site)
	f.locked(func() {
		f.noEffect = notCompacted // until the client learns of the compaction
		f.call.client.compactions[span] = f
	})

	f.partition([]*client{f.call.client}, func() {
		f.sim.Inject(simserver.Act(action.Disconnect{Client: f.call.client.name}))
		f.lastFor(reactionTime / 2)
		f.sim.Inject(simserver.PassRevisions, simserver.Compact)
	})
}

// Compacted tells the injector that a client's watcher of a span has been canceled because of a compaction.
func (in *Injector) Compacted(name string, span kv.Span) {
	in.locked(func() {
		if f := in.clientNamed(name).compactions[span]; f != nil {
			f.noEffect = ""
		}
	})
}
