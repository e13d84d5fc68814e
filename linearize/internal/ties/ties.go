// Package ties finds the operations that only their client puts in order.
//
// With a coarse clock, a client often calls an operation at the very time when its previous one returned. Equal times
// usually mean that two operations overlap, but a client runs one at a time. Adjusting the times can't express that: if
// two clients both move on at time 5, each one's order is known although all four operations touch. So the checkers
// treat such a pair as an extra constraint.
package ties

import (
	"cmp"
	"slices"
)

// Op is an operation's place in a history.
type Op struct {
	Client       int
	Call, Return int64
	// IsOpen is set if the outcome is unknown. Such an operation precedes nothing, since it can take effect later.
	IsOpen bool
}

// Compare orders operations by call, and then by return. A stable sort with it puts each client's operations in the
// order in which they ran.
func Compare(a, b Op) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.end(), b.end())) }

func (op Op) end() int64 {
	if op.IsOpen {
		return op.Call
	}
	return op.Return
}

// Predecessors maps the index of an operation to that of an operation that must take effect before it.
type Predecessors map[int]int

// Find returns the ties among n operations, or nil if there are none. at returns an operation and whether it is being
// checked. An operation follows its client's previous one if that returned at its call, or if both have the same
// times, as the steps of one request do.
func Find(n int, at func(i int) (Op, bool)) Predecessors {
	if found, isOrdered := scan(n, at, func(k int) int { return k }); isOrdered {
		return found
	}

	ops := make([]Op, n)
	order := make([]int, n)
	for i := range n {
		ops[i], _ = at(i)
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return Compare(ops[a], ops[b]) })
	found, _ := scan(n, at, func(k int) int { return order[k] })
	return found
}

// AddPartition adds the ties among the n operations of one partition. at returns the k-th one and its index in the
// history.
func (p *Predecessors) AddPartition(n int, at func(k int) (op Op, index int)) {
	found := Find(n, func(k int) (Op, bool) {
		op, _ := at(k)
		return op, true
	})
	if found == nil {
		return
	}

	if *p == nil {
		*p = Predecessors{}
	}
	for k := range n {
		if before, ok := found[k]; ok {
			_, i := at(k)
			_, (*p)[i] = at(before)
		}
	}
}

// scan visits the operations index(0) to index(n-1). It gives up if that isn't the order in which a client ran them.
func scan(n int, at func(i int) (Op, bool), index func(k int) int) (found Predecessors, isOrdered bool) {
	type client struct {
		// latest is the client's last operation, and answered the last one with a response, whose index is answeredAt.
		latest, answered Op
		answeredAt       int
	}
	clients := map[int]*client{}

	for k := range n {
		i := index(k)
		op, isChecked := at(i)
		if !isChecked {
			continue
		}

		c := clients[op.Client]
		switch {
		case c == nil:
			c = &client{answeredAt: -1}
			clients[op.Client] = c
		case Compare(op, c.latest) < 0:
			return nil, false
		case c.answeredAt >= 0 && (c.answered.Return == op.Call || c.answered == op):
			if found == nil {
				found = Predecessors{}
			}
			found[i] = c.answeredAt
		}

		c.latest = op
		if !op.IsOpen {
			c.answered, c.answeredAt = op, i
		}
	}
	return found, true
}

// Allow reports whether no operation in order, a linearization or its end, comes before its predecessor.
func (p Predecessors) Allow(order []int) bool {
	if len(p) == 0 {
		return true
	}

	isOverdue := map[int]bool{}
	for _, i := range order {
		if isOverdue[i] {
			return false
		}
		if before, ok := p[i]; ok {
			isOverdue[before] = true
		}
	}
	return true
}

// Interleave takes the linearizations of all partitions, and sorts them topologically: each operation follows the
// previous one of its partition and its tie. It returns false if these form a cycle. n and at are as for Find.
//
// Real time needs no edges of its own. No edge leads back in time, so only operations that take effect at the same time
// can form a cycle, and only those change places if linearizations is already in order of time.
func Interleave(
	linearizations []int, n int, at func(i int) (Op, bool), partition func(i int) string,
) (order []int, ok bool) {
	tied := Find(n, at)
	previous := Predecessors{}
	last := map[string]int{}
	for _, i := range linearizations {
		name := partition(i)
		if before, ok := last[name]; ok {
			previous[i] = before
		}
		last[name] = i
	}

	isVisited := make([]bool, n)
	var visit func(i int)
	visit = func(i int) {
		if isVisited[i] {
			return
		}
		isVisited[i] = true

		for _, predecessors := range []Predecessors{previous, tied} {
			if before, ok := predecessors[i]; ok {
				visit(before)
			}
		}
		order = append(order, i)
	}
	for _, i := range linearizations {
		visit(i)
	}
	return order, previous.Allow(order) && tied.Allow(order)
}
