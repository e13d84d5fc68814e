package watch

import "github.com/castaway-kv/castaway/kv"

// Rules holds the checks that watch guarantees depend on, such as when a progress notification may be sent, as
// replaceable functions. Production uses StandardRules. A simulation replaces a function to inject a bug.
type Rules struct {
	// MayReportProgress reports whether a watcher may be told that it has all events up to the current revision. The
	// watcher must have caught up, and its start revision must not be in the future.
	MayReportProgress func(upToDate bool, start, current kv.Revision) bool
	// IsCompacted reports whether compaction has removed the next revision that a watcher needs. The correct test is
	// next < compacted, because events at the compacted revision are retained.
	IsCompacted func(next, compacted kv.Revision) bool
	// MayEndBatch reports whether a watch response may end between two consecutive events, given their revisions. The
	// revisions must differ, so that a transaction's events arrive together.
	MayEndBatch func(last, next kv.Revision) bool
}

// mayReportProgress reports whether a watcher may get a progress notification: it must have caught up, and the store
// must have reached its start revision.
func mayReportProgress(upToDate bool, start, current kv.Revision) bool {
	return upToDate && start <= current
}

// isCompacted reports whether next, the revision that a watcher needs, has been compacted.
func isCompacted(next, compacted kv.Revision) bool { return next < compacted }

// mayEndBatch allows a watch response to end only between events of different revisions.
func mayEndBatch(last, next kv.Revision) bool { return last != next }

// StandardRules returns etcd's checks for watch progress, compaction and batching, without injected bugs.
func StandardRules() Rules { return Rules{mayReportProgress, isCompacted, mayEndBatch} }
