package server

import (
	"context"
	"io"
	"iter"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Node is a cluster of one member. Its methods can be called from several goroutines.
type Node standalone.Node

func (n *Node) inner() *standalone.Node { return (*standalone.Node)(n) }

// Open starts a node and returns when it can serve. Close it to release its directory. It returns ErrLocked,
// ErrNoLock, ErrUnknownVersion, a *DamagedError, or an error of the file system. It also refuses a directory in which
// Restore has failed.
//
// Once it is written to, the node discards old history unless its directory is set to keep it; see [Compaction].
func Open(config Config) (*Node, error) {
	n, err := standalone.Open(config.convert())
	return (*Node)(n), err
}

// Do executes a request and waits for its response. It returns the errors of package kv, [ErrStopped], or the context's
// error. Test for them with errors.Is, because Do adds the limit to an error that reports one.
//
// After ErrStopped, the context's error, kv.ErrTimeout or kv.ErrResponseLost, the request may have taken effect or may
// still do so. [MayHaveApplied] tests for these errors.
//
// Unlike etcd, Do refuses a comparison whose operand would be ignored, with [ErrInvalidCompare].
//
// Long reads run on the caller's goroutine, and don't delay other requests.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	return n.inner().Do(ctx, request)
}

// WithFullAccess returns a context for the process's own requests, which may do everything even if authentication is
// enabled.
func WithFullAccess(ctx context.Context) context.Context { return standalone.WithFullAccess(ctx) }

// Update atomically replaces the value of a key with the result of change, and returns the revision of the write.
// change receives the current value, and whether the key exists. The key keeps its lease, and a key that Update
// creates has none unless you pass [WithLease].
//
// Update writes with a compare-and-swap on the key's mod revision. If another writer came first, it calls change again
// with the new value, so change must have no side effects. An error from change ends Update without a write.
//
// Updates of one key take turns, so that they don't conflict with each other. A call of change that takes more than a
// second, or up to 16 in a retry, lets the next one begin. If change itself writes the key on every call, Update
// repeats it until ctx ends.
//
// Update never retries after an error. If [MayHaveApplied] holds for it, the outcome is unknown, and a retry could
// apply the change twice.
func (n *Node) Update(
	ctx context.Context, key string, change func(value string, exists bool) (string, error), options ...UpdateOption,
) (revision kv.Revision, err error) {
	var lease kv.LeaseID
	for _, option := range options {
		lease = option.lease
	}
	return n.inner().Update(ctx, key, lease, change)
}

// UpdateOption is an option of [Node.Update].
type UpdateOption struct{ lease kv.LeaseID }

// WithLease attaches the key to a lease if [Node.Update] creates it. If that lease does not exist then, Update returns
// kv.ErrLeaseNotFound. A key that exists keeps its own lease, or stays without one.
func WithLease(id kv.LeaseID) UpdateOption { return UpdateOption{id} }

// Event is a change that [Node.Watch] yields.
type Event struct {
	kv.Event
	// EndsRevision is set in the last event that the watch yields for its revision. A transaction, the deletion of a
	// range and the end of a lease each change several keys in one revision. So only after such an event is a copy of
	// the keys consistent, and only then can a new watch resume at KV.ModRevision + 1.
	EndsRevision bool
}

// Watch returns the changes of the keys in r.Span, in the order of their revisions. They begin at r.Start, or else
// after this call, even if the loop starts later. The loop may be slow, and may use the node. While it runs, the node
// holds back history for it; see [Compaction]. If it falls too far behind, writes wait up to a second for it.
//
// Unless the loop stops first, it ends with one error: that of ctx, [ErrStopped], the reason why the watch was refused,
// or kv.ErrCompacted if its next revision has been discarded. After kv.ErrCompacted, read the keys again, and watch
// from the revision after that read. r.ID, r.Fragment and r.ProgressNotify have no effect.
//
// If authentication is enabled and ctx isn't from [WithFullAccess], the error wraps auth.ErrUserEmpty. This also
// applies to a watch that started before authentication was enabled.
//
// The error always comes between two revisions: if ctx ends or the node stops within one, the loop first gets the rest
// of its events.
func (n *Node) Watch(ctx context.Context, r watch.CreateRequest) iter.Seq2[Event, error] {
	events := n.inner().Watch(ctx, r) // this fixes the first revision, so it can't wait for the loop
	return func(yield func(Event, error) bool) {
		events(func(e standalone.Event, err error) bool { return yield(Event(e), err) })
	}
}

// Export writes the keys, their history, the leases and the users at one revision, for Import and castaway restore.
// Unlike a snapshot in etcd's format, this also works in WebAssembly. With authentication, the caller must be root.
func (n *Node) Export(ctx context.Context, w io.Writer) error { return n.inner().Export(ctx, w) }

// Import fills a new store from the output of [Node.Export]. The import is atomic, and other writes wait for it. Leases
// continue as they would after a restart. If authentication is enabled in the export, the caller must be root there, or
// use [WithFullAccess].
//
// Import fails if the data exceeds the quota. It can also return ErrNotNew, ErrRevisionTooHigh, kv.ErrNoSpace,
// ErrUnknownVersion, mvcc.ErrDamaged, or an error from reading r. If the disk fails or times out, the node stops. After
// a restart, the store then has either all of the imported data or none of it.
func (n *Node) Import(ctx context.Context, r io.Reader) error { return n.inner().Import(ctx, r) }

// Defragment frees the disk space of deleted and compacted data: it writes a snapshot, and deletes the older one and
// the log. It returns kv.ErrNoSpace if the snapshot does not fit on the disk, and otherwise the errors of Do.
func (n *Node) Defragment(ctx context.Context) error { return n.inner().Defragment(ctx) }

// Stopped returns a channel that is closed when the node stops, after Close or a disk error.
func (n *Node) Stopped() <-chan struct{} { return n.inner().Stopped() }

// Close stops the node and releases its directory. Acknowledged writes are already on disk, but it waits until old
// files are deleted. It returns the first error since Open. As with a file, a second call may return an error too.
func (n *Node) Close() error { return n.inner().Close() }
