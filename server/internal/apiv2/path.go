package apiv2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// markerKey returns the v3 key that represents the v2 directory dir, such as "/a/". All keys in dir have it as a
// prefix.
func markerKey(dir string) string { return strings.TrimSuffix(dir, "/") + "/" }

// pathOf returns the v2 path of a v3 key, by removing the trailing slash that marks a directory.
func pathOf(key string) string { return strings.TrimSuffix(key, "/") }

// pathsTo returns the ancestors of targetPath without the root, and then targetPath itself. For "/a/b", these are
// "/a" and "/a/b".
func pathsTo(targetPath string) (paths []string) {
	for i := len("/"); i < len(targetPath); i++ {
		if targetPath[i] == '/' {
			paths = append(paths, targetPath[:i])
		}
	}
	return append(paths, targetPath)
}

// visible reports whether recursive listings and watches of dir include the path p.
func visible(dir, p string) bool {
	below, inside := strings.CutPrefix(p, markerKey(dir))
	return inside && strings.Count(p, "/") <= maxDepth && !slices.ContainsFunc(strings.Split(below, "/"), isHidden)
}

// isHidden reports whether listings omit a name: it starts with _, or is part of a v3 key that is not a valid v2 path.
func isHidden(name string) bool { return name == "" || name == "." || name == ".." || name[0] == '_' }

// entry is the file or directory at a path, which need not exist.
type entry struct {
	path string
	// pair is the v3 key-value pair behind the path, or zero if there is none. For a directory it is the first key
	// with the prefix path+"/". If v3 clients created both a key and a directory, the directory wins.
	pair kv.KeyValue
}

// exists reports whether there is a v2 key or directory at e.path.
func (e *entry) exists() bool { return e.isFile() || e.isDir() }

// isFile reports whether e is a v2 key with a value, as opposed to a directory or a missing path.
func (e *entry) isFile() bool { return e.pair.Key == e.path && e.path != "/" }

// isDir reports whether e is a v2 directory: the root, or a path with v3 keys below it.
func (e *entry) isDir() bool { return len(e.pair.Key) > len(e.path) || e.path == "/" }

// pathView is a consistent read of one v2 key or directory (the target) and its parent directories.
type pathView struct {
	revision kv.Revision
	// parents are the ancestor directories of the target path, outermost first, without the root.
	parents []entry
	target  entry
	// contents are the v3 keys inside the target directory, up to the limit of the read.
	contents []kv.KeyValue
}

// readPath reads targetPath, its parent directories, and up to maxKeys keys inside it. A maxKeys of 0 means all.
func (h *Handler) readPath(ctx context.Context, targetPath string, maxKeys int64) (*pathView, error) {
	return h.readPathsAt(ctx, pathsTo(targetPath), 0, maxKeys)
}

// readPathsAt reads a key or directory and its ancestors at rev (0 for the newest revision). paths lists the ancestors
// first. It also reads up to maxKeys keys inside the last path (0 for all).
func (h *Handler) readPathsAt(ctx context.Context, paths []string, rev kv.Revision, maxKeys int64) (*pathView, error) {
	// Each path takes two reads: as a key, and as a directory. For an ancestor, one key shows that it exists.
	var txn kv.TxnRequest
	for i, p := range paths {
		contents := kv.RangeRequest{Span: kv.Prefix(markerKey(p)), Revision: rev, Limit: 1}
		if i == len(paths)-1 {
			contents.Limit = maxKeys
		}
		txn.Success = append(txn.Success, kv.RangeRequest{Key: p, Revision: rev}, contents)
	}

	resp, err := execute[kv.TxnResponse](ctx, h, txn)
	if err != nil {
		return nil, err
	}

	v := &pathView{revision: resp.Revision}
	entries := make([]entry, len(paths))
	for i, p := range paths {
		entries[i].path = p
		// The directory is read second, so it wins over a key of the same name.
		for _, r := range resp.Responses[2*i : 2*i+2] {
			v.contents = r.(kv.RangeResponse).KVs
			if len(v.contents) > 0 {
				entries[i].pair = v.contents[0]
			}
		}
	}

	v.parents = entries[:len(paths)-1]
	v.target = entries[len(paths)-1]
	return v, nil
}

// newError returns a v2 error response with code c. Its index is the revision at which v was read.
func (v *pathView) newError(c errorCode, cause string) error { return &apiError{c, cause, v.revision} }

// checkReachable returns an error if an ancestor of the path v.target is a file rather than a directory. If mustExist
// is set, a missing path is an error too.
func (v *pathView) checkReachable(mustExist bool) error {
	for _, e := range v.parents {
		switch {
		case e.isFile():
			return v.newError(notDir, e.path)
		case mustExist && !e.exists():
			return v.newError(notFound, e.path)
		}
	}

	if mustExist && !v.target.exists() {
		return v.newError(notFound, v.target.path)
	}
	return nil
}

// unchangedGuards returns transaction comparisons that fail if the path v.target or its parent directories have
// changed since v was read.
func (v *pathView) unchangedGuards() (all []kv.Compare) {
	for _, e := range append(slices.Clip(v.parents), v.target) {
		// A missing key compares as mod revision 0.
		same := kv.Compare{Key: cmp.Or(e.pair.Key, e.path), Target: kv.TargetMod, Number: int64(e.pair.ModRevision)}
		// Require only that the first key in the directory still exists, so that updating it causes no conflict.
		if e.isDir() && e.pair.Key != markerKey(v.target.path) {
			same = kv.Compare{Key: e.pair.Key, Target: kv.TargetMod, Operator: kv.Greater}
		}
		all = append(all, same)
		if !e.isDir() {
			// No directory may have appeared at this path either.
			all = append(all, absentGuard(kv.Prefix(markerKey(e.path))))
		}
	}
	return all
}

// absentGuard returns a comparison that is true only if s contains no key.
func absentGuard(s kv.Span) kv.Compare {
	return kv.Compare{Key: s.Key, End: s.End, Target: kv.TargetMod}
}
