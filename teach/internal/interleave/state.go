package interleave

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// State is a moment of a schedule. [State.Apply] returns a new state, and leaves the old one as it is.
type State struct {
	Task    *Task
	Clients []ClientState
	// Delayed lists the requests that have timed out and are still on their way, oldest first.
	Delayed []DelayedRequest
	// Now is the store's clock. Moves do not advance it.
	Now time.Duration

	machine *machine.Machine
	// pairs holds the machine's current keys in order. Rules read them often.
	pairs []kv.KeyValue
	// writers[r] is 1 + the index of the client that caused revision r, or 0 if none did.
	writers []byte
	// timeouts is the number of requests that have timed out.
	timeouts int
}

// ClientState is a client's place in its program. States share its slices, so they must not be modified.
type ClientState struct {
	// Next is the index of the statement that sends the next request, or the length of the program at its end.
	Next int
	// Vars holds the values of Task.Variables. They start as "".
	Vars []string
	// Sent is the number of requests that the client has sent.
	Sent int
	// Watching is set while the client's watch is open, and Paused is how many seconds it has been paused in all. Only
	// lessons have watches and pauses.
	Watching bool
	Paused   int

	counts []int
}

// DelayedRequest is a request that may still reach the store, although its client no longer waits for it.
type DelayedRequest struct {
	Client, Statement int
	Request           kv.Request

	vars []string
}

func (c *ClientState) set(variable int, value string) {
	if c.Vars[variable] != value {
		c.Vars = slices.Clone(c.Vars)
		c.Vars[variable] = value
	}
}

// leaseID returns the ID of the lease that a client gets with its n-th request, or starts with if n is 0. The last
// hexadecimal digit is a for the first client, b for the second, and so on.
func leaseID(client, n int) kv.LeaseID { return kv.LeaseID(n<<4 + 0xa + client) }

// LeaseOwner returns the name of the client that was granted a lease, or "" if there is none.
func (t *Task) LeaseOwner(id kv.LeaseID) string {
	// leaseID puts the client into the last hexadecimal digit, counting from a.
	if i := int(id&0xf) - 0xa; i >= 0 && i < len(t.Clients) {
		return t.Clients[i].Name
	}
	return ""
}

// newMachine returns a store with the clients' leases, to which setup has been applied.
func (t *Task) newMachine(setup []kv.Request) (*machine.Machine, error) {
	m := machine.New(machine.DefaultConfig(1))
	// Only a leader's machine tracks when leases expire.
	m.Promote(0, 0)

	var grants []kv.Request
	for i := 0; i < len(t.Clients) && t.leaseTTL > 0; i++ {
		grants = append(grants, kv.LeaseGrantRequest{ID: leaseID(i, 0), TTL: t.leaseTTL})
	}
	for _, request := range append(grants, setup...) {
		if _, err := m.Apply(0, request); err != nil {
			return nil, fmt.Errorf("the store rejects this request: %w", err)
		}
	}
	return m, nil
}

// Start returns the state before the first move. A blank that has not been filled is an empty transaction. The error
// says which program can't reach its first request.
func (t *Task) Start() (*State, error) {
	m, err := t.newMachine(t.setup)
	if err != nil {
		return nil, err
	}

	s := &State{Task: t, machine: m, pairs: slices.Collect(m.Store().All())}
	for i, client := range t.Clients {
		c := ClientState{Vars: make([]string, len(t.Variables)), counts: make([]int, len(t.counters))}
		// Variable 0 is ME.
		c.Vars[0] = client.Name
		if t.leaseTTL > 0 {
			c.Vars[slices.Index(t.Variables, "LEASE")] = leaseID(i, 0).String()
		}
		for _, a := range client.initial {
			c.Vars[a.variable] = a.value.eval(scope{})
		}

		if err := c.runLocal(client.Program, noOutcome); err != nil {
			return nil, fmt.Errorf("client %s can't start: %w", client.Name, err)
		}
		s.Clients = append(s.Clients, c)
	}
	return s, nil
}

// Machine returns the store with its leases and watchers. Only that of a [State.Clone] may be modified.
func (s *State) Machine() *machine.Machine { return s.machine }

// Clone returns a copy whose clock, clients and watchers the caller may change. Keys change only by moves.
func (s *State) Clone() *State {
	c := *s
	c.machine = s.machine.Clone()
	c.Clients = slices.Clone(s.Clients)
	return &c
}

// Done reports whether a client has reached the end of its program.
func (s *State) Done(client int) bool {
	return s.Clients[client].Next == len(s.Task.Clients[client].Program)
}

// Var returns the value of a client's variable, or "" if there is none.
func (s *State) Var(client int, name string) string {
	if i := slices.Index(s.Task.Variables, name); i >= 0 {
		return s.Clients[client].Vars[i]
	}
	return ""
}

// Lease returns the lease in a client's variable LEASE, and whether it still exists.
func (s *State) Lease(client int) (id kv.LeaseID, exists bool) {
	n, err := strconv.ParseInt(s.Var(client, "LEASE"), 16, 64)
	return kv.LeaseID(n), err == nil && s.machine.Leases().Granted(kv.LeaseID(n))
}

// get returns a key's current pair, which is zero if the key does not exist.
func (s *State) get(key string) kv.KeyValue {
	for _, pair := range s.pairs {
		if pair.Key == key {
			return pair
		}
	}
	return kv.KeyValue{}
}

func (s *State) withPrefix(prefix string) []kv.KeyValue {
	lacksPrefix := func(p kv.KeyValue) bool { return !strings.HasPrefix(p.Key, prefix) }
	return slices.DeleteFunc(slices.Clone(s.pairs), lacksPrefix)
}

// writer returns the name of the client that caused a revision, or "" if none did.
func (s *State) writer(r kv.Revision) string {
	if int(r) >= len(s.writers) || s.writers[r] == 0 {
		return ""
	}
	return s.Task.Clients[s.writers[r]-1].Name
}

// appendIdentity appends everything that can influence the future of s or a rule, so that states with the same
// identity are interchangeable. Old revisions matter only if some request reads them.
func (s *State) appendIdentity(b []byte, withHistory bool) []byte {
	store := s.machine.Store()
	b = appendNumbers(b, int64(store.Revision()), int64(store.Compacted()), int64(s.timeouts), int64(len(s.pairs)))
	for _, pair := range s.pairs {
		b = appendStrings(appendPair(b, pair), s.writer(pair.ModRevision))
	}

	for _, c := range s.Clients {
		b = appendStrings(appendNumbers(b, c.Next, c.Sent), c.Vars...)
		b = appendNumbers(b, c.counts...)
	}

	b = appendNumbers(b, len(s.Delayed), s.machine.Leases().Len())
	for _, d := range s.Delayed {
		b = appendStrings(appendNumbers(b, d.Client, d.Statement), d.vars...)
		b = kv.AppendRequest(b, d.Request)
	}
	if leases := s.machine.Leases(); leases.Len() > 0 { // saves the cost of List
		for _, id := range leases.List() {
			b = appendNumbers(b, int64(id), int64(leases.TTL(id)))
		}
	}

	if withHistory {
		// A compacted store still has the keys that were written earlier, so the events alone are not enough.
		oldest := max(store.Compacted(), 1)
		response, _ := store.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: oldest})
		b = appendNumbers(b, len(response.KVs))
		for _, pair := range response.KVs {
			b = appendPair(b, pair)
		}
		revisions, _ := store.Events(oldest)
		for _, events := range revisions {
			for _, e := range events {
				b = appendPair(b, e.KV)
			}
		}
	}
	return b
}

func appendPair(b []byte, p kv.KeyValue) []byte {
	b = appendNumbers(b, int64(p.CreateRevision), int64(p.ModRevision), p.Version, int64(p.Lease))
	return appendStrings(b, p.Key, p.Value)
}

func appendNumbers[N int | int64](b []byte, numbers ...N) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, int64(n))
	}
	return b
}

func appendStrings(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

// readsHistory reports whether some request of the task may read an old revision. A variable could complete any
// option to --rev.
func (t *Task) readsHistory() bool {
	mayBeRev := func(w syntax.Word) bool {
		name, _, _ := strings.Cut(w.Text, "=")
		return name == "--rev" || (strings.HasPrefix(name, "-") && strings.Contains(name, "$"))
	}
	return t.hasStatement(func(s Statement) bool {
		return slices.ContainsFunc(slices.Concat(s.success, s.failure), func(op operation) bool {
			return slices.ContainsFunc(op.words, mayBeRev)
		})
	})
}
