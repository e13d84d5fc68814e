package raftsim_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// runBursts lets many clients send the same request to a follower at once, three times, and settles.
func runBursts(t *testing.T, c Config, clients int, timeout unit.Time, request kv.Request) *World {
	t.Helper()
	c.Schedule = []action.Scheduled{{At: 0, Action: action.Timeout{Member: 2}}, {At: 3*unit.Second + 1, Action: action.Settle{Within: 600 * unit.Second}}}
	for i := range clients {
		name := fmt.Sprint("c", i)
		c.Clients = append(c.Clients, Client{Name: name, Manual: true, Timeout: timeout})
		for at := unit.Second; at <= 3*unit.Second; at += unit.Second {
			c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Invoke{Client: name, Member: 1, Request: request}})
		}
	}

	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(60 * unit.Second)
	return w
}

// droppingCore ignores one kind of message.
type droppingCore struct {
	*raft.Node
	kind raft.MessageKind
}

func (c droppingCore) Step(now time.Duration, in raft.Input) *raft.Output {
	if r, ok := in.(raft.Receive); ok && raft.KindOf(r.Message) == c.kind {
		in = raft.Wake{}
	}
	return c.Node.Step(now, in)
}

func TestResponsivenessFindsDroppedRequests(t *testing.T) {
	for kind, request := range map[raft.MessageKind]kv.Request{
		raft.KindForwardProposal: kv.PutRequest{Key: "k"},
		raft.KindReadIndexReply:  kv.LeaseKeepAliveRequest{ID: 1},
	} {
		c := DefaultConfig(3)
		c.Core = func(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
			n, err := raft.Restore(c, base, tail, i)
			return droppingCore{n, kind}, err
		}
		if v := runBursts(t, c, 1, unit.Second, request).Violation(); v == nil || v.Property != "Responsiveness" {
			t.Errorf("without %v: %v", kind, v)
		}
	}
}

// refusingCore refuses proposals instead of forwarding them.
type refusingCore struct{ *raft.Node }

func (c refusingCore) Step(now time.Duration, in raft.Input) *raft.Output {
	p, ok := in.(raft.Propose)
	if !ok || c.Role() == raft.Leader {
		return c.Node.Step(now, in)
	}

	out := c.Node.Step(now, raft.Wake{})
	out.Refused = append(out.Refused, raft.Refusal{Request: p.Request, Reason: raft.NoLeader})
	return out
}

// leaderlessCore never learns who leads, so that its member postpones all requests.
type leaderlessCore struct{ *raft.Node }

func (c leaderlessCore) Leader() raft.ID {
	if c.Role() == raft.Leader {
		return c.Node.Leader()
	}
	return 0
}

// hastyCore counts entries as durable as soon as it has appended them.
type hastyCore struct{ *raft.Node }

func (c hastyCore) Durable() raft.Index { return c.Last().Index }

// None of these cores loses data in a run without faults, but they must not pass.
func TestFaultyCores(t *testing.T) {
	for property, wrap := range map[string]func(*raft.Node) replica.Core{
		"Responsiveness": func(n *raft.Node) replica.Core { return refusingCore{n} },
		"DurableInLog":   func(n *raft.Node) replica.Core { return hastyCore{n} },
		"Liveness":       func(n *raft.Node) replica.Core { return leaderlessCore{n} },
	} {
		c := DefaultConfig(3)
		c.Core = func(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
			n, err := raft.Restore(c, base, tail, i)
			return wrap(n), err
		}
		w := runBursts(t, c, 1, unit.Second, kv.PutRequest{Key: "k"})
		w.Run(600 * unit.Second)
		if v := w.Violation(); v == nil || v.Property != property {
			t.Errorf("got %v, want a violation of %s", v, property)
		}
	}
}

// Short client timeouts and a long backlog are not violations.
func TestResponsivenessAcceptsSlowClusters(t *testing.T) {
	c := DefaultConfig(3)
	c.Batch, c.Snapshots.Every = 1, 0
	c.Network.Latency.Range = unit.Range{Min: 100 * unit.Millisecond, Max: 100 * unit.Millisecond}
	c.Timing.Election = unit.Range{Min: 300 * unit.Millisecond, Max: 400 * unit.Millisecond}
	w := runBursts(t, c, 1000, unit.Millisecond, kv.PutRequest{Key: "k"})
	last := w.Record().Op(w.Record().OpOfEffect(w.Record().NumEffects() - 1))
	if waited := last.Effect.At - last.Called; waited < c.MinResponseDeadline() {
		t.Errorf("a backlog of %v is too short for this test", waited)
	}
	if v := w.Violation(); v != nil {
		t.Error(v)
	}
}

// A keep-alive between the expiry of a lease and its revocation waits, and then finds no lease.
func TestKeepAliveOfExpiredLease(t *testing.T) {
	for _, member := range []action.Target{1, 2} {
		c := DefaultConfig(3)
		c.Disk.Sync = unit.Range{Min: 45 * unit.Millisecond, Max: 45 * unit.Millisecond}
		c.Clients = []Client{{Name: "A", Manual: true, Timeout: 140 * unit.Millisecond}}
		c.Schedule = []action.Scheduled{{At: 0, Action: action.Timeout{Member: 1}}}
		w, err := New(c)
		if err != nil {
			t.Fatal(err)
		}

		w.Run(unit.Second)
		if _, err := w.Send("A", 1, kv.LeaseGrantRequest{ID: 7, TTL: 1}); err != nil {
			t.Fatal(err)
		}

		w.Run(unit.Second)
		response, err := w.Send("A", member, kv.LeaseKeepAliveRequest{ID: 7})
		if err != nil || response.(kv.LeaseKeepAliveResponse).TTL != 0 {
			t.Errorf("at %v: %v, %v", member, response, err)
		}
	}
}

// A log that was trimmed too early is found when its member restarts, though the cluster could do without that member.
func TestSyncedIsKept(t *testing.T) {
	c := DefaultConfig(3)
	c.Snapshots = Snapshots{Every: 10, Keep: 2, Chunk: 1000}
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}

	w.Run(2 * unit.Second)
	s := w.Storage(1)
	files := s.List(storage.LogDir)
	if len(files) == 0 {
		t.Fatal("there is no log")
	}

	s.Remove(files[len(files)-1]) // as a bug in Trim would
	s.BeginSync("")
	s.EndSync("")
	for _, a := range []action.Action{action.Crash{Member: 1}, action.Restart{Member: 1}} {
		if err := w.Do(a); err != nil {
			t.Fatal(err)
		}
	}
	if v := w.Violation(); v == nil || v.Property != "SyncedIsKept" {
		t.Errorf("the violation is %v", v)
	}
}

// A disk with a fault does not excuse a recovery that overlooks what the disk shows.
func TestWrongRecoveryIsNotExcused(t *testing.T) {
	for _, isWrong := range []bool{false, true} {
		c := DefaultConfig(3)
		if isWrong {
			c.Rules.Wal.ProvesLoss = func(_, _ uint64) bool { return false }
		}

		w, err := New(c)
		if err != nil {
			t.Fatal(err)
		}

		w.Run(2 * unit.Second)
		damage := action.FlipBit{Member: 1, FromEnd: 200} // before the last record, which proves the loss
		for _, a := range []action.Action{damage, action.Crash{Member: 1}, action.Restart{Member: 1}} {
			if err := w.Do(a); err != nil {
				t.Fatal(err)
			}
		}
		if v := w.Violation(); (v != nil) != isWrong || (isWrong && (v.Property != "SyncedIsKept" || v.Excuse != "")) {
			t.Errorf("with a wrong recovery %t, the violation is %v", isWrong, v)
		}
	}
}

// Each check must be able to fail: the test replaces a rule of the paper, and tries random runs with faults until the
// property that the rule protects is violated.
//
// Two rules are missing here, because their violations are rare: MayCommit needs Figure 8 with
// slow disks in exactly the right places, and CommitBound an empty message between others.
// Package raft has transcripts for both.
func TestReplacedRules(t *testing.T) {
	tests := []struct {
		name     string
		change   func(*raft.Rules)
		violates string
	}{
		{"half is a quorum", func(r *raft.Rules) {
			r.IsQuorum = func(votes, voters int) bool { return votes >= voters/2 }
		}, "CommittedIsDurable"},
		{"one is a quorum", func(r *raft.Rules) {
			r.IsQuorum = func(votes, _ int) bool { return votes > 0 }
		}, "ElectionSafety"},
		{"any log is up to date", func(r *raft.Rules) {
			r.UpToDate = func(_, _ raft.Position) bool { return true }
		}, "LeaderCompleteness"},
		{"the longer log is up to date", func(r *raft.Rules) {
			r.UpToDate = func(candidate, own raft.Position) bool { return candidate.Index >= own.Index }
		}, "LeaderCompleteness"},
		{"votes for everybody", func(r *raft.Rules) {
			r.MayGrantVote = func(_, _ raft.ID) bool { return true }
		}, "OneVote"},
		{"conflicts stay", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return false }
		}, "LogMatching"},
		{"conflicts stay, and are applied", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return false }
		}, "StateMachineSafety"},
		{"every append truncates", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return true }
		}, "CommittedIsKept"},
		{"a new leader reads at once", func(r *raft.Rules) {
			r.MayRead = func(_, _ raft.Term) bool { return true }
		}, "linearizability"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			// Most rules fail within 100 seeds. "The longer log is up to date" needs a deposed leader with a longer log
			// to win an election, which can take over 1,000, and each change of the simulator shuffles the runs.
			// To save time, its search begins at the seed that last found it.
			const seeds = 2000
			first := map[string]uint64{"the longer log is up to date": 1230}[test.name]
			for seed := first; seed < first+seeds; seed++ {
				c := generate.CrashConfig(mix.NewSource(seed))
				test.change(&c.Rules.Raft)
				if violatedProperty(t, c) != test.violates {
					continue
				}
				t.Log("found with seed", seed)
				c.Rules = StandardRules()
				if got := violatedProperty(t, c); got != "" {
					t.Errorf("seed %d violates %s with the standard rules", seed, got)
				}
				return
			}
			t.Errorf("%d runs did not violate %s", seeds, test.violates)
		})
	}
}

// violatedProperty runs a configuration and returns the name of the violated property, or "".
func violatedProperty(t *testing.T, c Config) string {
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(generate.FaultPeriod + unit.Second)
	if v := w.Violation(); v != nil {
		traced := slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.PropertyViolated && errors.Is(e.Err, v) })
		if !traced {
			t.Errorf("the trace lacks the violation of %s", v.Property)
		}
		if _, more := w.NextStepTime(); more {
			t.Error("the run continues after a violation")
		}
		return v.Property
	}
	if kvcheck.Check(w.History(), linearize.Options{}).Result == linearize.Violation {
		return "linearizability"
	}
	return ""
}
