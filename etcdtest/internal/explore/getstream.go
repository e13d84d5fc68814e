package explore

import (
	"cmp"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/api"
)

// streamedRead is the stream of a call of GetStream. It takes one step, as Get does, and then returns the response in
// the messages in which etcd would send it.
type streamedRead struct {
	streamCall
	// end is nil until the result has arrived. It is returned after the remaining pages.
	end   error
	pages []kv.RangeResponse
}

func (s *streamedRead) SendMsg(request any) error {
	s.client.postRequest(s.ctx, api.RequestFromWire(request), s.results, outcome.Streamed|outcome.Unrepeated)
	return nil
}

func (s *streamedRead) RecvMsg(reply any) error {
	if s.end == nil {
		r := await(s.ctx, s.results)
		s.pages, s.end = r.pages, cmp.Or(r.err, io.EOF)
	}
	if len(s.pages) == 0 {
		return s.end
	}

	page := &pb.RangeResponse{}
	reply.(*pb.RangeStreamResponse).RangeResponse = page
	err := encode(api.ResponseToWire(s.pages[0]).(wireMessage)).decode(page)
	if s.pages[0].Revision == 0 { // only the last page has a header
		page.Header = nil
	}
	s.pages = s.pages[1:]
	return err
}

// performStreamed is perform for a streamed read.
func (r *Run) performStreamed(m *message, member *machine.Machine) result {
	request := m.body.(kv.RangeRequest)
	if err := api.CheckRangeStream(request); err != nil {
		r.recordExecution(m, execution{err: err}, false)
		return result{content: []byte(err.Error()), err: err}
	}

	executed := r.execute(member, m.client, request)
	r.recordExecution(m, executed, member != r.machine)
	response := newResult(executed)
	if executed.err == nil {
		response.pages = api.SplitRange(request, executed.response.(kv.RangeResponse), kv.MaxRequestBytes)
	}
	return response
}

// hasSeveralPages reports whether the response to the streamed read m would take more than one message.
func (r *Run) hasSeveralPages(m *message) bool {
	request := m.body.(kv.RangeRequest)
	response, _ := r.machine.Store().Range(request) // an error has no keys
	return api.CheckRangeStream(request) == nil && len(api.SplitRange(request, response, kv.MaxRequestBytes)) > 1
}

// cutStream executes the streamed read m, and ends its response with the error of o after the first message.
func (r *Run) cutStream(m *message, o *outcome.Outcome) {
	response := r.perform(m, r.machine)
	r.recordHit(m, "the stream of %s stops after its first ten keys")
	if o == outcome.CompactedStream {
		r.compactAll(m)
	}

	r.recordError(m, o.Err)
	r.respond(m, result{content: append(response.content, o.Name...), pages: response.pages[:1], err: o.Err})
}
