package raftsim

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
)

// stateComparison is the result of comparing the connected members with their leader. The members agree only if all
// three lists are empty.
type stateComparison struct {
	// unmet describes the differences that keep the cluster from being settled.
	unmet []string
	// differing counts the entries of unmet that are about a different state.
	differing int
	// corrupted lists the members whose stores differ from the leader's in a way that only an operator can repair.
	corrupted []raft.ID
	// skipped lists the members that could not be compared.
	skipped []raft.ID
}

// describeUnawareMembers describes the connected members that do not know their leader.
func (s *settleCheck) describeUnawareMembers(w *World) (list []string) {
	l := &s.leadership
	for _, id := range l.connected {
		if r := w.Replica(id); r != nil && r.Node().Leader() != l.leader {
			list = append(list, fmt.Sprintf("%s does not know that %s leads", raft.Name(id), raft.Name(l.leader)))
		}
	}
	return list
}

// compareStates compares each connected member with the leader, after the same entries. As a side effect, it reports a
// violation if their copies of Config.Machine differ.
func (s *settleCheck) compareStates(w *World) (c stateComparison) {
	for _, id := range s.leadership.connected {
		s.compareWithLeader(w, id, &c)
	}
	return c
}

// compareWithLeader adds to c how member id differs from the leader.
func (s *settleCheck) compareWithLeader(w *World, id raft.ID, c *stateComparison) {
	leaderID := s.leadership.leader
	r, leader := w.Replica(id), w.Replica(leaderID)
	if r == nil {
		c.skipped = append(c.skipped, id)
		return
	}

	// Under load, two members have hardly ever applied the same entries at the same moment. So compare the states that
	// they will have at the higher of their two indexes.
	index := max(r.Applied(), leader.Applied())
	state := s.stateAfter(w, id, index)
	leaderState := s.stateAfter(w, leaderID, index)
	switch {
	case state == nil || leaderState == nil:
		c.skipped = append(c.skipped, id)
	case !w.hasSettledState(state, leaderState):
		w.checkUserState(index, [2]raft.ID{id, leaderID}, [2]*machine.Machine{state, leaderState})
		c.differing++
		c.unmet = append(c.unmet, fmt.Sprintf("%s has a different state than %s", raft.Name(id), raft.Name(leaderID)))
	case len(w.Excuses()) > 0 && !haveSameHistory(state, leaderState): // only a fault beyond the model can cause that
		c.corrupted = append(c.corrupted, id)
	}

	if r.Applied() == leader.Node().Last().Index {
		if text := w.safety.WhyNotRecovered(id, r.Node()); text != "" {
			c.unmet = append(c.unmet, text)
		}
	}
}

// haveSameHistory reports whether the stores of a and b have the same versions of all keys. Their hashes cover only the
// newest versions, and so miss a corrupted value that has been overwritten.
func haveSameHistory(a, b *machine.Machine) bool {
	var savedA, savedB bytes.Buffer
	_ = a.Store().Save(&savedA) // writing to memory can't fail
	_ = b.Store().Save(&savedB)
	return bytes.Equal(savedA.Bytes(), savedB.Bytes())
}

// stateAfter returns the state machine that the running member id will have once it has applied the committed log up
// to index. The member does not change. The result is nil if the entries that it lacks have been compacted.
func (s *settleCheck) stateAfter(w *World, id raft.ID, index raft.Index) *machine.Machine {
	r := w.Replica(id)
	if r.Applied() == index {
		return r.Machine()
	}

	var entries []raft.Entry
	for i := r.Applied() + 1; i <= index; i++ {
		e, isKept := s.committedEntry(w, i)
		if !isKept {
			return nil
		}
		entries = append(entries, e)
	}
	return r.MachineAfter(entries)
}

// committedEntry returns the committed entry at index i, or false if no connected member's log has it.
func (s *settleCheck) committedEntry(w *World, i raft.Index) (raft.Entry, bool) {
	for _, id := range s.leadership.connected {
		if r := w.Replica(id); r != nil && w.safety.HasCommitted(id, i) {
			if e, isKept := r.Node().Entry(i); isKept {
				return e, true
			}
		}
	}
	return raft.Entry{}, false
}

// describeCaveats describes the alarms of a settled cluster, and the members that are not known to agree with their
// leader. None of that violates Liveness: only an operator can disarm an alarm, or repair a store.
func (s *settleCheck) describeCaveats(w *World, c *stateComparison) (list []string) {
	alarms := w.Replica(s.leadership.leader).Machine().Alarms()
	isRaised := func(alarm kv.Alarm) bool {
		return slices.ContainsFunc(alarms, func(a kv.MemberAlarm) bool { return a.Alarm == alarm })
	}
	if isRaised(kv.NoSpace) {
		list = append(list, "the NOSPACE alarm is blocking puts")
	}
	if isRaised(kv.Corrupt) {
		list = append(list, "the CORRUPT alarm is blocking writes")
	}

	for _, id := range c.corrupted {
		list = append(list, "the store of "+raft.Name(id)+" differs from the leader's")
	}
	for _, id := range c.skipped {
		list = append(list, "the state of "+raft.Name(id)+" could not be compared with the leader's")
	}
	return list
}
