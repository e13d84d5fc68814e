package raft

// arenaSize is the number of values in each block that an arena allocates.
const arenaSize = 32

// arena batch-allocates values of T, because one heap allocation per replication message costs more than processing
// the message. Values are never reused.
type arena[T any] struct {
	block []T
	// used counts the values that have been handed out from the arena's current block.
	used int
}

// alloc returns a new zero value.
func (s *arena[T]) alloc() *T {
	if s.used == len(s.block) {
		s.block = make([]T, arenaSize)
		s.used = 0
	}
	s.used++
	return s.newest()
}

// newest returns the value that was allocated last, nil if there is none.
func (s *arena[T]) newest() *T {
	if s.used == 0 {
		return nil
	}
	return &s.block[s.used-1]
}
