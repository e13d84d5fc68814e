package rafttest

import (
	"reflect"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/lab"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// member is a member of the cluster over all its lives.
type member struct {
	id int
	// node and raft belong to the current life. raft is nil while the member is down or about to start.
	node *Node
	raft Raft
	// state and snapshot are on the disk while the member is down.
	state, snapshot []byte
	lives           int
}

// boot starts a member with what is on its disk.
func (c *cluster) boot(m *member) {
	if m.node != nil {
		return
	}
	node := &Node{cluster: c, id: m.id, asked: map[*call]time.Duration{}, state: m.state, snapshot: m.snapshot}
	m.node = node
	m.lives++
	if m.lives > 1 {
		index, saved := node.restore()
		c.checker.Restarted(m.id, index, saved)
	}
	c.record(trace.Event{Kind: trace.Started, Member: m.id, Peer: -1, Text: "starts"})
	go func() {
		raft := c.start(node)
		c.mu.Lock()
		node.raft = raft
		c.mu.Unlock()
		c.note(m.id, func() { c.started(m, node, raft) })
	}()
}

// started notes that a member is ready for requests.
func (c *cluster) started(m *member, node *Node, raft Raft) {
	if u, ok := raft.(unusable); ok {
		c.problem, c.over = u.err, true
	}
	if m.node != node {
		return
	}
	m.raft = raft
	if m.lives == 1 {
		for _, r := range m.receivers() {
			c.lost = append(c.lost, message.UnexportedFields(r)...)
		}
	}
	if s, ok := raft.(*lab.Server); ok {
		c.serves(m, s)
	}
}

// crash stops a member. What it has not saved is lost.
func (c *cluster) crash(m *member) {
	if m.node == nil {
		return
	}
	m.state, m.snapshot = m.disk()
	c.mu.Lock()
	m.node.dead = true
	c.mu.Unlock()
	c.interrupt(m.node)
	if raft := m.raft; raft != nil {
		go raft.Stop()
	}
	m.node, m.raft = nil, nil
	c.record(trace.Event{Kind: trace.Crashed, Member: m.id, Peer: -1, Text: "crashes"})
}

// disk returns what a running member has saved.
func (m *member) disk() (state, snapshot []byte) {
	if k, ok := m.raft.(lab.Member); ok {
		return k.PersistedState()
	}
	return m.node.Saved()
}

// hasSaved reports whether there is anything on the member's disk.
func (m *member) hasSaved() bool {
	state := m.state
	if m.node != nil {
		state, _ = m.disk()
	}
	return len(state) > 0
}

// diskSum returns a hash of the saved state.
func (m *member) diskSum() uint64 {
	var h mix.Hash
	state, _ := m.disk()
	h.Bytes(state)
	return h.Sum()
}

// receivers returns the values that have the methods for RPCs, or nil if the member is down.
func (m *member) receivers() []any {
	switch r := m.raft.(type) {
	case nil:
		return nil
	case lab.Member:
		return r.RPCReceivers()
	default:
		return []any{r}
	}
}

// method finds an RPC of a member by its name, which may begin with that of a type.
func (m *member) method(name string) (reflect.Value, bool) {
	for _, r := range m.receivers() {
		f := reflect.ValueOf(r).MethodByName(name[strings.LastIndexByte(name, '.')+1:])
		if f.IsValid() && f.Type().NumIn() == 2 && f.Type().In(1).Kind() == reflect.Pointer {
			return f, true
		}
	}
	return reflect.Value{}, false
}

// arguments returns a pointer to new arguments of an RPC, or nil if no member that is up has this method.
func (c *cluster) arguments(method string) any {
	for _, m := range c.members {
		if f, ok := m.method(method); ok {
			return newArguments(f).Interface()
		}
	}
	return nil
}

func newArguments(f reflect.Value) reflect.Value {
	t := f.Type().In(0)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return reflect.New(t)
}

// handle lets a member answer a request. The reply is nil if there is none.
func (m *member) handle(method string, data []byte) (value any, reply []byte) {
	f, ok := m.method(method)
	if !ok {
		return nil, nil
	}
	args := newArguments(f)
	if err := decode(data, args.Interface()); err != nil {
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
	reply, err := encode(out.Interface())
	if err != nil {
		return nil, nil
	}
	return out.Interface(), reply
}
