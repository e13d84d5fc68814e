package raft_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
)

// change requests a membership change.
func (s *script) change(args []string) error {
	m := s.memberNamed(args[0])
	var target raft.Configuration
	lists := map[string]*[]raft.ID{
		"voters": &target.Voters, "learners": &target.Learners, "promoting": &target.Promoting,
		"removing": &target.Removing,
	}
	var list *[]raft.ID
	for _, word := range args[1:] {
		if lists[word] != nil {
			list = lists[word]
			continue
		}
		*list = append(*list, raft.ID(atoi(word)))
	}
	s.c.step(m, raft.Change{Request: m.request(), Target: target})
	return nil
}

func (s *script) transfer(args []string) error {
	var to raft.ID
	if len(args) > 1 {
		to = s.memberNamed(args[1]).id
	}
	s.c.step(s.memberNamed(args[0]), raft.Transfer{To: to})
	return nil
}

func (s *script) snapshot(args []string) error {
	m := s.memberNamed(args[0])
	i := raft.Index(s.c.checker.applied[m.id])
	if len(args) > 1 {
		i = raft.Index(atoi(args[1]))
	}
	s.c.snapshot(m, i)
	return nil
}

func (s *script) received(args []string) error {
	m := s.memberNamed(args[0])
	if !m.snapshotComplete() {
		return fmt.Errorf("no complete snapshot has arrived")
	}
	s.c.reportSnapshot(m, len(args) == 1)
	return nil
}

func (s *script) lose(args []string) error {
	m := s.memberNamed(args[0])
	if m.node != nil {
		return fmt.Errorf("%v must be down", m)
	}
	if m.lose(atoi(args[1])) {
		s.c.checker.recordLoss(m)
	}
	base, tail := m.recover()
	now := mergeRecords(base, tail)
	s.printf("%v has lost entries: its log ends at %v, and once went to %v", m, lastPosition(now), now.Lost)
	return nil
}
