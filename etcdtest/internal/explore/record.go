package explore

import (
	"cmp"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Recorder returns the recorder of the run's facts, or nil without Config.IsRecorded. It receives each fact before a
// client notices it.
func (r *Run) Recorder() *steps.Recorder { return r.recorder }

func (r *Run) record(what steps.Content) {
	if r.recorder != nil {
		r.recorder.Note(what)
	}
}

func (m *message) namedOrigin() steps.Origin {
	from := m.origin
	from.Client = cmp.Or(from.Client, m.client.name)
	return from
}

func (m *message) recordedWatch(request watch.CreateRequest) *steps.Watch {
	return &steps.Watch{Origin: m.namedOrigin(), Create: request, RequiresLeader: m.traits.Has(outcome.RequiresLeader)}
}

// recordEvent records something that happens to the client of m, and is neither a request nor a response.
func (r *Run) recordEvent(m *message, title string) { r.record(m.note(steps.Event(title))) }

// recordFault is like recordEvent, for a fault.
func (r *Run) recordFault(m *message, title string) { r.record(m.note(steps.Fault(title))) }

func (m *message) note(s steps.Step) steps.Noted {
	s.Client = m.client.name
	s.Source = m.origin.Source
	return steps.Noted{Step: s, Victims: []string{m.client.name}}
}

// recordHit records a fault that hits only m. format has a %s for the name of the client.
func (r *Run) recordHit(m *message, format string) {
	if r.recorder == nil {
		return
	}

	title := fmt.Sprintf(format, m.client.name)
	switch body := m.body.(type) {
	case kv.Request, query:
		r.recordSent(m)
		r.record(steps.Noted{Step: steps.Fault(title), Target: m.recorded.Request})
	case watch.CreateRequest:
		r.recordFault(m, title+": "+steps.FormatWatch(body))
	case watch.Response:
		r.recordFault(m, title+": watch → "+steps.WatchRow(body).Response)
	case resumption:
		r.recordFault(m, title+": the resumption of its watch")
	}
}

// recordSent records the request of m, unless that has already happened.
func (r *Run) recordSent(m *message) {
	if r.recorder == nil || m.recorded != nil {
		return
	}

	request := &steps.Request{Origin: m.namedOrigin(), Body: m.body}
	if name, ok := m.body.(query); ok {
		request.Body = string(name)
	}
	m.recorded = &steps.Returned{Request: request}
	r.record(steps.Sent{Request: request})
}

// execution is the result of a request at the store. Only a run that's recorded needs events and mismatch.
type execution struct {
	response kv.Response
	err      error
	events   []kv.Event
	mismatch *kv.Finding
}

// firstMismatch returns the compare that would make a transaction fail, or nil.
func firstMismatch(store *mvcc.Store, request kv.Request) *kv.Finding {
	txn, _ := request.(kv.TxnRequest)
	for _, c := range txn.Compare {
		found, _ := store.Range(kv.RangeRequest{Span: c.Span()})
		if f := c.Explain(found.KVs); f.Failed {
			return &f
		}
	}
	return nil
}

// recordExecution records what the request of m has changed, and keeps its result for recordResponse.
func (r *Run) recordExecution(m *message, x execution, isStale bool) {
	if r.recorder == nil {
		return
	}

	request := m.recorded.Request
	m.recorded = &steps.Returned{
		Request: request, Response: x.response, Err: x.err, Mismatch: x.mismatch, IsStale: isStale,
	}
	if x.err == nil && !kv.ReadOnly(m.body.(kv.Request)) {
		r.record(steps.Applied{Request: request, Response: x.response, Events: x.events})
	} else if m.isLate {
		r.record(steps.Noted{Step: steps.Event("a late request arrives, but has no effect"), Target: request})
	}
}

// recordResponse records that the client of m receives the result of perform.
func (r *Run) recordResponse(m *message) {
	if r.recorder != nil {
		r.record(*m.recorded)
	}
}

// recordWithheld records that the result of perform is on its way to the client of m.
func (r *Run) recordWithheld(m *message) {
	if r.recorder != nil {
		r.record(steps.Withheld(*m.recorded))
	}
}

// recordError records that the client of m receives an error, whether or not its request was performed.
func (r *Run) recordError(m *message, err error) {
	if r.recorder == nil {
		return
	}

	r.recordSent(m)
	r.record(steps.Returned{Request: m.recorded.Request, Err: asStatus(err), Mismatch: m.recorded.Mismatch})
}

// asStatus converts the error of a context to the one that gRPC would return.
func asStatus(err error) error {
	if _, isStatus := status.FromError(err); isStatus {
		return err
	}
	return status.FromContextError(err).Err()
}

// recordRenewal records a renewal that clientv3 sends in the background.
func (r *Run) recordRenewal(x *client, renewal kv.LeaseKeepAliveRequest, result execution, isSilent bool) {
	if r.recorder == nil {
		return
	}

	request := &steps.Request{Client: x.name, Body: renewal}
	r.record(steps.Sent{Request: request})
	if !isSilent {
		r.record(steps.Returned{Request: request, Response: result.response, Err: result.err})
	}
}

// recordWatchEnd does nothing if w is nil.
func (r *Run) recordWatchEnd(w *watcher, err error) {
	if w != nil {
		r.record(steps.WatchEnded{Watch: w.recorded, Err: asStatus(err)})
	}
}

// recordClose arranges for the end of the client to be recorded.
func (x *client) recordClose(conn *grpc.ClientConn) {
	r := x.run
	if r.recorder == nil {
		return
	}

	x.awaitClose.Do(func() {
		process.AfterClose(conn, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.record(steps.Closed{Client: x.name})
		})
	})
}
