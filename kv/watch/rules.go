package watch

import "github.com/castaway-kv/castaway/kv"

// Rules are the decisions on which the correctness of watches depends. A simulated run can
// replace one to show its purpose.
type Rules struct {
	// MayReportProgress: a progress notification means that all events up to the current revision
	// have been sent. So the watcher must be up to date, and must not start in the future.
	MayReportProgress func(upToDate bool, start, current kv.Revision) bool
	// IsCompacted: a watcher may have missed events if its next revision is lower than the
	// compacted one. At the compacted revision itself, the events are still kept.
	IsCompacted func(next, compacted kv.Revision) bool
	// MayEndBatch: a response can end between two revisions, but never within one.
	MayEndBatch func(last, next kv.Revision) bool
}

func mayReportProgress(upToDate bool, start, current kv.Revision) bool {
	return upToDate && start <= current
}

func isCompacted(next, compacted kv.Revision) bool { return next < compacted }

func mayEndBatch(last, next kv.Revision) bool { return last != next }

// StandardRules returns etcd's rules.
func StandardRules() Rules { return Rules{mayReportProgress, isCompacted, mayEndBatch} }
