package etcdraft

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/raft"
)

// The benchmarks drive both cores directly, because the adapter's conversions would count against etcd's. The network
// is a queue, and writes are durable immediately. Each log is in memory once: etcd's in MemoryStorage, ours in the
// core.

func BenchmarkReplicate(b *testing.B)      { benchmarkCores(b, 3, 1) }
func BenchmarkReplicateBatch(b *testing.B) { benchmarkCores(b, 3, 64) }
func BenchmarkReplicateFive(b *testing.B)  { benchmarkCores(b, 5, 1) }
func BenchmarkIdle(b *testing.B)           { benchmarkCores(b, 3, 0) }

// benchCluster is a cluster led by its first member. Its methods return when no message is left.
type benchCluster interface {
	propose(commands []string)
	heartbeat()
	// committed returns the last member's commit index.
	committed() int
}

// maxBenchEntries is the log size at which a cluster is replaced, to bound memory.
const maxBenchEntries = 50_000

// benchmarkCores measures the replication of a batch of 16-byte commands or, if batch is 0, a round of heartbeats.
// It reports CPU time on one thread, including garbage collection.
func benchmarkCores(b *testing.B, members, batch int) {
	commands := make([]string, batch)
	for i := range commands {
		commands[i] = fmt.Sprintf("%016d", i)
	}

	measure := func(b *testing.B, newCluster func(members int) benchCluster) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
		b.ReportAllocs()
		c, entries, start := newCluster(members), 0, cputime.Used()
		for b.Loop() {
			if entries >= maxBenchEntries {
				c, entries = newCluster(members), 0
			}
			entries += batch
			if batch > 0 {
				c.propose(commands)
			} else {
				c.heartbeat()
			}
		}

		b.ReportMetric(float64(cputime.Used()-start)/float64(b.N), "ns/op")
		if want := entries + 1; c.committed() != want { // and the leader's no-op
			b.Fatalf("commit index %d, want %d", c.committed(), want)
		}
	}
	b.Run("impl=etcd", func(b *testing.B) { measure(b, newEtcdBench) })
	b.Run("impl=castaway", func(b *testing.B) { measure(b, newCastawayBench) })
}

func firstVoters(n int) (c raft.Configuration) {
	for i := range n {
		c.Voters = append(c.Voters, raft.ID(i+1))
	}
	return c
}

type etcdBench struct {
	nodes    []*etcd.RawNode
	storages []*etcd.MemoryStorage
	queue    []*pb.Message
}

func newEtcdBench(members int) benchCluster {
	c := &etcdBench{}
	for i := range members {
		storage := etcd.NewMemoryStorage()
		must(storage.ApplySnapshot(toSnapshot(&raft.Snapshot{Members: firstVoters(members)})))
		node, err := etcd.NewRawNode(&etcd.Config{
			ID: uint64(i + 1), ElectionTick: 10, HeartbeatTick: 1, Storage: storage, PreVote: true, CheckQuorum: true,
			MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, MaxUncommittedEntriesSize: 1 << 30, Logger: silentLogger,
		})
		must(err)
		c.nodes, c.storages = append(c.nodes, node), append(c.storages, storage)
	}

	must(c.nodes[0].Campaign())
	c.deliver()
	return c
}

func (c *etcdBench) propose(commands []string) {
	entries := make([]*pb.Entry, len(commands))
	for i, command := range commands {
		entries[i] = &pb.Entry{Data: []byte(command)}
	}
	must(c.nodes[0].Step(&pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(1)), Entries: entries}))
	c.deliver()
}

func (c *etcdBench) heartbeat() {
	for _, node := range c.nodes {
		node.Tick()
	}
	c.deliver()
}

func (c *etcdBench) committed() int { return int(c.nodes[len(c.nodes)-1].BasicStatus().GetCommit()) }

func (c *etcdBench) deliver() {
	c.processReadys(0)
	for i := 0; i < len(c.queue); i++ {
		to := c.queue[i].GetTo() - 1
		must(c.nodes[to].Step(c.queue[i]))
		c.processReadys(to)
	}
	c.queue = c.queue[:0]
}

func (c *etcdBench) processReadys(i uint64) {
	for c.nodes[i].HasReady() {
		ready := c.nodes[i].Ready()
		if !etcd.IsEmptyHardState(ready.HardState) {
			must(c.storages[i].SetHardState(ready.HardState))
		}
		must(c.storages[i].Append(ready.Entries))
		c.queue = append(c.queue, ready.Messages...)
		c.nodes[i].Advance(ready)
	}
}

type castawayBench struct {
	nodes    []*raft.Node
	now      time.Duration
	queue    []packet
	batch    []raft.Propose
	sequence uint64
}

type packet struct {
	to    raft.ID
	input raft.Receive
}

func newCastawayBench(members int) benchCluster {
	c, voters := &castawayBench{}, firstVoters(members)
	for _, id := range voters.Voters {
		config := raft.DefaultConfig(id)
		config.HeartbeatInterval, config.MinElectionTimeout = tick, 10*tick
		config.ElectionTimeout = func(raft.ID, raft.Term, int) time.Duration { return 19 * tick }
		node, err := raft.Restore(config, raft.Base{Snapshot: raft.Snapshot{Members: voters}}, nil, 1)
		must(err)
		c.nodes = append(c.nodes, node)
		c.step(id, raft.Wake{})
	}

	c.now = 10 * tick
	c.stepLeader(raft.Campaign{})
	return c
}

func (c *castawayBench) propose(commands []string) {
	c.batch = c.batch[:0]
	for _, command := range commands {
		c.sequence++
		request := raft.RequestID{Member: 1, Incarnation: 1, Sequence: c.sequence}
		c.batch = append(c.batch, raft.Propose{Request: request, Data: command})
	}
	c.stepLeader(raft.ProposeBatch{Proposals: c.batch})
}

// heartbeat wakes only the leader: our core has no ticks, and no follower's timer is due.
func (c *castawayBench) heartbeat() {
	c.now += tick
	c.stepLeader(raft.Wake{})
}

func (c *castawayBench) committed() int { return int(c.nodes[len(c.nodes)-1].Commit()) }

func (c *castawayBench) stepLeader(in raft.Input) {
	c.step(1, in)
	for i := 0; i < len(c.queue); i++ {
		c.step(c.queue[i].to, c.queue[i].input)
	}
	c.queue = c.queue[:0]
}

func (c *castawayBench) step(id raft.ID, in raft.Input) {
	out := c.nodes[id-1].Step(c.now, in)
	for _, s := range out.Sends {
		c.queue = append(c.queue, packet{s.To, raft.Receive{From: id, Message: s.Message}})
	}
	if n := len(out.Writes); n > 0 {
		c.step(id, raft.Written{Number: out.Writes[n-1].Number})
	}
}
