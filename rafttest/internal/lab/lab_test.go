package lab

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
)

// These types have the fields of labrpc that the adapter uses.
type (
	courseEnd struct {
		ch   chan courseRequest
		done chan struct{}
	}
	courseRequest struct {
		svcMeth string
		args    []byte
		replyCh chan courseReply
	}
	courseReply struct {
		ok    bool
		reply []byte
	}
)

// call gives up after an hour, so that the bubbles of these tests end.
func (e *courseEnd) call(method string, args, reply any) bool {
	response := make(chan courseReply)
	timeout := time.After(time.Hour)
	select {
	case e.ch <- courseRequest{method, mustEncode(args), response}:
	case <-e.done: // closed at the end of a test of the course
		return false
	case <-timeout:
		return false
	}

	select {
	case a := <-response:
		return a.ok && decode(a.reply, reply) == nil
	case <-timeout:
		return false
	}
}

func mustEncode(v any) []byte {
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(v); err != nil {
		panic(err)
	}
	return b.Bytes()
}

func decode(data []byte, v any) error { return gob.NewDecoder(bytes.NewReader(data)).Decode(v) }

// The persisters of 2016, 2018 and 2023.
type (
	disk2016 struct{ state, snapshot []byte }
	disk2018 struct{ disk2016 }
	disk2023 struct{ state, snapshot []byte }
)

func (d *disk2016) ReadRaftState() []byte        { return d.state }
func (d *disk2016) ReadSnapshot() []byte         { return d.snapshot }
func (d *disk2016) SaveRaftState(state []byte)   { d.state = state }
func (d *disk2016) SaveSnapshot(snapshot []byte) { d.snapshot = snapshot }
func (d *disk2018) SaveStateAndSnapshot(state, snapshot []byte) {
	d.state, d.snapshot = state, snapshot
}
func (d *disk2023) ReadRaftState() []byte       { return d.state }
func (d *disk2023) ReadSnapshot() []byte        { return d.snapshot }
func (d *disk2023) Save(state, snapshot []byte) { d.state, d.snapshot = state, snapshot }

// The ApplyMsg types of 2016, 2018 and 2021.
type (
	apply2016 struct {
		Index       int
		Command     any
		UseSnapshot bool
		Snapshot    []byte
	}
	apply2018 struct {
		CommandValid bool
		Command      any
		CommandIndex int
	}
	apply2021 struct {
		CommandValid  bool
		Command       any
		CommandIndex  int
		SnapshotValid bool
		Snapshot      []byte
		SnapshotTerm  int
		SnapshotIndex int
	}
)

// stubRaft has the methods of the lab's Raft, but no behavior.
type stubRaft[D, M any] struct {
	peers   []*courseEnd
	me      int
	disk    D
	applied chan M
	killed  bool
}

func makeStubRaft[D, M any](peers []*courseEnd, me int, disk D, applied chan M) *stubRaft[D, M] {
	return &stubRaft[D, M]{peers: peers, me: me, disk: disk, applied: applied}
}

func (p *stubRaft[D, M]) Start(command any) (index, term int, leader bool) {
	return command.(int), p.me, true
}
func (p *stubRaft[D, M]) GetState() (term int, leader bool) { return p.me, true }
func (p *stubRaft[D, M]) Kill()                             { p.killed = true }

// recordingNode is a Node that logs the calls it receives.
type recordingNode struct {
	mu              sync.Mutex
	lines           []string
	state, snapshot []byte
}

func (r *recordingNode) write(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, fmt.Sprintf(format, args...))
}

func (r *recordingNode) ID() int                       { return 1 }
func (r *recordingNode) Members() int                  { return 3 }
func (r *recordingNode) Saved() ([]byte, []byte)       { return r.state, r.snapshot }
func (r *recordingNode) Apply(index int, cmd any)      { r.write("entry %d: %v", index, cmd) }
func (r *recordingNode) ApplySnapshot(i int, s []byte) { r.write("snapshot %d: %s", i, s) }

// CallEncoded replies with ten times the argument after a second. Member 0 is unreachable.
func (r *recordingNode) CallEncoded(peer int, method string, args []byte) []byte {
	var n int
	if err := decode(args, &n); err != nil {
		panic(err)
	}
	r.write("%s(%d) to %d", method, n, peer)
	time.Sleep(time.Second)
	if peer == 0 {
		return nil
	}
	return mustEncode(10 * n)
}

func startStubRaft[D, M any](t *testing.T, n Node) (*raftMember, *stubRaft[D, M]) {
	l, err := NewRaftAdapter(makeStubRaft[D, M])
	if err != nil {
		t.Fatal(err)
	}

	m := l.Start(n).(*raftMember)
	p := m.RPCReceivers()[0].(*stubRaft[D, M])
	// A bubble ends when all of its goroutines have ended.
	t.Cleanup(func() {
		m.Stop()
		close(p.applied)
		for _, peer := range p.peers {
			close(peer.ch)
		}
	})
	return m, p
}

func TestLabrpcCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recordingNode
		m, p := startStubRaft[*disk2023, apply2021](t, &r)

		var reply int
		if !p.peers[2].call("Raft.Ask", 7, &reply) || reply != 70 {
			t.Errorf("the reply is %d, want 70", reply)
		}
		if p.peers[0].call("Raft.Tell", 8, &reply) {
			t.Error("member 0 replied")
		}
		if want := []string{"Raft.Ask(7) to 2", "Raft.Tell(8) to 0"}; !slices.Equal(r.lines, want) {
			t.Errorf("the calls were %q, want %q", r.lines, want)
		}
		if index, term, leader := m.Propose(5); index != 5 || term != 1 || !leader {
			t.Errorf("Propose(5) returned %d, %d, %t", index, term, leader)
		}
	})
}

// A student's Raft may keep running after Kill. It must neither reach other members nor block with its lock held.
func TestLabrpcStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recordingNode
		m, p := startStubRaft[*disk2023, apply2021](t, &r)
		replies := make(chan bool, len(p.peers))
		for _, peer := range p.peers {
			go func() { replies <- peer.call("Raft.Ask", 1, new(int)) || peer.call("Raft.Ask", 2, new(int)) }()
		}

		synctest.Wait()
		m.Stop()
		for i := range 3 {
			p.applied <- apply2021{CommandValid: true, CommandIndex: i}
		}

		time.Sleep(time.Minute)
		if len(replies) > 0 {
			t.Error("a stopped member got a reply")
		}
		if !p.killed || len(r.lines) != 3 {
			t.Errorf("killed is %t; the first three calls, and nothing else, should have arrived: %q", p.killed, r.lines)
		}

		for range p.peers {
			<-replies
		}
	})
}

func TestLabrpcApply(t *testing.T) {
	entry := []string{"entry 1: 100"}
	t.Run("2016", func(t *testing.T) {
		testApply(t, entry, apply2016{Index: 1, Command: 100})
	})
	t.Run("2018", func(t *testing.T) {
		testApply(t, entry, apply2018{true, 100, 1}, apply2018{Command: "a message of the student's own"})
	})
	t.Run("2021", func(t *testing.T) {
		testApply(t, append(entry, "snapshot 5: five"), apply2021{CommandValid: true, Command: 100, CommandIndex: 1},
			apply2021{SnapshotValid: true, Snapshot: []byte("five"), SnapshotTerm: 2, SnapshotIndex: 5})
	})
}

// conditionalRaft lets the service decide whether to install a snapshot, as in the labs of 2021.
type conditionalRaft struct{ studentRaft }

func (conditionalRaft) CondInstallSnapshot(int, int, []byte) bool { return true }

// Only with CondInstallSnapshot may entries that a snapshot contains arrive after it.
func TestEntriesAfterSnapshot(t *testing.T) {
	for raft, want := range map[studentRaft][]string{
		conditionalRaft{}:       {"snapshot 5: five", "entry 6: 100"},
		struct{ studentRaft }{}: {"snapshot 5: five", "entry 5: 100", "entry 6: 100"},
	} {
		var r recordingNode
		m := &raftMember{node: &r, raft: raft}
		m.applyMessage(reflect.ValueOf(apply2021{SnapshotValid: true, Snapshot: []byte("five"), SnapshotIndex: 5}))
		for _, index := range []int{5, 6} {
			m.applyMessage(reflect.ValueOf(apply2021{CommandValid: true, Command: 100, CommandIndex: index}))
		}
		if !slices.Equal(r.lines, want) {
			t.Errorf("%T: applied %q, want %q", raft, r.lines, want)
		}
	}
}

func testApply[M any](t *testing.T, want []string, messages ...M) {
	synctest.Test(t, func(t *testing.T) {
		var r recordingNode
		_, p := startStubRaft[*disk2016, M](t, &r)
		for _, m := range messages {
			p.applied <- m
		}
		synctest.Wait()
		if !slices.Equal(r.lines, want) {
			t.Errorf("applied %q, want %q", r.lines, want)
		}
	})
}

func TestLabrpcDisk(t *testing.T) {
	t.Run("2016", testDisk[*disk2016])
	t.Run("2018", testDisk[*disk2018])
	t.Run("2023", testDisk[*disk2023])
}

// testDisk checks that a restarted member has the saved state, and does not see later writes of the old incarnation.
func testDisk[D persister](t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recordingNode
		first, _ := startStubRaft[D, apply2018](t, &r)
		saveMethod(first.disk)([]byte("state"), []byte("snapshot"))
		r.state, r.snapshot = first.PersistedState()

		second, _ := startStubRaft[D, apply2018](t, &r)
		saveMethod(first.disk)([]byte("late"), nil)
		state, snapshot := second.PersistedState()
		if string(state) != "state" || string(snapshot) != "snapshot" {
			t.Errorf("the disk has %q and %q after the restart", state, snapshot)
		}
	})
}

func TestLabrpcRefusesOtherFunctions(t *testing.T) {
	type ends = []*courseEnd
	type applied = chan apply2018
	type student = *stubRaft[*disk2023, apply2018]
	for _, test := range []struct {
		make any
		want string
	}{
		{nil, "takes the lab's Make function"},
		{student(nil), "takes the lab's Make function"},
		{func(ends, int, *disk2023) student { return nil }, "has four parameters"},
		{func([]string, int, *disk2023, applied) student { return nil }, "parameter 1 of Make: it is []string"},
		{func(ends, string, *disk2023, applied) student { return nil }, "parameter 2 of Make: it is string"},
		{func(ends, int, *bytes.Buffer, applied) student { return nil }, "parameter 3 of Make: it is *bytes.Buffer"},
		{func(ends, int, *disk2023, chan int) student { return nil }, "parameter 4 of Make: it is chan int"},
		{func(ends, int, *disk2023, applied) error { return nil }, "the result of Make: error"},
	} {
		if _, err := NewRaftAdapter(test.make); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%T: the message is %v, want %q", test.make, err, test.want)
		}
	}
}

func TestLabKVRefusesOtherFunctions(t *testing.T) {
	type clerk struct{ appendClerk }
	for _, test := range []struct {
		server, clerk any
		want          string
	}{
		{kv.StartKVServer, nil, "takes two functions"},
		{kv.MakeClerk, kv.MakeClerk, "can't call func([]*labrpc.ClientEnd) *kv.Clerk"},
		{kv.StartKVServer, kv.MakeVersionClerk, ""},
		{kv.StartKVServer, func([]*labrpc.ClientEnd) clerk { return clerk{} }, ""},
		{kv.StartKVServer, func([]*labrpc.ClientEnd) string { return "" }, "can't use the clients that func([]*labrpc.ClientEnd) string makes"},
		{kv.StartKVServer, func([]string) clerk { return clerk{} }, "can't use the clients"},
	} {
		got := ""
		if _, err := NewServiceAdapter(test.server, test.clerk); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, test.want) || (got != "" && test.want == "") {
			t.Errorf("%T, %T: the message is %q, want %q", test.server, test.clerk, got, test.want)
		}
	}
}
