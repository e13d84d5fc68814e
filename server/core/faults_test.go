package core

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

var keys = []string{"a", "b", "c"}

// trial checks that a node keeps whatever it has acknowledged or shown, and nothing that it has refused.
//
// Each put has a value that begins with its number. The writes take effect in order, so a key's number never falls.
type trial struct {
	*host
	lastPut int
	// seen is the highest number that was acknowledged or shown for each key, and revision the highest revision.
	seen     map[string]int
	revision kv.Revision
	refused  map[int]bool
	// hasWatch is set once the current core has one.
	hasWatch bool
	// isFaulty is set if the current core has a reason to fail.
	isFaulty bool
}

func newTrial(t testingT, config Config) *trial {
	config.InOrder, config.SnapshotBytes = true, 2000
	r := &trial{host: newHost(t, config), seen: map[string]int{}, refused: map[int]bool{}}
	r.onWatch = func(response watch.Response) {
		for _, e := range response.Events {
			r.see(e.KV)
		}
	}
	return r
}

func (r *trial) see(pair kv.KeyValue) {
	number, _ := strconv.Atoi(strings.TrimSpace(pair.Value))
	if r.refused[number] {
		r.t.Fatalf("put %d was refused, and has taken effect", number)
	}
	r.seen[pair.Key], r.revision = max(r.seen[pair.Key], number), max(r.revision, pair.ModRevision)
}

func (r *trial) put(key string, padding int) {
	if !r.IsOpen() {
		return
	}
	if !r.hasWatch {
		r.hasWatch = true
		stream := r.Watches().Open()
		stream.Create(watch.CreateRequest{Span: kv.Prefix("")})
		stream.Grant(1 << 20)
	}

	r.lastPut++
	number := r.lastPut
	value := fmt.Sprint(number) + strings.Repeat(" ", padding)
	r.submit(kv.PutRequest{Key: key, Value: value}, func(response kv.Response, err error) {
		if err == nil {
			r.see(kv.KeyValue{Key: key, Value: value, ModRevision: response.At()})
		} else if !MayHaveApplied(err) {
			r.refused[number] = true
		}
	})
}

// read fails if the store is behind anything that was seen before.
func (r *trial) read() {
	if !r.IsOpen() {
		return
	}

	for _, key := range keys {
		seen, revision := r.seen[key], r.revision
		r.submit(kv.Get(key), func(response kv.Response, err error) {
			if err != nil {
				return
			}
			number := 0
			for _, pair := range response.(kv.RangeResponse).KVs {
				number, _ = strconv.Atoi(strings.TrimSpace(pair.Value))
				r.see(pair)
			}
			if number < seen || response.At() < revision {
				r.t.Fatalf("lost: %s has put %d at revision %d, after put %d and revision %d were seen",
					key, number, response.At(), seen, revision)
			}
		})
	}
}

// maintain starts a call whose outcome doesn't matter.
func (r *trial) maintain(start func(*Core, uint64)) {
	if r.IsOpen() {
		r.call(func(id uint64) { start(r.Core, id) }, func(kv.Response, error) {})
	}
}

func (r *trial) grant(c *Core, id uint64) { c.Submit(id, FullAccess, kv.LeaseGrantRequest{TTL: 2}) }

// restartIfStopped starts the next core, after checking why this one has stopped.
func (r *trial) restartIfStopped() {
	if !r.IsStopped() {
		return
	}
	if _, isDamaged := errors.AsType[*DamagedError](r.Err()); isDamaged || (r.Err() != nil && !r.isFaulty) {
		r.t.Fatalf("the node has failed: %v", r.Err())
	}
	if len(r.pending) > 0 {
		r.t.Fatalf("%d calls have no reply", len(r.pending))
	}
	r.restart()
}

func (r *trial) restart() {
	r.hasWatch, r.isFaulty = false, r.disk.Capacity > 0 || r.failAt > len(r.operations)
	r.start()
}

func (r *trial) fill(free int64) {
	r.host.fill(free)
	r.isFaulty = true
}

// finish ends the faults. The node must then have all its data and accept writes, also after a power failure.
func (r *trial) finish() {
	r.disk.Capacity, r.failAt = 0, 0
	for range 2 {
		for r.settle(); r.IsStopped(); r.settle() { // the next core has no reason to fail
			r.restartIfStopped()
		}
		r.read()
		r.maintain((*Core).Reclaim)
		r.put("a", 0)
		r.settle()
		if r.seen["a"] != r.lastPut {
			r.t.Fatalf("the last put has failed; %v", r.Err())
		}

		r.losePower(func(int) int { return 0 })
		r.restart()
	}
	r.abandon()
}

// Nothing is lost, whatever the order of calls, disk operations, timers, and faults.
func TestRandomFaults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newTrial(t, Config{
			KeepDeadlines: rapid.Bool().Draw(t, "KeepDeadlines"), InWasm: rapid.Bool().Draw(t, "InWasm"),
			Compaction: rapid.SampledFrom([]Compaction{{}, {KeepAll: true}, {Age: time.Second}}).Draw(t, "Compaction"),
			Limits:     Limits{Quota: rapid.SampledFrom([]int64{0, 100_000}).Draw(t, "Quota")},
		})
		defer r.abandon()
		if rapid.IntRange(0, 9).Draw(t, "start") > 0 {
			r.settle()
		}

		put := func(t *rapid.T) {
			r.put(rapid.SampledFrom(keys).Draw(t, "key"), rapid.SampledFrom([]int{0, 700, 30_000}).Draw(t, "padding"))
		}
		run := func(lane Lane) func(*rapid.T) {
			return func(t *rapid.T) {
				for n := rapid.IntRange(1, 40).Draw(t, "steps"); n > 0 && (r.wakeIfDue() || r.step(lane)); n-- {
				}
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"put": put, "put again": put, "put once more": put,
			"log": run(LogLane), "log again": run(LogLane), "snapshot": run(SnapshotLane),
			"settle":     func(*rapid.T) { r.settle() },
			"grant":      func(*rapid.T) { r.maintain(r.grant) },
			"defragment": func(*rapid.T) { r.maintain((*Core).Defragment) },
			"reclaim":    func(*rapid.T) { r.maintain((*Core).Reclaim) },
			"sleep":      func(t *rapid.T) { r.sleep(time.Duration(rapid.IntRange(1, 9000).Draw(t, "ms")) * time.Millisecond) },
			"fault": func(t *rapid.T) {
				switch rapid.SampledFrom([]string{"error", "fill", "free", "close", "power", "power"}).Draw(t, "fault") {
				case "error":
					r.failAt, r.isFaulty = len(r.operations)+rapid.IntRange(1, 30).Draw(t, "after"), true
				case "fill":
					r.fill(rapid.SampledFrom([]int64{0, 1000, minFreeToShrink + 20_000, minFreeToGrow + 20_000}).Draw(t, "free"))
				case "free":
					r.disk.Capacity = 0
				case "close":
					r.Close()
					r.drain()
				default:
					r.losePower(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "survives") })
					r.restart()
				}
			},
			"": func(*rapid.T) {
				r.restartIfStopped()
				r.read()
			},
		})
		r.finish()
	})
}

// runScript starts, writes, takes snapshots, and restarts. It calls inject before the operation with the given number.
func runScript(t testingT, config Config, number int, inject func(*trial)) (operations []string) {
	r := newTrial(t, config)
	defer r.abandon()
	run := func() {
		r.runUntil(func() bool {
			if len(r.operations) == number-1 && inject != nil {
				inject(r)
				inject = nil
			}
			r.restartIfStopped()
			isHopeless := r.disk.Capacity > 0 && len(r.operations) > number+200
			return isHopeless || (r.IsOpen() && r.IsIdle() && len(r.pending) == 0)
		})
		r.read()
	}

	for range 2 {
		run()
		for i := range 6 {
			r.put(keys[i%3], 700)
			r.put(keys[i%2], 0)
			if i%2 == 1 {
				run()
			}
		}
		r.sleep(time.Second)
		r.maintain((*Core).Reclaim)
		run()
		r.Close()
		r.drain()
	}
	run()

	operations = slices.Clone(r.operations)
	r.finish()
	return operations
}

func loseEverything(r *trial) {
	r.losePower(func(int) int { return 0 })
	r.restart()
}

func TestFaultAtEveryOperation(t *testing.T) {
	operations := runScript(t, Config{}, 0, nil)
	if again := runScript(t, Config{}, 0, nil); !slices.Equal(operations, again) {
		t.Fatal("the same inputs have led to different operations")
	}
	if !slices.ContainsFunc(operations, func(op string) bool { return strings.HasPrefix(op, "remove /data/snapshot/0") }) {
		t.Fatalf("no snapshot has replaced another: %q", operations)
	}

	t.Logf("%d operations", len(operations))
	for name, inject := range map[string]func(*trial){
		"error":     func(r *trial) { r.failAt, r.isFaulty = len(r.operations)+1, true },
		"full disk": func(r *trial) { r.fill(0) },
		"power":     loseEverything,
		"kill":      func(r *trial) { r.losePower(func(n int) int { return n - 1 }); r.restart() },
		"close":     func(r *trial) { r.Close(); r.drain() },
	} {
		t.Run(name, func(t *testing.T) {
			stride := 7
			if depth.Complete() {
				stride = 1
			}
			for i := len(name) % stride; i < len(operations); i += stride {
				runScript(located{t, fmt.Sprintf("before operation %d, %s", i+1, operations[i])}, Config{}, i+1, inject)
			}
		})
	}
}

// located adds a place to the failures of a test.
type located struct {
	*testing.T
	place string
}

func (l located) Fatalf(format string, args ...any) { l.T.Fatalf(l.place+": "+format, args...) }

// expectingFailure turns a failure into a panic with its message.
type expectingFailure struct{ *testing.T }

func (expectingFailure) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// The trial can fail: without syncs, a power failure loses writes.
func TestTrialNoticesLoss(t *testing.T) {
	defer func() {
		if failure := fmt.Sprint(recover()); !strings.HasPrefix(failure, "lost: ") {
			t.Errorf("the result is %s", failure)
		}
	}()
	runScript(expectingFailure{t}, Config{NoSync: true}, 0, nil)
}
