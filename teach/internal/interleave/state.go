package interleave

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// State is a moment of a schedule. [State.Apply] returns a new state, and leaves the old one as it is.
type State struct {
	Task    *Task
	Clients []ClientState
	// Delayed lists the requests that have timed out and are still on their way, oldest first.
	Delayed []DelayedRequest

	machine *machine.Machine
	// results is shared by all states with the same start.
	results resultCache
	// pairs holds the machine's current keys in order. Rules read them often.
	pairs []kv.KeyValue
	// writers holds the index of the client that caused each revision since the start.
	writers []byte
	// skipped is the number of revisions before the setup, and limit that of the requests which each client may send.
	skipped kv.Revision
	limit   int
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
	Sent    int
	Crashed bool

	watch  *openWatch
	counts []int64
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
func (s *State) leaseID(client, n int) kv.LeaseID {
	return (kv.LeaseID(s.skipped)+kv.LeaseID(n))<<4 + 0xa + kv.LeaseID(client)
}

// LeaseOwner returns the name of the client that was granted a lease, or "" if there is none.
func (t *Task) LeaseOwner(id kv.LeaseID) string {
	// leaseID puts the client into the last hexadecimal digit, counting from a.
	if i := int(id&0xf) - 0xa; i >= 0 && i < len(t.Clients) {
		return t.Clients[i].Name
	}
	return ""
}

// Store returns the store, which must not be modified.
func (s *State) Store() *mvcc.Store { return s.machine.Store() }

// TTL returns the TTL with which a lease was granted.
func (s *State) TTL(id kv.LeaseID) kv.TTL { return s.machine.Leases().TTL(id) }

// Done reports whether a client has reached the end of its program, or has crashed.
func (s *State) Done(client int) bool {
	return s.Clients[client].Next == len(s.Task.Clients[client].Program)
}

// lease returns the lease in a client's variable LEASE, and whether it still exists.
func (s *State) lease(client int) (id kv.LeaseID, exists bool) {
	n, err := strconv.ParseInt(s.Clients[client].Vars[slices.Index(s.Task.Variables, "LEASE")], 16, 64)
	return kv.LeaseID(n), err == nil && s.machine.Leases().Granted(kv.LeaseID(n))
}

// Get returns a key's current pair, which is zero if the key does not exist.
func (s *State) Get(key string) kv.KeyValue {
	for _, pair := range s.pairs {
		if pair.Key == key {
			return pair
		}
	}
	return kv.KeyValue{}
}

func (s *State) withPrefix(prefix string) []kv.KeyValue {
	return lists.Filter(s.pairs, func(p kv.KeyValue) bool { return strings.HasPrefix(p.Key, prefix) })
}

// Writer returns the name of the client that caused a revision, or "" if none did.
func (s *State) Writer(r kv.Revision) string {
	age := s.Store().Revision() - r
	if age >= kv.Revision(len(s.writers)) {
		return ""
	}
	return s.Task.Clients[s.writers[len(s.writers)-1-int(age)]].Name
}

// appendIdentity appends everything that can influence the future of s or a rule, so that states with the same
// identity are interchangeable. Old revisions matter only if some request reads them.
func (s *State) appendIdentity(b []byte, withHistory bool) []byte {
	store := s.machine.Store()
	b = appendNumbers(b, int64(store.Revision()), int64(store.Compacted()), int64(s.timeouts), int64(len(s.pairs)))
	for _, pair := range s.pairs {
		b = appendStrings(appendPair(b, pair), s.Writer(pair.ModRevision))
	}

	for _, c := range s.Clients {
		b = appendStrings(appendNumbers(b, c.Next, c.Sent), c.Vars...)
		b = appendNumbers(b, c.counts...)
		b = appendStrings(b, formatBool(c.Crashed), formatBool(c.watch != nil))
		if c.watch != nil {
			b = appendStrings(appendNumbers(b, c.watch.statement), c.watch.span.Key, c.watch.span.End)
		}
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
