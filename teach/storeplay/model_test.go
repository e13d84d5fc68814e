package storeplay

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// model is a second implementation of the store, the leases and the clock, against which the tests check what a lesson
// says. From the engine it takes only the requests that the clients send: no response, variable or condition.
type model struct {
	// history[r] holds the keys at revision r.
	history   []keys
	compacted int
	now       int
	clients   [2]memory
	// writes counts the revisions since the start, and payments lists the orders that were paid, with repetitions.
	writes   int
	payments []int
}

type keys map[string]entry

type entry struct {
	value                string
	create, mod, version int
	lease                kv.LeaseID
	writer               string
}

func (e entry) exists() bool { return e.version > 0 }
func (e entry) number() int  { n, _ := strconv.Atoi(e.value); return n }

// memory is what has happened to a client.
type memory struct {
	// read holds the last response for each key, and known is the revision of the last read or watch event.
	read  keys
	known int
	// lease is the client's last lease. deadline is 0 once that has ended.
	lease                  kv.LeaseID
	ttl, granted, deadline int
	// created is the revision at which the client last created a key with its lease.
	created             int
	paused              bool
	pausedSinceCreating int
	// lastFailed is set if the last transaction failed. The others describe the last request, if that was a watch.
	lastFailed, watching, watched, canceled bool
	thinksItLeads                           bool
}

// fact is one thing that happened in the model.
type fact struct {
	*model
	me, other string
	// was and is are the client before and after, and peer is the other client.
	was, is, peer memory
	before, after keys
	revision      int
	kind          move.Kind
	request       kv.Request
	// changed lists the keys that were written, in order.
	changed          []string
	failed, rejected bool
	// watchFrom is the start of a watch, and events are the values that it received.
	watchFrom int
	events    []entry
	time      int
}

var clientNames = [2]string{"A", "B"}

func newModel(r *Run) *model {
	m := &model{history: []keys{nil, {}}}
	for _, e := range r.part.initialEvents() {
		if int(e.KV.ModRevision) == len(m.history) {
			m.history = append(m.history, maps.Clone(m.keys()))
		}
		m.keys().put(kv.PutRequest{Key: e.KV.Key, Value: e.KV.Value}, m.current(), "")
	}
	return m
}

func (m *model) current() int { return len(m.history) - 1 }
func (m *model) keys() keys   { return m.history[m.current()] }

func (k keys) put(r kv.PutRequest, revision int, writer string) {
	e := k[r.Key]
	if !e.exists() {
		e.create = revision
	}
	k[r.Key] = entry{r.Value, e.create, revision, e.version + 1, r.Lease, writer}
}

// play returns the model after the last move of r, and what happened.
func (m model) play(r *Run) (*model, []*fact) {
	if r.previous == nil {
		return newModel(r), nil
	}
	m.history, m.payments = slices.Clip(m.history), slices.Clip(m.payments)
	seconds, i := 0, r.last.client
	switch r.last.action {
	case wait:
		seconds = 2
	case pause:
		m.clients[i].paused = true
	case disconnect:
		m.clients[i].watching = false
	default:
		if m.clients[i].paused {
			m.clients[i].paused = false
			m.renew(&m.clients[i])
		}
		if r.last.action != resume && r.part.clock {
			seconds = 1
		}
	}

	var facts []*fact
	for _, s := range r.steps {
		if s.Move.Kind != move.Expire {
			facts = append(facts, m.record(s.Move.Client, s.Move.Kind, func(f *fact) { f.send(s) }))
		}
	}

	for range seconds {
		m.now++
		for i := range m.clients {
			switch c := &m.clients[i]; {
			case c.paused:
				c.pausedSinceCreating++
			case r.part.sessions:
				m.renew(c)
			}
			if m.clients[i].deadline == m.now {
				facts = append(facts, m.record(i, move.Expire, (*fact).endLease))
			}
		}
	}
	return &m, facts
}

func (m *model) renew(c *memory) {
	if c.deadline > 0 && m.now+c.ttl-c.deadline >= 2 {
		c.deadline = m.now + c.ttl
	}
}

func (m *model) record(i int, kind move.Kind, happen func(*fact)) *fact {
	f := &fact{
		model: m, me: clientNames[i], other: clientNames[1-i], was: m.clients[i], is: m.clients[i], peer: m.clients[1-i],
		before: m.keys(), after: maps.Clone(m.keys()), kind: kind, time: m.now,
	}
	happen(f)
	m.clients[i] = f.is
	if f.changed != nil {
		m.history = append(m.history, f.after)
		m.writes++
	}
	if f.wrote("paid") {
		m.payments = append(m.payments, f.after["paid"].number())
	}
	f.revision = m.current()
	return f
}

func (f *fact) wrote(key string) bool { return slices.Contains(f.changed, key) }

func (f *fact) endLease() {
	for _, key := range slices.Sorted(maps.Keys(f.before)) {
		if f.before[key].lease == f.was.lease {
			f.execute(kv.DeleteRangeRequest{Span: kv.Span{Key: key}})
		}
	}
	f.is.deadline = 0
}

func (f *fact) send(s *interleave.Step) {
	f.is.watching, f.is.watched, f.is.canceled = false, false, false
	f.request = s.Request
	if s.Watch != nil {
		f.watch(s.Watch.Key, int(s.Watch.Start))
	} else if f.kind != move.Delay {
		f.execute(s.Request)
	}
}

func (f *fact) watch(key string, from int) {
	f.watchFrom = from
	if from < f.compacted {
		f.is.canceled = true
		return
	}
	f.is.watching, f.is.watched = true, true
	for r := from; r <= f.current(); r++ {
		if e := f.history[r][key]; e.mod == r {
			f.events, f.is.known = append(f.events, e), r
		}
	}
}

func (f *fact) execute(request kv.Request) {
	switch r := request.(type) {
	case kv.RangeRequest:
		if r.Revision == 0 && f.kind == move.Serve {
			f.is.read, f.is.known = keys{}, f.current()
			maps.Copy(f.is.read, f.was.read)
			f.is.read[r.Key] = f.after[r.Key]
			f.is.thinksItLeads = f.after[r.Key].value == f.me
		}
	case kv.PutRequest:
		if f.rejected = r.Lease != 0 && f.is.deadline == 0; f.rejected {
			return
		}
		f.after.put(r, f.current()+1, f.me)
		f.changed = append(f.changed, r.Key)
		if r.Lease != 0 {
			f.is.lease, f.is.created, f.is.pausedSinceCreating, f.is.thinksItLeads = r.Lease, f.current()+1, 0, true
		}
	case kv.DeleteRangeRequest:
		if f.after[r.Key].exists() {
			delete(f.after, r.Key)
			f.changed = append(f.changed, r.Key)
		}
	case kv.TxnRequest:
		branch := r.Success
		if f.failed = slices.ContainsFunc(r.Compare, f.isFalse); f.failed {
			branch = r.Failure
		}
		for _, op := range branch {
			f.execute(op)
		}
		f.is.lastFailed = f.failed
	case kv.CompactRequest:
		f.compacted = int(r.Revision)
	case kv.LeaseGrantRequest:
		f.is.lease, f.is.ttl, f.is.granted, f.is.deadline = r.ID, int(r.TTL), f.now, f.now+int(r.TTL)
	case kv.LeaseKeepAliveRequest:
		if f.is.deadline > 0 {
			f.is.deadline = f.now + f.is.ttl
		}
	case kv.LeaseRevokeRequest:
		if f.rejected = f.is.deadline == 0; !f.rejected {
			f.endLease()
		}
	}
}

// operands returns the name of a compare's field, and its expected and actual values. The lessons compare only with =.
func (f *fact) operands(c kv.Compare) (field, expected, actual string) {
	e, number := f.before[c.Key], strconv.FormatInt(c.Number, 10)
	switch c.Target {
	case kv.TargetMod:
		return "mod revision", number, strconv.Itoa(e.mod)
	case kv.TargetCreate:
		return "create revision", number, strconv.Itoa(e.create)
	default:
		return "value", c.Value, e.value
	}
}

func (f *fact) isFalse(c kv.Compare) bool {
	_, expected, actual := f.operands(c)
	return expected != actual
}

// changes describes the writes, as in "set n to 42 and set m to 1".
func (f *fact) changes() string {
	var list []string
	for _, key := range f.changed {
		if f.after[key].exists() {
			list = append(list, "set "+key+" to "+f.after[key].value)
		} else {
			list = append(list, "deleted "+key)
		}
	}
	return strings.ReplaceAll(strings.Join(list, " and "), " and deleted ", " and ")
}
