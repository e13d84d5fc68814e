package virtual

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// latency is the average time that a request or a reply takes.
const latency = 250 * time.Microsecond

// clerkLatency is that of a reply to the client of a cluster. Testers let clients run as fast as they can for seconds,
// and in real time only the CPU limits the number of their operations. The tests of speed allow 33 ms for each.
const clerkLatency = 4 * time.Millisecond

// unknownCaller names the owner of a ClientEnd that is no server's: a clerk, or a server that is still starting.
const unknownCaller = "a caller"

// MaxEvents is how many of the last events are kept.
const MaxEvents = 3000

// network is what is known about the course's labrpc.Network.
type network struct {
	mu sync.Mutex
	// servers are in the order of their first mention. The index is a server's ID in events.
	servers []*server
	// from and to map the name of a ClientEnd to the ID of the server that has it, and to which it leads.
	from, to map[string]int
	// services holds, for each goroutine, the receivers of RPCs that it has not added to the network yet.
	services map[int][]any
	// calls has the last events, and count is the number of all.
	calls []call
	count int
}

type server struct {
	name      string
	receivers []any
}

// call is an event whose lines have not been looked up yet.
type call struct {
	event trace.Event
	stack locks.Stack
}

func (c call) resolve() *trace.Event {
	c.event.Code = failure.Lines(c.stack)
	return &c.event
}

// serverID returns the ID of the server to which the tester has given a name such as 2 or "server-0-2".
func (n *network) serverID(given any) int {
	name := fmt.Sprint(given)
	if _, isNumber := given.(int); isNumber {
		name = "server " + name
	}
	if id := slices.IndexFunc(n.servers, func(s *server) bool { return s.name == name }); id >= 0 {
		return id
	}
	n.servers = append(n.servers, &server{name: name})
	return len(n.servers) - 1
}

// Observe is called at the beginning of a function of labrpc, with its arguments after any receiver.
func (t *Test) Observe(function string, args ...any) {
	switch function {
	case "MakeNetwork":
		t.Timeout.Reset(maxLabTime)
		t.pollingSeconds.Store(0)
	case "MakeEnd": // so that no two members start at the same instant
		t.sleep(10 * time.Microsecond)
	case "processReq":
		t.sleep(latency)
	default:
		t.network.observe(function, args)
	}
}

func (n *network) observe(function string, args []any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	goroutine := goruntime.CurrentID()
	switch function {
	case "Connect":
		// The lab with a single server has tests of its memory, with very many clients.
		id := n.serverID(args[1])
		if len(n.servers) > 1 || len(n.to) < 100 {
			n.to[fmt.Sprint(args[0])] = id
		}
	case "MakeService":
		n.services[goroutine] = append(n.services[goroutine], args[0])
	case "AddServer":
		id := n.serverID(args[0])
		n.servers[id].receivers = n.services[goroutine]
		delete(n.services, goroutine)
		for _, receiver := range n.servers[id].receivers {
			for _, end := range endsOf(receiver) {
				n.from[end] = id
			}
		}
	}
}

// endsOf returns the names of the ClientEnds in a struct's slices, such as the peers of a Raft.
func endsOf(receiver any) (names []string) {
	v := message.Field(reflect.ValueOf(receiver))
	if v.Kind() != reflect.Struct {
		return nil
	}
	for field, ends := range v.Fields() {
		if ends.Kind() == reflect.Slice && strings.HasSuffix(field.Type.String(), ".ClientEnd") {
			for _, end := range ends.Seq2() {
				names = append(names, endName(end))
			}
		}
	}
	return names
}

func endName(end reflect.Value) string { return fmt.Sprint(message.Field(end, "endname")) }

// Call is called at the beginning of ClientEnd.Call, and its result at the end.
func (t *Test) Call(end any, method string, args, reply any) (returned func(ok *bool)) {
	t.AwaitTurn()
	e, isKnown := t.network.newEvent(endName(reflect.ValueOf(end)))
	if !isKnown {
		return func(*bool) { t.sleep(latency) }
	}

	delay := latency
	if e.MemberName == unknownCaller && !strings.HasPrefix(method, "Raft.") {
		delay = clerkLatency
	}

	stack := locks.Callers()
	e.Kind = trace.RequestSent
	e.Request = &trace.Message{Method: method, Sent: t.Elapsed(), Fields: message.FormatFields(args)}
	t.record(call{e, stack})
	return func(ok *bool) {
		e.Kind = trace.CallFailed
		if *ok {
			e.Kind = trace.CallReturned
			e.Reply = &trace.Message{Fields: message.FormatFields(reply)}
		}
		t.sleep(delay)
		t.record(call{e, stack})
	}
}

// newEvent returns an event between the two sides of a ClientEnd, and whether its calls are recorded.
func (n *network) newEvent(end string) (e trace.Event, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	to, ok := n.to[end]
	if !ok || len(n.servers) == 1 {
		return e, false
	}

	e = trace.Event{Member: len(n.servers), MemberName: unknownCaller, Peer: to, PeerName: n.servers[to].name}
	if from, ok := n.from[end]; ok {
		e.Member = from
		e.MemberName = n.servers[from].name
	}
	return e, true
}

func (t *Test) record(c call) {
	if t.config.HasFailed() {
		return
	}

	n := &t.network
	n.mu.Lock()
	defer n.mu.Unlock()
	n.count++
	c.event.Number = n.count
	c.event.At = t.Elapsed()
	if t.config.OnEvent != nil {
		t.config.OnEvent(c.resolve())
		return
	}
	n.calls = append(n.calls[max(0, len(n.calls)+1-MaxEvents):], c)
}

// Events returns the last messages, unless OnEvent has got them. The servers' current variables may follow.
func (t *Test) Events(withVariables bool) (events []*trace.Event) {
	t.AwaitTurn() // so that no variable is half written
	n := &t.network
	n.mu.Lock()
	defer n.mu.Unlock()
	events = lists.Map(n.calls, call.resolve)
	if !withVariables {
		return events
	}

	for id, s := range n.servers {
		e := &trace.Event{Kind: trace.Changed, Member: id, MemberName: s.name}
		for _, v := range message.ReadVariables(s.receivers...) {
			e.Changes = append(e.Changes, trace.Change{Name: v.Name, New: v.Value})
		}
		if e.Changes != nil {
			events = append(events, e)
		}
	}
	return events
}
