package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/server/api"
)

// maxMemoryGrowth is how much higher the peak memory may be in the second half of a soak's uninterrupted part than in
// the first.
const maxMemoryGrowth = 1.25

// soak runs well-behaved clients beside all abuses, again and again. In the first and the last fifth of the duration,
// the server is killed every few seconds. In between it must stay up, and its memory must level off. The history of the
// well-behaved clients must be linearizable.
func soak(s *server, duration time.Duration) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	fill := func(ctx context.Context, a *abuser) error { return a.fill(ctx, 100_000, 100_000) }
	if err := s.withAbuser(ctx, fill); err != nil {
		return err
	}

	var clients sync.WaitGroup
	var h recordedHistory
	for client := range 8 {
		clients.Go(func() { h.runClient(ctx, s, client) })
	}

	completed := make([]int, len(abuses))
	clients.Go(func() {
		for i := 0; ctx.Err() == nil; i = (i + 1) % len(abuses) {
			if s.withAbuser(ctx, abuses[i].run) == nil { // kills make some fail
				completed[i]++
			}
		}
	})

	err := cmp.Or(killRepeatedly(s, duration/5), checkMemory(s, duration*3/5), killRepeatedly(s, duration/5))
	cancel()
	clients.Wait()

	fmt.Printf("each abuse was completed at least %d times\n", slices.Min(completed))
	if i := slices.Index(completed, 0); i >= 0 {
		err = errors.Join(err, fmt.Errorf("the abuse %s was never completed", abuses[i].name))
	}

	// The abuses use other keys, but make revisions that the history lacks.
	verdict := kvcheck.CheckValues(h.operations, linearize.Options{Steps: 1 << 30})
	fmt.Printf("history: %v; %d without a response\n", verdict, verdict.Operations-verdict.Completed)
	if verdict.Result != linearize.Linearizable || verdict.Completed == 0 {
		err = errors.Join(err, errors.New("the history is not shown to be linearizable"))
	}
	return err
}

// killRepeatedly kills and restarts the server at random times.
func killRepeatedly(s *server, duration time.Duration) error {
	kills := 0
	for end := time.Now().Add(duration); time.Now().Before(end); kills++ {
		time.Sleep(rand.N(10 * time.Second))
		// A process that has exited has no VmRSS.
		if _, err := s.memory("VmRSS"); err != nil {
			return fmt.Errorf("the server has exited by itself: %w", err)
		}
		s.kill()
		if err := s.start(); err != nil {
			return err
		}
	}
	fmt.Printf("%d restarts after kill -9\n", kills)
	return nil
}

// checkMemory compares the server's peak memory in the two halves of duration.
func checkMemory(s *server, duration time.Duration) error {
	var peaks [2]float64
	for i := range peaks {
		err := s.resetPeakMemory()
		time.Sleep(duration / 2)
		if err == nil {
			peaks[i], err = s.memory("VmHWM")
		}
		if err != nil {
			return fmt.Errorf("the server has exited by itself: %w", err)
		}
	}

	fmt.Printf("peak memory without restarts: %.0f MB, then %.0f MB\n", peaks[0], peaks[1])
	if peaks[1] > maxMemoryGrowth*peaks[0] {
		return errors.New("memory does not level off")
	}
	return nil
}

// recordedHistory is the history of the well-behaved clients.
type recordedHistory struct {
	clock      atomic.Int64
	mu         sync.Mutex
	operations linearize.History
}

// runClient sends gets, puts and compare-and-swaps on a few keys, without retries, until ctx ends.
func (h *recordedHistory) runClient(ctx context.Context, s *server, client int) {
	_ = s.withAbuser(ctx, func(ctx context.Context, a *abuser) error {
		seen := map[string][]byte{}
		for sleep(ctx, 10*time.Millisecond) == nil {
			op := linearize.Operation{Client: client, Call: h.clock.Add(1), Outcome: linearize.Unknown}
			// The keys change from time to time, because the search is much faster on short histories.
			key := fmt.Sprint("register/", op.Call/4000, "/", rand.N(4))
			value := fmt.Append(nil, op.Call)
			txn := &pb.TxnRequest{Success: []*pb.RequestOp{putOp(key, value)}}
			get := []*pb.RequestOp{rangeOp(&pb.RangeRequest{Key: []byte(key)})}
			// Make it a get (0) or a compare-and-swap (1), or leave it a put.
			switch rand.N(3) {
			case 0:
				txn.Success = get
			case 1:
				txn.Failure = get
				txn.Compare = []*pb.Compare{{
					Key: []byte(key), Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: seen[key]},
				}}
			}

			response, err := a.Txn(ctx, txn)
			op.Request = api.RequestFromWire(txn)
			op.Return = h.clock.Add(1)
			seen[key] = value
			if err == nil {
				op.Outcome = linearize.Completed
				op.Response = api.ResponseFromWire(response)
			}

			// A failed read says nothing, but a failed write may have taken effect.
			if err == nil || !kv.ReadOnly(op.Request) {
				h.mu.Lock()
				h.operations = append(h.operations, op)
				h.mu.Unlock()
			}
		}
		return nil
	})
}
