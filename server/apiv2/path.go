package apiv2

import (
	"cmp"
	"context"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// marker returns the key of a directory, with which all keys in it begin.
func marker(dir string) string { return strings.TrimSuffix(dir, "/") + "/" }

// pathOf returns the path that a key or a marker stands for.
func pathOf(key string) string { return strings.TrimSuffix(key, "/") }

// descent iterates over the paths from below a directory down to a path: "/a/b" and "/a/b/c" for "/a" and "/a/b/c".
func descent(dir, to string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := len(marker(dir)); i <= len(to); i++ {
			if (i == len(to) || to[i] == '/') && !yield(to[:i]) {
				return
			}
		}
	}
}

// visible reports whether lists and watches of a directory show a path. Names that begin with _ are hidden, and so are keys of
// v3 that no request can name.
func visible(dir, p string) bool {
	below, inside := strings.CutPrefix(p, marker(dir))
	return inside && below != "" && below[0] != '_' && !strings.Contains(below, "/_") && path.Clean(p) == p && strings.Count(p, "/") <= maxDepth
}

// entry is what the store has at a path.
type entry struct {
	path string
	// pair is the key with this path, or else empty. For a directory it is the first key in it, which is the marker unless v3 has
	// made the directory. Only v3 can make both a key and a directory; the directory then hides the key.
	pair kv.KeyValue
}

func (e *entry) exists() bool { return e.isFile() || e.isDir() }
func (e *entry) isFile() bool { return e.pair.Key == e.path && e.path != "/" }
func (e *entry) isDir() bool  { return len(e.pair.Key) > len(e.path) || e.path == "/" }

// view is a path at one revision.
type view struct {
	revision kv.Revision
	// parents are the entries above the target, without the root.
	parents []entry
	target  entry
	// contents are the first keys in the target.
	contents []kv.KeyValue
}

// look reads a path and its parents, with as many of its contents as the limit says. 0 means all.
func (h *Handler) look(ctx context.Context, target string, limit int64) (*view, error) {
	return h.lookAt(ctx, slices.Collect(descent("/", target)), 0, limit)
}

// lookAt reads paths at a revision. The last one is the target.
func (h *Handler) lookAt(ctx context.Context, paths []string, at kv.Revision, limit int64) (*view, error) {
	var txn kv.TxnRequest
	for i, p := range paths {
		contents := kv.RangeRequest{Span: kv.Prefix(marker(p)), Revision: at, Limit: 1}
		if i == len(paths)-1 {
			contents.Limit = limit
		}
		txn.Success = append(txn.Success, kv.RangeRequest{Span: kv.Span{Key: p}, Revision: at}, contents)
	}
	answer, err := do[kv.TxnResponse](ctx, h, txn)
	if err != nil {
		return nil, err
	}
	v, entries := &view{revision: answer.Revision}, make([]entry, len(paths))
	for i, p := range paths {
		entries[i].path = p
		for _, r := range answer.Responses[2*i : 2*i+2] {
			if v.contents = r.(kv.RangeResponse).KVs; len(v.contents) > 0 {
				entries[i].pair = v.contents[0]
			}
		}
	}
	v.parents, v.target = entries[:len(paths)-1], entries[len(paths)-1]
	return v, nil
}

func (v *view) fail(c code, cause string) error { return &failure{c, cause, v.revision} }

// reach checks that no file stands in the way to the target, and that the target exists if it must.
func (v *view) reach(mustExist bool) error {
	for _, e := range v.parents {
		switch {
		case e.isFile():
			return v.fail(notDir, e.path)
		case mustExist && !e.exists():
			return v.fail(notFound, e.path)
		}
	}
	if mustExist && !v.target.exists() {
		return v.fail(notFound, v.target.path)
	}
	return nil
}

// unchanged returns comparisons that hold as long as the entries are what they were.
func (v *view) unchanged() (all []kv.Compare) {
	for _, e := range append(slices.Clip(v.parents), v.target) {
		same := kv.Compare{Key: cmp.Or(e.pair.Key, e.path), Target: kv.TargetMod, Number: int64(e.pair.ModRevision)}
		if e.isDir() && e.pair.Key != marker(v.target.path) { // it only has to stay, however often its first key changes
			same = kv.Compare{Key: e.pair.Key, Target: kv.TargetMod, Operator: kv.Greater}
		}
		if all = append(all, same); !e.isDir() {
			all = append(all, absent(kv.Prefix(marker(e.path))))
		}
	}
	return all
}

func absent(s kv.Span) kv.Compare { return kv.Compare{Key: s.Key, End: s.End, Target: kv.TargetMod} }
