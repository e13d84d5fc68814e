package nodewire

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/codec"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Kind says what a Call asks for.
type Kind byte

const (
	// Request executes Call.Request.
	Request Kind = iota + 1
	// Watch starts Call.Watch. The first reply says that it was created.
	Watch
	// Cancel ends a watch.
	Cancel
	// Next acknowledges one watch response. The node sends at most WatchWindow that are not acknowledged.
	Next
	// GetStatus asks for a Status.
	GetStatus
	// Defragment frees the disk space of compacted data.
	Defragment
	// Reclaim compacts all history, defragments, and disarms the alarm NoSpace.
	Reclaim
	// Export asks for a snapshot of the store.
	Export
	// Import loads Call.Snapshot.
	Import
	// Hold keeps Call.Revision readable for Call.Reader; see standalone.Node.Hold.
	Hold
	// Release ends the hold of Call.Reader.
	Release
	// Close stops the node and unlocks its directory.
	Close
)

// WatchWindow is how many responses of a watch may be unacknowledged. Later events wait in the store's history.
const WatchWindow = 16

// Call is a message to the node.
type Call struct {
	Kind    Kind
	Request kv.Request
	// Of Watch, only Span, Start, PrevKV, NoPut and NoDelete are encoded.
	Watch    watch.CreateRequest
	Snapshot string
	// ImportMode is a core.ImportMode.
	ImportMode uint8
	Reader     uint64
	Revision   kv.Revision
}

// AppendCall appends the encoding of call to dst.
func AppendCall(dst []byte, call Call) []byte {
	if call.Kind == Request {
		return kv.AppendRequest(append(dst, byte(Request)), call.Request)
	}

	c := codec.NewEncoder(dst)
	call.code(&c)
	return c.Bytes()
}

// DecodeCall decodes a call. Its errors wrap codec.ErrMalformed or kv.ErrMalformed. The result shares no memory with b.
func DecodeCall(b []byte) (call Call, err error) {
	if len(b) == 0 || Kind(b[0]) < Request || Kind(b[0]) > Close {
		return call, codec.ErrMalformed
	}
	if Kind(b[0]) == Request {
		request, err := kv.DecodeRequest(b[1:])
		return Call{Kind: Request, Request: request}, err
	}

	c := codec.NewDecoder(string(b))
	call.code(&c)
	return call, c.End()
}

// code encodes or decodes a call other than a Request.
func (call *Call) code(c *codec.Coder) {
	c.Int(&call.Kind)
	if call.Kind == Import {
		c.Int(&call.ImportMode)
		c.Text(&call.Snapshot)
	}
	if call.Kind == Hold || call.Kind == Release {
		c.Int(&call.Reader)
	}
	if call.Kind == Hold {
		c.Int(&call.Revision)
	}
	if call.Kind == Watch {
		w := &call.Watch
		c.Span(&w.Span)
		c.Int(&w.Start)
		c.Flag(&w.PrevKV)
		c.Flag(&w.NoPut)
		c.Flag(&w.NoDelete)
	}
}
