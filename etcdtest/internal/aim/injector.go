package aim

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// Shot is a fault at a site.
type Shot struct {
	// ID is its position in the plan, from "1", as in a seedtest.Selection.
	ID   string
	Kind faults.Kind
	Site Site
	// Skip is the number of the site's calls that pass first.
	Skip int
	// IsVariant selects a second form of the fault, such as a timeout instead of a broken connection.
	IsVariant bool
	// FollowsResponse makes a pause or a lease outage begin after the call has succeeded, but before the caller gets
	// the response.
	FollowsResponse bool
	// PrecedesDeadline makes a pause begin before the caller has set the deadline of its request.
	PrecedesDeadline bool
	// Period is the site's Usage.Period. A pause lasts that much longer, because a successor may take as long to make
	// the same call.
	Period time.Duration
	// EventDelay is the site's FirstEvent, or its LastEvent in a variant. A gap must outlast it.
	EventDelay time.Duration
	// NeedsLease is set if the caller holds a lease at some calls of the site. A pause at a call without a lease then
	// counts as having had no effect.
	NeedsLease bool
	// AwaitsStandby lets a pause last for minutes, until another client acts.
	AwaitsStandby bool
}

// Plan has the faults of a run. Each begins after the one before it.
type Plan struct {
	Shots []Shot
	// Wait is how long WaitForFaults waits for shots that have not hit yet, counted from the start of the run.
	Wait time.Duration
}

// LastShot returns the fault that p is meant to test. The others only lead up to it.
func (p *Plan) LastShot() Shot { return p.Shots[len(p.Shots)-1] }

// MaxDelay returns by how much virtual time p can prolong a test. p may be nil.
func (p *Plan) MaxDelay() time.Duration {
	if p == nil {
		return 0
	}
	return p.Wait + time.Duration(len(p.Shots))*(outcome.MaxTTL+maxStandbyTime+2*maxPeriod+3*reactionTime)
}

// Trace is what has happened in a run.
type Trace struct {
	Sites []Usage
	// Hits counts the faults that have begun, and Unfinished those of them that the test has cut short.
	Hits, Unfinished int
	// NoEffect says why the last of them has not done what its kind is meant to test, or is "".
	NoEffect string
	// Waited is when WaitForFaults has returned, or 0.
	Waited time.Duration
	// IsOff is set if the test has ended the faults before its first request.
	IsOff bool
}

// Injector learns the sites of one run, and injects the faults of a plan. It is safe for concurrent use, and needs
// virtual time.
type Injector struct {
	sim  *inject.Session
	plan Plan
	// reconnect ends the clients' backoff.
	reconnect func()
	began     time.Time
	// active is canceled when the faults end. running counts the faults that have been assigned to a call, and have not
	// finished.
	active  context.Context // a signal, not the context of a request
	end     context.CancelFunc
	running sync.WaitGroup
	// permanent and isolating do the same for an isolated member, which outlasts WaitForFaults.
	permanent    context.Context
	endPermanent context.CancelFunc
	isolating    sync.WaitGroup
	// hasLongLease is set once the program has a lease that no fault outlasts.
	hasLongLease atomic.Bool

	mu    sync.Mutex
	trace Trace
	sites map[Site]*Usage
	// patterns counts the key patterns of each site without its keys.
	patterns map[Site]int
	// isArmed is set while the next shot has chosen its call, and has not hit yet.
	isArmed bool
	// lastHit is the fault that has begun last, or nil.
	lastHit *fault
	// inProgress counts the faults that have hit and not ended. quietFrom is when WaitForFaults may return.
	inProgress int
	quietFrom  time.Duration
	clients    map[string]*client
	// lastHolder has the client with a lease that was used most recently. Its keys are goroutine IDs and processes, and
	// nil for the whole program. lastFrames has each goroutine's last stack.
	lastHolder map[any]*client
	lastFrames map[int][]goruntime.Frame
	leases     map[kv.LeaseID]*lease
	// deadlines has the deadline of every request so far, in Unix nanoseconds, and how far a pause has postponed it.
	deadlines map[int64]time.Duration
	// partitions counts the faults that keep a client cut off, and healed is closed after the last of them.
	partitions int
	healed     chan struct{}
	// isDown is set while a long outage has stopped all members.
	isDown bool
	// suspended counts the goroutines of each process that a fault holds.
	suspended map[*process.Process]int
}

// client is what an Injector knows of a client of the program.
type client struct {
	name string
	// process is the process that has made the client's first call, or nil.
	process *process.Process
	// ttl is the longest TTL among the client's leases that a fault can outlast, or 0.
	ttl                            time.Duration
	hasToken, isCutOff, hasWritten bool
	lastCall                       time.Time
	// losing has the faults that currently drop the messages of a site. The functions in onResponse are called after
	// each successful request.
	losing     map[Site]*fault
	onResponse []func(class string)
	// compactions has the faults that are meant to compact a watcher of this client.
	compactions map[kv.Span]*fault
	watchers    map[kv.Span]*openWatcher
}

// call is one call of a site.
type call struct {
	Usage
	client *client
	// holder is the client whose leases the caller relies on. A program may have one client just for its session.
	holder  *client
	process *process.Process
	// goroutine is the ID of the caller.
	goroutine int
	key       string
	// member serves the call if it creates a watcher.
	member raft.ID
	// timeout is the time from the start of the call until its deadline, or 0 if it has none.
	timeout time.Duration
}

// NewInjector returns an injector for those shots of a plan that are in the selection.
func NewInjector(sim *inject.Session, plan Plan, selection seedtest.Selection, reconnect func()) *Injector {
	plan.Shots = lists.Filter(plan.Shots, func(s Shot) bool { return selection.Includes(s.ID) })
	in := &Injector{
		sim: sim, plan: plan, reconnect: reconnect, began: time.Now(), quietFrom: time.Minute,
		sites: map[Site]*Usage{}, patterns: map[Site]int{}, clients: map[string]*client{},
		lastHolder: map[any]*client{}, lastFrames: map[int][]goruntime.Frame{},
		leases: map[kv.LeaseID]*lease{}, suspended: map[*process.Process]int{}, deadlines: map[int64]time.Duration{},
	}
	in.permanent, in.endPermanent = context.WithCancel(context.Background())
	in.active, in.end = context.WithCancel(in.permanent)
	return in
}

func (in *Injector) locked(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
}

// Sender sends a request, and waits until its response is complete.
type Sender func(context.Context) error

// Request notes that the calling goroutine is about to make a request with the named client. request is a result of
// simserver.RecordedRequest. The returned function, which any goroutine may call, calls send and injects the fault that
// is aimed at the request, if any. in may be nil.
func (in *Injector) Request(name string, request any, isStreamed bool) func(ctx context.Context, send Sender) error {
	if in == nil {
		return func(ctx context.Context, send Sender) error { return send(ctx) }
	}
	if r, ok := request.(kv.LeaseRevokeRequest); ok { // the caller no longer relies on this lease
		in.locked(func() { delete(in.leases, r.ID) })
	}

	op, class, key := describe(request)
	c := in.newCall(name, op, class, key, stall.CallerFrames())
	c.IsStreamed = isStreamed
	c.Site.Branches = branchesOf(request)
	if r, ok := request.(kv.Request); ok {
		c.NeedsHistory = class == read && outcome.TraitsOf(r).Has(outcome.NeedsHistory)
	}
	return func(ctx context.Context, send Sender) error { return in.perform(ctx, c, send) }
}

// perform sends the request of c with the fault that is aimed at it, if any.
func (in *Injector) perform(ctx context.Context, c *call, send Sender) error {
	ctx = in.noteDeadline(ctx, c)
	in.awaitHealing(ctx, c.client)
	if ctx.Err() != nil { // the request never leaves the client, so no fault can hit it
		return send(ctx)
	}

	f := in.observe(c)
	err := in.sendRequest(ctx, c, f, send)
	if err == nil {
		in.noteResponse(c)
	}
	if f != nil && f.shot.Kind == faults.Compaction && !errors.Is(err, rpctypes.ErrGRPCCompacted) {
		f.recordNoEffect(notCompacted)
	}
	return err
}

// Touch must be called before the calling goroutine accesses the resource of a lock. It may suspend the caller.
func (in *Injector) Touch(resource string) {
	if f := in.observe(in.newCall("", touch, touch, resource, stall.CallerFrames())); f != nil {
		defer f.finish()
		f.suspend("before")
	}
}

// BeforeExit delays the exit of p while a fault suspends one of its goroutines, and then for another second, so that
// the suspended goroutine continues first. A real pause stops the whole process, including the goroutine that notices
// the lost session and exits. So that exit must not prevent the late write of a former leader.
func (in *Injector) BeforeExit(p *process.Process) {
	isSuspended := func() (yes bool) {
		in.locked(func() { yes = in.suspended[p] > 0 })
		return yes
	}
	if isSuspended() {
		for isSuspended() && in.sleep(time.Second) {
		}
		in.sleep(time.Second)
	}
}

// newCall describes a call of the calling goroutine. The name of its client is "" if it has none.
func (in *Injector) newCall(name, op, class, key string, frames []goruntime.Frame) *call {
	in.mu.Lock()
	defer in.mu.Unlock()

	// concurrency.STM commits in a goroutine of clientv3, whose stack then has no frame of the program. That goroutine
	// has run the program's callback before, so use the stack of its previous call.
	goroutine := goruntime.CurrentID()
	if len(frames) == 0 {
		frames = in.lastFrames[goroutine]
	}
	in.lastFrames[goroutine] = frames

	x := in.clientNamed(name)
	x.lastCall = time.Now()
	x.hasWritten = x.hasWritten || class == write

	// If this client has had no lease, the caller may rely on that of another client. Prefer the one that the same
	// goroutine has used last, and then the same process. A touch has no client, so it falls back to any holder.
	c := &call{client: x, holder: x, process: process.Current(), goroutine: goroutine, key: key}
	if c.client.ttl == 0 {
		c.holder = cmp.Or(in.lastHolder[goroutine], in.lastHolder[c.process], c.client)
	}
	if c.holder.name == "" {
		c.holder = cmp.Or(in.lastHolder[nil], c.client)
	}
	c.Usage = Usage{
		Site:  Site{Op: op, Keys: patternOf(key), Lines: cmp.Or(stall.FormatFrames(frames), "in clientv3")},
		Class: class, Frames: frames,
		HasLease: len(in.leasesOf(c.holder)) > 0, HasToken: x.hasToken && op != login, CanCrash: c.process.IsRunning(),
	}
	return c
}

// clientNamed returns the record of a client, which it creates at the first call. It needs the lock.
func (in *Injector) clientNamed(name string) *client {
	if in.clients[name] == nil {
		in.clients[name] = &client{
			name: name, process: process.Current(), losing: map[Site]*fault{},
			compactions: map[kv.Span]*fault{}, watchers: map[kv.Span]*openWatcher{},
		}
	}
	return in.clients[name]
}

// noteResponse is called when c has succeeded, before the program learns of that.
func (in *Injector) noteResponse(c *call) {
	var onResponse []func(string)
	in.locked(func() {
		onResponse = c.client.onResponse
		c.client.hasToken = c.client.hasToken || c.Site.Op == login
		if c.client.ttl > 0 {
			in.noteHolder(c)
		}
	})
	for _, notify := range onResponse {
		notify(c.Class)
	}
}

// noteHolder remembers that the caller has used the client of c, which has a lease. It needs the lock.
func (in *Injector) noteHolder(c *call) {
	in.lastHolder[c.goroutine] = c.client
	in.lastHolder[nil] = c.client
	if c.process != nil {
		in.lastHolder[c.process] = c.client
	}
}

// awaitHealing holds back a request while its client is partitioned. If the request is still waiting when the partition
// heals, it is the first call of the recovery, and a second fault can be aimed at it.
func (in *Injector) awaitHealing(ctx context.Context, x *client) {
	in.mu.Lock()
	isCutOff := x.isCutOff
	healed := in.healed
	in.mu.Unlock()
	if isCutOff {
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}
}

// observe counts a call, and returns the fault that is aimed at it, or nil. The caller must finish that fault.
func (in *Injector) observe(c *call) *fault {
	in.mu.Lock()
	defer in.mu.Unlock()
	if c.client.isCutOff || in.isDown { // an earlier fault already affects this call
		return nil
	}

	u := in.usageOf(c)
	now := time.Since(in.began)
	u.Period = max(u.Period, now-u.latest)
	u.latest = now
	u.addTraits(&c.Usage)

	if in.active.Err() != nil { // the faults have ended, so none could hit this call
		return nil
	}
	u.Count++
	u.Last = now

	if in.isArmed || in.trace.Hits == len(in.plan.Shots) {
		return nil
	}
	shot := in.plan.Shots[in.trace.Hits]
	isDue := shot.Site == c.Site && u.Count > shot.Skip
	if !isDue || !kindOf(shot.Kind).appliesTo(&c.Usage) {
		return nil
	}
	if shot.FollowsResponse && !c.HasLease { // such a shot tests only the loss of a lease
		return nil
	}
	if (shot.PrecedesDeadline && !c.HasNewDeadline) || (shot.Kind == faults.IsolatedMember && in.partitions > 0) {
		return nil
	}

	in.isArmed = true
	in.running.Add(1)
	return &fault{Injector: in, shot: shot, call: c}
}

// usageOf returns the record of c's site, which it creates at the first call. Keys without digits, such as people's
// names, would make each call a new site. So once a stack has maxPatterns key patterns, usageOf changes any new pattern
// in c to "*".
func (in *Injector) usageOf(c *call) *Usage {
	const maxPatterns = 8
	stack := c.Site
	stack.Keys = ""
	if in.sites[c.Site] == nil && in.patterns[stack] >= maxPatterns {
		c.Site.Keys = "*"
	}
	if u := in.sites[c.Site]; u != nil {
		return u
	}

	u := c.Usage
	u.First = time.Since(in.began)
	u.Last = time.Since(in.began)
	if len(in.sites) == 0 { // as with a seed, the faults get a minute from the first request
		in.quietFrom = u.First + time.Minute
	}
	in.sites[c.Site] = &u
	in.patterns[stack]++
	return &u
}

// WaitForFaults waits until every shot has hit or Plan.Wait has passed, and the program has had time to react to the
// faults. As in a seed, it waits at least until a minute after the first request. It then ends the faults,
// except for an isolated member.
func (in *Injector) WaitForFaults() {
	for isOver := false; !isOver && in.sleep(time.Second/4); {
		in.locked(func() {
			now := time.Since(in.began)
			haveAllHit := in.trace.Hits > 0 && in.trace.Hits == len(in.plan.Shots)
			isQuiet := in.inProgress == 0 && now >= in.quietFrom
			isOver = isQuiet && (haveAllHit || now >= in.plan.Wait)
			in.trace.Waited = now
		})
	}
	in.endTransientFaults()
}

// EndFaults ends all faults now.
func (in *Injector) EndFaults() {
	in.endTransientFaults()
	in.endPermanent()
	in.isolating.Wait()
}

func (in *Injector) endTransientFaults() {
	in.locked(func() {
		if len(in.sites) == 0 && in.trace.Waited == 0 { // the test has neither sent a request nor waited for faults
			in.trace.IsOff = true
		}
		in.end()
	})
	in.running.Wait()
}

// Trace returns the run so far. It may be called from outside the bubble.
func (in *Injector) Trace() *Trace {
	in.mu.Lock()
	defer in.mu.Unlock()

	trace := in.trace
	if f := in.lastHit; f != nil {
		trace.NoEffect = f.noEffect
		if isStillSuspended := in.suspended[f.call.process] > 0; isStillSuspended && f.call.HasLease {
			trace.NoEffect = callerStopped
		}
	}
	for _, u := range in.sites {
		trace.Sites = append(trace.Sites, *u)
	}
	slices.SortFunc(trace.Sites, func(a, b Usage) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Site.Lines, b.Site.Lines),
			cmp.Compare(a.Site.String(), b.Site.String()), cmp.Compare(a.Site.Branches, b.Site.Branches))
	})
	return &trace
}

// timerOffset is added to each wait, because events in the instant of a timer of the program would have no fixed order.
const timerOffset = 137 * time.Nanosecond

// sleep waits for d, and returns false if the faults end first.
func (in *Injector) sleep(d time.Duration) bool { return simserver.Sleep(in.active, d+timerOffset) }
