package simshell

import (
	"context"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Now implements ctl.Cluster.
func (t *terminal) Now() time.Time { return time.Unix(0, int64(t.now)) }

// Sleep implements ctl.Cluster.
func (t *terminal) Sleep(ctx context.Context, d time.Duration, renewed kv.LeaseID) error {
	// A loop of sleeps must let time pass.
	wakeAt := t.now + max(unit.Millisecond, min(unit.Time(d), unit.MaxDuration))
	return t.awaitWake(ctx, query{wakeAt: wakeAt, isSleep: true, renewed: renewed})
}

func (t *terminal) awaitWake(ctx context.Context, q query) error {
	_, err := t.await(ctx, q, func(w *raftsim.World) (bool, error) {
		if w.Now() < q.wakeAt {
			return false, errNotYet
		}
		return true, nil
	})
	return err
}

// Members implements ctl.Cluster. It returns those that the client's member knows.
func (t *terminal) Members(ctx context.Context) (all, learners []uint64) {
	config, _ := t.await(ctx, query{order: "members"}, func(w *raftsim.World) (raft.Configuration, error) {
		return w.Member(t.host.Endpoint(t.name)).Members, nil
	})
	for _, id := range config.Members() {
		all = append(all, uint64(id))
		if !config.IsVoter(id) {
			learners = append(learners, uint64(id))
		}
	}
	return all, learners
}
