package virtual

import (
	"math/rand/v2"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Config describes one run of a test.
type Config struct {
	Seed uint64
	// NoTurns leaves the order of goroutines to Go. Waiting for a turn under a library's mutex can stall the bubble.
	NoTurns bool
	// OnLock is called before each lock, and OnPolling with the lines of all polling loops when there is a new one.
	OnLock    func()
	OnPolling func(lines []string)
	// OnEvent, if set, gets each event at once, so that it survives a crash.
	OnEvent func(*trace.Event)
	// HasFailed ends the recording, so that the last messages are those before the failure.
	HasFailed func() bool
}

// Test is a running test. A process has at most one.
type Test struct {
	// Timeout fires when the test has taken too much virtual time.
	Timeout *time.Timer

	config     Config
	began      time.Time
	turns      Turns
	goroutines *locks.Member
	polling    failure.Polling
	// pollingSeconds counts the virtual seconds in which a loop was slowed down. lastPoll is the last, in Unix time.
	pollingSeconds, lastPoll atomic.Int64
	// lastNow is the last result of Now, in Unix nanoseconds.
	lastNow atomic.Int64
	rng     *rand.Rand
	network network
}

// A test may take maxTime, or maxLabTime after it has made a labrpc network. MIT's testers allow two minutes.
// Polling is expensive, so it is limited to maxLabTime in any test.
const maxTime, maxLabTime = 24 * time.Hour, 3 * time.Minute

var current atomic.Pointer[Test]

// Current returns the test to which the calling goroutine belongs, or nil.
func Current() *Test {
	if t := current.Load(); t != nil && locks.InBubble() {
		return t
	}
	return nil
}

// source is a random source that is safe for concurrent use.
type source struct{ state atomic.Uint64 }

func (s *source) Uint64() uint64 { return mix.Bits(s.state.Add(1)) }

// Begin makes the calling goroutine, which is in a new bubble, the first one of a test.
func Begin(config Config) *Test {
	var seeded source
	seeded.state.Store(mix.Bits(config.Seed))
	t := &Test{config: config, rng: rand.New(&seeded), Timeout: time.NewTimer(maxTime)}
	time.Sleep(t.rng.N(time.Minute)) // for programs that take their seed from the clock
	t.began = time.Now()
	t.network = network{from: map[string]int{}, to: map[string]int{}, services: map[int][]any{}}

	wake := make(chan struct{}, 1)
	t.turns.Shuffle = t.rng.Shuffle
	t.turns.Wake = func() {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
	go func() {
		for range wake {
			synctest.Wait()
			t.turns.Run()
		}
	}()

	t.goroutines = locks.NewMember(-1, config.OnLock)
	t.goroutines.OnPoll = t.poll
	if !config.NoTurns {
		t.goroutines.Schedule = t.schedule
	}
	t.goroutines.Enter()
	current.Store(t)
	return t
}

// Elapsed returns the virtual time that the test has taken.
func (t *Test) Elapsed() time.Duration { return time.Since(t.began) }

// schedule waits for the turn of a goroutine at a mutex. Sometimes it lets the others go first, as a second CPU would.
func (t *Test) schedule(id int) {
	t.turns.Await(id)
	if t.rng.IntN(8) == 0 {
		t.turns.yield(id)
	}
}

// AwaitTurn blocks until it is the turn of the calling goroutine.
func (t *Test) AwaitTurn() {
	if !t.config.NoTurns {
		t.turns.Await(goruntime.CurrentID())
	}
}

// Jitter returns a random duration below limit.
func (t *Test) Jitter(limit time.Duration) time.Duration {
	t.AwaitTurn()
	return t.rng.N(limit)
}

// sleep sleeps for about d.
func (t *Test) sleep(d time.Duration) { time.Sleep(d/2 + t.Jitter(d)) }

func (t *Test) poll(at locks.Stack) {
	if t.polling.Add(at) {
		t.config.OnPolling(t.polling.Lines())
	}

	second := time.Now().Unix()
	if t.lastPoll.Swap(second) != second && t.pollingSeconds.Add(1) > int64(maxLabTime/time.Second) {
		t.Timeout.Reset(0)
	}
	t.sleep(time.Millisecond)
}

// IsSlowed reports whether a loop was slowed down in the second half of the test so far.
func (t *Test) IsSlowed() bool { return time.Since(time.Unix(t.lastPoll.Load(), 0)) < t.Elapsed()/2 }

// Now is like time.Now, but adds nanoseconds so that each result is later than the one before.
func (t *Test) Now() time.Time {
	now := time.Now()
	if last := t.lastNow.Load(); last < now.UnixNano() {
		t.lastNow.CompareAndSwap(last, now.UnixNano()-1)
	}
	return now.Add(time.Duration(t.lastNow.Add(1) - now.UnixNano()))
}
