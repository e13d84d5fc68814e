package direct

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A follower limits its commit index to the end of its own log instead of the request's last entry, so it can apply an
// old entry that the leader is about to overwrite. The test uses the library's default configuration.
func TestRaftCommit(t *testing.T) {
	replaceLeader(t, func(transport *raft.InmemTransport) raft.Transport { return transport })
}

// Applying the limit from rule 5 of the Raft paper's Figure 2 to each request outside the pipeline removes the bug.
func TestRaftCommitControl(t *testing.T) {
	replaceLeader(t, func(transport *raft.InmemTransport) raft.Transport { return limitingTransport{transport} })
}

type limitingTransport struct{ *raft.InmemTransport }

func (l limitingTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, request.PrevLogEntry+uint64(len(request.Entries)))
	return l.InmemTransport.AppendEntries(id, to, request, response)
}

// replaceLeader isolates the leader of three servers and gives it a command that it can't commit. The next leader's
// first write is slow, and then the partition heals. Because the library's timers are random, this is repeated.
func replaceLeader(t *testing.T, wrap func(*raft.InmemTransport) raft.Transport) {
	const slowWrite = 400 * time.Millisecond
	for run := 0; run < 200 && !t.Failed(); run++ {
		synctest.Test(t, func(t *testing.T) {
			var nextNoOpDelay atomic.Int64
			servers := startCluster(t, *raft.DefaultConfig(), wrap, &nextNoOpDelay)
			old := awaitLeader(servers, nil)
			check(t, old.Apply([]byte("first"), 0).Error())
			time.Sleep(time.Second)

			isolate(servers, old)
			time.Sleep(200 * time.Millisecond)
			old.Apply([]byte("never committed"), 0)

			nextNoOpDelay.Store(int64(slowWrite))
			next := awaitLeader(servers, old)
			time.Sleep(slowWrite + time.Millisecond)
			heal(servers)
			next.Apply([]byte("second"), 0)
			time.Sleep(20 * time.Second)

			if old.machine.hasApplied("never committed") && !next.machine.hasApplied("never committed") {
				t.Error("a follower applies an entry that was never committed")
			}
		})
	}
}

type server struct {
	*raft.Raft
	transport *raft.InmemTransport
	machine   *machine
}

func startCluster(t *testing.T, config raft.Config, wrap func(*raft.InmemTransport) raft.Transport, nextNoOpDelay *atomic.Int64) (servers []*server) {
	var cluster raft.Configuration
	for _, id := range []string{"a", "b", "c"} {
		address, transport := raft.NewInmemTransport(raft.ServerAddress(id))
		servers = append(servers, &server{transport: transport, machine: &machine{}})
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(id), Address: address})
	}
	heal(servers)

	for i, s := range servers {
		config.LocalID, config.LogOutput = cluster.Servers[i].ID, io.Discard
		store, snapshots := slowStore{raft.NewInmemStore(), nextNoOpDelay}, raft.NewInmemSnapshotStore()
		check(t, raft.BootstrapCluster(&config, store, store, snapshots, s.transport, cluster))

		var err error
		s.Raft, err = raft.NewRaft(&config, s.machine, store, store, snapshots, wrap(s.transport))
		check(t, err)
	}

	t.Cleanup(func() {
		for _, s := range servers {
			check(t, s.Shutdown().Error())
		}
		time.Sleep(time.Minute) // until the library's goroutines have ended
	})
	return servers
}

func isolate(servers []*server, isolated *server) {
	isolated.transport.DisconnectAll()
	for _, s := range servers {
		s.transport.Disconnect(isolated.transport.LocalAddr())
	}
}

func heal(servers []*server) {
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

// machine records which commands it has applied, and counts the snapshots that it has restored. Its own are empty.
type machine struct {
	applied  sync.Map
	restores atomic.Int64
}

func (m *machine) Apply(entry *raft.Log) any {
	m.applied.Store(string(entry.Data), true)
	return nil
}

func (m *machine) hasApplied(command string) bool {
	_, ok := m.applied.Load(command)
	return ok
}

func (m *machine) Restore(io.ReadCloser) error {
	m.restores.Add(1)
	time.Sleep(100 * time.Millisecond) // so that virtual time advances even if this is called in a loop
	return nil
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) { return m, nil }
func (*machine) Persist(raft.SnapshotSink) error       { return nil }
func (*machine) Release()                              {}
