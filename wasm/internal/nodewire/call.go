package nodewire

import (
	"errors"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// ErrMalformed is returned when the input is not the encoding of a call or a reply.
var ErrMalformed = errors.New("nodewire: malformed message")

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
	Watch watch.CreateRequest
}

// AppendCall appends the encoding of c to dst.
func AppendCall(dst []byte, c Call) []byte {
	e := append(encoder(dst), byte(c.Kind))
	if c.Kind == Request {
		return kv.AppendRequest(e, c.Request)
	}
	w := c.Watch
	if c.Kind == Watch {
		return e.text(w.Key).text(w.End).int(int64(w.Start)).flag(w.PrevKV).flag(w.NoPut).flag(w.NoDelete)
	}
	return e
}

// DecodeCall decodes a call. Its errors wrap ErrMalformed or kv.ErrMalformed. The result shares no memory with b.
func DecodeCall(b []byte) (c Call, err error) {
	if len(b) == 0 || Kind(b[0]) < Request || Kind(b[0]) > Close {
		return c, ErrMalformed
	}
	if c.Kind = Kind(b[0]); c.Kind == Request {
		c.Request, err = kv.DecodeRequest(b[1:])
		return c, err
	}
	d := decoder{wire.NewReader(b[1:], ErrMalformed)}
	if c.Kind == Watch {
		c.Watch = watch.CreateRequest{
			Span:  kv.Span{Key: d.text(), End: d.text()},
			Start: d.revision(), PrevKV: d.flag(), NoPut: d.flag(), NoDelete: d.flag(),
		}
	}
	return c, d.End()
}
