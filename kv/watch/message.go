package watch

import (
	"cmp"
	"errors"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
)

// ID identifies a watcher within its stream.
type ID int64

// NoID is the ID in responses that concern no watcher or the whole stream.
const NoID ID = -1

// The reasons for refusing a watcher, with etcd's texts where it has them.
var (
	// ErrDuplicateID is returned when the stream already has a watcher with the requested ID.
	ErrDuplicateID = errors.New("mvcc: duplicate watch ID provided on the WatchStream")
	// ErrEmptyRange is returned when a watch's range end is not after its key.
	ErrEmptyRange = errors.New("mvcc: watcher range is empty")
	// ErrTooManyWatchers is returned when another watcher would exceed Config.MaxWatchers.
	ErrTooManyWatchers = errors.New("castaway: the server has too many watchers; cancel some, or watch a prefix")
)

// CreateRequest requests a watcher.
type CreateRequest struct {
	// Span to watch. Its keys need not exist. If Key is empty, the span begins with "\x00", the first possible key.
	kv.Span
	// ID of the new watcher. With 0, the stream chooses one, counting up from 0.
	ID ID
	// Start is the first revision whose events are sent, in the past or the future. 0 means the next revision.
	Start kv.Revision
	// PrevKV requests the previous pair in each event, unless it has been compacted.
	PrevKV bool
	// Fragment allows the stream to split responses that are longer than FragmentBytes.
	Fragment bool
	// ProgressNotify requests periodic responses that report the current revision while the watcher has no events.
	ProgressNotify bool
	// NoPut and NoDelete filter out events of that kind.
	NoPut    bool
	NoDelete bool
}

// Response is a response on a stream. It reports that a watcher was created or canceled, or contains events. If it has
// none of these, it is a progress notification: everything up to Revision has been sent.
type Response struct {
	// ID of the watcher. It is NoID if no watcher was created, and in a progress notification for the whole stream.
	ID ID
	// Revision of the store when the response was made; 0 if CompactRevision is set. For a
	// watcher that is up to date, it is the revision of the events.
	Revision kv.Revision
	Created  bool
	// Canceled is set if the watcher has ended and will get no further events.
	Canceled bool
	// CompactRevision is set if the watcher was canceled because its next events have been
	// compacted. Start a new watcher at this revision or later.
	CompactRevision kv.Revision
	// Reason explains why the watcher could not be created, or why the server canceled it.
	Reason string
	// Fragment is set if a large response was split, and the next response carries more of its events.
	Fragment bool
	Events   []kv.Event
}

// Err returns the reason why the server refused or canceled the watcher, or nil if it did neither. The error is
// kv.ErrCompacted if the watcher's next events were compacted, and one of auth.Denials if it lacks permission.
func (r Response) Err() error {
	switch {
	case r.CompactRevision != 0:
		return kv.ErrCompacted
	case r.Reason == "":
		return nil
	}
	return cmp.Or(auth.DenialByText(r.Reason), errors.New(r.Reason))
}

// String returns the response on one line.
func (r Response) String() string {
	var parts []string
	add := func(when bool, format string, args ...any) {
		if when {
			parts = append(parts, say.Sprintf(format, args...))
		}
	}

	add(r.Created, "created")
	add(r.Canceled, "canceled")
	add(r.CompactRevision != 0, "compacted at %d", r.CompactRevision)
	add(r.Reason != "", "%q", r.Reason)
	add(len(parts) == 0 && len(r.Events) == 0, "progress")
	for _, e := range r.Events {
		add(true, "%s", formatEvent(e))
	}
	add(r.Fragment, "...")
	return say.Sprintf("%d @%d %s", r.ID, r.Revision, strings.Join(parts, ", "))
}

// formatEvent formats e with its revision and any previous value, such as "7 put a=2 (was a=1)".
func formatEvent(e kv.Event) string {
	text := say.Sprintf("%d put %v", e.KV.ModRevision, e.KV)
	if e.Kind == kv.EventDelete {
		text = say.Sprintf("%d delete %s", e.KV.ModRevision, e.KV.Key)
	}
	if e.Prev != nil {
		text += say.Sprintf(" (was %v)", *e.Prev)
	}
	return text
}
