package raft

// arenaSize is the number of values that are allocated at once.
const arenaSize = 32

// arena allocates the messages and records of replication in blocks, because allocating them
// one by one costs more than processing them. Each value is used only once. A clone starts with
// its own arena.
type arena[T any] struct {
	block []T
	// used is how many values of the block are in use.
	used int
}

// alloc returns a new zero value.
func (s *arena[T]) alloc() *T {
	if s.used == len(s.block) {
		s.block, s.used = make([]T, arenaSize), 0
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
