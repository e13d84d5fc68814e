package server

import (
	"context"
	"io"
	"iter"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Node is a single-member store. It is safe for concurrent use by multiple goroutines.
type Node standalone.Node

func (n *Node) inner() *standalone.Node { return (*standalone.Node)(n) }

// Open starts a node and returns once it is ready for requests. Close the node to release its directory.
//
// Open can fail with ErrLocked, ErrNoLock, ErrUnknownVersion, a *DamagedError, or a file system error. It also refuses
// to open a directory left behind by a failed Restore.
//
// Once you write to the node, it discards old history unless its directory is set to keep it; see [Compaction].
func Open(config Config) (*Node, error) {
	n, err := standalone.Open(config.convert())
	return (*Node)(n), err
}

// Do executes a request and waits for the response. It can return an error from package kv, [ErrStopped], or the
// context's error. Test for these with errors.Is, since Do wraps errors about limits to include the limit's value.
//
// After ErrStopped, the context's error, kv.ErrTimeout, or kv.ErrResponseLost, the request might have taken effect or
// might still do so. Use [MayHaveApplied] to check for these cases.
//
// If a comparison sets an operand that its target doesn't use, etcd ignores the operand, but Do returns
// [ErrInvalidCompare].
//
// Long reads run on the caller's goroutine, so they don't delay other requests.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	return n.inner().Do(ctx, request)
}

// WithFullAccess returns a context that bypasses permission checks, so your program can make any request even when
// authentication is enabled.
func WithFullAccess(ctx context.Context) context.Context { return standalone.WithFullAccess(ctx) }

// Update atomically replaces a key's value with the result of change and returns the revision of the write. change
// receives the current value and whether the key exists. An existing key keeps its lease, while a new key has none
// unless you pass [WithLease].
//
// Update writes with a compare-and-swap on the key's mod revision. If another writer gets there first, Update calls
// change again with the new value, so change must not have side effects. If change returns an error, Update stops
// without writing anything.
//
// To avoid conflicts, updates to the same key run one at a time. However, the next one starts anyway if change takes
// more than a second (or up to 16 seconds on a retry). If change itself writes the key every time it's called, Update
// keeps retrying until ctx is done.
//
// Update never retries after an error. If [MayHaveApplied] reports true for the error, the outcome is unknown, and
// retrying could apply the change twice.
func (n *Node) Update(
	ctx context.Context, key string, change func(value string, exists bool) (string, error), options ...UpdateOption,
) (revision kv.Revision, err error) {
	var lease kv.LeaseID
	for _, option := range options {
		lease = option.lease
	}
	return n.inner().Update(ctx, key, lease, change)
}

// UpdateOption is an option for [Node.Update].
type UpdateOption struct{ lease kv.LeaseID }

// WithLease attaches the key to a lease if [Node.Update] creates the key, in which case Update returns
// kv.ErrLeaseNotFound if the lease doesn't exist. The option has no effect on an existing key.
func WithLease(id kv.LeaseID) UpdateOption { return UpdateOption{id} }

// Event is a change to a key, as reported by [Node.Watch].
type Event struct {
	kv.Event
	// EndsRevision marks the watch's last event for a revision. A transaction, range deletion, or lease expiry can
	// change several keys in one revision, so a copy of the keys is only consistent after such an event. That's also
	// the only point at which a new watch can safely resume from KV.ModRevision + 1.
	EndsRevision bool
}

// Watch returns an iterator over changes to the keys in r.Span, in revision order. It starts at r.Start or, by default,
// with the first change after this call, even if you begin iterating later. r.ID, r.Fragment, and r.ProgressNotify are
// ignored.
//
// The loop body can take its time and can use the node. While the loop is running, the node retains history for it, and
// if it falls too far behind, writes wait up to a second for it to catch up; see [Compaction].
//
// Unless you break out of the loop, it ends by yielding one error: the context's error, [ErrStopped], the reason the
// watch was refused, or kv.ErrCompacted if the next revision has been discarded. After kv.ErrCompacted, read the keys
// again and watch from the revision after that read.
//
// If authentication is enabled and ctx isn't from [WithFullAccess], the error wraps auth.ErrUserEmpty. This also
// applies to a watch that started before authentication was enabled.
//
// The error never interrupts a revision. If ctx is done or the node stops partway through one, the loop first receives
// that revision's remaining events.
func (n *Node) Watch(ctx context.Context, r watch.CreateRequest) iter.Seq2[Event, error] {
	events := n.inner().Watch(ctx, r) // this fixes the first revision, so it can't wait for the loop
	return func(yield func(Event, error) bool) {
		events(func(e standalone.Event, err error) bool { return yield(Event(e), err) })
	}
}

// Export writes the keys, their history, the leases, and the users as of a single revision, in a format that Import and
// castaway restore can read. Unlike saving a snapshot in etcd's format, it also works in WebAssembly. If authentication
// is enabled, the caller must be root.
func (n *Node) Export(ctx context.Context, w io.Writer) error { return n.inner().Export(ctx, w) }

// Import fills a new store from the output of [Node.Export]. The import is atomic, and other writes wait for it to
// finish. It keeps the history but raises all revisions above any that the exported store can have reached since, so no
// client mistakes a new write for a lost one. Pass [ExactCopy] to keep them.
//
// The store takes over the export's history setting unless one was chosen for it. Leases continue as they would after a
// restart. If the export has authentication enabled, the caller must either be root in the exported data or use
// [WithFullAccess].
//
// Import fails if the current keys exceed the quota. It can also return ErrNotNew, ErrRevisionTooHigh, kv.ErrNoSpace,
// ErrUnknownVersion, mvcc.ErrDamaged, or an error from reading r. If the disk fails or times out, the node stops, and
// after a restart the store will contain either all of the imported data or none of it.
func (n *Node) Import(ctx context.Context, r io.Reader, options ...ImportOption) error {
	mode := core.FillNewStore
	for _, option := range options {
		mode = option.mode
	}
	return n.inner().Import(ctx, r, mode)
}

// ImportOption is an option for [Node.Import].
type ImportOption struct{ mode core.ImportMode }

// ExactCopy keeps the export's revisions, so the store will reuse those of any writes that followed the export.
func ExactCopy() ImportOption { return ImportOption{core.CopyExactly} }

// Defragment frees the disk space used by deleted and compacted data. It does so by writing a new snapshot and deleting
// the old one along with the log. It returns kv.ErrNoSpace if the snapshot doesn't fit on the disk, and it can also
// return the same errors as Do.
func (n *Node) Defragment(ctx context.Context) error { return n.inner().Defragment(ctx) }

// Stopped returns a channel that is closed when the node stops, after Close or a disk error.
func (n *Node) Stopped() <-chan struct{} { return n.inner().Stopped() }

// Close stops the node and releases its directory. Although acknowledged writes are already on disk, Close waits for
// old files to be deleted. It returns the first error that the node has encountered since Open. As with a file, calling
// Close again might also return an error.
func (n *Node) Close() error { return n.inner().Close() }
