package hazard

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sort"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
)

// moment is the index of a fact. It orders facts even if they have the same time, as they often do under Explore.
type moment int

// never is later than every fact.
const never moment = math.MaxInt

// history indexes the facts of a run. All its lists are in the order of time.
type history struct {
	record    steps.Record
	clients   map[string]*client
	calls     []*call
	byRequest map[*steps.Request]*call
	changes   []*change
	byKey     map[string][]*change
	watchers  []*watcher
	claims    []*claim
	touches   []moment
	faults    []moment
	ttls      map[kv.LeaseID]time.Duration
	// renewals holds the attempts to renew each lease.
	renewals map[kv.LeaseID][]*call
	// expiries holds the moment at which each lease expired.
	expiries map[kv.LeaseID]moment
	// stmLines holds the lines of the latest read in each goroutine of an STM.
	stmLines map[int][]steps.Line

	findings     []finding
	findingIndex map[[2]string]int
	// leases is nil until the findings are described.
	leases *steps.Leases
}

type client struct {
	name string
	// calls excludes renewals.
	calls    []*call
	watchers []*watcher
	claims   []*claim
	// index is nil unless the client has claims.
	index *claimIndex
	// events holds the moment at which a watcher first delivered each change.
	events map[version]moment
	// isLocal is set for a client in this process, whose end is recorded. We only know that others were alive at
	// lastActive, or while they had a watcher.
	isLocal            bool
	closed, lastActive moment
}

// version identifies a change.
type version struct {
	key      string
	revision kv.Revision
}

// call is a request, with what the store and the client saw of it.
type call struct {
	*steps.Request
	client                  *client
	sent, applied, returned moment
	// fault is the first one that hit the request or its response, or never.
	fault moment
	// shownLines are the request's lines, or the closest that the program has.
	shownLines []steps.Line
	// response is that of the store if the client didn't receive one.
	response kv.Response
	err      error
	changes  []*change
}

// change is a put or a deletion of one key.
type change struct {
	kv.Event
	at moment
	// by is nil for an expiry.
	by *call
	// prev and next are the neighboring changes of the same key, or nil.
	prev, next *change
}

type watcher struct {
	*steps.Watch
	client                    *client
	requested, created, ended moment
	// start is the first revision that the watcher covers, or 0 if that isn't known.
	start kv.Revision
	// problem says why the watcher ended, or is "" if it's open or its client canceled it.
	problem string
}

func newHistory(record steps.Record) *history {
	h := &history{
		record: record, clients: map[string]*client{}, byKey: map[string][]*change{},
		ttls: map[kv.LeaseID]time.Duration{}, renewals: map[kv.LeaseID][]*call{}, findingIndex: map[[2]string]int{},
		expiries: map[kv.LeaseID]moment{}, stmLines: map[int][]steps.Line{}, byRequest: map[*steps.Request]*call{},
	}
	watchers := map[*steps.Watch]*watcher{}
	for i, fact := range record.Facts {
		at := moment(i)
		switch f := fact.What.(type) {
		case steps.Sent:
			h.addCall(f.Request, at)
		case steps.Applied:
			if h.byRequest[f.Request] == nil { // the member couldn't tell which call this was
				h.addCall(f.Request, at)
			}
			h.apply(h.byRequest[f.Request], f, at)
		case steps.Returned:
			h.byRequest[f.Request].end(f.Response, f.Err, at)
		case steps.Opened:
			h.byRequest[f.Request].end(nil, nil, at)
		case steps.Expired:
			h.expiries[f.Lease] = at
			h.addChanges(f.Events, nil, at)
		case steps.WatchRequested:
			watchers[f.Watch] = h.addWatcher(f.Watch, at)
		case steps.WatchResponded:
			watchers[f.Watch].receive(f, at)
		case steps.WatchEnded:
			watchers[f.Watch].end(f.Err, at)
		case steps.Touched:
			h.touches = append(h.touches, at)
		case steps.Closed:
			h.client(f.Client).closed = at
		case steps.Noted:
			h.addFault(f, h.byRequest[f.Target], at)
		}
	}
	h.indexClaims()
	return h
}

func (h *history) client(name string) *client {
	if h.clients[name] == nil {
		h.clients[name] = &client{name: name, closed: never, events: map[version]moment{}}
	}
	return h.clients[name]
}

// sender returns the client of a request that begins now.
func (h *history) sender(from *steps.Origin, now moment) *client {
	x := h.client(from.Client)
	x.isLocal = x.isLocal || from.Goroutine != 0
	x.lastActive = now
	return x
}

func (h *history) addCall(request *steps.Request, at moment) {
	c := &call{
		Request: request, client: h.sender(&request.Origin, at), shownLines: request.Lines,
		sent: at, applied: never, returned: never, fault: never,
	}
	h.byRequest[request] = c
	if renewal, ok := c.Body.(kv.LeaseKeepAliveRequest); ok {
		h.renewals[renewal.ID] = append(h.renewals[renewal.ID], c)
	} else {
		h.calls = append(h.calls, c)
		c.client.calls = append(c.client.calls, c)
	}

	// An STM commits from a goroutine of its own, in which only the reads pass through the program's code.
	if c.Recipe == steps.STM && c.Lines != nil {
		h.stmLines[c.Goroutine] = c.Lines
	} else if c.Recipe == steps.STM {
		c.shownLines = h.stmLines[c.Goroutine]
	}
}

// addFault ignores other events. target may be nil.
func (h *history) addFault(f steps.Noted, target *call, at moment) {
	if !f.Step.IsFault {
		return
	}

	h.faults = append(h.faults, at)
	if target != nil {
		target.fault = min(target.fault, at)
	}
}

func (h *history) apply(c *call, f steps.Applied, at moment) {
	c.applied = at
	c.response = f.Response
	c.changes = h.addChanges(f.Events, c, at)
	if grant, ok := f.Response.(kv.LeaseGrantResponse); ok {
		h.ttls[grant.ID] = grant.TTL.Duration()
	}
}

func (c *call) end(response kv.Response, err error, at moment) {
	if c == nil {
		return
	}

	c.returned = at
	c.err = err
	if err == nil && response != nil {
		c.response = response
	}
}

func (h *history) addChanges(events []kv.Event, by *call, at moment) []*change {
	first := len(h.changes)
	for _, e := range events {
		x := &change{Event: e, at: at, by: by}
		if earlier := h.byKey[x.key()]; len(earlier) > 0 {
			x.prev = earlier[len(earlier)-1]
			x.prev.next = x
		}
		h.byKey[x.key()] = append(h.byKey[x.key()], x)
		h.changes = append(h.changes, x)
	}
	return slices.Clip(h.changes[first:])
}

func (h *history) addWatcher(watch *steps.Watch, at moment) *watcher {
	w := &watcher{
		Watch: watch, client: h.sender(&watch.Origin, at), requested: at, created: never, ended: never,
		start: watch.Create.Start,
	}
	h.watchers = append(h.watchers, w)
	w.client.watchers = append(w.client.watchers, w)
	return w
}

func (w *watcher) receive(f steps.WatchResponded, at moment) {
	if w == nil {
		return
	}

	switch r := f.Response; {
	case r.Canceled:
		w.ended = at
		w.problem = cmp.Or(steps.WatchRow(r).Response, "canceled by etcd")
	case r.Created:
		w.created = at
		if w.start == 0 {
			w.start = r.Revision + 1
		}
	}

	for _, e := range f.Response.Events {
		v := version{e.KV.Key, e.KV.ModRevision}
		if _, isKnown := w.client.events[v]; !isKnown {
			w.client.events[v] = at
		}
	}
}

func (w *watcher) end(err error, at moment) {
	if w == nil {
		return
	}

	w.ended = at
	if err != nil && status.Code(err) != codes.Canceled && !errors.Is(err, context.Canceled) {
		w.problem = steps.FormatError(err)
	}
}

// time returns the time of a moment. For never, that's the end of the record.
func (h *history) time(m moment) time.Duration {
	if m == never {
		return h.record.End
	}
	return h.record.Facts[m].At
}

// between returns how much time passed from one moment to another, which is negative if to comes first.
func (h *history) between(from, to moment) time.Duration { return h.time(to) - h.time(from) }

// lastAlive returns the last moment at which the client is known to have existed.
func (x *client) lastAlive() moment {
	if x.isLocal || slices.ContainsFunc(x.watchers, func(w *watcher) bool { return w.ended == never }) {
		return x.closed
	}
	return x.lastActive
}

// isProgram reports whether the client belongs to the program under test.
func (x *client) isProgram() bool { return x.name != steps.Reliable && x.name != steps.Operator }

// callsAfter returns the calls that the client sent after m.
func (x *client) callsAfter(m moment) []*call { return sentAfter(x.calls, m) }

func sentAfter(calls []*call, m moment) []*call {
	return calls[sort.Search(len(calls), func(i int) bool { return calls[i].sent > m }):]
}

// callsBefore returns the calls that the client sent before m.
func (x *client) callsBefore(m moment) []*call { return sentBefore(x.calls, m) }

func sentBefore(calls []*call, m moment) []*call {
	return calls[:len(calls)-len(sentAfter(calls, m-1))]
}

func (x *change) key() string           { return x.KV.Key }
func (x *change) revision() kv.Revision { return x.KV.ModRevision }
func (x *change) version() version      { return version{x.key(), x.revision()} }
func (x *change) isPut() bool           { return x.Kind == kv.EventPut }

// isWritten reports whether a request named the key, as opposed to ending its lease.
func (x *change) isWritten() bool {
	if x == nil || x.by == nil {
		return false
	}
	_, isRevocation := x.by.Body.(kv.LeaseRevokeRequest)
	return !isRevocation
}

// isBlind reports whether the program wrote the key without any compare.
func (x *change) isBlind() bool {
	return x.isWritten() && x.by.client.isProgram() && x.by.Recipe == "" && len(comparesOf(x.by.Body)) == 0
}

// differsFrom reports whether two changes leave their key in different states.
func (x *change) differsFrom(y *change) bool {
	return x.Kind != y.Kind || x.KV.Value != y.KV.Value || x.KV.Lease != y.KV.Lease
}

// site identifies the code that made a change. Without line numbers, the key is the best we have.
func (x *change) site() string { return cmp.Or(x.by.Source, x.key()) }
