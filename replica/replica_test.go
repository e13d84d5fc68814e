package replica_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// The transcripts follow a put from the request through the log to the reply.
func TestTranscripts(t *testing.T) {
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			var trace strings.Builder
			c := newCluster(n, &trace)
			c.settle()
			c.elect(c.members[0])
			c.tracef("\n--- a put")
			c.step(c.members[0], replica.Request{Ticket: 1, Request: put("x", "1")})
			c.settle()
			c.tracef("\n--- two puts while a sync is in flight share the next one")
			for ticket := range uint64(3) {
				c.step(c.members[0], replica.Request{Ticket: ticket + 2, Request: put("x", fmt.Sprint(ticket+2))})
			}

			c.settle()
			if n > 1 {
				c.tracef("\n--- a put through a follower")
				c.step(c.members[1], replica.Request{Ticket: 5, Request: put("y", "1")})
				c.settle()
			}

			c.tracef("\n--- a read")
			c.step(c.members[n-1], replica.Request{Ticket: 6, Request: getX()})
			c.settle()
			golden.Check(t, fmt.Sprintf("testdata/put-%d.txt", n), trace.String())
			if c.failure != "" {
				t.Error(c.failure)
			}
		})
	}
}

// Under random operations, no message depends on unsynced state, at most one Sync is in flight, no refused request is
// applied, and crashed members can restart.
func TestChaos(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "members"), nil)
		if rapid.Bool().Draw(t, "elected") {
			c.settle()
			c.elect(c.members[0])
		}

		ticket := uint64(0)
		for range rapid.IntRange(20, 150).Draw(t, "operations") {
			m := c.members[rapid.IntRange(0, len(c.members)-1).Draw(t, "member")]
			randomStep(t, c, m, &ticket)
			if c.failure != "" {
				t.Fatal(c.failure)
			}
		}

		for ticket, r := range c.replies {
			a, applied := c.applied[ticket]
			switch {
			case r.Err != nil && r.Index == 0 && applied:
				t.Errorf("ticket %d was refused (%v) and applied at %v", ticket, r.Err, a.Position)
			case r.Index > 0 && (!applied || a.Position.Index != r.Index || fmt.Sprint(a.Response, a.Err) != fmt.Sprint(r.Response, r.Err)):
				t.Errorf("ticket %d got %+v; applied: %+v", ticket, r, a)
			}
		}
	})
}

// randomStep performs one random operation on the cluster or on member m.
func randomStep(t *rapid.T, c *cluster, m *member, ticket *uint64) {
	op := rapid.SampledFrom([]string{"deliver", "deliver", "deliver", "sync", "sync", "wake", "request", "request", "settle", "drop", "crash"}).Draw(t, "operation")
	switch {
	case op == "deliver" && len(c.inflight) > 0:
		c.deliver(rapid.IntRange(0, len(c.inflight)-1).Draw(t, "packet"))
	case op == "drop" && len(c.inflight) > 0:
		i := rapid.IntRange(0, len(c.inflight)-1).Draw(t, "packet")
		c.inflight = slices.Delete(c.inflight, i, i+1)
	case op == "settle":
		c.settle()
	case m.replica == nil:
		c.start(m)
	case op == "sync" && m.busy:
		c.sync(m)
	case op == "wake":
		m.now = m.wake
		c.step(m, replica.Wake{})
	case op == "request":
		*ticket++
		r := rapid.SampledFrom([]kv.Request{
			put("x", fmt.Sprint(*ticket)), getX(),
			kv.PutRequest{},
			kv.LeaseGrantRequest{ID: 1, TTL: 100},
			kv.LeaseKeepAliveRequest{ID: 1},
			kv.LeaseTimeToLiveRequest{ID: 1, Keys: true},
		}).Draw(t, "request")
		c.step(m, replica.Request{Ticket: *ticket, Request: r})
	case op == "crash":
		c.crash(m, rapid.IntRange(0, 300).Draw(t, "kept"))
	}
}

// A restart rebuilds the store from the log.
func TestRestartReplays(t *testing.T) {
	c := newCluster(1, nil)
	m := c.members[0]
	c.settle()
	c.elect(m)
	for i := range uint64(300) {
		c.step(m, replica.Request{Ticket: i + 1, Request: put(fmt.Sprint("k", i%7), fmt.Sprint(i))})
		if i%10 == 0 {
			c.settle()
		}
	}

	c.settle()
	hash := m.replica.Store().Hash()
	applied := m.replica.Applied()
	for range 3 {
		c.crash(m, 0)
		c.start(m)
		c.settle()
		c.elect(m)
		applied++ // the empty entry of the new term
		if m.replica.Store().Hash() != hash || m.replica.Applied() != applied {
			t.Errorf("applied %d, store %x; want %d, %x", m.replica.Applied(), m.replica.Store().Hash(), applied, hash)
		}
	}

	if c.failure != "" {
		t.Error(c.failure)
	}
}

// A follower forwards lease queries to the leader, which alone knows the deadlines.
func TestLeaseAtFollower(t *testing.T) {
	c := newCluster(3, nil)
	leader, follower := c.members[0], c.members[1]
	c.settle()
	c.elect(leader)
	ticket := uint64(0)
	send := func(m *member, r kv.Request) string {
		ticket++
		c.step(m, replica.Request{Ticket: ticket, Request: r})
		c.settle()
		reply, ok := c.replies[ticket]
		if !ok {
			t.Fatalf("%v got no reply", r)
		}
		return fmt.Sprint(reply.Response, reply.Err)
	}

	send(follower, kv.LeaseGrantRequest{ID: 7, TTL: 100})
	send(follower, kv.PutRequest{Key: "k", Lease: 7})
	for _, r := range []kv.Request{
		kv.LeaseTimeToLiveRequest{ID: 7, Keys: true},
		kv.LeaseKeepAliveRequest{ID: 7},
		kv.LeaseTimeToLiveRequest{ID: 7},
		kv.LeaseTimeToLiveRequest{ID: 8},
		kv.LeaseKeepAliveRequest{ID: 8},
	} {
		leader.now += 40 * millisecond
		if got, want := send(follower, r), send(leader, r); got != want {
			t.Errorf("%v at a follower: %s, want %s", r, got, want)
		}
	}

	if c.failure != "" {
		t.Error(c.failure)
	}
}

// A follower's read waits until the follower has applied the read index.
func TestReadWaitsForApplied(t *testing.T) {
	c := newCluster(3, nil)
	leader, late := c.members[0], c.members[1]
	c.settle()
	c.elect(leader)
	lose := func() {
		c.inflight = slices.DeleteFunc(c.inflight, func(p packet) bool {
			_, entries := p.message.(*raft.AppendEntries)
			return entries && p.to == late.id
		})
	}

	quietly := func() {
		for range 20 {
			lose()
			for _, m := range c.members {
				if m.busy {
					c.sync(m)
				}
			}
			lose()
			if len(c.inflight) > 0 {
				c.deliver(0)
			}
		}
	}

	c.step(leader, replica.Request{Ticket: 1, Request: put("x", "1")})
	quietly()
	if r, ok := c.replies[1]; !ok || r.Err != nil {
		t.Fatalf("the put got %+v", r)
	}

	c.step(late, replica.Request{Ticket: 2, Request: getX()})
	quietly()
	if r, ok := c.replies[2]; ok {
		t.Errorf("the read got %+v before S2 has applied the put", r)
	}

	for range 3 {
		leader.now = leader.wake
		c.step(leader, replica.Wake{})
		c.settle()
	}
	if r := c.replies[2]; r.Response == nil || r.Response.String() != "x=1" || r.Index != 0 {
		t.Errorf("the read got %+v, want x=1", r)
	}
	if c.failure != "" {
		t.Error(c.failure)
	}
}

// Invalid requests and serializable reads get an immediate reply.
func TestImmediateReplies(t *testing.T) {
	tests := []struct {
		request  kv.Request
		err      error
		response string
	}{
		{kv.PutRequest{}, kv.ErrEmptyKey, ""},
		{kv.RangeRequest{Key: "x", Serializable: true}, nil, "(none)"},
		{kv.RangeRequest{Key: "x", Serializable: true, Revision: 9}, kv.ErrFutureRevision, ""},
	}

	for _, test := range tests {
		c := newCluster(3, nil)
		c.step(c.members[0], replica.Request{Ticket: 1, Request: test.request})
		r, ok := c.replies[1]
		wrongResponse := test.err == nil && fmt.Sprint(r.Response) != test.response
		if !ok || !errors.Is(r.Err, test.err) || wrongResponse {
			t.Errorf("%v got %+v, want %q, %v", test.request, r, test.response, test.err)
		}
	}
}

// A clone behaves like its original, and neither affects the other.
func TestClone(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(rapid.SampledFrom([]int{1, 3}).Draw(t, "members"), nil)
		c.settle()
		c.elect(c.members[0])
		ticket := uint64(0)
		for range rapid.IntRange(0, 60).Draw(t, "operations") {
			randomStep(t, c, c.members[rapid.IntRange(0, len(c.members)-1).Draw(t, "member")], &ticket)
		}

		m := c.members[0]
		if m.replica == nil {
			c.start(m)
		}

		clone := *m
		clone.replica = m.replica.Clone()
		clone.file = slices.Clone(m.file)
		inputs := []func(m *member) replica.Input{
			func(*member) replica.Input { return replica.Request{Ticket: 1000, Request: put("x", "clone")} },
			func(m *member) replica.Input { m.now = m.wake; return replica.Wake{} },
			func(m *member) replica.Input {
				if m.busy {
					m.synced = m.syncing
					m.busy = false
					return replica.Synced{}
				}
				return replica.Wake{}
			},
		}

		play := func(m *member) string {
			var trace strings.Builder
			d := &cluster{members: c.members, replies: map[uint64]replica.Reply{}, applied: map[uint64]replica.AppliedEntry{}, trace: &trace}
			for i := range 9 {
				d.step(m, inputs[i%len(inputs)](m))
			}
			return trace.String() + string(m.file)
		}
		if first, second := play(m), play(&clone); first != second {
			t.Errorf("the original went\n%q\nits clone\n%q", first, second)
		}
	})
}

// Open reports lost records, and rejects a wiped disk, an inconsistent log and an invalid configuration.
func TestOpenRefuses(t *testing.T) {
	c := newCluster(1, nil)
	m := c.members[0]
	c.settle()
	c.elect(m)
	c.step(m, replica.Request{Ticket: 1, Request: put("x", "1")})
	c.settle()
	damaged := slices.Clone(m.file)
	damaged[210] ^= 1
	_, report, err := replica.Open(c.config(1), diskWith(damaged))
	if err != nil || report.Loss == nil || report.Lost.Index == 0 {
		t.Errorf("a log that lost synced records: %+v, %v", report, err)
	}

	config := c.config(1)
	config.FirstStart = false
	if _, _, err := replica.Open(config, replica.DiskContents{}); !errors.Is(err, replica.ErrWiped) {
		t.Errorf("an empty disk of a member that was there: %v", err)
	}

	var w wal.Writer
	var contradiction []byte
	for _, r := range []raft.Record{
		raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1}}}},
		&raft.Append{Entries: []raft.Entry{{Term: 1, Index: 5}}},
	} {
		contradiction = append(contradiction, w.Append(r).Data...)
	}
	if _, _, err := replica.Open(c.config(1), diskWith(contradiction)); err == nil || !strings.Contains(err.Error(), "record 1 after the base") {
		t.Errorf("a log with a gap: %v", err)
	}

	config = c.config(1)
	config.Raft.HeartbeatInterval = 0
	if _, _, err := replica.Open(config, replica.DiskContents{}); err == nil || !strings.HasPrefix(err.Error(), "replica: raft: Config.HeartbeatInterval") {
		t.Errorf("a heartbeat of 0: %v", err)
	}
}

func TestDecode(t *testing.T) {
	for _, data := range []string{"", "\x80", "\x01", "\x01\xff\xff"} {
		if in, err := replica.DecodeEntry(data); err == nil {
			t.Errorf("%q decodes to %+v", data, in)
		}
	}
}

// An input without any field set does no harm: afterwards the member still serves requests.
func TestEmptyInputs(t *testing.T) {
	for _, in := range []replica.Input{
		replica.Receive{},
		replica.Request{},
		replica.Reconfigure{},
		replica.Transfer{},
		replica.Synced{},
		replica.SnapshotSaved{},
		replica.SnapshotReceived{},
		replica.WatchCreate{},
		replica.WatchCredit{},
		replica.WatchProgress{},
		replica.WatchClose{},
	} {
		c := newCluster(1, nil)
		m := c.members[0]
		c.settle()
		c.elect(m)
		c.step(m, in)
		if m.busy {
			t.Errorf("%T: requests a Sync", in)
		}

		c.step(m, replica.Request{Ticket: 1, Request: put("x", "1")})
		c.settle()
		if r := c.replies[1]; r.Response == nil || c.failure != "" {
			t.Errorf("%T: then a put got %+v; %s", in, r, c.failure)
		}
	}
}

// Incomplete arguments make Open return an error instead of panicking.
func TestOpenRejectsIncompleteArguments(t *testing.T) {
	for _, test := range []struct {
		change func(*replica.Config)
		want   string
	}{
		{func(c *replica.Config) { c.Rules = replica.Rules{} }, "Config.Rules"},
		{func(c *replica.Config) { c.Machine = machine.Config{} }, "Config.Machine"},
		{func(c *replica.Config) { c.Wal = wal.Rules{} }, "wal: rules"},
		{func(c *replica.Config) { c.Raft = raft.Config{} }, "Config.ID"},
		{func(c *replica.Config) { c.Members = raft.Configuration{} }, "needs a voter"},
	} {
		config := replica.DefaultConfig(1, 1)
		config.FirstStart = true
		test.change(&config)
		if _, _, err := replica.Open(config, replica.DiskContents{}); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want an error with %q", err, test.want)
		}
	}

	var w wal.Writer
	base := w.Append(raft.Base{Term: 1, Snapshot: raft.Snapshot{
		Last: raft.Position{Term: 1, Index: 1}, Members: raft.Configuration{Voters: []raft.ID{1}},
	}})
	if _, _, err := replica.Open(replica.DefaultConfig(1, 1), diskWith(base.Data)); err == nil || !strings.Contains(err.Error(), "DiskContents.Snapshot") {
		t.Errorf("got %v, want an error with DiskContents.Snapshot", err)
	}
}
