package etcdhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Host runs the operations of one node or cluster. Its methods never block.
type Host struct {
	onData func(id int, data []byte)
	onEnd  func(id int, result []byte)

	// The first command sets dial, which connects a client to a member. cluster is nil for a single node.
	dial    func(ctx context.Context, l link) (net.Conn, error)
	cluster *inject.Session

	mu         sync.Mutex
	operations map[int]*operation
	conns      map[link]*grpc.ClientConn
	// deadClients lists the clients whose process has ended. They can't connect again.
	deadClients []string
}

// link is the path from a client to a member.
type link struct {
	client string
	member int
}

// New returns a host that passes the output of operations to onData, and then their Result to onEnd, as JSON. onData
// must not keep its argument.
func New(onData, onEnd func(id int, data []byte)) *Host {
	return &Host{onData: onData, onEnd: onEnd, operations: map[int]*operation{}, conns: map[link]*grpc.ClientConn{}}
}

// Begin begins an operation with a new ID. command is a Command in JSON.
func (h *Host) Begin(id int, command []byte) {
	ctx, cancel := context.WithCancel(context.Background())
	o := &operation{cancel: cancel, arrived: make(chan struct{}, 1), output: func(data []byte) { h.onData(id, data) }}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations[id] = o

	go func() {
		defer cancel()
		var r Result
		s := status.Convert(h.execute(ctx, o, command, &r))
		r.Code = int(s.Code())
		r.Error = s.Message()

		h.mu.Lock()
		delete(h.operations, id)
		h.mu.Unlock()

		result, _ := json.Marshal(r) // it is plain data
		h.onEnd(id, result)
	}()
}

// Write queues data for an operation; nil ends its input. Like Cancel, it ignores an operation that has ended.
func (h *Host) Write(id int, data []byte) {
	if o := h.find(id); o != nil {
		o.push(data)
	}
}

// Cancel ends a call, a socket, or a process soon.
func (h *Host) Cancel(id int) {
	if o := h.find(id); o != nil {
		o.cancel()
	}
}

func (h *Host) find(id int) *operation {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.operations[id]
}

// execute runs an operation to its end, and adds its report or its conclusion to r.
func (h *Host) execute(ctx context.Context, o *operation, command []byte, r *Result) (err error) {
	var c Command
	if err := json.Unmarshal(command, &c); err != nil {
		return err
	}

	switch started := h.dial != nil; {
	case !started && c.Op == StartNode:
		return h.startNode(c.URLs)
	case !started && c.Op == StartCluster && c.Cluster != nil:
		return h.startCluster(c.Cluster, c.URLs)
	case c.Op == RunSeeds && c.First != nil:
		r.Conclusion, err = runSeeds(ctx, o, &c)
		return err
	case started && c.Op == Call && c.Call != nil:
		return h.call(ctx, o, link{c.Client, c.Member}, c.Call)
	case started && c.Op == Socket:
		return h.socket(ctx, o, link{c.Client, c.Member})
	case h.cluster != nil && c.Op == Check:
		r.Report, err = report(h.cluster)
		return err
	case h.cluster != nil && c.Op == Process:
		h.runProcess(ctx, o)
		return nil
	case h.cluster != nil:
		return control(h.cluster, &c)
	}
	return fmt.Errorf("unexpected command %q", c.Op)
}

// errNoMember is the error of dialing a member that does not exist.
var errNoMember = errors.New("connection refused: there is no such member")

func (h *Host) startNode(urls []string) error {
	standIn, err := standalone.Open(standalone.Config{EtcdSchedule: true})
	if err != nil {
		return err
	}
	node := (*server.Node)(standIn)

	member := backend.Of(node)
	config := api.Config{Name: "default", ClientURLs: urls, Quota: machine.DefaultQuota, Unlimited: true}
	s, err := api.New(member, config)
	if err != nil {
		return err
	}

	h.dial = func(ctx context.Context, l link) (net.Conn, error) {
		if l.member != 1 {
			return nil, errNoMember
		}
		return s.Dial(ctx)
	}
	return nil
}

// operation is the state of an operation that has begun and not ended.
type operation struct {
	cancel context.CancelFunc
	output func([]byte)
	// arrived has a value if input has grown since forward looked at it.
	arrived chan struct{}

	mu sync.Mutex
	// input is not bounded, because JavaScript can't wait for room. It ends with nil.
	input [][]byte
}

func (o *operation) push(data []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.input = append(o.input, data)
	// If a signal is already pending, forward will see this data too.
	select {
	case o.arrived <- struct{}{}:
	default:
	}
}

// forward passes the input to write, until either of them or ctx ends.
func (o *operation) forward(ctx context.Context, write func([]byte) error) {
	for {
		select {
		case <-o.arrived:
		case <-ctx.Done():
			return
		}

		o.mu.Lock()
		input := o.input
		o.input = nil
		o.mu.Unlock()

		for _, data := range input {
			// nil marks the end of the input.
			if data == nil || write(data) != nil {
				return
			}
		}
	}
}
