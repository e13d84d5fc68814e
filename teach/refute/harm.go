package refute

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// maxEndings limits the continuations of a counterexample in which withWrongResponse looks for one.
const maxEndings = 150

// witness returns the client that makes the requests of an ending.
func (s *script) witness() (name string) {
	for _, c := range s.base.Config.Clients {
		if c.Name != scenario.ConsoleClient {
			name = c.Name
		}
	}
	return name
}

// withWrongResponse continues c until a client gets a response that contradicts an earlier one, and describes that. It
// tries the shortest endings first, and returns nil if it finds none.
func withWrongResponse(c *fuzz.Case, stop func() bool) (ending *fuzz.Case, harm string) {
	queue := []*script{continueCase(c)}
	seen := map[string]bool{}
	for ; len(queue) > 0 && len(seen) < maxEndings && !stop(); queue = queue[1:] {
		s := queue[0]
		key := s.stateKey()
		if seen[key] || s.world.HasEnded() {
			continue
		}
		seen[key] = true

		if found := s.withReads(); found != nil {
			return found.result(), raftplay.FindHarm(found.world).Text
		}
		if len(queue) < maxEndings {
			queue = append(queue, s.successors()...)
		}
	}
	return nil, ""
}

// stateKey identifies the states that the search for an ending treats as equal.
func (s *script) stateKey() (text string) {
	for _, id := range s.world.MemberIDs() {
		m := s.world.Member(id)
		text += fmt.Sprintln(m.Role, m.Last, m.Commit, m.Isolated)
	}
	return text
}

// successors returns s after each of these moves: the network heals; a leader gets a write; a member takes over while
// another one is cut off.
func (s *script) successors() (list []*script) {
	add := func(move func(next *script)) {
		next := s.clone()
		move(next)
		next.world.Run(pause)
		list = append(list, next)
	}

	add(func(next *script) { next.do("heal") })
	for _, id := range s.world.MemberIDs() {
		if s.leads(id) {
			add(func(next *script) { next.call(s.witness(), id, fmt.Sprint("put n ", s.world.Record().NumOps())) })
		}
		for _, away := range s.allExcept(id) {
			add(func(next *script) { next.takeOver(id, away) })
		}
	}
	return list
}

func (s *script) takeOver(id, away raft.ID) {
	s.connect(s.allExcept(away)...)
	for range 2 { // a member that has missed a term only learns of it in its first election
		if !s.leads(id) {
			s.do("timeout S%d", id)
			s.world.Run(exchange)
		}
	}
}

// withReads returns s continued with as few reads as show harm, or nil if reading everything everywhere shows none.
func (s *script) withReads() *script {
	if raftplay.FindHarm(s.world) != nil {
		return s
	}

	// The second round catches a member that lacks what a later one has shown in the first.
	all := s.clone()
	for _, key := range s.writtenKeys() {
		for _, id := range slices.Repeat(s.world.MemberIDs(), 2) {
			all.call(s.witness(), id, "get "+key)
		}
	}
	harm := raftplay.FindHarm(all.world)
	if harm == nil {
		return nil
	}

	few := s.clone()
	for _, op := range []int{harm.Earlier, harm.Read} {
		if op >= s.world.Record().NumOps() {
			few.call(s.witness(), all.world.Record().Op(op).Member, "get "+harm.Key)
		}
	}
	if raftplay.FindHarm(few.world) == nil { // a read can have side effects, such as a no-op
		return all
	}
	return few
}

func (s *script) writtenKeys() (keys []string) {
	for i := range s.world.Record().NumOps() {
		op := s.world.Record().Op(i)
		put, ok := op.Request.(kv.PutRequest)
		if ok && op.Name != scenario.ConsoleClient && !slices.Contains(keys, put.Key) {
			keys = append(keys, put.Key)
		}
	}
	return keys
}

// withUnservedClient continues c without partitions, and with a request that fails, although it succeeds under the
// paper's rule, and describes that. It returns nil if there is none.
func withUnservedClient(c *fuzz.Case) (ending *fuzz.Case, harm string) {
	start := continueCase(c)
	if start.world.HasEnded() {
		return nil, "" // the simulator can't continue from an impossible state
	}
	start.do("heal")
	start.world.Run(pause)

	for _, id := range start.world.MemberIDs() {
		s := start.clone()
		for _, request := range []string{"put lunch ramen", "get lunch"} {
			s.call(s.witness(), id, request)
			control := s.result()
			control.Bug = ""
			control.Length += pause // a refusal comes sooner than an OK
			if !isServed(s.world) && isServed(continueCase(control).world) {
				s.world.Run(pause)
				return s.result(), fmt.Sprintf("%s is not served by %s, although no link is blocked.",
					s.witness(), raft.Name(id))
			}
		}
	}
	return nil, ""
}

// isServed reports whether the last request has succeeded.
func isServed(w *raftsim.World) bool {
	if w.Record().NumOps() == 0 {
		return false
	}
	op := w.Record().Op(w.Record().NumOps() - 1)
	return raftplay.HasSucceeded(&op)
}
