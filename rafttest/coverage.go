package rafttest

import (
	"bytes"
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// testedPart is the value of -castaway.part. Later parts of the Raft may be unfinished, and are not used.
var testedPart = trace.Service

func init() {
	flag.Var(&testedPart, "castaway.part",
		"rafttest: test an unfinished Raft only up to this `part` of the lab: elections, log, or persistence")
}

// noteUnreadable remembers why m, the request or the reply of an RPC between members, could not be read.
func (c *cluster) noteUnreadable(m *trace.Message) {
	if m.Problem != "" && !slices.Contains(c.coverage.Unreadable, m.Problem) {
		c.coverage.Unreadable = append(c.coverage.Unreadable, m.Problem)
	}
}

// countSnapshot counts the snapshot on m's disk if it is new. A call of Snapshot proves nothing: it may be a stub.
func (c *cluster) countSnapshot(m *member) {
	if m.raft == nil || c.snapshotEvery == 0 {
		return
	}
	if _, snapshot := m.persistedState(); len(snapshot) > 0 && !bytes.Equal(snapshot, m.snapshot) {
		m.snapshot = snapshot
		c.coverage.SnapshotsTaken++
	}
}

// finalCoverage returns the coverage of a finished run.
func (c *cluster) finalCoverage() (all trace.Coverage) {
	all.Add(c.coverage)
	all.Elections = c.checker.Elections()
	all.Commits = len(c.appliedHashes)
	all.Operations = len(c.history)
	if c.electionsOnly {
		all.Commits = 0 // whatever was applied can't be matched with a proposal
	}

	var logs bool
	if all.VotesFollowed, logs = c.checker.Followed(); logs {
		all.CommitsFollowed = all.Commits
	}
	all.Polling = c.polling.Lines()
	all.Locked = c.locked.Load()
	return all
}

// reportPass prints headline, what the runs have and have not checked, and the number of warnings.
func reportPass(t *testing.T, headline string, c trace.Coverage, warnings int) {
	text, complete := c.Format(testedPart)
	text = headline + "\n" + text
	if warnings > 0 && !testing.Verbose() {
		text += fmt.Sprintf("\nWarnings: %d. Add -v to see them.", warnings)
	}
	if (complete && warnings == 0) || testing.Verbose() || *jsonFlag != "" {
		logf(t, "%s", text)
		return
	}

	gotest.Announce(t, text)
}
