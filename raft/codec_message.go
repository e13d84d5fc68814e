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

func (m *RequestVote) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.codeFields(c)
	c.flag(&m.Transfer)
}

func (m *RequestVoteReply) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *RequestPreVote) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.codeFields(c)
}

func (m *RequestPreVoteReply) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *AppendEntries) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Prev.codeFields(c)
	codeUvarint(c, &m.Commit)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.entries(&m.Entries)
}

func (m *AppendEntriesReply) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Success)
	codeUvarint(c, &m.Prev)
	codeUvarint(c, &m.Match)
	m.Conflict.codeFields(c)
	m.ReplyHeader.codeFields(c)
}

func (m *InstallSnapshot) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Snapshot.codeFields(c)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Length)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.text(&m.Data)
}

func (m *InstallSnapshotReply) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Checksum)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Match)
	m.ReplyHeader.codeFields(c)
}

func (m *TimeoutNow) codeFields(c *codec) { codeUvarint(c, &m.Term) }

func (m *ForwardProposal) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Leader)
	m.Request.codeFields(c)
	c.text(&m.Data)
	codeUvarint(c, &m.Number)
}

func (m *ReadIndex) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.codeFields(c)
	c.text(&m.Query)
}

func (m *ReadIndexReply) codeFields(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.codeFields(c)
	codeUvarint(c, &m.Index)
	c.text(&m.Result)
}
