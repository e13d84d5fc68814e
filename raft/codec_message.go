package raft

import "slices"

// wireOrder lists the kinds of messages by the tag that identifies them in the encoding. The first has tag 1.
var wireOrder = []MessageKind{
	KindRequestVote, KindRequestVoteReply,
	KindRequestPreVote, KindRequestPreVoteReply,
	KindAppendEntries, KindAppendEntriesReply,
	KindInstallSnapshot, KindInstallSnapshotReply,
	KindTimeoutNow,
	KindForwardProposal,
	KindReadIndex, KindReadIndexReply,
}

// wireTag returns the number that identifies m's type in its encoding.
func wireTag(m Message) uint64 { return uint64(slices.Index(wireOrder, KindOf(m)) + 1) }

// message reads a wire tag and returns a zero message of that type, or nil if the tag is unknown.
func (c *codec) message() Message {
	tag := c.Uvarint()
	if tag == 0 || tag > uint64(len(wireOrder)) {
		c.Fail("unknown kind of message %d", tag)
		return nil
	}

	switch wireOrder[tag-1] {
	case KindRequestVote:
		return new(RequestVote)
	case KindRequestVoteReply:
		return new(RequestVoteReply)
	case KindRequestPreVote:
		return new(RequestPreVote)
	case KindRequestPreVoteReply:
		return new(RequestPreVoteReply)
	case KindAppendEntries:
		return new(AppendEntries)
	case KindAppendEntriesReply:
		return new(AppendEntriesReply)
	case KindInstallSnapshot:
		return new(InstallSnapshot)
	case KindInstallSnapshotReply:
		return new(InstallSnapshotReply)
	case KindTimeoutNow:
		return new(TimeoutNow)
	case KindForwardProposal:
		return new(ForwardProposal)
	case KindReadIndex:
		return new(ReadIndex)
	case KindReadIndexReply:
		return new(ReadIndexReply)
	}
	panic("raft: unknown message")
}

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
