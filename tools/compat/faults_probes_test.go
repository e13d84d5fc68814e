//go:build unix

package compat

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// probeAll takes clusters from start through the situations, and returns the outcomes by name. Unless all is set, no outcome
// depends on the speed of the machine.
func probeAll(ctx context.Context, t *testing.T, all bool, start func() faultyCluster) map[string]string {
	p := &prober{t: t, ctx: ctx, all: all, outcomes: map[string]string{}}
	// Each list of situations has a cluster of its own. No member may restart after invalidChanges: when etcd 3.7.1
	// replays its log, it applies changes that it had refused, and then has a wrong peer URL for a member.
	clusters := [][]func(){{p.healthy, p.invalidChanges}, {p.noQuorum}}
	if p.all {
		clusters[1] = append(clusters[1], p.balancing, p.leaderKilled, p.readInFlight, p.leaderIsolated,
			p.followerUnavailable, p.transfer, p.allDown)
		clusters = append(clusters, []func(){p.memberReplaced})
	}

	for _, situations := range clusters {
		p.faultyCluster = start()
		for _, situation := range situations {
			p.settle()
			situation()
		}
		p.running.Wait()
	}
	return p.outcomes
}

// patience is how long a client waits for a response that may never come. It outlasts two of etcd's request timeouts.
const patience = 20 * time.Second

// observeCalls makes all common calls at once. A call waits for ever unless its name is among those that may block.
func (p *prober) observeCalls(situation string, member int, lease clientv3.LeaseID, wait time.Duration, mayBlock ...string) {
	c := p.clients[member]
	calls := map[string]probe{
		"put":              func(ctx context.Context) any { return errorOnly(c.Put(ctx, "k", "v")) },
		"get":              func(ctx context.Context) any { return errorOnly(c.Get(ctx, "k")) },
		"get serializable": func(ctx context.Context) any { return errorOnly(c.Get(ctx, "k", clientv3.WithSerializable())) },
		"grant":            func(ctx context.Context) any { return errorOnly(c.Grant(ctx, 100)) },
		"keep-alive once":  func(ctx context.Context) any { return errorOnly(c.KeepAliveOnce(ctx, lease)) },
		"time to live":     func(ctx context.Context) any { return errorOnly(c.TimeToLive(ctx, lease)) },
		"member list":      func(ctx context.Context) any { return errorOnly(c.MemberList(ctx)) },
		"put, leader required": func(ctx context.Context) any {
			return errorOnly(c.Put(clientv3.WithRequireLeader(ctx), "k", "v"))
		},
	}

	for name, call := range calls {
		if slices.Contains(mayBlock, name) {
			p.observe(situation+": "+name, wait, call)
		} else {
			p.observe(situation+": "+name, 0, call)
		}
	}
}

// retried lists the calls that clientv3 retries for as long as they time out.
var retried = []string{"get", "grant", "time to live", "member list"}

// watchWithLeader waits for the first response to a watch that requires a leader, of a key that never changes.
func watchWithLeader(c *clientv3.Client) probe {
	return func(ctx context.Context) any {
		w := clientv3.NewWatcher(c)
		defer func() { _ = w.Close() }()
		r := <-w.Watch(clientv3.WithRequireLeader(ctx), "quiet")
		return fmt.Sprint("canceled: ", r.Canceled, ", ", r.Err())
	}
}

// observeMonitoring records what monitoring systems see of a member.
func (p *prober) observeMonitoring(situation string, member int) {
	p.observeHTTP(situation+":", member, "/health", `"reason":"[A-Z ]*`)
	p.observeHTTP(situation+":", member, "/health?serializable=true", `"health":"\w+"`)
	p.observeHTTP(situation+":", member, "/livez?verbose", `^\[.\]\w+`)
	p.observeHTTP(situation+":", member, "/readyz?verbose", `^\[.\]\w+`)
	p.observeHTTP(situation+":", member, "/metrics", `^etcd_server_(has_leader|is_leader|is_learner) \d+`)
}

func (p *prober) healthy() {
	c := p.clients[p.follower]
	p.observeHealthy("healthy: TTL of a lease of 1 s", func(ctx context.Context) any {
		r, err := c.Grant(ctx, 1)
		if err != nil {
			return err
		}
		return r.TTL
	})

	p.observeHealthy("healthy: put of 1.8 MB", func(ctx context.Context) any {
		return errorOnly(c.Put(ctx, "big", strings.Repeat("x", 1_800_000)))
	})
	all := p.connect(0, 1, 2)
	p.observeHealthy("healthy: endpoints after Sync", func(ctx context.Context) any {
		if err := all.Sync(ctx); err != nil {
			return err
		}
		return len(all.Endpoints())
	})
}

// connectForChanges returns a client of all members. One etcd member can go on refusing changes as "unhealthy", if a
// message to a peer that was starting has failed.
func (p *prober) connectForChanges() *clientv3.Client { return p.connect(0, 1, 2) }

// invalidChanges asks for membership changes that must be refused.
func (p *prober) invalidChanges() {
	c, unknown := p.connectForChanges(), uint64(1<<40)
	var peerURLs []string
	p.await("the member list", func(ctx context.Context) bool {
		r, err := c.MemberList(ctx)
		if err == nil {
			i := slices.IndexFunc(r.Members, func(m *pb.Member) bool { return m.ID == p.ids[0] })
			peerURLs = r.Members[i].PeerURLs
		}
		return err == nil
	})

	for _, change := range []struct {
		name string
		run  probe
	}{
		{"add without a URL", func(ctx context.Context) any {
			_, err := clientv3.RetryClusterClient(c).MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{"S4"}})
			return clientv3.ContextError(ctx, err)
		}},
		{"remove an unknown member", func(ctx context.Context) any { return errorOnly(c.MemberRemove(ctx, unknown)) }},
		{"promote an unknown member", func(ctx context.Context) any { return errorOnly(c.MemberPromote(ctx, unknown)) }},
		{"promote a voter", func(ctx context.Context) any { return errorOnly(c.MemberPromote(ctx, p.ids[p.leader])) }},
		{"update an unknown member", func(ctx context.Context) any {
			return errorOnly(c.MemberUpdate(ctx, unknown, []string{"http://127.0.0.1:2"}))
		}},
		{"update to a URL in use", func(ctx context.Context) any { return errorOnly(c.MemberUpdate(ctx, p.ids[1], peerURLs)) }},
		{"add with a URL in use", func(ctx context.Context) any { return errorOnly(c.MemberAddAsLearner(ctx, peerURLs)) }},
	} {
		p.observeHealthy("invalid change: "+change.name, change.run)
	}
}

// noQuorum kills two members, and restarts them.
func (p *prober) noQuorum() {
	c, lease := p.clients[p.follower], p.grant(600)
	if p.all {
		short := p.grant(10)
		p.observe("no quorum: KeepAlive of 10 s ends", patience, func(ctx context.Context) any {
			responses, err := c.KeepAlive(ctx, short)
			for err == nil && <-responses != nil {
				continue
			}
			return fmt.Sprint(err, " ", ctx.Err())
		})
		time.Sleep(200 * time.Millisecond)
	}

	p.inject(kill, p.leader)
	p.inject(kill, p.other)
	p.await("the loss of the leader", func(ctx context.Context) bool {
		s, err := p.status(ctx, p.follower)
		return err == nil && s.Leader == 0
	})

	wait := 8 * time.Second
	if p.all {
		wait = patience
	}

	p.observeCalls("no quorum", p.follower, lease, wait, append(retried, "put")...)
	p.observe("no quorum: new watch, leader required", 0, watchWithLeader(c))
	p.observe("no quorum: errors in status", 0, func(ctx context.Context) any {
		s, err := p.status(ctx, p.follower)
		if err != nil {
			return err
		}
		return s.Errors
	})

	for name, call := range map[string]probe{
		"serializable transaction": func(ctx context.Context) any {
			return errorOnly(c.Txn(ctx).Then(clientv3.OpGet("k", clientv3.WithSerializable())).Commit())
		},
		"transaction of comparisons": func(ctx context.Context) any {
			return errorOnly(c.Txn(ctx).If(clientv3.Compare(clientv3.Version("k"), ">", 0)).Commit())
		},
		"linearizable transaction": func(ctx context.Context) any {
			return errorOnly(c.Txn(ctx).Then(clientv3.OpGet("k")).Commit())
		},
		"list of leases":           func(ctx context.Context) any { return errorOnly(c.Leases(ctx)) },
		"member list serializable": func(ctx context.Context) any { return errorOnly(c.MemberList(ctx, clientv3.WithSerializable())) },
		"get serializable, leader required": func(ctx context.Context) any {
			return errorOnly(c.Get(clientv3.WithRequireLeader(ctx), "k", clientv3.WithSerializable()))
		},
		"keep-alive once, leader required": func(ctx context.Context) any {
			return errorOnly(c.KeepAliveOnce(clientv3.WithRequireLeader(ctx), lease))
		},
		"member add":    func(ctx context.Context) any { return errorOnly(c.MemberAdd(ctx, []string{"http://127.0.0.1:2"})) },
		"member remove": func(ctx context.Context) any { return errorOnly(c.MemberRemove(ctx, p.ids[p.follower])) },
		"move-leader":   func(ctx context.Context) any { return errorOnly(c.MoveLeader(ctx, p.ids[p.leader])) },
	} {
		if p.all || name != "linearizable transaction" { // etcd may take two timeouts for it
			p.observe("no quorum: "+name, 0, call)
		}
	}

	p.observeHTTP("member down:", p.leader, "/version", "^$")
	if p.all {
		p.observeMonitoring("no quorum", p.follower)
	} else {
		p.observeHTTP("no quorum:", p.follower, "/health", `"reason":"[A-Z ]*`)
		p.observeHTTP("no quorum:", p.follower, "/livez?verbose", `^\[.\]\w+`)
		p.observeHTTP("no quorum:", p.follower, "/metrics", `^etcd_server_(has_leader|is_leader|is_learner) \d+`)
	}

	p.running.Wait()
	if p.all {
		p.observeCalls("quorum is back after 1 s", p.follower, lease, 0)
		time.Sleep(time.Second)
		p.inject(restart, p.leader)
		p.inject(restart, p.other)
		p.settle()
		for member := range 3 {
			p.inject(kill, member)
		}
	} else {
		p.inject(kill, p.follower)
	}
	p.restartOneByOne()
}

// restartOneByOne restarts a cluster whose members are all down, and reads from the first before it has a quorum.
func (p *prober) restartOneByOne() {
	p.inject(restart, 0)
	c := p.connect(0)
	count := func(ctx context.Context) any {
		r, err := c.Get(ctx, "k", clientv3.WithSerializable())
		if err != nil {
			return err
		}
		return r.Count
	}

	p.observe("restarted alone: keys in a serializable read", 2*time.Second, count)
	p.running.Wait()
	p.observe("restarted with a quorum: keys in a serializable read", 0, count)
	p.inject(restart, 1)
	p.inject(restart, 2)
}

// balancing looks at a healthy cluster in ways that an election or a slow connection would disturb.
func (p *prober) balancing() {
	all := p.connect(0, 1, 2)
	p.observe("healthy: members that serve 30 gets", 0, func(ctx context.Context) any {
		members := map[uint64]bool{}
		for range 30 {
			time.Sleep(20 * time.Millisecond)
			if r, err := all.Get(ctx, "k"); err == nil {
				members[r.Header.MemberId] = true
			}
		}
		return len(members)
	})

	p.observe("healthy: user add", 0, func(ctx context.Context) any { return errorOnly(all.UserAdd(ctx, "u", "p")) })
	p.observeMonitoring("leader", p.leader)
	p.observeMonitoring("follower", p.follower)
}

func (p *prober) leaderKilled() {
	lease := p.grant(600)
	p.inject(kill, p.leader)
	p.observeCalls("leader killed, at a follower", p.follower, lease, 0)
	p.observe("leader killed: writes work again", patience, func(ctx context.Context) any {
		return p.writeAgain(ctx, p.clients[p.other])
	})
	p.running.Wait()
	p.inject(restart, p.leader)
}

// readInFlight sends reads that clientv3 does not retry during an election, and a write that the client gives up.
func (p *prober) readInFlight() {
	c := p.clients[p.follower]
	read := func(ctx context.Context) any { return errorOnly(c.Txn(ctx).Then(clientv3.OpGet("k")).Commit()) }
	p.inject(kill, p.leader)
	p.inject(kill, p.other)
	p.observe("election: first read", 0, read)
	time.Sleep(200 * time.Millisecond)
	p.observe("election: second read", 0, read)
	time.Sleep(2500 * time.Millisecond)
	p.observe("election: abandoned put", 200*time.Millisecond, func(ctx context.Context) any {
		return errorOnly(c.Put(ctx, "abandoned", "v"))
	})

	time.Sleep(400 * time.Millisecond)
	p.inject(restart, p.leader)
	p.inject(restart, p.other)
	p.settle()
	p.observeHealthy("election: keys from the abandoned put", func(ctx context.Context) any {
		r, err := c.Get(ctx, "abandoned")
		if err != nil {
			return err
		}
		return r.Count
	})
}

func (p *prober) leaderIsolated() {
	c, lease := p.clients[p.leader], p.grant(600)
	p.observe("isolated leader: watch, leader required", patience, watchWithLeader(c))
	p.observe("isolated leader: KeepAlive ends, leader required", patience, func(ctx context.Context) any {
		responses, err := c.KeepAlive(clientv3.WithRequireLeader(ctx), lease)
		for err == nil && <-responses != nil {
			continue
		}
		return fmt.Sprint(err, " ", ctx.Err())
	})

	time.Sleep(200 * time.Millisecond)
	p.inject(isolate, p.leader)
	p.observeCalls("isolated leader", p.leader, lease, patience, retried...)
	p.running.Wait()
	p.inject(heal, p.leader)
}

// followerUnavailable shows that a client of all members goes on using one that does not respond.
func (p *prober) followerUnavailable() {
	for _, faults := range [][2]fault{{isolate, heal}, {pause, resume}} {
		p.settle()
		clients := []*clientv3.Client{p.connect(0, 1, 2), p.connect(0, 1, 2), p.connect(0, 1, 2)}
		for _, c := range clients {
			_ = p.writeAgain(p.ctx, c) // the outcome shows a failure
		}

		time.Sleep(time.Second)
		p.inject(faults[0], p.follower)
		for i, c := range clients {
			p.observe(fmt.Sprint(faults[0], " follower: 18 puts of client ", i), 0, func(context.Context) any {
				failures := 0
				for range 18 {
					if p.putWithin(c, time.Second) != nil {
						failures++
					}
				}
				// Every third put fails with etcd. A client of etcdtest can skip a member after a failure, so for it,
				// up to every second one does.
				if failures < 3 || failures > 9 {
					return fmt.Sprint(failures, " fail")
				}
				return "some fail, but at most half"
			})
		}
		p.running.Wait()
		p.inject(faults[1], p.follower)
	}
}

func (p *prober) transfer() {
	leader := p.clients[p.leader]
	p.record("transfer: at a follower", errorOnly(p.clients[p.follower].MoveLeader(p.ctx, p.ids[p.other])))
	p.record("transfer: to an unknown member", errorOnly(leader.MoveLeader(p.ctx, 1<<40)))
	p.record("transfer: to the leader", errorOnly(leader.MoveLeader(p.ctx, p.ids[p.leader])))
	p.observe("transfer: outcomes of puts at the leader", 0, func(context.Context) any {
		outcomes := map[string]bool{}
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
			outcomes[classify(p.putWithin(leader, patience))] = true
		}
		delete(outcomes, "rpc error: code = Unknown desc = raft proposal dropped") // if a put hits the moment
		return slices.Sorted(maps.Keys(outcomes))
	})
	time.Sleep(300 * time.Millisecond)
	p.record("transfer: to a follower", errorOnly(leader.MoveLeader(p.ctx, p.ids[p.follower])))
}

func (p *prober) allDown() {
	all := p.connect(0, 1, 2)
	_ = p.writeAgain(p.ctx, all) // the outcomes show a failure
	p.inject(pause, p.follower)
	p.observe("member dies during a put", 0, func(ctx context.Context) any {
		return errorOnly(p.clients[p.follower].Put(ctx, "k", "v"))
	})

	time.Sleep(time.Second)
	for member := range 3 {
		p.inject(kill, member)
	}

	time.Sleep(time.Second) // the client notices
	p.observe("all down: put", patience, func(ctx context.Context) any { return errorOnly(all.Put(ctx, "k", "v")) })
	time.Sleep(30 * time.Second)
	for member := range 3 {
		p.inject(restart, member)
	}

	p.observe("all down for 30 s: writes work again", time.Minute, func(ctx context.Context) any {
		return p.writeAgain(ctx, all)
	})
}

// describeMembers summarizes a member list.
func describeMembers(members []*pb.Member) (list []string) {
	for _, m := range members {
		list = append(list, fmt.Sprintf("%s learner=%t urls=%d", m.Name, m.IsLearner, len(m.ClientURLs)))
	}
	slices.Sort(list)
	return list
}

// memberReplaced adds a fourth member as a learner, promotes it, and removes a follower and then the leader.
func (p *prober) memberReplaced() {
	const added = 3
	c, url := p.connectForChanges(), p.newPeerURL()
	var id uint64
	p.observeHealthy("replace: add a learner", func(ctx context.Context) any {
		r, err := c.MemberAddAsLearner(ctx, []string{url})
		if err != nil {
			return err
		}
		id = r.Member.ID
		return fmt.Sprint(len(r.Members), r.Member.IsLearner, r.Member.Name, slices.Equal(r.Member.PeerURLs, []string{url}))
	})

	p.observeHealthy("replace: add a second learner", func(ctx context.Context) any {
		return errorOnly(c.MemberAddAsLearner(ctx, []string{"http://127.0.0.1:2"}))
	})
	time.Sleep(time.Second) // a new etcd member needs all others to know it
	p.startAdded(added)
	learner := p.connect(added)
	p.clients = append(p.clients, learner)
	p.record("learner: get serializable", errorOnly(learner.Get(p.ctx, "k", clientv3.WithSerializable())))
	p.record("learner: put", errorOnly(learner.Put(p.ctx, "k", "v")))
	p.record("learner: member list", errorOnly(learner.MemberList(p.ctx, clientv3.WithSerializable())))
	s, err := p.status(p.ctx, added)
	p.record("learner: status", fmt.Sprint(err, s != nil && s.IsLearner))
	p.observeMonitoring("learner", added)
	p.running.Wait()
	p.observeHealthy("replace: members with the learner", func(ctx context.Context) any {
		r, err := c.MemberList(ctx)
		if err != nil {
			return err
		}
		return describeMembers(r.Members)
	})

	p.record("transfer: to a learner", errorOnly(p.clients[p.leader].MoveLeader(p.ctx, id)))

	p.inject(kill, added)
	for range 100 {
		_ = p.putWithin(c, time.Second) // the learner falls behind
	}
	p.record("replace: promote a learner that lags", errorOnly(c.MemberPromote(p.ctx, id)))
	p.inject(restart, added)
	learner = p.connect(added)
	p.record("learner: get after a restart", errorOnly(learner.Get(p.ctx, "k", clientv3.WithSerializable())))
	time.Sleep(time.Second)
	p.record("replace: promote", errorOnly(c.MemberPromote(p.ctx, id)))
	p.record("replace: put at the new voter", p.writeAgain(p.ctx, learner))
	p.record("replace: update", errorOnly(c.MemberUpdate(p.ctx, id, []string{url})))
	p.settle()
	p.observeHealthy("replace: remove a follower", func(ctx context.Context) any {
		r, err := p.clients[p.leader].MemberRemove(ctx, p.ids[p.follower])
		if err != nil {
			return err
		}
		return len(r.Members)
	})

	p.record("replace: remove it again", errorOnly(p.clients[p.leader].MemberRemove(p.ctx, p.ids[p.follower])))
	time.Sleep(6 * time.Second) // the members count as well connected
	p.record("replace: the leader removes itself", errorOnly(p.clients[p.leader].MemberRemove(p.ctx, p.ids[p.leader])))
	p.record("replace: put without the old leader", p.writeAgain(p.ctx, learner))
	p.observeHealthy("replace: members in the end", func(ctx context.Context) any {
		r, err := learner.MemberList(ctx)
		if err != nil {
			return err
		}
		return len(r.Members)
	})
}
