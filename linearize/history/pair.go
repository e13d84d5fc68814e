package history

import (
	"errors"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// eventType is the type of an event line, with Jepsen's names.
type eventType string

const (
	invoke eventType = "invoke" // the operation was called
	okay   eventType = "ok"     // it took effect, and this is the answer
	fail   eventType = "fail"   // it did not take effect
	info   eventType = "info"   // the outcome is unknown
)

// event is one line of a history with separate lines for calls and returns.
type event struct {
	line   int
	kind   eventType
	client string
	// outside reports whether the event comes from the fault injector, not from a client.
	outside  bool
	f, key   string
	value    any
	request  kv.Request
	response func(kv.Request) (kv.Response, error)
	// result is the output of a function, and errorText the error of a fail or info event.
	result any
	failed string
}

// pairing combines call and return events into operations, which it returns in call order. The logical time of an
// event is its position in the file.
type pairing struct {
	// next reads an event.
	next  func() (event, error)
	stamp int64
	// queue holds the called operations that nextEntry has not returned yet, because the oldest is still in flight.
	queue []*waiting
	// open contains the current operation of each client.
	open map[string]*waiting
	// numbers assigns IDs to client names, in order of first appearance.
	numbers map[string]int
	bands   []Band
	// fault is the index of the current band, or −1.
	fault int
	ended bool
}

type waiting struct {
	Entry
	done bool
}

func newPairing(next func() (event, error)) *pairing {
	return &pairing{next: next, open: map[string]*waiting{}, numbers: map[string]int{}, fault: -1}
}

// entry returns the next operation in the order of calls, or io.EOF.
func (p *pairing) entry() (*Entry, error) {
	for len(p.queue) == 0 || !p.queue[0].done && !p.ended {
		if p.ended {
			return nil, io.EOF
		}
		e, err := p.next()
		if errors.Is(err, io.EOF) {
			p.end()
			continue
		}
		if err != nil {
			return nil, err
		}
		if err := p.take(&e); err != nil {
			return nil, at(e.line, err)
		}
	}
	first := p.queue[0]
	p.queue[0] = nil
	p.queue = p.queue[1:]
	return &first.Entry, nil
}

// end handles the end of the input. Operations in flight keep their unknown outcome.
func (p *pairing) end() {
	p.ended = true
	if p.fault >= 0 {
		p.bands[p.fault].To = p.stamp
	}
}

func (p *pairing) take(e *event) error {
	p.stamp++
	if e.outside {
		p.fromOutside(e)
		return nil
	}
	if e.kind == invoke {
		return p.call(e)
	}
	w := p.open[e.client]
	if w == nil {
		return errorAt(e.line, "client %s has an %q, but no operation under way: each needs an \"invoke\" line before it", e.client, e.kind)
	}
	if e.f != "" && w.F != "" && e.f != w.F {
		return errorAt(e.line, "client %s gets an answer to %s, but line %d called %s", e.client, e.f, w.Line, w.F)
	}
	delete(p.open, e.client)
	w.done = true
	w.Return = p.stamp
	return w.finish(e)
}

func (p *pairing) call(e *event) error {
	if e.request == nil && e.f == "" {
		return errorAt(e.line, "client %s calls a function without a name", e.client)
	}
	if w := p.open[e.client]; w != nil {
		return errorAt(e.line, "client %s calls while its operation of line %d is under way: "+
			"a client has one operation at a time; give concurrent ones different clients, or end one with \"info\" if it has no answer", e.client, w.Line)
	}
	w := &waiting{Entry: Entry{
		Line: e.line, Name: e.client, F: e.f, Key: e.key, Value: e.value,
		Operation: linearize.Operation{Client: p.number(e.client), Call: p.stamp, Request: e.request, Outcome: linearize.Unknown},
	}}
	p.open[e.client] = w
	p.queue = append(p.queue, w)
	return nil
}

// number returns the ID for a client name, and assigns one if necessary.
func (p *pairing) number(client string) int {
	n, ok := p.numbers[client]
	if !ok {
		n = len(p.numbers)
		p.numbers[client] = n
	}
	return n
}

// finish sets the outcome of an operation from its last event.
func (w *waiting) finish(e *event) error {
	switch e.kind {
	case okay:
		w.Outcome, w.Result = linearize.Answered, e.result
		if w.Request == nil {
			return nil
		}
		if e.response == nil {
			return errorAt(e.line, "an answered request needs its \"response\"")
		}
		resp, err := e.response(w.Request)
		w.Response = resp
		return err
	case fail:
		w.Outcome, w.Err = linearize.Refused, parseError(or(e.failed, "failed"))
	case info:
		w.Outcome = linearize.Unknown
		if e.failed != "" {
			w.Err = errors.New(e.failed)
		}
	case invoke:
	}
	return nil
}

func or(s, otherwise string) string {
	if s == "" {
		return otherwise
	}
	return s
}

// fromOutside processes an event of the fault injector. It ends the current band if endsFault says so, and otherwise
// starts a new one.
func (p *pairing) fromOutside(e *event) {
	ends := faultEnds(e.f)
	if p.fault >= 0 && (ends || p.bands[p.fault].Label != e.f) {
		p.bands[p.fault].To = p.stamp
		p.fault = -1
	}
	if !ends && p.fault < 0 {
		p.fault = len(p.bands)
		p.bands = append(p.bands, Band{From: p.stamp, To: p.stamp, Label: e.f})
	}
}
