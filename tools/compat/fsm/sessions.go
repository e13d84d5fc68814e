// Package fsm is the example of docs/test/state-machines.md: a state machine for hashicorp/raft, and its test.
package fsm

import (
	"encoding/gob"
	"encoding/json"
	"io"
	"maps"
	"time"

	"github.com/hashicorp/raft"
)

// Sessions remembers when each user's session ends.
type Sessions struct{ Ends map[string]time.Time }

// Command starts a session, or ends all that have expired if User is empty.
type Command struct {
	User string
	Time time.Time
}

// Apply implements raft.FSM. It returns the number of sessions.
func (s *Sessions) Apply(entry *raft.Log) any {
	var c Command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		return err
	}

	if c.User != "" {
		s.Ends[c.User] = c.Time.Add(time.Hour)
	} else {
		maps.DeleteFunc(s.Ends, func(_ string, end time.Time) bool { return end.Before(c.Time) })
	}
	return len(s.Ends)
}

// Snapshot implements raft.FSM.
func (s *Sessions) Snapshot() (raft.FSMSnapshot, error) { return snapshot(maps.Clone(s.Ends)), nil }

// Restore implements raft.FSM.
func (s *Sessions) Restore(r io.ReadCloser) error {
	clear(s.Ends)
	return gob.NewDecoder(r).Decode(&s.Ends)
}

type snapshot map[string]time.Time

func (s snapshot) Persist(sink raft.SnapshotSink) error { return gob.NewEncoder(sink).Encode(s) }

func (snapshot) Release() {}
