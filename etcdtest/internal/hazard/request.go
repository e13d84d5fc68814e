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

// operationsOf returns the operations of type T: the request itself or, for a transaction, those in both branches.
func operationsOf[T kv.Request](body any) (list []T) {
	if operation, ok := body.(T); ok {
		return []T{operation}
	}
	txn, _ := body.(kv.TxnRequest)
	for _, inner := range slices.Concat(txn.Success, txn.Failure) {
		list = append(list, operationsOf[T](inner)...)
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
	for _, read := range operationsOf[kv.RangeRequest](c.Body) {
		spans = append(spans, read.Span)
	}
	return spans
}

// writeSpans returns the keys that a call might put or delete.
func (c *call) writeSpans() []kv.Span {
	spans := c.deletedSpans()
	for _, put := range operationsOf[kv.PutRequest](c.Body) {
		spans = append(spans, kv.Span{Key: put.Key})
	}
	return spans
}

// deletedSpans returns the keys that a call might delete.
func (c *call) deletedSpans() (spans []kv.Span) {
	for _, deletion := range operationsOf[kv.DeleteRangeRequest](c.Body) {
		spans = append(spans, deletion.Span)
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
	revocation, isRevocation := c.Body.(kv.LeaseRevokeRequest)
	return c.deletes(put.key()) || (isRevocation && revocation.ID == put.KV.Lease)
}
