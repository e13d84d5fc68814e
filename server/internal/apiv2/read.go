package apiv2

import (
	"context"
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
		n.Value = &e.pair.Value
		n.Expiration = h.leaseExpiration(ctx, e.pair.Lease)
	// Only a directory with a key of its own (a marker) can have a TTL.
	case e.pair.Key == markerKey(e.path):
		n.Expiration = markerDeadline(&e.pair)
	}

	if left := time.Until(n.Expiration); left > 0 {
		n.TTL = kv.TTL((left-1)/time.Second + 1) // rounded up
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
