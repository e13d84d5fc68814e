package simshell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// maxConnections limits the requests and watches that one client has at a time.
const maxConnections = 64

var (
	errConnectionLost = errors.New("rpc error: code = Unavailable desc = error reading from server: EOF")
	errNoSuchHost     = errors.New("no such host: etcdctl member list shows the endpoints")
)

// connection implements ctl.Backend for one command.
type connection struct {
	*terminal
	members []uint64
	// timeout is 0 for the default.
	timeout unit.Time
}

// Connect implements ctl.Cluster.
func (t *terminal) Connect(members []uint64, timeout time.Duration) ctl.Backend {
	return &connection{t, members, min(max(0, unit.Time(timeout)), unit.MaxDuration)}
}

// member chooses among the command's endpoints: the client's own member, or else the running one with the lowest ID.
// If all are down, it returns the one with the lowest ID.
func (c *connection) member(w *raftsim.World) (raft.ID, error) {
	own := c.host.Endpoint(c.name)
	if len(c.members) == 0 || slices.Contains(c.members, uint64(own)) {
		return own, nil
	}

	named := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return !slices.Contains(c.members, uint64(id)) })
	if len(named) == 0 {
		return 0, errNoSuchHost
	}
	return named[max(0, slices.IndexFunc(named, func(id raft.ID) bool { return w.Replica(id) != nil }))], nil
}

// idleClient returns the first of Ann, Ann/2 and so on that can send a request now. A simulated client has only one
// request at a time, and one timeout for all of them.
func (c *connection) idleClient(w *raftsim.World) (string, error) {
	config := w.Config()
	timeout := cmp.Or(c.timeout, unit.Time(ctl.DefaultTimeout))
	for n, name := 1, c.name; n <= maxConnections; n, name = n+1, fmt.Sprint(c.name, "/", n+1) {
		i := clientIndex(w, name)
		if i < 0 {
			return name, c.host.AddConnection(name, timeout)
		}

		fits := config.Clients[i].Manual && (config.Clients[i].Timeout == timeout || (n == 1 && c.timeout == 0))
		if v := w.Inspector().Client(i); fits && v.Op < 0 && v.Stream == 0 && !c.isReserved(name) {
			return name, nil
		}
	}
	return "", fmt.Errorf("%w: %s has %d connections: stop a job first", ctl.ErrUnlikeEtcd, c.name, maxConnections)
}

// isReserved reports whether a query waits for that simulated client, whose action may not have been executed yet.
func (s *Shells) isReserved(name string) bool {
	return slices.ContainsFunc(s.queries, func(q *query) bool { return q.connection == name })
}

// sending is a request or a watch that client sends at the time at. deliveries counts the watch
// responses of the run before that.
type sending struct {
	client     string
	at         unit.Time
	deliveries int
}

// send schedules the action that newAction returns for an idle client and a member. A watch waits for a member to run.
func (c *connection) send(ctx context.Context, newAction func(string, action.Target) action.Action) (sending, error) {
	sample := newAction(c.name, 0)
	_, isWatch := sample.(action.StartWatch)
	return c.await(ctx, query{order: fmt.Sprint(c.members, sample)}, func(w *raftsim.World) (sending, error) {
		s := sending{deliveries: w.Record().Deliveries().Len()}
		member, err := c.member(w)
		if err != nil {
			return s, err
		}
		if isWatch && w.Replica(member) == nil {
			return s, errNotYet
		}

		if s.client, err = c.idleClient(w); err == nil {
			s.at, err = c.host.Send(newAction(s.client, action.Target(member)))
		}
		return s, err
	})
}

// release ends what a simulated client does for a command, even after Ctrl-C.
func (c *connection) release(client string, a action.Action) {
	// If the run takes no more actions, the client need not be free either.
	ctx := context.Background()
	at, _ := c.await(ctx, query{connection: client}, func(*raftsim.World) (unit.Time, error) { return c.host.Send(a) })
	_ = c.awaitWake(ctx, query{connection: client, wakeAt: at, isSleep: true})
}

// Do implements ctl.Backend.
func (c *connection) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	s, err := c.send(ctx, func(client string, member action.Target) action.Action {
		return action.Invoke{Client: client, Member: member, Request: request}
	})
	if err != nil {
		return nil, err
	}

	op, err := c.await(ctx, query{connection: s.client}, func(w *raftsim.World) (record.Op, error) {
		op, _ := w.Inspector().LastOp(clientIndex(w, s.client))
		if !op.Ended || op.Called < s.at {
			return op, errNotYet
		}
		return op, nil
	})
	switch {
	case err != nil:
		c.release(s.client, action.Disconnect{Client: s.client})
		return nil, err
	case op.Outcome != linearize.Unknown:
		return op.Response, op.Err
	case op.Cause == trace.CauseTimeout:
		return nil, context.DeadlineExceeded
	}
	return nil, errConnectionLost
}

// Watch implements ctl.Backend. Like etcd's client, it resumes a broken stream after the last revision seen.
func (c *connection) Watch(ctx context.Context, request watch.CreateRequest, receive func(watch.Response) bool) error {
	x := action.Watch{
		Span: request.Span, Start: request.Start, PrevKV: request.PrevKV, Once: true,
		RequireLeader: ctl.RequiresLeader(ctx),
	}
	isResumed := false
	track := func(r watch.Response) bool {
		if len(r.Events) > 0 {
			x.Start = r.Events[len(r.Events)-1].KV.ModRevision + 1
		} else if x.Start == 0 {
			x.Start = r.Revision + 1
		}
		isRepeated := r.Created && isResumed
		isResumed = true
		return isRepeated || receive(r)
	}

	for {
		s, err := c.send(ctx, func(client string, member action.Target) action.Action {
			return action.StartWatch{Client: client, Member: member, Watch: x}
		})
		if err != nil {
			return err
		}
		err = c.readStream(ctx, s, track)
		c.release(s.client, action.StopWatch{Client: s.client})
		if !errors.Is(err, errConnectionLost) {
			return err
		}
	}
}

// readStream calls receive with the responses of the watch s, until that returns false or the stream ends.
func (c *connection) readStream(ctx context.Context, s sending, receive func(watch.Response) bool) error {
	type delivery struct {
		watch.Response
		index int
	}
	for next := s.deliveries; ; {
		i := next
		d, err := c.await(ctx, query{connection: s.client}, func(w *raftsim.World) (delivery, error) {
			client := clientIndex(w, s.client)
			for all := w.Record().Deliveries(); i < all.Len(); i++ {
				if all.At(i).Client == client {
					return delivery{all.At(i).Response, i}, nil
				}
			}
			if w.Now() >= s.at && w.Inspector().Client(client).Stream == 0 {
				return delivery{}, errConnectionLost
			}
			return delivery{}, errNotYet
		})

		switch {
		case err != nil:
			return err
		case d.CompactRevision != 0:
			return kv.ErrCompacted
		case d.Canceled && d.Reason == kv.ErrNoLeader.Error(): // as in etcd's protocol, a reason is only a text
			return kv.ErrNoLeader
		case d.Canceled:
			return errors.New(d.Reason)
		case !receive(d.Response):
			return nil
		}
		next = d.index + 1
	}
}

// clusterID is arbitrary.
const clusterID = 0xca57

// Status implements ctl.Backend. A member answers from its own state, so no messages are simulated.
func (c *connection) Status(ctx context.Context) (ctl.Status, error) {
	return c.await(ctx, query{order: fmt.Sprint(c.members)}, func(w *raftsim.World) (ctl.Status, error) {
		id, err := c.member(w)
		switch {
		case err != nil:
			return ctl.Status{}, err
		case w.Replica(id) == nil:
			return ctl.Status{}, raftsim.ErrConnectionRefused
		case w.Member(id).Paused:
			return ctl.Status{}, context.DeadlineExceeded
		}

		m := w.Member(id)
		store := w.Store(id)
		return ctl.Status{
			Revision: store.Revision(), Compacted: store.Compacted(), Size: store.Size(),
			Quota: cmp.Or(w.Config().Quota, machine.DefaultQuota), Cluster: clusterID, Member: uint64(id),
			Term: uint64(m.Term), Index: uint64(m.Commit), Leader: uint64(m.Leader), Applied: uint64(m.Applied),
			IsLearner: !m.Members.IsVoter(id), Alarms: slices.Clone(w.Replica(id).Machine().Alarms()),
		}, nil
	})
}

// Defragment implements ctl.Backend. A simulated store is never fragmented.
func (c *connection) Defragment(ctx context.Context) error {
	_, err := c.Status(ctx)
	return err
}
