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
		s.skipped = t.revisionsToSkip(v)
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

// revisionsToSkip returns the age of a variant's store before its setup. No number in a compare exceeds it, so no
// answer can rely on particular revisions, not even by listing them. The third write of a schedule then reaches a power
// of ten, which exposes revisions that are compared as text.
func (t *Task) revisionsToSkip(v *Variant) kv.Revision {
	const maxPower = 1e14 // toNumber accepts 15 digits

	highest := int64(1)
	for _, client := range t.Clients {
		for _, s := range client.Program {
			for _, pattern := range s.compares {
				c, _ := pattern.expand(t.sampleVars()) // parseCompare has done the same
				highest = max(highest, c.Number)
			}
		}
	}
	// A new store is at revision 1.
	power := int64(100)
	writes := int64(1 + len(v.setup) + 3)
	for power-writes < highest && power < maxPower {
		power *= 10
	}
	return kv.Revision(power - writes)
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
