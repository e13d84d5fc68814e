package nodewire

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/codec"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Reply is a message from the node. At most one field is set. If none is, the call has succeeded without a result.
type Reply struct {
	Err      *Error
	Response kv.Response
	// Of Watch, only Revision, Created and Events are encoded. A watch that fails ends with Err.
	Watch  *watch.Response
	Status *Status
	// Snapshot is the output of server.Node.Export.
	Snapshot *string
}

// Status describes the node.
type Status struct {
	// Revision is the newest revision, and Compacted the oldest one that can be read.
	Revision, Compacted kv.Revision
	// Size is the size of the store in bytes, and Quota its limit, or less than 0 if there is none.
	Size, Quota int64
	// Cluster and Member are the IDs in etcd's response headers.
	Cluster, Member uint64
	// Term and Index are those of the last entry in the Raft log.
	Term, Index uint64
}

// Code classifies an Error.
type Code byte

// The codes without a comment stand for the errors of package kv with the same name.
const (
	// Refused means that the call was invalid, and had no effect.
	Refused Code = iota
	// OutcomeUnknown means that a write may or may not take effect. After all other codes, it has not.
	OutcomeUnknown
	Compacted
	FutureRevision
	LeaseNotFound
	NoSpace
	// Locked means that somebody else has opened the directory.
	Locked
	// Damaged means that acknowledged data is missing from the directory.
	Damaged
	// Unavailable means that the node has stopped, can't start, or waits for its disk.
	Unavailable
	// NotNew means that an intact snapshot wasn't imported, because the store has been written to.
	NotNew
)

// Error is an error of the node.
type Error struct {
	Code Code
	Text string
	// Compacted is the oldest revision that can be read, if Code is Compacted.
	Compacted kv.Revision
}

func (e *Error) Error() string { return e.Text }

// Is reports whether target has the same text, so that errors.Is recognizes the errors of package kv.
func (e *Error) Is(target error) bool { return target.Error() == e.Text }

// AppendReply appends the encoding of r to dst.
func AppendReply(dst []byte, r Reply) []byte {
	c := codec.NewEncoder(dst)
	r.code(&c)
	return c.Bytes()
}

// DecodeReply decodes a reply. Its error wraps codec.ErrMalformed. The result shares no memory with b.
func DecodeReply(b []byte) (r Reply, err error) {
	c := codec.NewDecoder(string(b))
	r.code(&c)
	return r, c.End()
}

// code encodes or decodes a reply: a flag for each case up to the one that applies, and then its fields.
func (r *Reply) code(c *codec.Coder) {
	switch {
	case c.Optional(&r.Err):
		c.Int(&r.Err.Compacted)
		c.Int(&r.Err.Code)
		c.Text(&r.Err.Text)
	case c.Optional(&r.Watch):
		c.Int(&r.Watch.Revision)
		c.Flag(&r.Watch.Created)
		c.Events(&r.Watch.Events)
	case c.Optional(&r.Status):
		s := r.Status
		c.Int(&s.Revision)
		c.Int(&s.Compacted)
		c.Int(&s.Size)
		c.Int(&s.Quota)
		c.Int(&s.Cluster)
		c.Int(&s.Member)
		c.Int(&s.Term)
		c.Int(&s.Index)
	case c.Optional(&r.Snapshot):
		c.Text(r.Snapshot)
	default:
		c.Response(&r.Response)
	}
}
