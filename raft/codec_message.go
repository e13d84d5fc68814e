package raft

// The wire tags that identify the type of an encoded message.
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

// message reads a wire tag and returns a zero message of that type, or nil if the tag is unknown.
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

func (m *RequestVote) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.encodeOrDecode(c)
	c.flag(&m.Transfer)
}

func (m *RequestVoteReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *RequestPreVote) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.encodeOrDecode(c)
}

func (m *RequestPreVoteReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

func (m *AppendEntries) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Prev.encodeOrDecode(c)
	codeUvarint(c, &m.Commit)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.entries(&m.Entries)
}

func (m *AppendEntriesReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Success)
	codeUvarint(c, &m.Prev)
	codeUvarint(c, &m.Match)
	m.Conflict.encodeOrDecode(c)
	m.ReplyHeader.encodeOrDecode(c)
}

func (m *InstallSnapshot) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Snapshot.encodeOrDecode(c)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Length)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.text(&m.Data)
}

func (m *InstallSnapshotReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Checksum)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Match)
	m.ReplyHeader.encodeOrDecode(c)
}

func (m *TimeoutNow) encodeOrDecode(c *codec) { codeUvarint(c, &m.Term) }

func (m *ForwardProposal) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Leader)
	m.Request.encodeOrDecode(c)
	c.text(&m.Data)
	codeUvarint(c, &m.Number)
}

func (m *ReadIndex) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.encodeOrDecode(c)
	c.text(&m.Query)
}

func (m *ReadIndexReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.encodeOrDecode(c)
	codeUvarint(c, &m.Index)
	c.text(&m.Result)
}
