package rafttest

import (
	"math/rand"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// electorConfig describes a Raft that has only elections.
type electorConfig struct {
	// The election timeout is between timeout and timeout+spread.
	timeout, spread time.Duration
	// eager makes member 0 start the first election at once.
	eager bool
	// onlyFirst lets only member 0 start elections.
	onlyFirst bool
	// mute lets a candidate win without asking anybody.
	mute bool
}

type elector struct {
	electorConfig
	node            *Node
	mu              sync.Mutex
	term, votes     int
	leader, stopped bool
	deadline        time.Time
}

// Ballot is the request and the reply of both RPCs. It lacks the fields about logs, so the checker can't read it.
type Ballot struct {
	Term    int
	Granted bool
}

func (config electorConfig) start(n *Node) Raft {
	e := &elector{electorConfig: config, node: n}
	if !e.eager || n.ID() > 0 {
		e.resetTimer()
	}

	go func() {
		if e.eager {
			time.Sleep(10 * time.Millisecond) // until the others have started
		}
		for pause := e.tick(); pause > 0; pause = e.tick() {
			time.Sleep(pause)
		}
	}()
	return e
}

func (e *elector) resetTimer() {
	e.deadline = time.Now().Add(e.timeout + time.Duration(rand.Int63n(int64(e.spread))))
}

// tick sends heartbeats or starts an election, and returns the time until the next tick, or 0 after Stop.
func (e *elector) tick() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.stopped:
		return 0
	case e.leader:
		e.broadcast("Heartbeat")
		e.resetTimer()
	case !time.Now().Before(e.deadline):
		e.resetTimer()
		if !e.onlyFirst || e.node.ID() == 0 {
			e.term++
			e.votes = 1
			e.leader = e.mute
			e.broadcast("RequestVote")
		}
	}
	return min(time.Until(e.deadline), e.timeout/3)
}

func (e *elector) broadcast(method string) {
	if e.mute {
		e.term = e.node.ID() + 1 // no two members lead the same term
		return
	}

	for peer := range e.node.Members() {
		term := e.term
		if peer != e.node.ID() {
			go func() {
				var reply Ballot
				if !e.node.Call(peer, method, Ballot{Term: term}, &reply) {
					return
				}
				e.mu.Lock()
				defer e.mu.Unlock()
				e.adopt(reply.Term)
				if reply.Granted && term == e.term {
					e.votes++
					e.leader = e.votes > e.node.Members()/2
				}
			}()
		}
	}
}

// adopt steps down if term is new, and reports whether it is.
func (e *elector) adopt(term int) bool {
	if term <= e.term {
		return false
	}
	e.term = term
	e.leader = false
	return true
}

func (e *elector) RequestVote(args Ballot, reply *Ballot) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if reply.Granted = e.adopt(args.Term); reply.Granted {
		e.resetTimer()
	}
	reply.Term = e.term
}

func (e *elector) Heartbeat(args Ballot, reply *Ballot) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.adopt(args.Term)
	if args.Term == e.term {
		e.resetTimer()
	}
	reply.Term = e.term
}

func (e *elector) Propose(any) (index, term int, leader bool) { return -1, -1, true }

func (e *elector) State() (term int, leader bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.term, e.leader
}

func (e *elector) Stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.stopped = true
}

// runSeeds runs seeds until one fails, and returns the coverage and the finding, if any.
func runSeeds(t *testing.T, start Start, seeds uint64, noCrashes bool) (all trace.Coverage, f *trace.Finding) {
	t.Helper()
	for seed := uint64(0); seed < seeds && f == nil; seed++ {
		var c *cluster
		run, err := simulate(t, start, seed, faults.Generate(seed, 0), func(made *cluster) {
			c = made
			made.noCrashes = noCrashes
		})
		if err != nil {
			t.Fatal(err)
		}
		all.Add(c.finalCoverage())
		f = run.Finding
	}
	return all, f
}

func TestLiveness(t *testing.T) {
	const ms = time.Millisecond
	seeds := depth.Seeds(3, 20)

	for _, test := range []struct {
		name string
		raft electorConfig
		want string
	}{
		{"slow", electorConfig{timeout: 10 * time.Second, spread: 10 * time.Second}, ""},
		{"very slow", electorConfig{timeout: 3 * time.Minute, spread: time.Minute}, ""},
		{"slow after the first election", electorConfig{timeout: 30 * time.Second, spread: 30 * time.Second, eager: true}, ""},
		{"fast", electorConfig{timeout: 5 * ms, spread: 5 * ms}, ""},
		{"narrow", electorConfig{timeout: time.Second, spread: 2 * ms}, ""},
		{"mute", electorConfig{timeout: 300 * ms, spread: 300 * ms, mute: true}, "the first leader"},
		{"one candidate", electorConfig{timeout: 300 * ms, spread: 300 * ms, onlyFirst: true}, "a new leader"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, f := runSeeds(t, test.raft.start, seeds, true)
			switch {
			case test.want == "" && (f != nil || c.Elections < 2*int(seeds)):
				t.Errorf("%d elections, finding: %+v", c.Elections, f)
			case test.want != "" && (f == nil || f.Property != "Liveness" || !strings.Contains(f.Last().String(), test.want)):
				t.Errorf("finding: %+v, want %q", f, test.want)
			}
		})
	}
}

// If no message shows the leader of a service, the first response to a client must start the faults.
func TestServiceWithUnreadableMessages(t *testing.T) {
	var c *cluster
	run, err := simulate(t, LabKV(kv.StartKVServer, kv.MakeClerk), 0, faults.Generate(0, 3), func(made *cluster) {
		c = made
		made.decode = func(any) any { return struct{}{} }
	})
	if err != nil || run.Finding != nil || c.recovery.start == 0 {
		t.Fatalf("error: %v, finding: %+v, recovery at %v", err, run.Finding, c.recovery.start)
	}
	if coverage := c.finalCoverage(); slices.Contains(coverage.Checked(), "ElectionSafety") {
		t.Errorf("checked: %q", coverage.Checked())
	}
}

func TestCoverage(t *testing.T) {
	for _, test := range []struct {
		name      string
		start     Start
		noCrashes bool
		// checked is the number of properties, and gaps has a part of the text for each thing that is not checked.
		checked int
		gaps    []string
	}{
		{"complete", Labrpc(mutex.Make), false, 9, nil},
		{"no crashes", Labrpc(mutex.Make), true, 9, []string{"persistence"}},
		{"service", LabKV(kv.StartKVServer, kv.MakeClerk), false, 4, []string{"the service hides it"}},
		{
			"elections", electorConfig{timeout: time.Second, spread: time.Second}.start, true, 2,
			[]string{"no command got an index", "voting rules", "Heartbeat has no field recognized as prevLogIndex"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, f := runSeeds(t, test.start, 4, test.noCrashes)
			gaps := append(c.Unexercised(trace.Snapshots), c.Unobserved()...)
			unsaid := func(want string) bool { return !strings.Contains(strings.Join(gaps, "\n"), want) }
			if f != nil || len(c.Checked()) != test.checked || slices.ContainsFunc(test.gaps, unsaid) || (!test.noCrashes && len(gaps) != len(test.gaps)) {
				t.Errorf("finding: %+v\nchecked: %q\nnot checked: %q", f, c.Checked(), gaps)
			}
		})
	}
}
