package raft_test

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raft"
)

// FuzzStep feeds a member arbitrary inputs, including forged messages, which may violate invariants. It must never
// panic, and Output.Wake must never be in the past.
func FuzzStep(f *testing.F) {
	f.Add([]byte{0x01, 4, 2, 1, 1, 8, 1, 1, 0, 0, 1, 1, 1, 0})
	f.Fuzz(func(t *testing.T, data []byte) { stepThrough(t, data) })
}

// TestRandomBytes is FuzzStep with long inputs, long enough that most members
// come to lead.
func TestRandomBytes(t *testing.T) {
	for seed := range depth.Seeds(100, 500) {
		choose := seeded(seed)
		data := make([]byte, 2000)
		for i := range data {
			data[i] = byte(choose("byte", 256))
		}
		stepThrough(t, data)
	}
}

func stepThrough(t *testing.T, data []byte) {
	b := &fuzzBytes{data: data}
	config := b.config()
	config.ID = raft.ID(1 + b.next()%4)
	base := raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{4}}}}
	n, err := raft.Restore(config, base, nil, 1+raft.Incarnation(b.next()%2))
	if err != nil {
		t.Fatal(err)
	}

	b.own = raft.RequestID{Member: config.ID, Incarnation: n.State().Incarnation}
	b.anyTerm = b.flag()
	now := time.Duration(0)
	for len(b.data) > 0 {
		b.current = n.Term()
		now += time.Duration(b.next()/16) * time.Millisecond
		out := n.Step(now, b.input())
		if out.Wake < now {
			t.Fatalf("at %d: wake me at %d; %v", now, out.Wake, n.State())
		}
		if len(out.Chunks) > 0 {
			b.arriving = out.Chunks[len(out.Chunks)-1].Snapshot
		}
		formatOutput(out)
	}
	if n.Hash() != n.Clone().Hash() {
		t.Fatal("a clone has another hash")
	}
}

// FuzzRestore restores a member from arbitrary records. The result is an error or a valid member.
func FuzzRestore(f *testing.F) {
	f.Add([]byte{0, 1, 1, 1, 2, 1, 1, 0, 0, 2, 0, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		b := &fuzzBytes{data: data}
		config := testConfig(raft.EtcdOptions())
		config.ID = 1
		base := raft.Base{TermVote: b.termVote(), Snapshot: b.snapshot()}
		base.Entries = b.entries(base.Snapshot.Last, base.Term)
		var tail []raft.Record
		for len(b.data) > 0 {
			tail = append(tail, b.record())
		}

		n, err := raft.Restore(config, base, tail, 2)
		if err != nil {
			return
		}

		n.Step(0, raft.Wake{})
		if out := n.Step(200*time.Millisecond, raft.Wake{}); out.Violation != nil {
			t.Fatal(out.Violation)
		}
	})
}

// fuzzBytes generates inputs from bytes. When they run out, it reads zeros.
type fuzzBytes struct {
	data []byte
	// current is the member's term. Generated terms are close to it, unless anyTerm is set.
	current raft.Term
	anyTerm bool
	// own identifies the member and its incarnation in its proposals.
	own raft.RequestID
	// arriving is the snapshot of the most recent chunk.
	arriving raft.Snapshot
}

func (b *fuzzBytes) next() byte {
	if len(b.data) == 0 {
		return 0
	}
	x := b.data[0]
	b.data = b.data[1:]
	return x
}

// number generates an integer that is usually small, and sometimes huge.
func (b *fuzzBytes) number() uint64 {
	switch x := b.next(); {
	case x < 0xf0:
		return uint64(x % 16)
	case x < 0xf8:
		return ^uint64(0) - uint64(x%8)
	default:
		return 1 << (8 * (x % 8))
	}
}

// term generates the member's term, or sometimes an adjacent one.
func (b *fuzzBytes) term() raft.Term {
	switch x := b.next(); {
	case x == 0xff && b.anyTerm:
		return raft.Term(b.number())
	case x > 0xf8:
		return b.current + 1
	case x > 0xf0:
		return max(1, b.current) - 1
	}
	return b.current
}

// id generates an ID, usually that of a member.
func (b *fuzzBytes) id() raft.ID {
	if x := b.next(); x < 0xf0 {
		return raft.ID(1 + x%3)
	}
	return raft.ID(b.number())
}

func (b *fuzzBytes) flag() bool              { return b.next()%2 == 1 }
func (b *fuzzBytes) index() raft.Index       { return raft.Index(b.number()) }
func (b *fuzzBytes) position() raft.Position { return raft.Position{Term: b.term(), Index: b.index()} }

func (b *fuzzBytes) request() (r raft.RequestID) {
	return raft.RequestID{Member: b.id(), Incarnation: raft.Incarnation(b.number()), Sequence: b.number()}
}

func (b *fuzzBytes) termVote() raft.TermVote {
	b.current = raft.Term(b.number())
	return raft.TermVote{Term: b.current, Vote: b.id()}
}

// config generates a Config with random options and small limits.
func (b *fuzzBytes) config() raft.Config {
	options := anyOptions(int(b.next()))
	if b.flag() {
		options = leaseOptions(int(b.next()))
	}
	config := testConfig(options)
	config.KeepEntries, config.MaxChunk = int(b.next()%4), 1+int(b.next()%4)
	config.MaxUncommittedBytes, config.MaxInflightBytes = 4, 4
	return config
}

// configuration generates a configuration that is often valid.
func (b *fuzzBytes) configuration() (c raft.Configuration) {
	for _, list := range []*[]raft.ID{&c.Voters, &c.Outgoing, &c.Learners, &c.Promoting, &c.Demoting, &c.Removing} {
		bits := b.next()
		for i := range 4 {
			if bits&(0x11<<i) == 0x11<<i {
				*list = append(*list, raft.ID(i+1))
			}
		}
		if bits == 0xff {
			*list = append(*list, b.id())
		}
	}
	return c
}

func (b *fuzzBytes) snapshot() raft.Snapshot {
	s := raft.Snapshot{Last: b.position(), Members: b.configuration(), Size: uint64(b.next() % 4), Checksum: uint64(b.next() % 2)}
	if b.flag() {
		s.Members = raft.Configuration{Voters: []raft.ID{1, 2, 3}}
	}
	return s
}

func (b *fuzzBytes) replyHeader() raft.ReplyHeader {
	return raft.ReplyHeader{Round: b.number(), Sent: time.Duration(b.number()), Incarnation: raft.Incarnation(b.number()), Lost: b.flag()}
}

// entries generates entries that often form a valid continuation of p.
func (b *fuzzBytes) entries(p raft.Position, term raft.Term) (list []raft.Entry) {
	for i := range raft.Index(b.next() % 8) {
		e := raft.Entry{Index: p.Index + 1 + i, Term: term, Kind: raft.EntryKind(b.next() % 4)}
		if e.Kind == raft.ConfigChange {
			e.Data = b.configuration().Encode()
		}
		if b.flag() {
			e.Index, e.Term = b.index(), b.term()
		}
		list = append(list, e)
	}
	return list
}

func (b *fuzzBytes) record() raft.Record {
	switch b.next() % 5 {
	case 0:
		return b.termVote()
	case 1:
		return &raft.Append{Entries: b.entries(b.position(), b.term())}
	case 2:
		return raft.Truncate{Last: b.position()}
	case 3:
		return raft.Loss{Last: b.position()}
	default:
		return raft.Base{TermVote: b.termVote()}
	}
}

func (b *fuzzBytes) input() raft.Input {
	switch b.next() % 16 {
	case 0:
		return raft.Wake{}
	case 1:
		b.own.Sequence = b.number()
		return raft.Propose{Request: b.own, Data: "x"}
	case 2:
		return raft.Read{Request: b.request()}
	case 3:
		return raft.Written{Number: b.number()}
	case 4:
		return raft.Change{Request: b.request(), Target: b.configuration()}
	case 5:
		return raft.Transfer{To: b.id()}
	case 6:
		return raft.SnapshotTaken{Index: b.index(), Size: b.number(), Checksum: b.number()}
	case 7:
		return raft.SnapshotReceived{Snapshot: b.arriving, OK: b.flag()}
	case 8:
		return raft.Campaign{}
	default:
		return raft.Receive{From: b.id(), Message: b.message()}
	}
}

func (b *fuzzBytes) message() raft.Message {
	switch kind, term := b.next()%14, b.term(); kind {
	case 0:
		return &raft.RequestVote{Term: term, Last: b.position(), Transfer: b.flag()}
	case 1:
		return &raft.RequestVoteReply{Term: term, Granted: b.flag()}
	case 2:
		return &raft.RequestPreVote{Term: term, Last: b.position()}
	case 3:
		return &raft.RequestPreVoteReply{Term: term, Granted: b.flag()}
	case 4:
		m := &raft.AppendEntries{Term: term, Prev: b.position(), Commit: b.index(), Round: b.number(), Sent: time.Duration(b.number())}
		m.Entries = b.entries(m.Prev, term)
		return m
	case 5:
		return &raft.AppendEntriesReply{
			Term: term, Success: b.flag(), Prev: b.index(), Match: b.index(), Conflict: b.position(), ReplyHeader: b.replyHeader(),
		}
	case 6:
		return b.chunk(term)
	case 7:
		return &raft.InstallSnapshotReply{
			Term: term, Checksum: uint64(b.next() % 2), Offset: b.number(), Match: b.index(), ReplyHeader: b.replyHeader(),
		}
	case 8:
		return &raft.TimeoutNow{Term: term}
	case 9:
		return &raft.ForwardProposal{Term: term, Leader: b.id(), Request: b.request(), Data: "y", Number: uint64(b.id())}
	case 10:
		return &raft.ReadIndex{Term: term, Request: b.request(), Timeout: time.Duration(b.number())}
	case 11:
		return &raft.Ping{Term: term, Round: b.number(), Sent: time.Duration(b.number())}
	case 12:
		return &raft.PingReply{Term: term, ReplyHeader: b.replyHeader()}
	default:
		return &raft.ReadIndexReply{Term: term, Request: b.request(), Index: b.index()}
	}
}

// chunk generates an InstallSnapshot that often continues the current transfer.
func (b *fuzzBytes) chunk(term raft.Term) raft.Message {
	m := &raft.InstallSnapshot{Term: term, Snapshot: b.snapshot(), Offset: uint64(b.next() % 4), Length: b.number()}
	if b.flag() {
		m.Snapshot = b.arriving
	}
	if b.next() > 8 {
		m.Length = min(2, m.Snapshot.Size-min(m.Offset, m.Snapshot.Size))
		m.Data = "zz"[:m.Length]
	}
	return m
}
