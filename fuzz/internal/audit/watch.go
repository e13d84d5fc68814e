package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// maxSteps is far more steps than any backlog of a replay needs.
const maxSteps = 1_000_000

// unlimited is the size of a buffer that no replay fills.
const unlimited = 1<<31 - 1

// padding makes values and keys long without copying them.
var padding = strings.Repeat("x", watch.FragmentBytes/2)

// watchReplay applies the writes of a run to a leader without watchers, and to members whose clients watch them.
type watchReplay struct {
	*auditor
	config machine.Config
	leader *machine.Machine
	// events holds the leader's events by revision.
	events  [][]kv.Event
	members []*member
	// maxEvents is the greatest number of events in a revision.
	maxEvents int
	// spans lists the keys and ranges that the requests name, for the watchers to choose from.
	spans []kv.Span
	// maxBurst limits how many watchers a client creates at once, and maxActive how many it has.
	maxBurst, maxActive int
}

// member is a machine with its watching clients.
type member struct {
	*watchReplay
	machine *machine.Machine
	clients []*client
	// isBehind is set while the member misses writes, until it installs a snapshot.
	isBehind bool
	// hasClosed is set if a stream was closed since the member was last idle. Its watchers may still count.
	hasClosed bool
}

// replayWatches applies the writes among requests while random clients watch, and checks what they receive.
func (a *auditor) replayWatches(requests []kv.Request, config machine.Config) {
	a.restart("watches")
	writes := lists.Without(requests, func(r kv.Request) bool {
		_, isAlarm := r.(kv.AlarmRequest)
		return isAlarm || isReadOnly(r)
	})
	// events is indexed by revision, and the first write creates revision 2.
	x := &watchReplay{auditor: a, leader: machine.New(config), events: make([][]kv.Event, 2), spans: spansOf(requests)}

	x.maxBurst, x.maxActive = 3, 8
	scale := 1  // multiplies the sizes of the buffers
	rounds := 1 // how often the writes are repeated
	pause := 1  // the average number of writes between two actions of the clients
	switch a.choose(24) {
	case 0, 1: // responses need fragments
		scale = 1000
	case 2: // watchers lag by more revisions than fit into one response
		rounds = min(300, 2500/max(1, len(writes)))
		pause = 400
	case 3, 4, 5: // there are many watchers
		x.maxBurst, x.maxActive = 150, 150
	}
	if len(writes) > 100 || x.leaderGrowth(writes) > 50_000 { // limit the work on a large run
		rounds = 1
		x.maxBurst, x.maxActive = 3, 8
	}

	config.Budget = a.limit(64)
	config.Watch.MaxWatchers = a.pick(0, 0, 1+a.choose(30), 1000+a.choose(2000))
	config.Watch.Buffer = a.limit(4000 * scale * pause)
	config.Watch.TotalBuffer = a.limit(8000 * scale * pause)
	if a.oneIn(4) {
		config.Watch.Buffer, config.Watch.TotalBuffer = unlimited, unlimited
	} else if config.Budget == 0 {
		// With the default budget, every overflow of a tiny buffer restarts all watchers, which can take seconds.
		x.maxBurst, x.maxActive = min(x.maxBurst, 20), min(x.maxActive, 20)
	}
	a.setting = fmt.Sprintf(" (budget %d, watch buffer %d, in total %d)",
		config.Budget, config.Watch.Buffer, config.Watch.TotalBuffer)

	x.config = config
	x.addMember(1 + a.choose(4))
	for round := range rounds {
		for _, r := range writes {
			a.begin(r)
			a.state.Word(uint64(round))
			if scale > 1 {
				r = x.inflate(r)
			}
			x.write(r, pause)
		}
	}

	for _, m := range x.members {
		m.finish()
	}
}

// leaderGrowth returns the estimated bytes of all writes.
func (x *watchReplay) leaderGrowth(writes []kv.Request) (total int64) {
	for _, r := range writes {
		bytes, _ := x.leader.Growth(r)
		total += bytes
	}
	return total
}

// spansOf returns two spellings of the span of all keys, and then the spans that requests name.
func spansOf(requests []kv.Request) []kv.Span {
	spans := []kv.Span{kv.Prefix(""), {End: "\x00"}}
	for _, r := range requests {
		switch r := r.(type) {
		case kv.RangeRequest:
			spans = append(spans, r.Span)
		case kv.DeleteRangeRequest:
			spans = append(spans, r.Span)
		case kv.PutRequest:
			spans = append(spans, kv.Span{Key: r.Key})
		}
	}
	return spans
}

// inflate gives a put a long value.
func (x *watchReplay) inflate(r kv.Request) kv.Request {
	if put, ok := r.(kv.PutRequest); ok && !put.IgnoreValue {
		// Most values are a little shorter than half a fragment, so that two events just fit into one, or just don't.
		divisor := 1 + x.choose(2)*x.choose(4)
		put.Value = padding[:len(padding)/divisor-x.choose(512)]
		return put
	}
	return r
}

func (x *watchReplay) addMember(numClients int) {
	m := &member{watchReplay: x, machine: machine.New(x.config)}
	for range numClients {
		m.clients = append(m.clients, m.open())
	}
	m.create(m.clients[0])
	x.members = append(x.members, m)
}

// write applies r to the leader and the members. About once in pause writes, their clients act.
func (x *watchReplay) write(r kv.Request, pause int) {
	_, _ = x.leader.Apply(0, r)
	if s := x.leader.Store(); int(s.Revision()) == len(x.events) { // r has created a revision
		x.events = append(x.events, s.LatestEvents())
		x.maxEvents = max(x.maxEvents, len(x.events[s.Revision()]))
	}

	for _, m := range x.members {
		if !m.isBehind {
			budget := m.machine.Budget()
			m.meter(func() { _, _ = m.machine.ApplyWithin(0, r, &budget) })
		}

		if x.oneIn(4) { // one step applies several entries
			continue
		}
		m.flush()
		if x.oneIn(pause) {
			for range x.choose(5) {
				m.act()
				m.flush()
			}
			m.checkInvariants()
		}
	}
}

func (m *member) hub() *watch.Hub { return m.machine.Watches() }

func (m *member) stream(c *client) *watch.Stream { return m.hub().Stream(c.stream) }

func (m *member) revision() kv.Revision { return m.machine.Store().Revision() }

func (m *member) compacted() kv.Revision { return m.machine.Store().Compacted() }

func (m *member) checkInvariants() { m.noError("the watch hub", watch.CheckInvariants(m.hub())) }

// meter makes a call that reaches the hub, and sometimes checks its work, which takes longer than the call.
func (m *member) meter(call func()) { m.meterAs(false, call) }

func (m *member) work() { m.meterAs(true, m.machine.Work) }

// meterAs implements meter. isWork is set if the call is the machine's background work.
func (m *member) meterAs(isWork bool, call func()) {
	if m.oneIn(m.maxActive) {
		m.noError("the watch hub", watch.CheckWork(m.hub(), isWork, m.maxEvents, call))
	} else {
		call()
	}
}

// act makes a client or the member do something.
func (m *member) act() {
	i := m.choose(len(m.clients))
	c := m.clients[i]
	s := m.stream(c)
	// The width of a case's range is its weight.
	switch n := m.choose(64); {
	case n < 12 && len(c.weights) < m.maxActive:
		for range 1 + m.choose(m.maxBurst) {
			m.create(c)
		}
	case n < 28:
		m.grant(c, 1+m.choose(8))
	case n == 28:
		m.settle(false)
	case n < 42:
		for range 1 + m.choose(8) {
			m.work()
			m.flush()
		}
	case n < 47:
		// The ID may be negative or unused.
		m.cancel(c, watch.ID(m.choose(m.maxActive+2)-2))
	case n < 52:
		m.meter(s.RequestProgress)
	case n < 56:
		m.meter(s.Tick)
	case n < 58:
		m.drain(c)
		m.checkProgressIsSent(c)
	case n == 58:
		m.meter(s.Close)
		m.clients[i] = m.open()
		m.hasClosed = true
	case n == 59 && len(m.members) == 1:
		m.members = append(m.members, m.clone())
	case n == 60:
		m.isBehind = true
	default:
		m.catchUp()
	}
}

// catchUp gives a member that has missed writes the leader's state, as a snapshot would.
func (m *member) catchUp() {
	if m.isBehind {
		m.meter(func() { m.machine.Adopt(m.leader.CloneState()) })
		m.isBehind = false
		for _, c := range m.clients {
			c.setUpToDate(false)
		}
	}
}

func (m *member) clone() *member {
	twin := *m
	twin.machine = m.machine.Clone()
	twin.clients = lists.Map(m.clients, (*client).clone)
	return &twin
}

// flush ends a step, checks its responses, and returns their number.
func (m *member) flush() (n int) {
	send := func(id watch.StreamID, r watch.Response) {
		i := slices.IndexFunc(m.clients, func(c *client) bool { return c.stream == id })
		if i < 0 || m.clients[i].credit == 0 {
			m.failf("stream %d gets the response %v, although it is closed or has no credit", id, r)
		}
		n++
		m.send(m.clients[i], r)
		m.receive(m.clients[i], r)
	}
	m.meter(func() { m.hub().Flush(send) })
	return n
}

// send checks that the response r respects the limit on unacknowledged bytes, and charges it to c.
func (m *member) send(c *client, r watch.Response) {
	total := 0
	for _, other := range m.clients {
		total += other.unacknowledged
	}

	// Once half of the total buffer is in use, each stream may have only one short response in flight.
	if total > cmp.Or(m.config.Watch.TotalBuffer, watch.DefaultTotalBuffer)/2 {
		limit := cmp.Or(m.config.Watch.Buffer, watch.DefaultBuffer) / scarceDivisor
		if len(c.inFlight) > 0 || (len(c.fragments) == 0 && !endsInTime(r.Events, limit)) {
			m.failf("%d bytes are unacknowledged, but stream %d gets a second or a long response", total, c.stream)
		}
	}

	size := eventsSize(r.Events)
	if !r.Fragment {
		size += eventOverhead
	}
	c.credit--
	c.inFlight = append(c.inFlight, size)
	c.unacknowledged += size
}

func (m *member) grant(c *client, n int) {
	c.credit += n
	c.acknowledge(n)
	m.stream(c).Grant(n)
}

// drain reads all that c's stream has, which must be everything that is due.
func (m *member) drain(c *client) (responses []watch.Response) {
	s := m.stream(c)
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		m.receive(c, r)
		responses = append(responses, r)
		if len(responses) > maxSteps {
			m.failf("the responses of stream %d don't end", c.stream)
		}
	}

	m.checkComplete(c)
	c.acknowledge(len(c.inFlight))
	c.setUpToDate(true)
	return responses
}

// settle works until the member is idle. If reads is set, the clients acknowledge each response, as a server's do.
func (m *member) settle(reads bool) {
	for steps, active := 0, true; active; steps++ {
		if steps > maxSteps {
			m.failf("the watch hub's work does not end")
		}
		for _, c := range m.clients {
			// Top up the credit, which also acknowledges the responses so far.
			if reads && (steps == 0 || c.credit < c.window) {
				c.window = max(c.window, c.credit+1000)
				m.grant(c, c.window-c.credit)
			}
		}
		if m.machine.Busy() {
			m.work()
		}
		active = m.flush() > 0 || m.machine.Busy()
	}
	m.hasClosed = false
}

// finish checks that the clients get everything in the end, and that closed streams leave nothing behind.
func (m *member) finish() {
	m.catchUp()
	m.flush()
	m.settle(true)
	for _, c := range m.clients {
		m.checkComplete(c)
	}
	m.checkInvariants()

	for _, c := range m.clients {
		m.stream(c).Close()
		m.equal("that a closed stream is gone", m.stream(c) == nil, true)
	}
	m.clients = nil
	m.settle(false)
	m.noError("the machine without streams", machine.CheckInvariants(m.machine))
}
