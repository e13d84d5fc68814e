package apiv2

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

const (
	// A listing that reads fewer than smallListingKeys keys and has at most smallListingBytes does not wait for a turn.
	smallListingKeys, smallListingBytes = 1024, 256 << 10
	// extraListingBytes is how much larger than twice the store a listing may be. It needs a limit because it repeats
	// a name for every directory below it, and because JSON takes up to six bytes for one.
	extraListingBytes = 64 << 20
)

// get reads a key or lists a directory. It returns the parts of the response body, and its revision.
func (h *Handler) get(ctx context.Context, q *request) ([][]byte, kv.Revision, error) {
	// Try it as a small listing first. Only a large one waits for a turn, and is then read again.
	body, index, err := h.getWithin(ctx, q, smallListingKeys, smallListingBytes)
	if !errors.Is(err, kv.ErrResponseTooLarge) {
		return body, index, err
	}

	select {
	case h.largeListings <- struct{}{}:
		defer func() { <-h.largeListings }()
		return h.getWithin(ctx, q, 0, 2*h.backend.Status().Size+extraListingBytes)
	case <-ctx.Done():
		return nil, 0, ctx.Err()
	}
}

// getWithin is get, but returns kv.ErrResponseTooLarge if the listing exceeds maxBytes. Unless maxKeys is 0, it also
// does so if there are that many keys below the directory, or if their names exceed maxBytes.
func (h *Handler) getWithin(
	ctx context.Context, q *request, maxKeys, maxBytes int64,
) ([][]byte, kv.Revision, error) {
	v, err := h.readPath(ctx, q.path, maxKeys)
	if err == nil {
		err = v.checkReachable(true)
	}
	if err != nil {
		return nil, 0, err
	}
	if maxKeys > 0 && (int64(len(v.contents)) == maxKeys || keyBytes(v.contents) > maxBytes) {
		return nil, 0, kv.ErrResponseTooLarge
	}

	l := listing{handler: h, maxBytes: maxBytes}
	levels := maxDepth - strings.Count(pathOf(q.path), "/")
	if !q.recursive {
		levels = min(levels, 1)
	}

	l.WriteString(`{"action":"get","node":`)
	err = l.add(ctx, v.target, v.contents, levels)
	l.WriteString("}\n")
	return append(l.parts, l.Bytes()), v.revision, err
}

func keyBytes(pairs []kv.KeyValue) (n int64) {
	for i := range pairs {
		n += int64(len(pairs[i].Key))
	}
	return n
}

// listing is the JSON body of a read. It is encoded one node at a time, so that it can stop at any of them.
type listing struct {
	// The body is parts, with partBytes in all, followed by the Buffer. Growing one large array would pause all
	// goroutines, because the garbage collector has to wait for the copy.
	bytes.Buffer
	parts     [][]byte
	partBytes int
	handler   *Handler
	maxBytes  int64
}

// add appends the node for e with the given number of levels below it. contents are the v3 keys inside e.
func (l *listing) add(ctx context.Context, e entry, contents []kv.KeyValue, levels int) error {
	n := l.handler.toNode(ctx, e)
	if err := ctx.Err(); err != nil {
		return err
	}
	encoded, err := json.Marshal(n)
	if err != nil {
		return err
	}

	var children []child
	if levels > 0 {
		children = childrenOf(e.path, contents)
	}
	if len(children) == 0 {
		l.Write(encoded)
		return nil
	}

	// The children go before the indexes, which the root lacks. Within a string, these quotes would be escaped.
	split := bytes.LastIndex(encoded, []byte(`,"modifiedIndex":`))
	if split < 0 {
		split = len(encoded) - len("}")
	}
	l.Write(encoded[:split])

	separator := `,"nodes":[`
	for _, c := range children {
		next := entry{c.path, c.pairs[0]}
		inside := c.pairs
		if next.isFile() {
			inside = nil
		}

		if l.Len() > smallListingBytes {
			l.parts = append(l.parts, bytes.Clone(l.Bytes()))
			l.partBytes += l.Len()
			l.Reset()
		}
		if int64(l.partBytes+l.Len()+len(c.path)+len(next.pair.Value)) > l.maxBytes {
			return kv.ErrResponseTooLarge
		}

		l.WriteString(separator)
		if err := l.add(ctx, next, inside, levels-1); err != nil {
			return err
		}
		separator = ","
	}

	l.WriteByte(']')
	l.Write(encoded[split:])
	return nil
}

// child is a file with its v3 key, or a directory with the v3 keys inside it.
type child struct {
	path  string
	pairs []kv.KeyValue
}

// childrenOf returns the visible children of dir in order, given the v3 keys inside it. It only looks at their own
// names, so the cost of a level does not depend on the levels above or below it.
func childrenOf(dir string, contents []kv.KeyValue) (children []child) {
	start := len(pathOf(dir)) + len("/")
	for len(contents) > 0 {
		key := contents[0].Key
		n := 1
		// The keys inside a subdirectory are consecutive. n becomes their number.
		name, _, isDir := strings.Cut(key[start:], "/")
		if isDir {
			prefix := key[start : start+len(name)+len("/")]
			isOutside := func(i int) bool { return !strings.HasPrefix(contents[i].Key[start:], prefix) }
			n = sort.Search(len(contents), isOutside)
		}

		if !isHidden(name) {
			children = append(children, child{key[:start+len(name)], contents[:n]})
		}
		contents = contents[n:]
	}

	// The keys inside "a" come after "a-b". Of a directory and a file with the same name, the directory is kept.
	slices.SortFunc(children, func(a, b child) int {
		return cmp.Or(strings.Compare(a.path[start:], b.path[start:]), len(b.pairs[0].Key)-len(a.pairs[0].Key))
	})
	return slices.CompactFunc(children, func(a, b child) bool { return a.path[start:] == b.path[start:] })
}
