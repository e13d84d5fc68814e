package libraries

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/castaway-kv/castaway/rafttest"
)

func TestHashicorp(t *testing.T) { rafttest.Run(t, startHashicorp) }

// member connects hashicorp/raft to a node.
type member struct {
	node    *rafttest.Node
	raft    *raft.Raft
	inbox   chan raft.RPC
	stopped chan struct{}

	mu sync.Mutex
	// appended receives the entry of each proposed command. The library tells the index early only to its log store.
	appended map[string]chan *raft.Log
	// offered is the snapshot of the state machine, until that changes.
	offered *snapshot
}

func startHashicorp(node *rafttest.Node) rafttest.Raft {
	m := &member{node: node, inbox: make(chan raft.RPC), stopped: make(chan struct{}), appended: map[string]chan *raft.Log{}}
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.LogLevel = raft.ServerID(address(node.ID())), io.Discard, "off"
	config.HeartbeatTimeout, config.ElectionTimeout = 250*time.Millisecond, 250*time.Millisecond
	config.LeaderLeaseTimeout, config.CommitTimeout = 250*time.Millisecond, 100*time.Millisecond
	config.TrailingLogs = *trailingLogs
	d, fresh := openDisk(m)
	if fresh {
		var cluster raft.Configuration
		for id := range node.Members() {
			cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(address(id)), Address: address(id)})
		}
		must(raft.BootstrapCluster(config, d, d, d, transport{m: m}, cluster))
	}

	var err error
	m.raft, err = raft.NewRaft(config, machine{m}, d, d, d, transport{m: m})
	must(err)
	return m
}

func address(id int) raft.ServerAddress { return raft.ServerAddress(strconv.Itoa(id)) }

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (m *member) Propose(command any) (index, term int, leader bool) {
	text, appended := fmt.Sprint(command), make(chan *raft.Log, 2)
	m.mu.Lock()
	m.appended[text] = appended
	m.mu.Unlock()
	go func() {
		_ = m.raft.Apply([]byte(text), 0).Error()
		appended <- nil
	}()
	if entry := <-appended; entry != nil {
		return int(entry.Index), int(entry.Term), true
	}
	return 0, 0, false
}

func (m *member) State() (term int, leader bool) {
	return int(m.raft.CurrentTerm()), m.raft.State() == raft.Leader
}

func (m *member) Stop() {
	close(m.stopped)
	m.raft.Shutdown()
}

func (m *member) Snapshot(index int, data []byte) {
	m.offered = &snapshot{index, data}
	go m.raft.Snapshot()
}

var errUnreachable = errors.New("no response")

// handle passes a request to the library, and waits for its response.
func handle[R any](m *member, request any, body []byte, response *R) error {
	done := make(chan raft.RPCResponse, 1)
	select {
	case m.inbox <- raft.RPC{Command: request, Reader: bytes.NewReader(body), RespChan: done}:
	case <-m.stopped:
	}

	select {
	case r := <-done:
		if r.Error == nil {
			*response = *r.Response.(*R)
		}
		return r.Error
	case <-m.stopped:
		return errUnreachable
	}
}

func (m *member) RequestVote(request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return handle(m, request, nil, response)
}

func (m *member) RequestPreVote(request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	return handle(m, request, nil, response)
}

func (m *member) AppendEntries(request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return handle(m, request, nil, response)
}

// SnapshotRequest includes the body, which the library streams separately.
type SnapshotRequest struct {
	raft.InstallSnapshotRequest
	Body []byte
}

func (m *member) InstallSnapshot(request *SnapshotRequest, response *raft.InstallSnapshotResponse) error {
	return handle(m, &request.InstallSnapshotRequest, request.Body, response)
}

// transport implements what the library needs of raft.Transport without pipelines and transfers of leadership.
type transport struct {
	raft.Transport
	m *member
}

func call[R any](t transport, to raft.ServerAddress, method string, request any, response *R) error {
	*response = *new(R) // the library reuses it, and gob does not overwrite with zero values
	if peer, _ := strconv.Atoi(string(to)); !t.m.node.Call(peer, method, request, response) {
		return errUnreachable
	}
	return nil
}

func (t transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return call(t, to, "RequestVote", request, response)
}

func (t transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	return call(t, to, "RequestPreVote", request, response)
}

func (t transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	if !*unguarded { // avoid two rare failures of the library, which would hide new ones; see README.md
		if t.m.raft.CurrentTerm() != request.Term {
			return errUnreachable
		}
		request.LeaderCommitIndex = min(request.LeaderCommitIndex, request.PrevLogEntry+uint64(len(request.Entries)))
	}
	return call(t, to, "AppendEntries", request, response)
}

func (t transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, r io.Reader) error {
	body, err := io.ReadAll(r)
	must(err)
	return call(t, to, "InstallSnapshot", SnapshotRequest{*request, body}, response)
}

func (transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t transport) Consumer() <-chan raft.RPC                             { return t.m.inbox }
func (t transport) LocalAddr() raft.ServerAddress                         { return address(t.m.node.ID()) }
func (transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (transport) DecodePeer(data []byte) raft.ServerAddress               { return raft.ServerAddress(data) }
func (transport) SetHeartbeatHandler(func(raft.RPC))                      {}

// machine implements raft.FSM. The library calls it from one goroutine.
type machine struct{ *member }

func (m machine) Apply(entry *raft.Log) any {
	m.offered = nil
	m.node.Apply(int(entry.Index), entry.Data)
	return nil
}

func (m machine) Snapshot() (raft.FSMSnapshot, error) {
	if m.offered == nil {
		return nil, raft.ErrNothingNewToSnapshot
	}
	return m.offered, nil
}

func (m machine) Restore(r io.ReadCloser) error {
	var s snapshot
	must(json.NewDecoder(r).Decode(&s))
	m.offered = nil
	m.node.ApplySnapshot(s.Index, s.Data)
	return nil
}

type snapshot struct {
	Index int
	Data  []byte
}

func (s *snapshot) Persist(sink raft.SnapshotSink) error { return json.NewEncoder(sink).Encode(s) }
func (*snapshot) Release()                               {}
