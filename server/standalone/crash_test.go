package standalone

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/core"
)

var crashes = flag.Int("crashes", 20, "number of failures in TestPowerLoss and TestFailingDisk")

// clientGroup runs concurrent clients and records their history.
type clientGroup struct {
	clock   atomic.Int64
	mu      sync.Mutex
	history linearize.History
}

// start lets clients work until the node stops.
func (c *clientGroup) start(n *Node, random *rand.Rand) *sync.WaitGroup {
	var working sync.WaitGroup
	for client := range 8 {
		own := rand.New(rand.NewPCG(random.Uint64(), 0))
		working.Go(func() { c.run(client, n, own) })
	}
	return &working
}

func (c *clientGroup) run(client int, n *Node, random *rand.Rand) {
	for {
		op := linearize.Operation{Client: client, Call: c.clock.Add(1), Outcome: linearize.Completed}
		op.Request = someRequest(random, fmt.Sprint(client, ".", op.Call))
		op.Response, op.Err = n.Do(context.Background(), op.Request)
		op.Return = c.clock.Add(1)
		if op.Err != nil {
			op.Outcome = linearize.Unknown
			op.Response = nil
		}

		c.mu.Lock()
		c.history = append(c.history, op)
		c.mu.Unlock()
		if op.Err != nil {
			return
		}
	}
}

// someRequest returns a random get, put or conditional write.
func someRequest(random *rand.Rand, value string) kv.Request {
	key := fmt.Sprint("k", random.IntN(5))
	put := kv.PutRequest{Key: key, Value: value}
	switch random.IntN(4) {
	case 0:
		return kv.RangeRequest{Key: key}
	case 1:
		return kv.TxnRequest{
			Compare: []kv.Compare{{Key: key, Target: kv.TargetVersion, Number: int64(random.IntN(3))}},
			Success: []kv.Request{put}, Failure: []kv.Request{kv.DeleteRangeRequest{Key: key}},
		}
	}
	return put
}

// runPowerLosses repeatedly cuts the power under load, and checks the clients' combined history. It returns an error
// if the node fails to restart.
func runPowerLosses(t *testing.T, times int, noSync bool) (linearize.Verdict, error) {
	t.Helper()
	d := newDisk(t)
	markerDelay := 5 * time.Millisecond
	minEvents := int64(0)
	snapshotBytes := int64(10_000)
	if noSync {
		markerDelay = time.Hour // updating the marker would sync the log
		snapshotBytes = 0       // so would a snapshot
		minEvents = 1000        // too many writes to survive by chance
	}

	var clients clientGroup
	for range times {
		n, err := Open(Config{Dir: d.dir, NoSync: noSync, MarkerDelay: markerDelay, SnapshotBytes: snapshotBytes, open: d.open})
		if err != nil {
			return linearize.Verdict{}, err
		}

		// The failure is scheduled in logical time, so that a slow machine has as much to lose as a fast one.
		moment := clients.clock.Load() + minEvents + d.random.Int64N(500)
		working := clients.start(n, d.random)
		var stopped atomic.Bool
		go func() {
			working.Wait()
			stopped.Store(true)
		}()

		for clients.clock.Load() < moment {
			if stopped.Load() {
				t.Fatalf("all clients failed before the power was cut: %v", n.Close())
			}
			time.Sleep(100 * time.Microsecond)
		}

		d.off.Store(true)
		n.input(func(c *core.Core) { c.Fail(errPower) })
		working.Wait()
		if err := n.Close(); !errors.Is(err, errPower) {
			t.Fatal(err)
		}
		d.losePower()
	}
	return clients.check(t, d, times)
}

// check checks the history for linearizability. Each write has a unique value, which identifies it in the log.
func (c *clientGroup) check(t *testing.T, d *faultyDisk, minOps int) (linearize.Verdict, error) {
	t.Helper()
	d.mend()
	n, err := Open(Config{Dir: d.dir, open: d.open}) // this settles which of the last entries have survived
	if err != nil {
		return linearize.Verdict{}, err
	}
	_ = n.Close()

	numbers := map[string]int{}
	for i := range c.history {
		numbers[c.history[i].Request.String()] = i
	}

	var log []linearize.AppliedEntry
	state := machine.New(machine.DefaultConfig(1))
	for _, e := range d.entries {
		if e.Kind != raft.Normal {
			continue
		}
		in, err := replica.DecodeEntry(e.Data)
		if err != nil {
			return linearize.Verdict{}, err
		}

		request := in.Request
		before := state.Store().Revision()
		_, _ = state.Apply(0, request) // a request that fails now also failed originally
		now := state.Store().Revision()
		op, known := numbers[request.String()]
		if !known {
			op = -1
		}
		log = append(log, linearize.AppliedEntry{Index: uint64(e.Index), Revision: now, Op: op, Request: request, Changed: now != before})
	}

	v := kvcheck.Check(c.history, linearize.Options{Applied: log})
	if v.Operations < minOps {
		t.Fatalf("only %d operations", v.Operations)
	}
	return v, nil
}

// No acknowledged write is lost, and no write is partially applied.
func TestPowerLoss(t *testing.T) {
	const each = 20 // in one directory
	for range max(1, *crashes/each) {
		if v, err := runPowerLosses(t, each, false); err != nil || v.Result != linearize.Linearizable {
			t.Fatal(v, err)
		}
	}
}

// With NoSync, power losses are detected: the node can't restart, or the history is not linearizable.
func TestPowerLossWithoutSync(t *testing.T) {
	if v, err := runPowerLosses(t, 5, true); err == nil && v.Result != linearize.Violation {
		t.Fatalf("%v, though nothing was synced", v)
	}
}

// A disk that fails at a random step, sometimes with a power cut afterwards: the node stops and says what failed, its
// clients get an error, and the next start finds everything that was acknowledged.
func TestFailingDisk(t *testing.T) {
	const each = 20 // in one directory
	for range max(2, *crashes/each) {
		d := newDisk(t)
		var clients clientGroup
		for range each {
			d.runUntilFailure(t, &clients)
		}
		if v, err := clients.check(t, d, each); err != nil || v.Result != linearize.Linearizable {
			t.Fatal(v, err)
		}
	}
}

// runUntilFailure runs a node until its disk fails.
func (d *faultyDisk) runUntilFailure(t *testing.T, clients *clientGroup) {
	t.Helper()
	d.stepsLeft.Store(d.random.Int64N(200))
	n, err := Open(Config{Dir: d.dir, MarkerDelay: 5 * time.Millisecond, SnapshotBytes: 10_000, open: d.open})
	if err == nil {
		clients.start(n, d.random).Wait() // they continue until the node stops
		err = n.Close()
	}
	if !errors.Is(err, errDisk) || !strings.Contains(err.Error(), "files: ") {
		t.Fatalf("the disk has failed, and the node says: %v", err)
	}
	if d.random.IntN(2) == 0 {
		d.losePower()
	}
}
