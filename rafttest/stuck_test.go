package rafttest_test

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// loopRaft does one thing at a time, like a Raft with an event loop. It waits on a channel, so no mutex shows why.
type loopRaft struct {
	*peers.Raft
	busy chan bool
}

func (r loopRaft) do(work func()) {
	r.busy <- true
	work()
	<-r.busy
}

func (r loopRaft) RequestVote(args peers.RequestVoteArgs, reply *peers.RequestVoteReply) {
	r.do(func() { _ = r.Raft.RequestVote(args, reply) })
}

func (r loopRaft) AppendEntries(args peers.AppendEntriesArgs, reply *peers.AppendEntriesReply) {
	r.do(func() { _ = r.Raft.AppendEntries(args, reply) })
}

func (r loopRaft) Snapshot(int, []byte) { r.do(func() {}) }

// loopClient makes its calls inside of wrap.
type loopClient struct {
	peers.Client
	wrap func(func())
}

func (c loopClient) Call(method string, args, reply any) (err error) {
	c.wrap(func() { err = c.Client.Call(method, args, reply) })
	return err
}

func TestBlockedEventLoop(t *testing.T) {
	const applies, calls = "applies", "calls"
	for _, mistake := range []string{"", applies, calls} {
		start := func(n *rafttest.Node) rafttest.Raft {
			r := loopRaft{busy: make(chan bool, 1)}
			onLoop := func(when string, work func()) {
				if mistake == when {
					r.do(work)
				} else {
					work()
				}
			}

			config := peers.Config{ID: n.ID(), Clients: make([]peers.Client, n.Members()), Save: n.Save}
			config.Saved, _ = n.Saved()
			config.Apply = func(index int, command any) { onLoop(applies, func() { n.Apply(index, command) }) }
			for peer := range config.Clients {
				if peer != n.ID() {
					config.Clients[peer] = loopClient{n.Client(peer), func(call func()) { onLoop(calls, call) }}
				}
			}
			r.Raft = peers.New(config)
			return r
		}

		var f *trace.Finding
		for seed := uint64(0); f == nil && (seed < 3 || (mistake != "" && seed < 50)); seed++ {
			f = rafttest.TraceOf(t, start, seed).Finding
		}
		isUnanswered := func(e *trace.Event) bool { return e.Kind == trace.Unanswered }
		if (f == nil) != (mistake == "") || (f != nil && !slices.ContainsFunc(f.Events, isUnanswered)) {
			t.Errorf("with the mistake %q: %+v", mistake, f)
		}
	}
}

// chattyRaft sends large requests without end.
type chattyRaft struct{ *peers.Raft }

func (chattyRaft) Store([]byte, *bool) {}

// Runs without a verdict end the search, but a single one does not.
func TestFlood(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	if flooded := os.Getenv("CASTAWAY_FLOOD"); flooded != "" {
		rafttest.Run(t, func(n *rafttest.Node) rafttest.Raft {
			if flooded == "five members" && n.Members() == 3 {
				panic("three members")
			}
			go func() {
				for {
					n.Call(0, "Store", make([]byte, 1<<20), new(bool))
				}
			}()
			return chattyRaft{peers.Start("")(n).(*peers.Raft)}
		}, rafttest.Seeds(100_000))
		return
	}

	for flooded, want := range map[string]string{
		"all": "could not be tested. With seed", "five members": "panics: three members",
	} {
		child := exec.Command(os.Args[0], "-test.run=^TestFlood$", "-test.parallel=1")
		child.Env = append(os.Environ(), "CASTAWAY_FLOOD="+flooded)
		if output, err := child.CombinedOutput(); err == nil || !bytes.Contains(output, []byte(want)) {
			t.Errorf("%s: got the error %v and the output:\n%s", flooded, err, output)
		}
	}
}

// rejectingRaft rejects all entries, but lets its leader lead.
type rejectingRaft struct{ *peers.Raft }

func (r rejectingRaft) AppendEntries(args peers.AppendEntriesArgs, reply *peers.AppendEntriesReply) {
	_ = r.Raft.AppendEntries(args, reply)
	reply.Success = false
}

// retryingClient repeats a rejected AppendEntries at once.
type retryingClient struct{ peers.Client }

func (c retryingClient) Call(method string, args, reply any) error {
	for {
		err := c.Client.Call(method, args, reply)
		if r, ok := reply.(*peers.AppendEntriesReply); err != nil || !ok || r.Success {
			return err
		}
	}
}

func TestEndlessRetriesGetAVerdict(t *testing.T) {
	run := rafttest.TraceOf(t, func(n *rafttest.Node) rafttest.Raft {
		config := peers.Config{ID: n.ID(), Clients: make([]peers.Client, n.Members()), Save: n.Save, Apply: n.Apply}
		config.Saved, _ = n.Saved()
		for peer := range config.Clients {
			config.Clients[peer] = retryingClient{n.Client(peer)}
		}
		if n.ID() == 0 {
			return rejectingRaft{peers.New(config)}
		}
		return peers.New(config)
	}, 1)
	if f := run.Finding; f == nil || f.Property != "Liveness" {
		t.Errorf("got %+v, want a violation of Liveness", f)
	}
}

func TestSnapshotWithAnotherIndex(t *testing.T) {
	f := rafttest.TraceOf(t, func(n *rafttest.Node) rafttest.Raft {
		n.ApplySnapshot(4, message.EncodeSnapshot(2, 0))
		return peers.Start("")(n)
	}, 7).Finding
	if f == nil || f.Property != "StateMachineSafety" || !strings.HasSuffix(f.Last().String(), "bytes of snapshot 2 with index 4") {
		t.Errorf("got %+v, want a violation that names both indices", f)
	}
}

// countingRaft counts the calls of Snapshot.
type countingRaft struct {
	rafttest.Raft
	snapshots *atomic.Int32
}

func (r countingRaft) Snapshot(int, []byte) { r.snapshots.Add(1) }

func TestSnapshotsKeepTheirOrder(t *testing.T) {
	const seedWithSnapshotOfEachEntry = 13
	var snapshots atomic.Int32
	run := rafttest.TraceOf(t, func(n *rafttest.Node) rafttest.Raft {
		go func() {
			time.Sleep(50 * time.Millisecond)
			n.ApplySnapshot(4, message.EncodeSnapshot(4, 0))
			n.Apply(5, "never proposed")
		}()
		return countingRaft{peers.Start("")(n), &snapshots}
	}, seedWithSnapshotOfEachEntry)
	if snapshots.Load() == 0 {
		t.Fatal("no snapshot was taken: choose another seed")
	}

	i := slices.IndexFunc(run.Events, func(e *trace.Event) bool { return e.Entry != nil })
	if i < 0 || run.Events[i].Kind != trace.SnapshotApplied {
		t.Errorf("got %v, want the applied snapshot before the one that is taken later", run.Events)
	}
}

// The labs of 2026 have no method Kill, so their goroutines keep polling after the last event of a run. The watchdog
// must see progress then, or it blames one of them for a busy loop.
func TestPollingIsProgress(t *testing.T) {
	var stalls atomic.Int32
	rafttest.TraceOf(t, func(n *rafttest.Node) rafttest.Raft {
		go func() {
			for {
				before := rafttest.Progress()
				time.Sleep(100 * time.Millisecond)
				if rafttest.Progress() == before {
					stalls.Add(1)
				}
			}
		}()
		return peers.Start("")(n)
	}, 0)
	if n := stalls.Load(); n > 0 {
		t.Errorf("virtual time has passed %d times without progress", n)
	}
}
