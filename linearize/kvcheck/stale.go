package kvcheck

import (
	"cmp"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// maxMissedWrites limits how many later writes are compared with one read, so that the search stays linear.
const maxMissedWrites = 1000

// acknowledgedWrite is a put or a deletion whose client got a response.
type acknowledgedWrite struct {
	revision kv.Revision
	returned int64
	request  kv.Request
}

// findStaleReads returns the indices of the serializable reads in h that have missed a write to their keys, although
// it was acknowledged before they were sent. The list may be incomplete, because a history does not show every write:
// for example, not the keys that expire with a lease.
func findStaleReads(h linearize.History) (stale []int) {
	writes := acknowledgedWrites(h)
	for i := range h {
		read, _ := h[i].Request.(kv.RangeRequest)
		response, ok := h[i].Response.(kv.RangeResponse)
		if !ok || !read.Serializable {
			continue
		}

		wantsOldData := read.Revision > 0
		lacksRevision := response.At() == 0 // then it is unknown which writes the read has seen
		if wantsOldData || lacksRevision {
			continue
		}

		first := sort.Search(len(writes), func(k int) bool { return writes[k].revision > response.At() })
		later := writes[first:min(len(writes), first+maxMissedWrites)]
		isMissed := func(w acknowledgedWrite) bool { return w.returned < h[i].Call && w.outdates(read, response) }
		if slices.ContainsFunc(later, isMissed) {
			stale = append(stale, i)
		}
	}
	return stale
}

// acknowledgedWrites returns the writes in h, including those inside transactions, in the order of their revisions.
func acknowledgedWrites(h linearize.History) (writes []acknowledgedWrite) {
	for i := range h {
		if op := &h[i]; op.Outcome == linearize.Completed && kv.Wrote(op.Response) {
			spec.EachExecuted(op.Request, op.Response, func(request kv.Request, _ kv.Response) {
				writes = append(writes, acknowledgedWrite{op.Response.At(), op.Return, request})
			})
		}
	}
	slices.SortStableFunc(writes, func(a, b acknowledgedWrite) int { return cmp.Compare(a.revision, b.revision) })
	return writes
}

// outdates reports whether w, which is newer than the response to a read, has changed a key that the read is about.
func (w acknowledgedWrite) outdates(read kv.RangeRequest, response kv.RangeResponse) bool {
	hasKeyIn := func(span kv.Span) bool {
		return slices.ContainsFunc(response.KVs, func(pair kv.KeyValue) bool { return span.Contains(pair.Key) })
	}

	switch write := w.request.(type) {
	case kv.PutRequest:
		// A limit, a filter or CountOnly can omit keys, and a new value of an omitted key need not change the response.
		hasAllKeys := int64(len(response.KVs)) == response.Count
		return read.Contains(write.Key) && (hasAllKeys || hasKeyIn(kv.Span{Key: write.Key}))
	case kv.DeleteRangeRequest:
		return hasKeyIn(write.Span)
	}
	return false
}
