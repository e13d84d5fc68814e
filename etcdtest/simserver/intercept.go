package simserver

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// Intercept implements api.ClusterBackend. As in etcd, a learner refuses most calls, and so does a member without a
// leader if the client requires one. A stream that requires a leader ends after three election timeouts without one.
//
// A call that never enters the simulation still takes a round trip. Otherwise a client that retries without a pause
// would keep virtual time from advancing.
func (m *Member) Intercept(ctx context.Context, call api.Call, handle func(context.Context) error) (err error) {
	client, _ := identifyClient(ctx)
	if client == Reliable {
		return m.cluster.interceptReliable(ctx, call, handle)
	}

	began := time.Now()
	defer func() {
		if time.Since(began) < time.Duration(2*m.cluster.config.Network.Latency.Min) {
			if err != nil {
				m.cluster.noteRefusal(ctx, client, call, err)
			}
			m.cluster.sleep(ctx, m.cluster.roundTrip())
		}
	}()

	leaderless, err := m.admit(call, requiresLeader(ctx))
	if err == nil {
		err = m.awaitLogin(ctx)
	}
	if err != nil {
		m.recordRefusal(ctx, call, err)
		return err
	}

	// Only a stream that requires a leader gets this context.
	if leaderless == nil {
		err = handle(ctx)
	} else {
		err = handleUntil(ctx, leaderless, handle, kv.ErrNoLeader)
	}
	if errors.Is(err, rpctypes.ErrGRPCAuthFailed) || (leaderless != nil && errors.Is(err, kv.ErrNoLeader)) {
		m.recordRefusal(ctx, call, err)
	}
	return err
}

// interceptReliable admits every call of the reliable client. A stream runs at the leader. If that is cut off, the
// client gets an error after which it resumes the stream. clientv3 doesn't resume a RangeStream, which therefore
// counts as a request: Do retries its read until it succeeds.
func (c *Cluster) interceptReliable(ctx context.Context, call api.Call, handle func(context.Context) error) error {
	ctx = server.WithFullAccess(ctx)
	if !call.Stream || call.Method == "RangeStream" {
		return handle(ctx)
	}

	var leaderless context.Context
	err := c.retryAtLeader(ctx, func(leader *Member) (err error) {
		if leaderless, err = leader.admit(call, true); err != nil {
			return errTryAgain
		}
		return nil
	})
	if err != nil {
		return err
	}
	return handleUntil(ctx, leaderless, handle, errTryAgain)
}

// handleUntil calls handle, but ends it with cause when end does.
func handleUntil(ctx, end context.Context, handle func(context.Context) error, cause error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(end, cancel)()

	err := handle(ctx)
	if end.Err() != nil {
		return cause
	}
	return err
}

// admit returns an error if the member refuses a call. For a stream that needs a leader, it returns a context that ends
// when the stream must.
func (m *Member) admit(call api.Call, needsLeader bool) (leaderless context.Context, err error) {
	// The call may arrive in the instant of an event. It must see the state after it, whichever goroutine runs first.
	m.cluster.advance()
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()

	switch {
	case !m.up:
		return nil, server.ErrStopped
	case !call.ServedByLearner && m.isLearner(m.cluster.world.Replica(m.id)):
		return nil, kv.ErrNotSupportedForLearner
	case needsLeader && m.leader == 0:
		return nil, kv.ErrNoLeader
	case needsLeader && call.Stream:
		if m.leaderless == nil {
			m.leaderless, m.cancelLeaderless = context.WithCancel(context.Background())
		}
		return m.leaderless, nil
	}
	return nil, nil // the call is admitted without a condition
}

// startLeaderlessTimer ends the streams that require a leader in three election timeouts.
func (m *Member) startLeaderlessTimer() {
	if m.leaderless != nil {
		m.leaderlessTimer = time.AfterFunc(time.Duration(3*m.cluster.config.Timing.Election.Min), m.cancelLeaderless)
	}
}

// stopLeaderlessTimer undoes startLeaderlessTimer.
func (m *Member) stopLeaderlessTimer() {
	if m.leaderlessTimer != nil && !m.leaderlessTimer.Stop() {
		m.leaderless = nil // it has been canceled, so new streams need another
	}
	m.leaderlessTimer = nil
}

// roundTrip returns the mean time of a round trip between a client and a member.
func (c *Cluster) roundTrip() time.Duration {
	return time.Duration(c.config.Network.Latency.Min + c.config.Network.Latency.Max)
}

// sleep waits for d, or until ctx or the cluster ends.
func (c *Cluster) sleep(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	case <-c.closing:
	}
}
