package fsm

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/castaway-kv/castaway/fuzz/simtest"
)

func TestSessions(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

	simtest.FSM[*Sessions, Command]{
		New: func(string) (*Sessions, error) { return &Sessions{Ends: map[string]time.Time{}}, nil },
		Command: func(r *rand.Rand, _ *Sessions) Command {
			user := []string{"ann", "bob", ""}[r.IntN(3)]
			return Command{user, start.Add(time.Duration(r.IntN(4)) * time.Hour)}
		},
		Apply: func(s *Sessions, index uint64, c Command) any {
			data, _ := json.Marshal(c)
			return s.Apply(&raft.Log{Index: index, Data: data})
		},
		State: func(s *Sessions) any { return s.Ends },
		Snapshot: func(s *Sessions) (func(*simtest.Sink) error, error) {
			snapshot, err := s.Snapshot()
			return func(sink *simtest.Sink) error {
				defer snapshot.Release()
				return snapshot.Persist(sink)
			}, err
		},
		Restore: (*Sessions).Restore,
	}.Test(t)
}
