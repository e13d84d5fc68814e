package figure

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// Revisions shows each key's values by revision.
type Revisions struct {
	// First is the revision of the first column.
	First int64 `json:"first"`
	// Current is the store's revision.
	Current int64 `json:"current"`
	// Compacted is the oldest revision that can be read, or 0 if there was no compaction.
	Compacted int64         `json:"compacted,omitempty"`
	Keys      []KeyVersions `json:"keys,omitempty"`
	Markers   []Marker      `json:"markers,omitempty"`
}

// KeyVersions is a row of Revisions.
type KeyVersions struct {
	Key      string    `json:"key"`
	Versions []Version `json:"versions,omitempty"`
}

// Version is a value of a key, or a tombstone. It lasts until the key's next version.
type Version struct {
	Revision int64  `json:"revision"`
	Value    string `json:"value,omitempty"`
	Deleted  bool   `json:"deleted,omitempty"`
	// Discarded is set if a compaction has removed the version.
	Discarded bool `json:"discarded,omitempty"`
	Tone      Tone `json:"tone,omitempty"`
	// Create is the key's create revision, and Count what etcd calls its version. If they are set, the version can be
	// pointed at to see them.
	Create int64 `json:"create,omitempty"`
	Count  int64 `json:"count,omitempty"`
	// LeaseID names the lease that the version was attached to, in hexadecimal digits.
	LeaseID string `json:"leaseId,omitempty"`
	// Lease is the time until the key expires. Only the newest version has it.
	Lease *Lease `json:"lease,omitempty"`
}

// Marker points at a revision, such as the one that a client has read.
type Marker struct {
	Revision int64  `json:"revision"`
	Label    string `json:"label"`
	Tone     Tone   `json:"tone,omitempty"`
}

// NewRevisions returns the figure for all events of a store, in order. It takes the events rather than the store,
// which no longer has those that a compaction discarded.
func NewRevisions(events []kv.Event, compacted kv.Revision) Revisions {
	r := Revisions{First: 1, Current: 1, Compacted: int64(max(compacted, 0))}
	for n, e := range events {
		r.Current = int64(e.KV.ModRevision)
		if n == 0 {
			r.First = r.Current
		}

		i, found := slices.BinarySearchFunc(r.Keys, e.KV.Key, func(k KeyVersions, key string) int {
			return strings.Compare(k.Key, key)
		})
		if !found {
			r.Keys = slices.Insert(r.Keys, i, KeyVersions{Key: e.KV.Key})
		}

		versions := r.Keys[i].Versions
		// A compaction discards the versions that had been replaced by then.
		if len(versions) > 0 && r.Current <= r.Compacted {
			versions[len(versions)-1].Discarded = true
		}
		// A tombstone at exactly the compacted revision is kept.
		deleted := e.Kind == kv.EventDelete
		r.Keys[i].Versions = append(r.Keys[i].Versions, Version{
			Revision: r.Current, Value: e.KV.Value, Deleted: deleted, Discarded: deleted && r.Current < r.Compacted,
		})
	}
	return r
}
