package guarantee

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// checkDurability checks that every acknowledged change is in the final log: a write of keys at the acknowledged
// revision, and a grant, revoke or compaction in an entry of its own.
func (c *checker) checkDurability() {
	unclaimed := c.log.revisionlessEntries()
	for i := range c.History {
		op := &c.History[i]
		if op.Outcome != linearize.Completed || (!kv.Wrote(op.Response) && revisionlessChange(op.Request) == nil) {
			continue
		}
		c.Checked++
		if !c.requireLog() {
			continue
		}

		at := op.Response.At()
		if !kv.Wrote(op.Response) {
			if !unclaimed.claim(i, op) {
				c.violatef([]int{i}, at, "%s was acknowledged, but is not in the log", c.describe(i))
			}
			continue
		}

		// An empty store is at revision 1, so writes, and entryOfRevision, start at revision 2.
		if at < 2 || at > c.log.lastRevision() {
			c.violatef([]int{i}, at, "%s was acknowledged, but the log ends at revision %d",
				c.describe(i), c.log.lastRevision())
			continue
		}

		a := &c.Applied[c.log.entryOfRevision[at-2]]
		// An entry that names no operation (Op < 0) only needs to have the same request.
		if (a.Op != i && a.Op >= 0) || !spec.SameRequest(a.Request, op.Request) {
			c.violatef(append([]int{i}, opsOf(a)...), at,
				"%s was acknowledged, but in the log that revision was created by %s",
				c.describe(i), format.Shorten(a.Request.String()))
		}
	}
}

// revisionlessChange returns r without its options if it is a grant, revoke or compaction, and otherwise nil.
func revisionlessChange(r kv.Request) kv.Request {
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		return kv.LeaseGrantRequest{ID: r.ID}
	case kv.LeaseRevokeRequest:
		return r
	case kv.CompactRequest:
		return kv.CompactRequest{Revision: r.Revision}
	}
	return nil
}

// entryKey is the operation of a log entry, or −1 if the log names none, and the entry's revisionlessChange.
type entryKey struct {
	op     int
	change kv.Request
}

// entryIndex holds the store's revision after each grant, revoke and compaction in a log, in ascending order.
type entryIndex map[entryKey][]kv.Revision

// revisionlessEntries indexes the log's grants, revokes and compactions.
func (log *replayedLog) revisionlessEntries() entryIndex {
	index := entryIndex{}
	revision := kv.Revision(1)
	for k := range log.applied {
		// entryOfRevision starts at revision 2, so this is the entry that creates revision+1.
		if revision < log.lastRevision() && log.entryOfRevision[revision-1] == k {
			revision++
		}
		key := entryKey{max(-1, log.applied[k].Op), revisionlessChange(log.applied[k].Request)}
		if key.change != nil {
			index[key] = append(index[key], revision)
		}
	}
	return index
}

// claim reports whether there is an entry for op, which is completed and has history index i. An entry that names no
// operation counts only once, and not if it follows the revision in the response, like a later expiry of the lease.
func (index entryIndex) claim(i int, op *linearize.Operation) bool {
	requested := revisionlessChange(op.Request)
	done := requested
	if granted, ok := op.Response.(kv.LeaseGrantResponse); ok {
		done = kv.LeaseGrantRequest{ID: granted.ID} // the member may have chosen the ID
	}
	if index[entryKey{i, requested}] != nil || index[entryKey{i, done}] != nil {
		return true
	}

	// Fall back on the entries that name no operation, which are indexed under −1.
	for _, key := range []entryKey{{-1, done}, {-1, requested}} {
		// Taking the latest leaves the earlier entries to the operations that can't have any other.
		if n, _ := slices.BinarySearch(index[key], op.Response.At()+1); n > 0 {
			index[key] = slices.Delete(index[key], n-1, n)
			return true
		}
	}
	return false
}

// checkHonesty checks that every request that the cluster reported as definitely failed left the store unchanged.
// That includes its leases and its compacted revision.
func (c *checker) checkHonesty() {
	for i := range c.History {
		if c.History[i].Outcome == linearize.Refused {
			c.Checked++
		}
	}
	if c.Checked == 0 || !c.requireLog() {
		return
	}

	for _, k := range c.log.effective {
		if a := &c.Applied[k]; a.Op >= 0 && a.Op < len(c.History) && c.History[a.Op].Outcome == linearize.Refused {
			c.violatef([]int{a.Op}, a.Revision, "%s (%v), but the log has it at index %d",
				c.describe(a.Op), c.History[a.Op].Err, a.Index)
			break
		}
	}
}
