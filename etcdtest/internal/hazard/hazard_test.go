package hazard_test

import (
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// takeOver lets c1 read n under a lock, and lose the lock to c2, which writes n.
func takeOver(w *world) {
	w.lock(1)
	w.do(at(1, 11), kv.Get("n"))
	w.fault("c1 is suspended for 15s", "c1")
	w.expire()
	w.lock(2)
	w.do(at(2, 12), put("n", "3"))
	w.sleep(10)
}

func missChange(w *world) {
	w.do(at(1, 30), config)
	w.do(at(2, 40), put("config/a", "1"))
}

func loseWatch(w *world) {
	missChange(w)
	w.watch(at(1, 31), 2).Receive(watch.Response{Canceled: true, CompactRevision: 3})
}

func loseRegistration(w *world) {
	w.grant(1)
	w.do(at(1, 50), kv.PutRequest{Key: "nodes/1", Value: "up", Lease: leaseOf(1)})
	w.renew(1)
	w.expire()
}

func abandonLock(w *world) {
	w.grant(1)
	w.loseResponse(in("Mutex.Lock", at(1, 10)), enqueue(1))
}

// enqueueTwice loses the response to the first of three puts, each of which has its own key.
func enqueueTwice(w *world, values ...string) {
	w.loseResponse(at(1, 80), put("queue/1", values[0]))
	w.do(at(1, 80), put("queue/2", values[1]))
	w.do(at(1, 80), put("queue/3", values[2]))
}

// putWithExpiredLease tries to register c1 every five seconds.
func putWithExpiredLease(w *world, attempts int) {
	w.fault("c1 is suspended for 15s", "c1")
	w.grant(1)
	w.fault("c1 is partitioned", "c1")
	w.Begin(steps.Origin{Client: "c1"}, "LeaseKeepAlive").Open()
	w.expire()
	for range attempts {
		w.sleep(5)
		w.Begin(at(1, 50), kv.PutRequest{Key: "nodes/1", Value: "up", Lease: leaseOf(1)}).End(nil, kv.ErrLeaseNotFound)
	}
}

// reacquire lets another goroutine of c1 take the lock back from c2, with a new lease.
func reacquire(w *world, line int) steps.Origin {
	w.do(at(2, 13), kv.Delete(keyOf(2)))
	w.grant(3)
	from := at(1, line)
	from.Goroutine = 9
	w.do(in("Mutex.Lock", from), enqueue(3))
	from.Site = at(1, 12).Site
	return from
}

// Each of these runs begins with the kind of its first hazard, and says "warning" if it deserves one.
var hazardous = map[string]func(*world){
	"unfenced-write, warning": func(w *world) {
		takeOver(w)
		w.do(at(1, 12), put("n", "1"))
	},
	"unfenced-write of the same value": func(w *world) {
		takeOver(w)
		w.do(at(1, 12), put("n", "3"))
	},
	"unfenced-write of a key that nobody else writes": func(w *world) {
		takeOver(w)
		w.do(at(1, 12), put("heartbeat/1", "up"))
	},
	"unfenced-write that releases the next holder's lock, warning": func(w *world) {
		w.grant(1)
		w.grant(2)
		w.do(at(1, 10), claim("lock", 1))
		w.expire()
		w.do(at(2, 10), claim("lock", 2))
		w.do(at(1, 13), kv.Delete("lock"))
	},
	"unfenced-write of an old read, although the lock is held again, warning": func(w *world) {
		takeOver(w)
		reacquire(w, 18)
		w.do(at(1, 12), put("n", "1"))
	},
	"unfenced-write by a worker that shares its client, warning": func(w *world) {
		takeOver(w)
		w.do(reacquire(w, 10), put("m", "2"))
		w.do(at(1, 12), put("m", "1"))
	},
	"late-write": func(w *world) {
		arrive := w.delay(at(1, 60), put("job", "running"))
		w.do(at(1, 61), put("job", "done"))
		arrive()
	},
	"late-write after a deletion": func(w *world) {
		arrive := w.delay(at(1, 60), put("job", "running"))
		w.do(at(1, 62), kv.Delete("job"))
		arrive()
	},
	"stale-touch": func(w *world) {
		token := w.lock(1)
		w.expire()
		w.touch(2, w.lock(2), false)
		w.touch(1, token, false)
	},
	"overwrite": func(w *world) {
		w.do(at(1, 11), kv.Get("n"))
		w.do(at(2, 12), put("n", "1"))
		w.do(at(1, 12), put("n", "1"))
	},
	"overwrite after faults that are over, or that hit others": func(w *world) {
		w.fault("c1 is partitioned", "c1")
		w.do(at(1, 11), kv.Get("other"))
		w.loseResponse(at(1, 12), put("other", "1"))
		w.do(at(1, 11), kv.Get("n"))
		w.fault("c3 is partitioned", "c3")
		w.fault("S1 crashes")
		w.do(at(2, 12), put("n", "1"))
		w.fault("c1 is partitioned again", "c1")
		w.do(at(1, 12), put("n", "1"))
	},
	"overwrite after many faults": func(w *world) {
		w.do(at(1, 11), kv.Get("n"))
		for i := range 10 {
			w.sleep(1)
			w.fault(fmt.Sprint("c1 is suspended for time ", i+1), "c1")
			w.now += time.Microsecond
			w.fault("c1 is partitioned", "c1")
		}
		w.do(at(2, 12), put("n", "1"))
		w.do(at(1, 12), put("n", "1"))
	},
	"overwrite through a wrapper, with control characters": func(w *world) {
		wrapped := func(from steps.Origin) steps.Origin {
			from.Lines = append([]steps.Line{{File: "/src/do.go", Number: 5}}, from.Lines...)
			return from
		}
		w.do(wrapped(at(1, 11)), kv.Get("a\n%d"))
		w.do(wrapped(at(2, 12)), put("a\n%d", "\x1b[2J"))
		w.do(wrapped(at(1, 12)), put("a\n%d", strings.Repeat("long ", 100)))
	},
	"orphaned-key, warning": func(w *world) {
		abandonLock(w)
		w.renew(30)
		w.do(at(1, 14), kv.LeaseRevokeRequest{ID: leaseOf(1)})
	},
	"orphaned-key that blocks a waiter": func(w *world) {
		abandonLock(w)
		w.lock(2)
		w.renew(3)
	},
	"orphaned-key in the queue, warning": func(w *world) {
		w.lock(2)
		w.lock(1)
		w.loseResponse(in("Mutex.Lock", at(1, 10)), oldest)
		w.renew(30)
	},
	"watch-gap": func(w *world) {
		missChange(w)
		w.watch(at(1, 31), 0)
	},
	"watch-gap between two watches": func(w *world) {
		w.watch(at(1, 31), 0).End(kv.ErrNoLeader)
		w.do(at(2, 40), put("config/a", "1"))
		w.watch(at(1, 31), 0)
	},
	"dead-watch": func(w *world) {
		loseWatch(w)
		w.sleep(30)
	},
	"dead-watch that is retried in vain": func(w *world) {
		loseWatch(w)
		w.sleep(30)
		w.watch(at(1, 31), 2).Receive(watch.Response{Canceled: true, CompactRevision: 3})
	},
	"dead-watch whose successor filters the change out": func(w *world) {
		loseWatch(w)
		w.NewStream(false).Create(at(1, 32), watch.CreateRequest{Span: config.Span, NoPut: true})
		w.sleep(30)
	},
	"dead-watch that stays silent": func(w *world) {
		w.watch(at(1, 31), 0)
		w.do(at(2, 40), put("config/a", "1"))
		w.sleep(30)
	},
	"repeated-write that fails": func(w *world) {
		w.loseResponse(at(1, 70), ifMissing(put("seat/0", "taken")))
		w.do(at(1, 70), ifMissing(put("seat/0", "taken")))
	},
	"repeated-write that counts twice": func(w *world) {
		w.loseResponse(at(1, 12), put("n", "1"))
		w.do(at(1, 11), kv.Get("n"))
		w.do(at(1, 12), put("n", "2"))
	},
	"repeated-write that confirms a claim before another error": func(w *world) {
		w.grant(1)
		attempt := claim("leader", 1)
		attempt.Failure = []kv.Request{kv.Get("leader")}
		w.loseResponse(at(1, 10), attempt)
		w.do(at(1, 10), attempt)
		w.loseResponse(at(1, 10), attempt)
		w.renew(30)
	},
	"repeated-write in an STM": func(w *world) {
		read := func(goroutine int) (commit steps.Origin) {
			from := in(steps.STM, at(1, 11))
			from.Goroutine = goroutine
			w.do(from, kv.TxnRequest{Success: []kv.Request{kv.Get("n")}})
			return in(steps.STM, steps.Origin{Client: "c1", Goroutine: goroutine})
		}
		w.loseResponse(read(7), ifMissing(put("n", "1")))
		w.do(read(8), kv.TxnRequest{Success: []kv.Request{put("n", "2")}})
	},
	"repeated-write under a new key":                 func(w *world) { enqueueTwice(w, "a", "a", "b") },
	"expired-key that is put with the expired lease": func(w *world) { putWithExpiredLease(w, 4) },
	"expired-key": func(w *world) {
		loseRegistration(w)
		w.sleep(30)
	},
}

// Each of these runs narrowly misses a hazard.
var harmless = map[string]func(*world){
	"a holder's repeated attempt fails": func(w *world) {
		w.grant(1)
		w.do(at(1, 10), claim("leader", 1))
		w.loseResponse(at(1, 10), claim("leader", 1))
		w.renew(30)
	},
	"a holder's repeated Lock fails": func(w *world) {
		w.lock(1)
		w.loseResponse(in("Mutex.Lock", at(1, 10)), enqueue(1))
		w.renew(30)
	},
	"a second watch while the first is about to deliver": func(w *world) {
		missChange(w)
		w.NewStream(false).Create(at(1, 32), watch.CreateRequest{Span: config.Span, Start: 2, NoDelete: true})
		w.watch(at(1, 31), 0)
	},
	"a fenced write": func(w *world) {
		takeOver(w)
		w.do(at(1, 12), ifMissing(put("other", "1")))
	},
	"a lock that was reacquired in the background": func(w *world) {
		takeOver(w)
		w.do(reacquire(w, 18), put("m", "2"))
		w.do(at(1, 12), put("m", "1"))
	},
	"a line that only runs after the loss": func(w *world) {
		takeOver(w)
		w.do(at(1, 15), put("status/1", "follower"))
	},
	"a line that also runs without the lock": func(w *world) {
		w.do(at(1, 16), put("seen", "1"))
		takeOver(w)
		w.do(at(2, 16), put("seen", "2"))
		w.do(at(1, 16), put("seen", "1"))
	},
	"a lock that nobody took over": func(w *world) {
		w.lock(1)
		w.do(at(1, 12), put("n", "1"))
		w.expire()
		w.do(at(1, 12), put("n", "2"))
	},
	"a late write of the same value": func(w *world) {
		arrive := w.delay(at(1, 60), put("job", "running"))
		w.do(at(1, 60), put("job", "running"))
		arrive()
	},
	"a fenced touch": func(w *world) {
		token := w.lock(1)
		w.expire()
		w.touch(2, w.lock(2), true)
		w.touch(1, token, true)
	},
	"a write after a fresh read": func(w *world) {
		w.do(at(2, 12), put("n", "1"))
		w.do(at(1, 11), kv.Get("n"))
		w.do(at(1, 12), put("n", "2"))
	},
	"a lock that is retried": func(w *world) {
		abandonLock(w)
		w.do(in("Mutex.Lock", at(1, 10)), enqueue(1))
		w.renew(30)
	},
	"a session that is closed after the error": func(w *world) {
		abandonLock(w)
		w.renew(2)
		w.do(at(1, 14), kv.LeaseRevokeRequest{ID: leaseOf(1)})
		w.lock(2)
		w.sleep(30)
	},
	"a read after the watch": func(w *world) {
		missChange(w)
		w.watch(at(1, 31), 0)
		w.do(at(1, 30), config)
	},
	"a watch from the read's revision": func(w *world) {
		missChange(w)
		w.deliverLatest(w.watch(at(1, 31), 2))
		w.sleep(30)
	},
	"a watch that ended a moment ago": loseWatch,
	"a client that exits when its watch ends": func(w *world) {
		loseWatch(w)
		w.close(1)
		w.sleep(30)
	},
	"a client that can't read after its watch ends": func(w *world) {
		loseWatch(w)
		w.delay(at(1, 30), config)
		w.sleep(30)
	},
	"a client that cancels its watch": func(w *world) {
		w.close(1, w.watch(at(1, 31), 0))
		w.do(at(2, 40), put("config/a", "1"))
		w.sleep(30)
	},
	"an idempotent retry": func(w *world) {
		w.loseResponse(at(1, 60), put("job", "running"))
		w.do(at(1, 60), put("job", "running"))
	},
	"a producer that skips a job after an error": func(w *world) { enqueueTwice(w, "a", "b", "c") },
	"keys that all have the same value":          func(w *world) { enqueueTwice(w, "up", "up", "up") },
	"a value that other keys have too": func(w *world) {
		enqueueTwice(w, "up", "up", "down")
		w.do(at(1, 80), put("queue/4", "up"))
	},
	"a producer that deletes its first attempt": func(w *world) {
		enqueueTwice(w, "a", "a", "b")
		w.do(at(1, 81), kv.Delete("queue/1"))
	},
	"a quick retry with an expired lease": func(w *world) {
		putWithExpiredLease(w, 2)
		w.sleep(30)
	},
	"a new lease after many retries": func(w *world) {
		putWithExpiredLease(w, 4)
		w.grant(3)
		w.do(at(1, 50), kv.PutRequest{Key: "nodes/3", Value: "up", Lease: leaseOf(3)})
	},
	"a key that is put again": func(w *world) {
		loseRegistration(w)
		w.do(at(1, 50), put("nodes/1", "up"))
		w.sleep(30)
	},
	"the key of a process that crashed": func(w *world) {
		loseRegistration(w)
		w.close(1)
		w.sleep(30)
	},
	"silence after the recording stopped": func(w *world) {
		loseWatch(w)
		w.Supervise(func() bool { return true }, nil)
		w.do(at(1, 30), config)
		w.sleep(30)
	},
}

func TestTranscripts(t *testing.T) {
	var transcript strings.Builder
	for _, name := range slices.Sorted(maps.Keys(hazardous)) {
		w := newWorld()
		hazardous[name](w)
		found := hazard.Find(w.Record())
		if len(found) == 0 || !strings.HasPrefix(name, found[0].Kind) {
			t.Errorf("%s: found %v", name, found)
			continue
		}

		h := found[0]
		fmt.Fprintf(&transcript, "# %s\n%v\n", name, h)
		if len(h.Steps) < 2 || len(h.Steps) > 6 || regexp.MustCompile(`bug|should`).MatchString(h.Headline) {
			t.Errorf("%s: want an observation with two to six steps, got %v", name, h)
		}
		if warnings := hazard.Warnings(w.Record()); (len(warnings) > 0) != strings.HasSuffix(name, "warning") {
			t.Errorf("%s: the warnings are %v", name, warnings)
		}
	}
	golden.Check(t, "testdata/hazards.txt", transcript.String())
}

func TestHarmlessRuns(t *testing.T) {
	for name, run := range harmless {
		w := newWorld()
		run(w)
		if found := hazard.Find(w.Record()); len(found) > 0 {
			t.Errorf("%s: found %v", name, found)
		}
	}
}

func TestCitedStepsSurviveFolding(t *testing.T) {
	w := newWorld()
	for i := range 2000 {
		w.do(at(1, 11), kv.Get("n"))
		w.do(at(1+i%2*(i/1000), 12), put("n", fmt.Sprint(i)))
		if i == 1001 {
			w.do(at(1, 12), put("n", "1"))
		}
	}

	found := hazard.Find(w.Record())
	if len(found) != 1 {
		t.Fatalf("found %v", found)
	}
	page := steps.Report{Steps: w.Steps(found...), Hazard: &found[0]}.HTML("")
	if n := strings.Count(page, ` cited">`); n != 3 {
		t.Errorf("the page highlights %d steps of:\n%v", n, found[0])
	}
}

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestLongRunsAreNotAnalyzed(t *testing.T) {
	for _, size := range []struct{ requests, valueBytes int }{{100_000, 10}, {200, 1 << 20}} {
		w := newWorld()
		hazardous["dead-watch"](w)
		before := liveBytes()
		for range size.requests {
			w.Begin(at(2, 40), put("k", strings.Repeat("v", size.valueBytes))).End(nil, nil)
		}
		w.do(at(1, 30), config)

		if grown := liveBytes() - before; grown > 4<<20 {
			t.Errorf("%v: the recorder holds %d bytes", size, grown)
		}
		if found := hazard.Find(w.Record()); found != nil {
			t.Errorf("%v: found %v in a partial record", size, found)
		}
		if text := w.Steps().String(); !strings.Contains(text, "config/a = 1, mod revision 2") {
			t.Errorf("%v: the last step is missing from:\n%s", size, text)
		}
	}
}

// Every passing run with a lock is analyzed, so twice as many locks must not take four times the work.
func TestUnreleasedClaimsTakeLinearWork(t *testing.T) {
	allocations := func(claims int) float64 {
		w := newWorld()
		w.grant(1)
		for i := range claims {
			from := at(1, 10)
			from.Goroutine = 100 + i
			w.do(from, claim(fmt.Sprint("job/", i), 1))
			w.do(from, kv.Delete(fmt.Sprint("queue/", i)))
		}
		return testing.AllocsPerRun(1, func() { hazard.Warnings(w.Record()) })
	}
	if few, many := allocations(500), allocations(1000); many > 2.2*few {
		t.Errorf("500 claims take %v allocations, and 1,000 take %v", few, many)
	}
}
