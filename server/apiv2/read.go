package apiv2

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// event is the answer to a request, and what watchers get.
type event struct {
	Action   action `json:"action"`
	Node     *node  `json:"node,omitempty"`
	PrevNode *node  `json:"prevNode,omitempty"`
}

// node is a key or a directory, as clients get it.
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

// node returns an entry without its contents, or nil if there is nothing.
func (h *Handler) node(ctx context.Context, e entry) *node {
	n := &node{Key: e.path, Dir: e.isDir(), Modified: e.pair.ModRevision, Created: e.pair.CreateRevision}
	switch {
	case !e.exists():
		return nil
	case e.path == "/":
		return &node{Dir: true}
	case e.isFile():
		n.Value, n.Expiration = &e.pair.Value, h.leaseEnd(ctx, e.pair.Lease)
	case e.pair.Key == marker(e.path):
		n.Expiration = deadline(&e.pair)
	}
	if left := time.Until(n.Expiration); left > 0 {
		n.TTL = kv.TTL((left-1)/time.Second + 1)
	}
	return n
}

// change returns the event for a change of an entry at a revision.
func (h *Handler) change(ctx context.Context, a action, at kv.Revision, before, after entry) *event {
	e := &event{Action: a, PrevNode: h.node(ctx, before)}
	if a.deletes() {
		e.Node = &node{Key: before.path, Dir: before.isDir(), Modified: at, Created: before.pair.CreateRevision}
	} else {
		e.Node = h.node(ctx, after)
	}
	return e
}

func (h *Handler) get(ctx context.Context, q *request) (*event, kv.Revision, error) {
	v, err := h.look(ctx, q.path, 0)
	if err == nil {
		err = v.reach(true)
	}
	if err != nil {
		return nil, 0, err
	}
	entries := v.list(q.recursive)
	nodes := map[string]*node{q.path: h.node(ctx, v.target)}
	for _, p := range slices.Sorted(maps.Keys(entries)) { // parents come first
		nodes[p] = h.node(ctx, entries[p])
		parent := nodes[path.Dir(p)]
		parent.Nodes = append(parent.Nodes, nodes[p])
	}
	return &event{Action: actionGet, Node: nodes[q.path]}, v.revision, nil
}

// list returns the visible entries in the target, by path.
func (v *view) list(recursive bool) map[string]entry {
	entries := map[string]entry{}
	for _, pair := range v.contents {
		for p := range descent(v.target.path, pathOf(pair.Key)) {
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
