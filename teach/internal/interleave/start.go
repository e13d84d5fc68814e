package interleave

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Variant is one of a task's starting states. An answer must hold from all of them.
type Variant struct {
	// Text says how the variant differs from the first one, in which it is "".
	Text  string
	setup []kv.Request
	// initial holds each client's assignments, such as amount=30. They follow those of the first variant.
	initial [maxClients][]assignment
	// limit is the number of requests that each client may send, or 0 for that of the first variant.
	limit int
}

// Start returns the state before the first move, given an index into t.Variants. A blank that has not been filled is
// an empty transaction. The error says which program can't reach its first request.
func (t *Task) Start(variant int) (*State, error) {
	first, v := t.Variants[0], t.Variants[variant]
	s := &State{Task: t, results: resultCache{}, limit: cmp.Or(v.limit, first.limit)}
	if variant > 0 {
		s.skipped = t.unmentionedRevision()
	}
	if err := s.setUp(v.setup); err != nil {
		return nil, err
	}

	for i, client := range t.Clients {
		c := ClientState{Vars: make([]string, len(t.Variables)), counts: make([]int64, len(t.counters))}
		copy(c.Vars, []string{client.Name, formatNumber(s.Store().Revision())}) // see builtInVariables
		if t.leaseTTL > 0 {
			c.Vars[slices.Index(t.Variables, "LEASE")] = s.leaseID(i, 0).String()
		}
		for _, a := range slices.Concat(first.initial[i], v.initial[i]) {
			c.Vars[a.variable] = a.value.eval(scope{})
		}

		if err := c.runLocal(client.Program, noOutcome); err != nil {
			return nil, fmt.Errorf("client %s can't start: %w", client.Name, err)
		}
		s.Clients = append(s.Clients, c)
	}
	return s, nil
}

// unmentionedRevision returns a revision that no number in a compare exceeds. If the store has already passed it, no
// answer can rely on particular revisions, not even by listing them.
func (t *Task) unmentionedRevision() kv.Revision {
	// The minimum differs visibly from a new store, and the maximum leaves room for the sums of toNumber.
	const minRevision, maxRevision = 40, 1e14

	highest := int64(minRevision)
	for _, c := range t.compares() {
		highest = max(highest, min(c.Number, maxRevision))
	}
	return kv.Revision(highest)
}

// setUp gives s a store with the clients' leases, to which setup has been applied.
func (s *State) setUp(setup []kv.Request) error {
	s.machine = machine.New(machine.DefaultConfig(1))
	if s.skipped > 0 {
		if err := s.Store().BumpRevision(s.skipped); err != nil {
			return err
		}
		s.machine = s.machine.CloneState() // its watches begin at the new revision
	}
	// Only a leader's machine tracks when leases expire.
	s.machine.Promote(0, 0)

	var grants []kv.Request
	for i := 0; i < len(s.Task.Clients) && s.Task.leaseTTL > 0; i++ {
		grants = append(grants, kv.LeaseGrantRequest{ID: s.leaseID(i, 0), TTL: s.Task.leaseTTL})
	}
	for _, request := range append(grants, setup...) {
		if _, err := s.machine.Apply(0, request); err != nil {
			return fmt.Errorf("the store rejects this request: %w", err)
		}
	}
	s.pairs = slices.Collect(s.Store().All())
	return nil
}
