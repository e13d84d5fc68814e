package simserver

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// Member is one simulated member. It implements api.ClusterBackend, so that etcd's API can be served from it. It
// adds what an etcd server does around its Raft node and store, as far as clients can tell.
type Member struct {
	cluster *Cluster
	id      raft.ID
	// dialed passes connections from Dial to the server within the process.
	dialed chan *serverConn

	// Cluster.mu guards the remaining fields.

	entry *memberEntry
	// isServed is set once the member has a server within the process.
	isServed bool
	// port is nil unless the cluster listens.
	port *tcpPort
	// lingering is set while the member still responds although it has stopped because of its removal.
	lingering bool
	process
}

var _ api.ClusterBackend = (*Member)(nil)

// process is the part of a member's state that is lost when it stops.
type process struct {
	up        bool
	startedAt unit.Time
	// joined is set once the member has applied joinIndex, which is 0 until it is known. Only then does it serve.
	joined    bool
	joinIndex raft.Index
	// leader is the leader that the member knows, and leaderChanges how often it has learned of one.
	leader        raft.ID
	leaderChanges int
	// electedAt is when the member itself last became the leader.
	electedAt unit.Time
	// waiting holds the requests that wait for a leader, oldest first.
	waiting []*pendingCall
	// firstRead is the oldest linearizable read that has arrived and is not complete, or nil.
	firstRead       *pendingCall
	failedProposals int
	// leaderless is canceled when the member has had no leader for too long, by leaderlessTimer. It is nil until a
	// stream needs it.
	leaderless       context.Context // a signal, not the context of a request
	cancelLeaderless context.CancelFunc
	leaderlessTimer  *time.Timer
}

// roster holds the members that exist in the simulation.
type roster struct {
	// list is ordered by ID.
	list      []*Member
	directory directory
	// ports is nil unless the cluster listens.
	ports *Ports
	// clientURL, unless it is nil, returns the client URL of a member that has no port.
	clientURL func(raft.ID) string
}

// Advertise sets the client URLs in member lists, for present and future members, until Listen replaces them.
func (c *Cluster) Advertise(clientURL func(raft.ID) string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.roster.clientURL = clientURL
	for id, m := range c.members {
		m.entry.ClientURLs = []string{clientURL(id)}
	}
}

// Member returns the member with the given ID. IDs start at 1.
func (c *Cluster) Member(id raft.ID) *Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.member(id)
}

// member is Member for callers that hold c.mu.
func (c *Cluster) member(id raft.ID) *Member {
	m := c.members[id]
	if m == nil {
		m = &Member{cluster: c, id: id, dialed: make(chan *serverConn), entry: c.roster.directory.Entry(id)}
		if c.roster.clientURL != nil {
			m.entry.ClientURLs = []string{c.roster.clientURL(id)}
		}
		c.members[id] = m
	}
	return m
}

// longAgo is the start time of the members that run when the cluster starts, so that they count as well connected.
const longAgo = -unit.MaxDuration

// initMembers enrolls the members with which the cluster starts.
func (c *Cluster) initMembers() {
	c.roster.directory = directory{}
	c.enrollMembers()
	for _, m := range c.roster.list {
		m.update()
		m.startedAt, m.electedAt = longAgo, longAgo
		m.joined = m.joined || c.world.Violation() != nil // so that its clients learn that the run has ended

		view := c.world.Member(m.id)
		m.entry.Committed = !view.Removed
		m.entry.Published = !view.Removed
		m.entry.Removed = view.Removed && view.Dead
	}
}

// enrollMembers adds the simulation's new members to the roster.
func (c *Cluster) enrollMembers() {
	for _, id := range c.world.MemberIDs() {
		i, found := slices.BinarySearchFunc(c.roster.list, id, func(m *Member, id raft.ID) int {
			return cmp.Compare(m.id, id)
		})
		if !found {
			c.roster.list = slices.Insert(c.roster.list, i, c.member(id))
			if c.roster.ports != nil {
				c.roster.ports.add(c.member(id))
			}
		}
	}
}

// updateMembers makes the members follow the simulation, in which e has just happened.
func (c *Cluster) updateMembers(e *trace.Event) {
	switch e.Kind {
	case trace.ActionDone:
		if _, changes := e.Action.(action.Reconfigure); changes {
			c.enrollMembers()
		}
	case trace.MemberStarted:
		c.enrollMembers()
		c.member(e.Member).restart(true)
	case trace.MembersChanged:
		c.roster.directory.Commit(*e.Members)
	case trace.ClusterCreated:
		c.tokens.ForgetEverywhere()
		c.discarded = discardedEvents{}
	case trace.PropertyViolated:
		for _, m := range c.roster.list {
			m.joined = true // so that its clients learn that the run has ended
			m.updateConns()
		}
	default:
	}

	for _, m := range c.roster.list {
		m.update()
	}
}

// restart forgets the member's process. up says whether a new one runs.
func (m *Member) restart(up bool) {
	for _, call := range m.waiting {
		call.fail(errConnectionLost)
	}
	if m.joined && errors.Is(m.cluster.world.Member(m.id).DeadReason, replica.ErrRemoved) {
		m.linger()
	}
	if m.up {
		// As in etcd, a member keeps tokens only in memory.
		m.cluster.tokens.Forget(m.id)
	}

	m.stopLeaderlessTimer()
	m.process = process{up: up, startedAt: m.cluster.world.Now(), electedAt: longAgo}
	m.updateConns()
}

// lingerTime is how long etcd continues after it has applied its own removal, so that its response gets out.
const lingerTime = time.Second

// linger keeps the connections of a member that has stopped because it was removed open for lingerTime.
func (m *Member) linger() {
	m.lingering = true
	time.AfterFunc(lingerTime, func() {
		m.cluster.submit(input{member: m.id, schedule: func(unit.Time) {
			m.lingering = false
			m.updateConns()
		}})
	})
}

// isListening reports whether the member accepts connections.
func (m *Member) isListening() bool { return m.up || m.lingering }

// update makes m follow the state of its replica.
func (m *Member) update() {
	r := m.cluster.world.Replica(m.id)
	if up := r != nil; up != m.up {
		m.restart(up)
	}
	if r == nil {
		return
	}

	if m.port != nil {
		// Repeated at each update, in case another program had the port when the member started.
		m.port.SetOpen(true)
	}
	if leader := r.Node().Leader(); leader != m.leader {
		m.setLeader(leader)
	}
	if !m.joined && m.hasCaughtUp(r) {
		m.joined = true
		m.entry.Published = true
		m.updateConns()
	}
}

// updateConns makes the member's port and connections follow its state.
func (m *Member) updateConns() {
	if m.port != nil {
		m.port.SetOpen(m.isListening())
	}
	for x := range m.cluster.conns {
		if x.member == m.id {
			m.cluster.updateConn(x)
		}
	}
}

// hasCaughtUp reports whether a starting member has applied all that its first leader had committed. etcd knows that
// when it applies an entry in which it has published its name, and serves no client before.
func (m *Member) hasCaughtUp(r *replica.Replica) bool {
	w := m.cluster.world
	if m.leader == 0 || w.Replica(m.leader) == nil {
		return false
	}

	if m.joinIndex == 0 {
		// A leader knows what is committed only after committing in its own term (§8). Without no-op entries, that
		// would wait for a client.
		leader := w.Replica(m.leader).Node()
		e, ok := leader.Entry(leader.Commit())
		isCommitOld := leader.Commit() == 0 || (ok && e.Term != leader.Term())
		if m.cluster.config.Options.NoOp && (isCommitOld || leader.Role() != raft.Leader) {
			return false
		}
		m.joinIndex = leader.Commit()
	}
	return r.Applied() >= m.joinIndex && r.Members().IsMember(m.id)
}

// setLeader notes that the member knows another leader than before, or none.
func (m *Member) setLeader(leader raft.ID) {
	m.leader = leader
	if leader == 0 {
		m.startLeaderlessTimer()
		return
	}

	m.stopLeaderlessTimer()
	m.leaderChanges++
	if leader == m.id {
		m.electedAt = m.cluster.world.Now()
	}
	m.resumeRequests()
}

// isConnected reports whether m and the member id can exchange messages, and have both been running for the given time.
func (m *Member) isConnected(id raft.ID, duration unit.Time) bool {
	w := m.cluster.world
	other := m.cluster.member(id)
	// A member always reaches itself, and never one that is down.
	if id == m.id || !other.up {
		return id == m.id
	}

	haveRun := max(m.startedAt, other.startedAt)+duration <= w.Now()
	return haveRun && w.Inspector().IsReachable(m.id, id)
}

// State implements backend.Backend. It returns a copy of the member's state machine, or server.ErrStopped while the
// member is down.
func (m *Member) State(ctx context.Context) (state *machine.Machine, err error) {
	err = m.orLeader(ctx).withReplica(func(r *replica.Replica) { state = r.Machine().CloneState() })
	return state, err
}

// Status implements backend.Backend. It returns the zero value while the member is down.
func (m *Member) Status() (s server.Status) {
	_ = m.withReplica(func(r *replica.Replica) { // the zero status says that the member is down
		core := r.Node()
		state := r.Machine()
		s = server.Status{
			Term: core.Term(), Leader: uint64(core.Leader()), Index: core.Commit(), Applied: r.Applied(),
			Revision: state.Store().Revision(), Compacted: state.Store().Compacted(),
			Size: state.Size(), Alarms: state.Alarms(), Auth: state.Auth(),
			Learner: m.isLearner(r), LeaderChanges: m.leaderChanges,
			PendingProposals: r.PendingProposals(), FailedProposals: m.failedProposals,
		}
	})
	return s
}

func (m *Member) isLearner(r *replica.Replica) bool {
	return slices.Contains(r.Members().Learners, m.id)
}

// withReplica calls f with the member's replica, or returns server.ErrStopped if the member is down.
func (m *Member) withReplica(f func(*replica.Replica)) error {
	err := server.ErrStopped
	m.cluster.Locked(func() {
		if m.up {
			f(m.cluster.world.Replica(m.id))
			err = nil
		}
	})
	return err
}

// Identity implements backend.Backend. The ID of member S1 is 1.
func (m *Member) Identity() server.Identity {
	return server.Identity{Cluster: clusterID, Member: uint64(m.id)}
}

// clusterID is the arbitrary cluster ID that simulated members put in etcd's response headers.
const clusterID = 0xca57a3a7

// Defragment does nothing, because a simulated member takes its snapshots by the number of entries.
func (*Member) Defragment(context.Context) error { return nil }
