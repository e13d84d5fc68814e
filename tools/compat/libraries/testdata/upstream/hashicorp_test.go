// Package upstream reproduces a defect of hashicorp/raft with nothing but the library: its default configuration, its
// in-memory transport and stores, one partition and one slow write. The file can be copied into a report as it is.
package upstream

import (
	"errors"
	"io"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// TestUncommittedEntryIsApplied fails as long as the defect exists. The library's timers are random, so it tries often.
func TestUncommittedEntryIsApplied(t *testing.T) {
	for run := 1; run <= 200 && !t.Failed(); run++ {
		synctest.Test(t, func(t *testing.T) {
			deposed, successor := replaceLeader(t, 400*time.Millisecond)
			for index, command := range deposed {
				if command != successor[index] {
					t.Fatalf("run %d: the old leader has applied %v, and the new one %v", run, deposed, successor)
				}
			}
		})
	}
}

// replaceLeader isolates the leader of three servers, and gives it a command that it can't commit. The next leader's
// first write takes slowWrite, and then the partition heals. It returns what both leaders have applied, by index.
func replaceLeader(t *testing.T, slowWrite time.Duration) (deposed, successor map[uint64]string) {
	var nextNoOpDelay atomic.Int64
	servers := startCluster(t, &nextNoOpDelay)
	old := awaitLeader(servers, nil)
	check(t, old.Apply([]byte("first"), 0).Error())
	time.Sleep(time.Second)

	old.transport.DisconnectAll()
	for _, s := range servers {
		s.transport.Disconnect(old.transport.LocalAddr())
	}
	time.Sleep(200 * time.Millisecond)
	old.Apply([]byte("never committed"), 0)

	nextNoOpDelay.Store(int64(slowWrite))
	next := awaitLeader(servers, old)
	time.Sleep(slowWrite + time.Millisecond)
	connect(servers)
	_ = next.Apply([]byte("second"), 0).Error() // it does not matter whether this one is committed
	time.Sleep(20 * time.Second)

	for _, s := range servers {
		check(t, s.Shutdown().Error())
	}
	time.Sleep(time.Minute) // until the library's goroutines have ended
	return old.machine.commands(), next.machine.commands()
}

type server struct {
	*raft.Raft
	transport *raft.InmemTransport
	machine   *machine
}

func startCluster(t *testing.T, nextNoOpDelay *atomic.Int64) (servers []*server) {
	var cluster raft.Configuration
	for _, id := range []string{"a", "b", "c"} {
		address, transport := raft.NewInmemTransport(raft.ServerAddress(id))
		servers = append(servers, &server{transport: transport, machine: &machine{applied: map[uint64]string{}}})
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(id), Address: address})
	}
	connect(servers)

	for i, s := range servers {
		config := raft.DefaultConfig()
		config.LocalID, config.LogOutput = cluster.Servers[i].ID, io.Discard
		store, snapshots := slowStore{raft.NewInmemStore(), nextNoOpDelay}, raft.NewInmemSnapshotStore()
		check(t, raft.BootstrapCluster(config, store, store, snapshots, s.transport, cluster))

		var err error
		s.Raft, err = raft.NewRaft(config, s.machine, store, store, snapshots, s.transport)
		check(t, err)
	}
	return servers
}

func connect(servers []*server) {
	for _, from := range servers {
		for _, to := range servers {
			from.transport.Connect(to.transport.LocalAddr(), to.transport)
		}
	}
}

func awaitLeader(servers []*server, except *server) *server {
	for ; ; time.Sleep(time.Millisecond) {
		for _, s := range servers {
			if s != except && s.State() == raft.Leader {
				return s
			}
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// slowStore delays one write of a no-op, which is the first write of a leader.
type slowStore struct {
	*raft.InmemStore
	nextNoOpDelay *atomic.Int64
}

func (s slowStore) StoreLogs(entries []*raft.Log) error {
	if entries[0].Type == raft.LogNoop {
		time.Sleep(time.Duration(s.nextNoOpDelay.Swap(0)))
	}
	return s.InmemStore.StoreLogs(entries)
}

// machine records the commands that are applied.
type machine struct {
	mu      sync.Mutex
	applied map[uint64]string
}

func (m *machine) Apply(entry *raft.Log) any {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.applied[entry.Index] = string(entry.Data)
	return nil
}

func (m *machine) commands() map[uint64]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.applied)
}

func (*machine) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (*machine) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }
