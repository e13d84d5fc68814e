package hazard

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

func (c *call) hasSucceeded() bool { return c.returned != never && c.err == nil }

// isRefused reports whether the client learned that a compare was false.
func (c *call) isRefused() bool {
	txn, ok := c.response.(kv.TxnResponse)
	return ok && c.hasSucceeded() && !txn.Succeeded
}

// isSameSender reports whether two calls came from the same client and, as far as we can tell, the same goroutine.
func (c *call) isSameSender(other *call) bool {
	return c.client == other.client && c.Goroutine == other.Goroutine
}

// revision returns the revision of the state that the response describes, or 0 if there's no response.
func (c *call) revision() kv.Revision {
	if read, ok := c.Body.(kv.RangeRequest); ok && read.Revision > 0 {
		return read.Revision
	} else if c.response == nil {
		return 0
	}
	return c.response.At()
}

// operationsOf returns the request itself or, for a transaction, everything in both of its branches.
func operationsOf(body any) (list []kv.Request) {
	txn, isTxn := body.(kv.TxnRequest)
	if request, ok := body.(kv.Request); ok && !isTxn {
		return []kv.Request{request}
	}
	for _, inner := range slices.Concat(txn.Success, txn.Failure) {
		list = append(list, operationsOf(inner)...)
	}
	return list
}

// comparesOf returns the compares of a transaction and of those nested in it.
func comparesOf(body any) []kv.Compare {
	txn, _ := body.(kv.TxnRequest)
	list := slices.Clip(txn.Compare)
	for _, inner := range slices.Concat(txn.Success, txn.Failure) {
		list = append(list, comparesOf(inner)...)
	}
	return list
}

// readSpans returns the keys that a call reads or compares.
func (c *call) readSpans() []kv.Span {
	spans := lists.Map(comparesOf(c.Body), kv.Compare.Span)
	for _, operation := range operationsOf(c.Body) {
		if read, ok := operation.(kv.RangeRequest); ok {
			spans = append(spans, read.Span)
		}
	}
	return spans
}

// writeSpans returns the keys that a call might put or delete.
func (c *call) writeSpans() (spans []kv.Span) {
	for _, operation := range operationsOf(c.Body) {
		switch write := operation.(type) {
		case kv.PutRequest:
			spans = append(spans, kv.Span{Key: write.Key})
		case kv.DeleteRangeRequest:
			spans = append(spans, write.Span)
		}
	}
	return spans
}

// deletedSpans returns the keys that a call might delete.
func (c *call) deletedSpans() (spans []kv.Span) {
	for _, operation := range operationsOf(c.Body) {
		if deletion, ok := operation.(kv.DeleteRangeRequest); ok {
			spans = append(spans, deletion.Span)
		}
	}
	return spans
}

// namedSpans returns the keys that a call is about, which excludes any range that it only reads.
func (c *call) namedSpans() []kv.Span {
	singleKeys := slices.DeleteFunc(c.readSpans(), func(s kv.Span) bool { return s.End != "" })
	return append(singleKeys, c.writeSpans()...)
}

// seenSpans returns the keys whose state the response might have shown to the client.
func (c *call) seenSpans() []kv.Span {
	if !c.hasSucceeded() {
		return nil
	}
	return c.readSpans()
}

func contains(spans []kv.Span, key string) bool {
	return slices.ContainsFunc(spans, func(s kv.Span) bool { return s.Contains(key) })
}

func (c *call) reads(key string) bool   { return contains(c.readSpans(), key) }
func (c *call) writes(key string) bool  { return contains(c.writeSpans(), key) }
func (c *call) deletes(key string) bool { return contains(c.deletedSpans(), key) }
func (c *call) names(key string) bool   { return contains(c.namedSpans(), key) }

// releases reports whether a call tries to remove the key that put wrote, either directly or with its lease.
func (c *call) releases(put *change) bool {
	return c.deletes(put.key()) || c.revokes(put.KV.Lease)
}

func (c *call) revokes(lease kv.LeaseID) bool {
	revocation, ok := c.Body.(kv.LeaseRevokeRequest)
	return ok && revocation.ID == lease
}
