package simtest

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// FSM describes a state machine of type M, with commands of type C, that you've written for a Raft library such as
// hashicorp/raft, dragonboat, or etcd's raft. Only one instance exists at a time, so M may use global variables, as
// long as New resets them.
//
// The results of Apply and State are compared as JSON, and errors by their text. So a field doesn't count if it's
// unexported, or if a tag or a MarshalJSON method leaves it out.
type FSM[M, C any] struct {
	// New returns an instance. dir is an empty directory, except after a restart (see OnDisk).
	New func(dir string) (M, error)
	// Close, if set, releases an instance and stops its goroutines.
	Close func(m M) error
	// OnDisk says that an instance keeps its state in dir. A restart then calls Close, and New with the same directory,
	// and neither restores a snapshot nor replays any commands.
	OnDisk bool

	// Command returns a random command. It may read m, as a leader does, but up to two other commands can be applied
	// before this one. Take random numbers only from r, and choose among a few keys so that commands collide.
	Command func(r *rand.Rand, m M) C
	// Apply applies a command without modifying it, and returns the result. As in a real log, the indexes have gaps.
	Apply func(m M, index uint64, command C) any
	// State returns everything that the members must agree on. Don't derive it from a snapshot, which would hide what
	// snapshots lose.
	State func(m M) any

	// Snapshot captures the state. m may apply more commands before persist is called, and if one of them waits for the
	// snapshot, persist is called from another goroutine. If your library allows no commands in between, save the state
	// right away, and have persist write those bytes.
	Snapshot func(m M) (persist func(*Sink) error, err error)
	// Restore replaces the state of m with a snapshot.
	Restore func(m M, snapshot io.ReadCloser) error
}

// Sink receives a snapshot. It's an io.Writer, and it implements hashicorp/raft's SnapshotSink.
type Sink struct{ data bytes.Buffer }

// Write adds to the snapshot.
func (s *Sink) Write(p []byte) (int, error) { return s.data.Write(p) }

// ID returns a constant.
func (*Sink) ID() string { return "simtest" }

// Cancel does nothing.
func (*Sink) Cancel() error { return nil }

// Close does nothing.
func (*Sink) Close() error { return nil }

// Test gives two instances the same random commands, once for each seed. The second also goes through something that
// can happen to any member: its clock differs, it restarts, or it takes and restores snapshots. The test fails if their
// results or states differ, and prints the few calls that show it. It also fails if a function panics or returns an
// error, or if no command ever changes the state.
//
// No cluster is simulated, so the only option is [Seeds]. To vary the clock, each run starts a child process that
// executes your test up to this call. If you call Test in a loop, give each call its own subtest.
func (f FSM[M, C]) Test(t *testing.T, options ...Option) {
	t.Helper()
	s := &auditSeries{call: gotest.IdentifyCall(t)}
	s.settings, s.testName, s.callSite = readOptions(t, options, false), t.Name(), callSite()
	switch {
	case s.numBugs > 0 || len(s.checks) > 0:
		t.Fatal("simtest: FSM.Test doesn't simulate a cluster, so its only option is Seeds")
	case f.New == nil || f.Command == nil || f.Apply == nil || f.State == nil || f.Snapshot == nil || f.Restore == nil:
		t.Fatal("simtest: an FSM needs New, Command, Apply, State, Snapshot, and Restore")
	}

	dir := t.TempDir()
	s.newAuditor = func(seed uint64, p *probe) *auditor { return f.newAuditor(seed, p, dir) }
	if s.serveClockTask(t) {
		return
	}

	s.newSuite(t)
	commands, changes := 0, 0
	s.suite.Run(1, func(seed uint64) {
		t.Run(gotest.SubtestName(seed), func(t *testing.T) {
			p := newProbe()
			s.guard(t, seed, p, func() error {
				a, script := s.newAuditor(seed, p), randomScript(seed)
				// The clock comes first, because the other treatments would be blamed for a tick of the real one.
				finding := s.auditClockInChild(t, seed, script)
				if finding == "" {
					finding = a.try(a.treatments(), script)
				}
				if finding != "" {
					return errors.New(finding)
				}

				states := resultsOf(script, a.run(script, false), query)
				commands += len(states) - 1
				changes += len(slices.Compact(states)) - 1
				s.suite.Add(&result{Seed: seed, Verdict: seedtest.Passed})
				return nil
			})
		})
	})

	switch c := gotest.Conclude(t, "simtest", s.suite); {
	case s.isAborted || c.Verdict != seedtest.Passed:
	case changes == 0:
		t.Error("simtest: nothing was tested, because no command changed what State returns")
	default:
		t.Logf("simtest: %s passed. %s of %s commands changed the state.",
			english.Count(len(c.Tested), "run"), english.Number(changes), english.Number(commands))
		s.warnOfClock(t)
	}
}

// randomScript returns 10 to 99 commands, with a query of the state before and after each. It has two checkpoints that
// are at most 10 commands apart.
func randomScript(seed uint64) []step {
	r := rand.New(rand.NewPCG(seed, 0))
	indexes := make([]string, 10+r.IntN(90))
	for i, index := 0, 0; i < len(indexes); i++ {
		index += 1 + r.IntN(8)/7
		indexes[i] = strconv.Itoa(index)
	}
	first := r.IntN(len(indexes) - 1)
	second := min(first+1+r.IntN(10), len(indexes)-1)

	script := []step{{statement: query}}
	for i, index := range indexes {
		if ahead := i + r.IntN(3); ahead > i && ahead < len(indexes) && r.IntN(2) == 0 {
			script = append(script, step{statement: choose, argument: indexes[ahead]})
		}
		script = append(script, step{statement: apply, argument: index}, step{statement: query})
		if i == first || i == second {
			script = append(script, step{statement: save})
		}
	}
	return script
}
