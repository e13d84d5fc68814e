package etcdtest

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
)

// A Process only imitates a real one: its goroutines and its global variables survive a crash, and a panic ends all
// other processes too. Run can't know whether a failure is due to that. So the test fails anyway, and the report says
// what was observed.

// imitation is what a child knows about those limits in its run so far.
type imitation struct {
	// HasCrashed is set if a process is dead at a failure, and HasRestarted once the next one is due.
	HasCrashed, HasRestarted bool
	// FailedToStart is set if main has not returned, but ended before its first request. After a restart, that is due
	// to what it has left outside etcd, such as global variables.
	FailedToStart bool
	// LostSessions counts the sessions that are ending right now, although the test has turned faults.LeaseOutage off.
	LostSessions int
	// Survivors has the lines at which timers keep goroutines of crashed processes going, and SkippedDefers the calls
	// that those processes have deferred and not run. Finding them is slow, so they are set only if a failure has
	// occurred or is expected.
	Survivors, SkippedDefers []string
	// FailedInDeadProcess is set if a goroutine of a crashed process has failed the test.
	FailedInDeadProcess bool
}

// imitationLog sends each change to the parent at once, because a panic may follow. A nil log does nothing.
type imitationLog struct {
	// watchesSessions is set while the test does not expect to lose a session.
	watchesSessions atomic.Bool

	mu    sync.Mutex
	state imitation
	// deadlines has a timer for the end of each lease, as its client sees it.
	deadlines sync.Map
}

func (l *imitationLog) update(change func(*imitation)) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.state)
	protocol.Write(record{Imitation: &l.state})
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
func (l *imitationLog) expectRenewal(x *client, id int64, timeout time.Duration) {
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
func (l *imitationLog) noteChosenFault() {
	if l != nil {
		l.watchesSessions.Store(false)
	}
}

func (l *imitationLog) noteLostSession() {
	const noticeTime = 2 * time.Second // clientv3 looks at its deadlines once per second
	if l != nil && l.watchesSessions.Load() {
		l.update(func(i *imitation) { i.LostSessions++ })
		time.AfterFunc(noticeTime, func() { l.update(func(i *imitation) { i.LostSessions-- }) })
	}
}

// examineDead sets imitation.Survivors and SkippedDefers.
func (c *Cluster) examineDead() {
	if c.imitation == nil || !c.hasDeadProcess() {
		return
	}

	dead := process.DeadGoroutines()
	c.imitation.update(func(i *imitation) {
		i.HasCrashed = true
		i.Survivors = stall.TimerLoops(dead)
		i.SkippedDefers = stall.PendingDefers(dead)
	})
}

// secondRegistration matches the panics of net/http, flag, expvar, database/sql and Prometheus, and their like.
var secondRegistration = regexp.MustCompile(`conflicts with pattern|multiple registrations|flag redefined|` +
	`Reuse of exported|called twice|duplicate metrics collector|already registered|address already in use`)

// hasFailedToRestart reports whether a Process has panicked or exited in a second start-up, before it could depend on
// etcd.
func (x *result) hasFailedToRestart() bool {
	i := x.imitation
	f := x.mainFailure()
	return f.Kind == crash && i.HasRestarted && (i.FailedToStart || secondRegistration.MatchString(f.Text))
}

// formatImitation returns a line that says how the imitation of a crash may have caused the failure of x, and what to
// do then. It returns "" if nothing points to that.
func (x *result) formatImitation() string {
	const keepStateInside = "create the state that it changes inside Process"
	var observation, remedy string
	switch i := x.imitation; {
	case x.hasFailedToRestart():
		observation = "a Process failed to restart, and global variables keep their values across restarts"
		remedy = "register handlers, flags, and metrics before Process or with a sync.Once"
	case x.deadMutexWait != "":
		observation = "a goroutine waits at " + x.deadMutexWait + " for a mutex that a crashed process holds"
		remedy = "create the mutex inside Process, or unlock it with defer"
	case i.FailedInDeadProcess:
		observation = "a goroutine of a crashed process failed the test"
		remedy = "make your checks from outside Process, and only on its latest instance"
	case len(i.Survivors) > 0:
		observation = "a goroutine of a crashed process kept running at " + formatFew(i.Survivors)
		remedy = keepStateInside
	case len(i.SkippedDefers) > 0:
		observation = "a crashed process skipped the deferred call at " + formatFew(i.SkippedDefers)
		remedy = keepStateInside
	default:
		return ""
	}
	return "The simulated crash may be the cause: " + observation + ". If that matters, " + remedy +
		", or accept the finding.\n"
}

// formatFew lists the first places of a program.
func formatFew(places []string) string {
	const maxListed = 2
	if len(places) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(places[:maxListed], ", "), len(places)-maxListed)
	}
	return strings.Join(places, " and ")
}
