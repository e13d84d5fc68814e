package apiv2

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// event is the JSON body of a successful response or a watch notification.
type event struct {
	Action   action `json:"action"`
	Node     *node  `json:"node,omitempty"`
	PrevNode *node  `json:"prevNode,omitempty"`
}

// node is the JSON form of a key or a directory.
type node struct {
	Key        string      `json:"key,omitempty"`
	Value      *string     `json:"value,omitempty"`
	Dir        bool        `json:"dir,omitempty"`
	Expiration time.Time   `json:"expiration,omitzero"`
	TTL        kv.TTL      `json:"ttl,omitempty"`
	Nodes      []*node     `json:"nodes,omitempty"`
	Modified   kv.Revision `json:"modifiedIndex,omitempty"`
	Created    kv.Revision `json:"createdIndex,omitempty"`
}

// toNode converts e to its JSON form, without children. It returns nil if e does not exist.
func (h *Handler) toNode(ctx context.Context, e entry) *node {
	n := &node{Key: e.path, Dir: e.isDir(), Modified: e.pair.ModRevision, Created: e.pair.CreateRevision}
	switch {
	case !e.exists():
		return nil
	case e.path == "/":
		return &node{Dir: true}
	case e.isFile():
		n.Value, n.Expiration = &e.pair.Value, h.leaseExpiration(ctx, e.pair.Lease)
	case e.pair.Key == markerKey(e.path):
		n.Expiration = markerDeadline(&e.pair)
	}
	if left := time.Until(n.Expiration); left > 0 {
		n.TTL = kv.TTL((left-1)/time.Second + 1)
	}
	return n
}

// changeEvent returns the v2 event for a write that changed a key or directory from oldEntry to newEntry at rev.
func (h *Handler) changeEvent(ctx context.Context, kind action, rev kv.Revision, oldEntry, newEntry entry) *event {
	e := &event{Action: kind, PrevNode: h.toNode(ctx, oldEntry)}
	if kind.isDelete() {
		e.Node = &node{Key: oldEntry.path, Dir: oldEntry.isDir(), Modified: rev, Created: oldEntry.pair.CreateRevision}
	} else {
		e.Node = h.toNode(ctx, newEntry)
	}
	return e
}

// get reads a key or lists a directory. It returns the response body and the revision of the read.
func (h *Handler) get(ctx context.Context, q *request) (*event, kv.Revision, error) {
	v, err := h.readPath(ctx, q.path, 0)
	if err == nil {
		err = v.checkReachable(true)
	}
	if err != nil {
		return nil, 0, err
	}
	entries := v.list(q.recursive)
	nodes := map[string]*node{q.path: h.toNode(ctx, v.target)}
	for _, p := range slices.Sorted(maps.Keys(entries)) { // parents come first
		nodes[p] = h.toNode(ctx, entries[p])
		parent := nodes[path.Dir(p)]
		parent.Nodes = append(parent.Nodes, nodes[p])
	}
	return &event{Action: actionGet, Node: nodes[q.path]}, v.revision, nil
}

// list returns the children of the directory v.target by path, or all descendants if recursive is set. It omits hidden
// names, such as those that start with _.
func (v *pathView) list(recursive bool) map[string]entry {
	entries := map[string]entry{}
	for _, pair := range v.contents {
		for p := range pathsBetween(v.target.path, pathOf(pair.Key)) {
			if known := entries[p]; !known.isDir() {
				if !visible(v.target.path, p) {
					break
				}
				entries[p] = entry{p, pair}
			}
			if !recursive {
				break
			}
		}
	}
	return entries
}
