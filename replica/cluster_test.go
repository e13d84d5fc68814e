package replica_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

const millisecond = 1_000_000

// member is a manually driven replica and its disk.
type member struct {
	id      raft.ID
	replica *replica.Replica
	now     time.Duration
	wake    time.Duration
	// file is the written log. Its first synced bytes are durable, and the Sync in flight covers the first syncing
	// bytes.
	file            []byte
	synced, syncing int
	busy            bool
	// removed records Effects.Removed.
	removed bool
}

// cluster drives members and checks their effects.
type cluster struct {
	members  []*member
	inflight []packet
	replies  map[uint64]replica.Reply
	applied  map[uint64]replica.AppliedEntry
	// watched holds the watch responses of the last step.
	watched []replica.WatchResponse
	// trace, if not nil, receives a line forevery input and effect.
	trace *strings.Builder
	// failure describes the first failed check.
	failure string
}

type packet struct {
	from, to raft.ID
	message  raft.Message
}

func (c *cluster) fail(format string, args ...any) {
	if c.failure == "" {
		c.failure = fmt.Sprintf(format, args...)
	}
}

func (c *cluster) tracef(format string, args ...any) {
	if c.trace != nil {
		fmt.Fprintf(c.trace, format+"\n", args...)
	}
}

func newCluster(n int, trace *strings.Builder) *cluster {
	c := &cluster{replies: map[uint64]replica.Reply{}, applied: map[uint64]replica.AppliedEntry{}, trace: trace}
	for i := range n {
		c.members = append(c.members, &member{id: raft.ID(i + 1)})
	}
	for _, m := range c.members {
		c.start(m)
	}
	return c
}

// config gives the members election timeouts of 150 ms, 200 ms, …
func (c *cluster) config(id raft.ID) replica.Config {
	var members raft.Configuration
	for _, m := range c.members {
		members.Voters = append(members.Voters, m.id)
	}

	core := raft.DefaultConfig(id)
	core.ElectionTimeout = func(id raft.ID, _ raft.Term, attempt int) time.Duration {
		return time.Duration(100+50*int(id)+10*attempt) * millisecond
	}

	core.MinElectionTimeout, core.HeartbeatInterval = 100*millisecond, 30*millisecond
	core.MaxEntries = 4
	core.MaxInflight = 4
	core.CheckInvariants = true
	return replica.Config{
		Members: members, Raft: core, FirstStart: true,
		Machine: machine.DefaultConfig(uint64(id)), Wal: wal.StandardRules(), Rules: replica.StandardRules(),
	}
}

// diskWith returns a disk with one log segment and no snapshots.
func diskWith(file []byte) replica.DiskContents { return replica.DiskContents{Log: [][]byte{file}} }

func (c *cluster) start(m *member) {
	r, report, err := replica.Open(c.config(m.id), diskWith(m.file))
	if err != nil {
		c.fail("S%d can't start: %v", m.id, err)
		return
	}
	m.file = m.file[:report.End.Size:report.End.Size]
	m.replica = r
	m.synced = len(m.file)
	m.busy = false
	c.step(m, replica.Wake{})
}

// crash keeps what was synced and some bytes of the rest.
func (c *cluster) crash(m *member, more int) {
	m.file = slices.Clone(m.file[:min(len(m.file), m.synced+more)])
	m.replica = nil
}

func (c *cluster) step(m *member, in replica.Input) {
	c.tracef("S%d %s", m.id, describe(in))
	e := m.replica.Step(m.now, in)
	if e.Violation != nil {
		c.fail("S%d: %v", m.id, e.Violation)
	}

	c.store(m, e)
	c.watched = slices.Clone(e.WatchResponses)
	for _, s := range e.Sends {
		c.tracef("   send S%d %s", s.To, formatMessage(s.Message))
		c.checkDurable(m, s)
		c.inflight = append(c.inflight, packet{m.id, s.To, s.Message})
	}

	for _, a := range e.Applied {
		c.tracef("   apply %v: %v → %v, revision %d", a.Position, a.Request, a.Response, a.Revision)
		if first, ok := c.applied[a.Ticket]; ok && a.Ticket > 0 && fmt.Sprint(first) != fmt.Sprint(a) {
			c.fail("S%d applies %v, another member %v", m.id, a, first)
		}
		c.applied[a.Ticket] = a
	}

	for _, r := range e.Replies {
		c.tracef("   reply to %d: %v %v, index %d", r.Ticket, r.Response, r.Err, r.Index)
		if _, twice := c.replies[r.Ticket]; twice {
			c.fail("ticket %d got two replies", r.Ticket)
		}
		c.replies[r.Ticket] = r
	}

	m.removed = m.removed || e.Removed
	m.wake = e.Wake
	if e.Wake <= m.now {
		c.fail("S%d wants to be woken at %d, at %d", m.id, e.Wake, m.now)
	}
}

// store appends a step's writes to the file. It checks that every write gets synced, with one Sync in flight at a
// time.
func (c *cluster) store(m *member, e *replica.Effects) {
	before := len(m.file)
	for _, r := range e.Write {
		m.file = append(m.file, r.Data...)
	}
	if len(m.file) > before {
		c.tracef("   write %d bytes", len(m.file)-before)
	}
	if e.Sync {
		c.tracef("   sync")
		if m.busy {
			c.fail("S%d requests a Sync while another one is in flight", m.id)
		}
		m.busy = true
		m.syncing = len(m.file)
	}
	if !m.busy && m.synced < len(m.file) {
		c.fail("S%d leaves %d bytes that nobody syncs", m.id, len(m.file)-m.synced)
	}
}

func (c *cluster) sync(m *member) {
	m.synced = m.syncing
	m.busy = false
	c.step(m, replica.Synced{})
}

// checkDurable checks that the term, vote and entries that a message vouches for would survive a crash right now.
func (c *cluster) checkDurable(m *member, s replica.Envelope) {
	r, _, err := replica.Open(c.config(m.id), diskWith(m.file[:m.synced]))
	if err != nil {
		c.fail("S%d can't start from what is synced: %v", m.id, err)
		return
	}

	after := r.Node().State()
	if incarnation := m.replica.Node().State().Incarnation; after.Incarnation <= incarnation {
		c.fail("S%d sends in incarnation %d, but would start incarnation %d after a crash", m.id, incarnation, after.Incarnation)
	}

	switch s.Message.(type) {
	case *raft.RequestPreVote, *raft.RequestPreVoteReply:
		return // pre-votes depend on no durable state
	}

	term := s.Message.MessageTerm()
	if after.Term < term {
		c.fail("S%d sends %s and may forget term %d", m.id, formatMessage(s.Message), term)
	}
	if after.Term > term {
		return // a later term supersedes the message
	}

	switch x := s.Message.(type) {
	case *raft.RequestVote:
		c.mustHaveVoted(m, after, m.id)
	case *raft.RequestVoteReply:
		if x.Granted {
			c.mustHaveVoted(m, after, s.To)
		}
	case *raft.AppendEntries:
		c.mustHaveVoted(m, after, m.id)
	case *raft.AppendEntriesReply:
		for i := raft.Index(1); x.Success && i <= x.Match; i++ {
			want, _ := m.replica.Node().Entry(i)
			if got, ok := r.Node().Entry(i); !ok || got != want {
				c.fail("S%d acknowledges index %d and may lose %d", m.id, x.Match, i)
			}
		}
	}
}

func (c *cluster) mustHaveVoted(m *member, after raft.State, candidate raft.ID) {
	if after.Vote != candidate {
		c.fail("S%d may forget that it voted for S%d in term %d", m.id, candidate, after.Term)
	}
}

func (c *cluster) deliver(i int) {
	p := c.inflight[i]
	c.inflight = slices.Delete(c.inflight, i, i+1)
	if to := c.members[p.to-1]; to.replica != nil {
		c.step(to, replica.Receive{From: p.from, Message: p.message})
	}
}

// settle syncs and delivers until nothing is in flight.
func (c *cluster) settle() {
	for busy := true; busy; {
		busy = false
		for _, m := range c.members {
			if m.replica != nil && m.busy {
				c.sync(m)
				busy = true
			}
		}
		if len(c.inflight) > 0 {
			c.deliver(0)
			busy = true
		}
	}
}

// elect lets time pass until a member leads.
func (c *cluster) elect(m *member) {
	for range 5 {
		if m.replica.Node().Role() == raft.Leader {
			return
		}
		m.now = m.wake
		c.step(m, replica.Wake{})
		c.settle()
	}
	c.fail("S%d does not lead", m.id)
}

func put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

func getX() kv.Request { return kv.RangeRequest{Key: "x"} }

func describe(in replica.Input) string {
	switch in := in.(type) {
	case replica.Wake:
		return "wakes"
	case replica.Receive:
		return fmt.Sprintf("receives from S%d %s", in.From, formatMessage(in.Message))
	case replica.Request:
		return fmt.Sprintf("receives request %d: %v", in.Ticket, in.Request)
	case replica.Synced:
		return "has synced"
	}
	return fmt.Sprintf("%T%+v", in, in)
}

// formatMessage summarizes a message.
func formatMessage(m raft.Message) string {
	name := strings.TrimPrefix(fmt.Sprintf("%T", m), "*raft.")
	if a, ok := m.(*raft.AppendEntries); ok {
		return fmt.Sprintf("%s term %d prev %v, %d entries, commit %d", name, a.Term, a.Prev, len(a.Entries), a.Commit)
	}
	return name + strings.TrimPrefix(fmt.Sprintf("%+v", m), "&")
}
