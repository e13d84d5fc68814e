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

func (*RequestVote) wireTag() uint64          { return kindRequestVote }
func (*RequestVoteReply) wireTag() uint64     { return kindRequestVoteReply }
func (*RequestPreVote) wireTag() uint64       { return kindRequestPreVote }
func (*RequestPreVoteReply) wireTag() uint64  { return kindRequestPreVoteReply }
func (*AppendEntries) wireTag() uint64        { return kindAppendEntries }
func (*AppendEntriesReply) wireTag() uint64   { return kindAppendEntriesReply }
func (*InstallSnapshot) wireTag() uint64      { return kindInstallSnapshot }
func (*InstallSnapshotReply) wireTag() uint64 { return kindInstallSnapshotReply }
func (*TimeoutNow) wireTag() uint64           { return kindTimeoutNow }
func (*ForwardProposal) wireTag() uint64      { return kindForwardProposal }
func (*ReadIndex) wireTag() uint64            { return kindReadIndex }
func (*ReadIndexReply) wireTag() uint64       { return kindReadIndexReply }

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *RequestVote) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.encodeOrDecode(c)
	c.flag(&m.Transfer)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *RequestVoteReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *RequestPreVote) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Last.encodeOrDecode(c)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *RequestPreVoteReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Granted)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *AppendEntries) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Prev.encodeOrDecode(c)
	codeUvarint(c, &m.Commit)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.entries(&m.Entries)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *AppendEntriesReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	c.flag(&m.Success)
	codeUvarint(c, &m.Prev)
	codeUvarint(c, &m.Match)
	m.Conflict.encodeOrDecode(c)
	m.ReplyHeader.encodeOrDecode(c)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *InstallSnapshot) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Snapshot.encodeOrDecode(c)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Length)
	codeUvarint(c, &m.Round)
	codeUvarint(c, &m.Sent)
	c.text(&m.Data)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *InstallSnapshotReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Checksum)
	codeUvarint(c, &m.Offset)
	codeUvarint(c, &m.Match)
	m.ReplyHeader.encodeOrDecode(c)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *TimeoutNow) encodeOrDecode(c *codec) { codeUvarint(c, &m.Term) }

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *ForwardProposal) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	codeUvarint(c, &m.Leader)
	m.Request.encodeOrDecode(c)
	c.text(&m.Data)
	codeUvarint(c, &m.Number)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *ReadIndex) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.encodeOrDecode(c)
	c.text(&m.Query)
}

// encodeOrDecode writes m's fields to c, or reads them from c if c is decoding.
func (m *ReadIndexReply) encodeOrDecode(c *codec) {
	codeUvarint(c, &m.Term)
	m.Request.encodeOrDecode(c)
	codeUvarint(c, &m.Index)
	c.text(&m.Result)
}
