package simserver

import (
	"context"
	"time"

	"github.com/castaway-kv/castaway/internal/etcdtest/simserver/internal/watchstream"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// Watch implements server.Backend. It opens a watch stream, initially without watchers, for the client of ctx.
func (m *Member) Watch(ctx context.Context) server.WatchStream {
	client, label := identifyClient(ctx)
	c := m.cluster
	host := watchHost{c, m, client, label, func() auth.Caller { return server.Caller(ctx) }}
	return watchstream.New(host, &c.mu, c.config.Network.Latency.Range)
}

// watchHost implements watchstream.Host for one client and member.
type watchHost struct {
	cluster       *Cluster
	member        *Member
	client, label string
	// caller is called for each watcher, because a token can expire while the stream is open.
	caller func() auth.Caller
}

func (h watchHost) Submit(sortKey string, f func(at unit.Time)) {
	h.cluster.submit(input{member: h.member.id, client: h.client, label: h.label, content: sortKey, schedule: f})
}

func (h watchHost) CatchUp() unit.Time {
	now := time.Since(h.cluster.epoch)
	h.cluster.catchUp()
	return unit.Time(now)
}

func (h watchHost) Until(t unit.Time) time.Duration {
	return time.Duration(t) - time.Since(h.cluster.epoch)
}

func (h watchHost) Start(at unit.Time, w action.Watch, x watchstream.Subscriber) (string, error) {
	caller := h.cluster.simulatedCaller(h.caller())
	return h.cluster.startInSlot(h.client, at, watchSubscriber{x}, func(name string) action.Action {
		return action.StartWatch{Client: name, Member: action.Target(h.member.id), Watch: w, Caller: caller}
	})
}

func (h watchHost) Schedule(at unit.Time, a action.Action) {
	_ = h.cluster.world.Schedule(action.Scheduled{At: at, Action: a}) // fails only after the simulation has ended
}

func (h watchHost) Revision() kv.Revision {
	if r := h.cluster.world.Replica(h.member.id); r != nil {
		return r.Store().Revision()
	}
	return 0
}

// watchSubscriber makes a watchstream.Subscriber a subscriber.
type watchSubscriber struct{ watchstream.Subscriber }

func (x watchSubscriber) handleEvent(e *trace.Event) bool { return x.HandleEvent(e) }
func (x watchSubscriber) fail(err error)                  { x.Fail(err) }
