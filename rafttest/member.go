package rafttest

import (
	"reflect"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/lab"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// member is the identity and disk of one cluster member. Unlike its Node and Raft, it survives crashes and restarts.
type member struct {
	id int
	// node and raft are replaced at each restart. raft is nil while the member is down or starting.
	node *Node
	raft Raft
	// state and snapshot hold the contents of the disk while the member is down.
	state, snapshot []byte
	incarnation     int
	// maxSnapshotIndex is the end of the newest snapshot that any incarnation has taken or installed.
	maxSnapshotIndex int
	// coreDisk is used only if Drive starts the member.
	coreDisk coreDisk
}

// boot starts or restarts m from its persisted state. It does nothing if m is running.
func (c *cluster) boot(m *member) {
	if m.node != nil {
		return
	}

	node := &Node{
		cluster: c, id: m.id, pendingCalls: map[*rpcCall]bool{}, state: m.state, snapshot: m.snapshot,
	}
	node.trackGoroutines(node.beforeLock)
	m.node = node
	if m.incarnation++; m.incarnation > 1 {
		c.coverage.Restarts++
		c.coverage.Restores += min(len(m.state), 1)
	}
	c.record(&trace.Event{Kind: trace.Started, Member: m.id, Entry: node.restoreSnapshot()})

	go func() {
		node.goroutines.Enter()
		raft := c.start(node)
		node.inspector.attach(rpcReceivers(raft)...)
		c.mu.Lock()
		node.raft = raft
		c.mu.Unlock()
		c.post(m.id, func() { c.memberStarted(m, node, raft) })
	}()
}

// memberStarted attaches raft, which the user's Start function has just returned for node, to member m so that m can
// receive RPCs. It does not attach raft if m has crashed in the meantime.
func (c *cluster) memberStarted(m *member, node *Node, raft Raft) {
	if u, ok := raft.(invalidRaft); ok {
		c.setupErr = u.err
		c.finished = true
		return
	}
	if m.node != node {
		return
	}

	m.raft = raft
	// With the fault ReplayStale, the member gets old requests of its current term again.
	c.redeliver(func(old *rpcCall) bool { return old.to == m.id && old.request.Term == c.checker.Term(m.id) })
	if m.incarnation == 1 {
		for _, r := range rpcReceivers(m.raft) {
			c.unexportedFields = append(c.unexportedFields, message.UnexportedFields(r)...)
		}
	}
	if s, ok := raft.(*lab.Server); ok {
		c.serviceStarted(m, s)
	}
}

// crash stops m, which keeps only its persisted state. It does nothing if m is down.
func (c *cluster) crash(m *member) {
	if m.node == nil {
		return
	}
	m.state, m.snapshot = m.persistedState()
	c.mu.Lock()
	m.node.crashed = true
	c.mu.Unlock()

	c.abortUnreachableCalls(m.node)
	if raft := m.raft; raft != nil {
		m.goUnpaused(raft.Stop)
	}
	m.node = nil
	m.raft = nil
	c.record(&trace.Event{Kind: trace.Crashed, Member: m.id})
}

// goUnpaused calls f in a new goroutine of m that is never paused, so that it doesn't change which others are.
func (m *member) goUnpaused(f func()) {
	go func() {
		locks.NewMember(m.id, nil).Enter()
		f()
	}()
}

// askRole checks that m, which has just entered a term, doesn't report that it leads a term that it hasn't won.
func (c *cluster) askRole(m *member) {
	raft, node, began := m.raft, m.node, c.now()
	if raft == nil || c.isService() || c.checker.IsLeader(m.id) { // a service might hide its Raft
		return
	}

	m.goUnpaused(func() {
		// If State had to wait, it might have read the term and the role at different moments.
		if term, leads := raft.State(); leads && c.now() == began {
			c.post(m.id, func() {
				if !node.crashed {
					c.record(&trace.Event{Kind: trace.ClaimedLeadership, Member: m.id, Entry: &trace.Entry{Term: term}})
				}
			})
		}
	})
}

// persistedState returns the contents of a running member's disk.
func (m *member) persistedState() (state, snapshot []byte) {
	// A Raft from MIT's labs saves to its Persister, not to its node.
	if k, ok := m.raft.(lab.Member); ok {
		return k.PersistedState()
	}
	return m.node.Saved()
}

// isAdapter reports whether raft's Propose is in a test file. Such an adapter for a library may read the index and the
// term in separate steps, so they are reliable only if no virtual time has passed during the call.
func isAdapter(raft Raft) bool {
	method, _ := reflect.TypeOf(raft).MethodByName("Propose")
	file, _ := runtime.FuncForPC(method.Func.Pointer()).FileLine(method.Func.Pointer())
	return strings.HasSuffix(file, "_test.go")
}

// hasSaved reports whether there is anything on the member's disk.
func (m *member) hasSaved() bool {
	state := m.state
	if m.node != nil {
		state, _ = m.persistedState()
	}
	return len(state) > 0
}

// diskHash returns a hash of the member's persisted Raft state, to detect whether an RPC handler has written to disk.
func (m *member) diskHash() uint64 {
	var h mix.Hash
	state, _ := m.persistedState()
	h.Bytes(state)
	return h.Sum()
}

// rpcReceivers returns the values whose methods handle RPCs, or nil if the member is down.
func rpcReceivers(raft Raft) []any {
	switch r := raft.(type) {
	case nil:
		return nil
	case lab.Member:
		return r.RPCReceivers()
	default:
		return []any{r}
	}
}

// findHandler returns m's handler for an RPC name such as "RequestVote", and whether it exists.
func (m *member) findHandler(name string) (reflect.Value, bool) {
	for _, r := range rpcReceivers(m.raft) {
		f := reflect.ValueOf(r).MethodByName(name)
		if f.IsValid() && f.Type().NumIn() == 2 && f.Type().In(1).Kind() == reflect.Pointer {
			return f, true
		}
	}
	return reflect.Value{}, false
}

// newArgumentsFor returns a pointer to a zero value of an RPC's argument type, or nil if no running member handles
// it.
func (c *cluster) newArgumentsFor(method string) any {
	for _, m := range c.members {
		if f, ok := m.findHandler(method); ok {
			return newArguments(f).Interface()
		}
	}
	return nil
}

// newArguments returns a pointer to a zero value of the argument type of the RPC handler f.
func newArguments(f reflect.Value) reflect.Value {
	t := f.Type().In(0)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return reflect.New(t)
}

// handle calls the RPC handler for method with the gob-encoded arguments in data. It returns the reply both as a value
// and gob-encoded, or nils on failure.
func (m *member) handle(method string, data []byte) (value any, reply []byte) {
	f, ok := m.findHandler(method)
	if !ok {
		return nil, nil
	}
	args := newArguments(f)
	if err := gobDecode(data, args.Interface()); err != nil {
		return nil, nil
	}
	if f.Type().In(0).Kind() != reflect.Pointer {
		args = args.Elem()
	}

	out := reflect.New(f.Type().In(1).Elem())
	results := f.Call([]reflect.Value{args, out})
	if len(results) == 1 && results[0].Kind() == reflect.Interface && !results[0].IsNil() {
		return nil, nil // net/rpc sends an error instead
	}

	reply, err := gobEncode(out.Interface())
	if err != nil {
		return nil, nil
	}
	sent := reflect.New(out.Type().Elem()) // a goroutine of the handler may still change the original
	sent.Elem().Set(out.Elem())
	return sent.Interface(), reply
}
