package api

import (
	"cmp"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
)

// CheckRangeStream returns the error with which etcd refuses to stream the response to r, or nil.
func CheckRangeStream(r kv.RangeRequest) error {
	isInKeyOrder := r.Order == kv.SortNone || (r.Order == kv.SortAscend && r.Target == kv.SortByKey)
	switch err := kv.Validate(r); {
	case err != nil:
		return wireError(err)
	case !isInKeyOrder:
		return status.Error(codes.Unimplemented, "RangeStream does not support custom sort orders")
	case cmp.Or(r.MinModRevision, r.MaxModRevision, r.MinCreateRevision, r.MaxCreateRevision) != 0:
		return status.Error(codes.Unimplemented, "RangeStream does not support revision filters")
	}
	return nil
}

// SplitRange returns the pages in which etcd streams the response to r. Only the last one has Revision, More and Count.
//
// The first page has ten keys. The number doubles after a page of less than half of requestBytes, which is the limit on
// a request, and it halves after a page of more than twice that.
func SplitRange(r kv.RangeRequest, whole kv.RangeResponse, requestBytes int) (pages []kv.RangeResponse) {
	if r.Limit < 0 { // etcd takes that as the size of the first page, where it means all keys
		return []kv.RangeResponse{whole}
	}

	rest := whole
	for n := 10; n < len(rest.KVs); {
		page := kv.RangeResponse{KVs: rest.KVs[:n]}
		pages = append(pages, page)
		rest.KVs = rest.KVs[n:]

		// etcd measures the result of its read, which has looked at one more key.
		page.More, page.Count = true, int64(n+1)
		size := newResponse(keyMessage(&pb.ResponseHeader{Revision: int64(rest.Revision)}, page)).size
		if size < requestBytes/2 {
			n *= 2
		} else if int64(size) > 2*int64(requestBytes) {
			n = max(1, n/2)
		}
	}
	return append(pages, rest)
}

// rangeStream streams the response to a RangeRequest.
func (s *service) rangeStream(stream grpc.ServerStream) error {
	var wire pb.RangeRequest
	if err := stream.RecvMsg(&wire); err != nil {
		return err
	}
	request := rangeFromWire(&wire)
	if err := CheckRangeStream(request); err != nil {
		return err
	}
	whole, err := s.readForStream(stream, request)
	if err != nil {
		return err
	}

	revision := cmp.Or(max(request.Revision, 0), whole.Revision)
	pages := SplitRange(request, whole, s.config.RequestBytes)
	last := len(pages) - 1
	for i, page := range pages[:last] {
		err := stream.SendMsg(rangeStreamMessage(nil, page))
		if err == nil && i == 0 && s.cluster != nil {
			err = s.cluster.ContinueRange(stream.Context(), request)
		}
		if err != nil {
			return err
		}

		// etcd reads each page only now, at the revision of the first.
		if s.backend.Status().Compacted > revision {
			return kv.ErrCompacted
		}
	}
	return stream.SendMsg(rangeStreamMessage(s.headerAt(whole.Revision), pages[last]))
}

// readForStream executes r, and charges its result to the stream's client until the stream ends.
func (s *service) readForStream(stream grpc.ServerStream, r kv.RangeRequest) (whole kv.RangeResponse, err error) {
	// The result aliases the store's strings, so only one page at a time is copied.
	read := func() (kv.RangeResponse, int64, error) {
		resp, err := s.backend.Do(stream.Context(), r)
		result, _ := resp.(kv.RangeResponse)
		return result, int64(1+len(result.KVs)) * pairBytes, err
	}
	// A stream that was set up by Register is not a call, and has no budgets.
	if c, limited := stream.(*call); limited {
		whole, c.slot, err = scan(c.Context(), &c.server.budgets, c.conn, read)
	} else {
		whole, _, err = read()
	}
	return whole, err
}
