package standalone

import (
	"context"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Update implements server.Node.Update. If it creates the key, it attaches it to lease.
func (n *Node) Update(
	ctx context.Context, key string, lease kv.LeaseID, change func(value string, exists bool) (string, error),
) (revision kv.Revision, err error) {
	for turn := minTurn; revision == 0 && err == nil; turn = min(2*turn, maxTurn) {
		revision, err = n.tryUpdate(ctx, key, lease, turn, change)
	}
	return revision, err
}

// A turn is how long the function of an Update can keep the other updates of its key waiting. It grows with each
// attempt, or a slow function would always be overtaken.
const minTurn, maxTurn = time.Second, 16 * time.Second

// tryUpdate is one attempt of Update. It returns revision 0 if another writer came first.
func (n *Node) tryUpdate(
	ctx context.Context, key string, lease kv.LeaseID, turn time.Duration, change func(string, bool) (string, error),
) (kv.Revision, error) {
	endTurn, err := n.updates.await(ctx, key)
	if err != nil {
		return 0, err
	}
	defer endTurn()

	response, err := n.Do(ctx, kv.Get(key))
	if err != nil {
		return 0, err
	}
	current := kv.KeyValue{Lease: lease} // a missing key compares as mod revision 0
	if found := response.(kv.RangeResponse).KVs; len(found) > 0 {
		current = found[0]
	}

	overtime := time.AfterFunc(turn, endTurn)
	value, err := change(current.Value, current.ModRevision != 0)
	overtime.Stop()
	if err != nil {
		return 0, err
	}

	response, err = n.Do(ctx, kv.TxnRequest{
		Compare: []kv.Compare{{Key: key, Target: kv.TargetMod, Number: int64(current.ModRevision)}},
		Success: []kv.Request{kv.PutRequest{Key: key, Value: value, Lease: current.Lease}},
	})
	if txn, _ := response.(kv.TxnResponse); txn.Succeeded {
		return txn.Revision, nil
	}
	return 0, err
}

// turns is a lock for each key, which goroutines get in the order of their arrival. The zero value is ready for use.
type turns struct {
	// last holds, for each key in use, a channel that is closed at the end of the last turn in its queue.
	last sync.Map
}

// await waits for a turn, and returns the function that ends it. That may be called several times.
func (t *turns) await(ctx context.Context, key string) (func(), error) {
	ended := make(chan struct{})
	end := sync.OnceFunc(func() {
		t.last.CompareAndDelete(key, ended)
		close(ended)
	})
	previous, isTaken := t.last.Swap(key, ended)
	if !isTaken {
		return end, nil
	}

	select {
	case <-previous.(chan struct{}):
		return end, nil
	case <-ctx.Done():
		go func() { // the next in the queue must still wait for its turn
			<-previous.(chan struct{})
			end()
		}()
		return nil, ctx.Err()
	}
}
