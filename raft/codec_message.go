package raft

// The kinds of messages.
const (
	kindRequestVote = iota + 1
	kindRequestVoteReply
	kindRequestPreVote
	kindRequestPreVoteReply
	kindAppendEntries
	kindAppendEntriesReply
	kindInstallSnapshot
	kindInstallSnapshotReply
	kindTimeoutNow
	kindForwardProposal
	kindReadIndex
	kindReadIndexReply
)

// message reads the kind of a message and returns an empty one, nil if the kind is unknown.
func (c *codec) message() Message {
	switch kind := c.Uvarint(); kind {
	case kindRequestVote:
		return new(RequestVote)
	case kindRequestVoteReply:
		return new(RequestVoteReply)
	case kindRequestPreVote:
		return new(RequestPreVote)
	case kindRequestPreVoteReply:
		return new(RequestPreVoteReply)
	case kindAppendEntries:
		return new(AppendEntries)
	case kindAppendEntriesReply:
		return new(AppendEntriesReply)
	case kindInstallSnapshot:
		return new(InstallSnapshot)
	case kindInstallSnapshotReply:
		return new(InstallSnapshotReply)
	case kindTimeoutNow:
		return new(TimeoutNow)
	case kindForwardProposal:
		return new(ForwardProposal)
	case kindReadIndex:
		return new(ReadIndex)
	case kindReadIndexReply:
		return new(ReadIndexReply)
	default:
		c.Fail("unknown kind of message %d", kind)
		return nil
	}
}

func (*RequestVote) kind() uint64          { return kindRequestVote }
func (*RequestVoteReply) kind() uint64     { return kindRequestVoteReply }
func (*RequestPreVote) kind() uint64       { return kindRequestPreVote }
func (*RequestPreVoteReply) kind() uint64  { return kindRequestPreVoteReply }
func (*AppendEntries) kind() uint64        { return kindAppendEntries }
func (*AppendEntriesReply) kind() uint64   { return kindAppendEntriesReply }
func (*InstallSnapshot) kind() uint64      { return kindInstallSnapshot }
func (*InstallSnapshotReply) kind() uint64 { return kindInstallSnapshotReply }
func (*TimeoutNow) kind() uint64           { return kindTimeoutNow }
func (*ForwardProposal) kind() uint64      { return kindForwardProposal }
func (*ReadIndex) kind() uint64            { return kindReadIndex }
func (*ReadIndexReply) kind() uint64       { return kindReadIndexReply }

func (m *RequestVote) fields(c *codec) {
	number(c, &m.Term)
	m.Last.fields(c)
	c.flag(&m.Transfer)
}

func (m *RequestVoteReply) fields(c *codec) {
	number(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *RequestPreVote) fields(c *codec) {
	number(c, &m.Term)
	m.Last.fields(c)
}

func (m *RequestPreVoteReply) fields(c *codec) {
	number(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *AppendEntries) fields(c *codec) {
	number(c, &m.Term)
	m.Prev.fields(c)
	number(c, &m.Commit)
	number(c, &m.Round)
	number(c, &m.Sent)
	c.entries(&m.Entries)
}

func (m *AppendEntriesReply) fields(c *codec) {
	number(c, &m.Term)
	c.flag(&m.Success)
	number(c, &m.Prev)
	number(c, &m.Match)
	m.Conflict.fields(c)
	m.ReplyHeader.fields(c)
}

func (m *InstallSnapshot) fields(c *codec) {
	number(c, &m.Term)
	m.Snapshot.fields(c)
	number(c, &m.Offset)
	number(c, &m.Length)
	number(c, &m.Round)
	number(c, &m.Sent)
	c.text(&m.Data)
}

func (m *InstallSnapshotReply) fields(c *codec) {
	number(c, &m.Term)
	number(c, &m.Checksum)
	number(c, &m.Offset)
	number(c, &m.Match)
	m.ReplyHeader.fields(c)
}

func (m *TimeoutNow) fields(c *codec) { number(c, &m.Term) }

func (m *ForwardProposal) fields(c *codec) {
	number(c, &m.Term)
	number(c, &m.Leader)
	m.Request.fields(c)
	c.text(&m.Data)
	number(c, &m.Number)
}

func (m *ReadIndex) fields(c *codec) {
	number(c, &m.Term)
	m.Request.fields(c)
	c.text(&m.Query)
}

func (m *ReadIndexReply) fields(c *codec) {
	number(c, &m.Term)
	m.Request.fields(c)
	number(c, &m.Index)
	c.text(&m.Result)
}
