package history

import (
	"cmp"
	"errors"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// eventType says whether a history line is a call or one of the three kinds of return. The names are Jepsen's.
type eventType string

const (
	eventInvoke eventType = "invoke" // the operation was called
	eventOK     eventType = "ok"     // it took effect, and this is the response
	eventFail   eventType = "fail"   // it did not take effect
	eventInfo   eventType = "info"   // the outcome is unknown
)

// event is one line of a history with separate lines for calls and returns.
type event struct {
	line   int
	kind   eventType
	client string
	// fromNemesis reports whether the event comes from the fault injector, not from a client.
	fromNemesis bool
	f, key      string
	value       any
	request     kv.Request
	// response is JSON, which can only be decoded once its request is known.
	response []byte
	// result is the return value of a Jepsen-style function such as "read".
	result any
	// errorText is the error message of an operation that failed or has an unknown outcome.
	errorText string
}

// eventPairer combines call and return events into operations, which it returns in call order. The logical time of an
// event is its position in the file.
type eventPairer struct {
	// nextEvent reads the next call or return from the file, or returns io.EOF.
	nextEvent func() (event, error)
	// independent is set if each value is a pair [key value].
	independent bool
	logicalTime int64
	// queue buffers operations so that they are delivered in call order. The oldest operation holds up the others
	// until its return has been read.
	queue []*pendingEntry
	// inFlight contains the current operation of each client.
	inFlight map[string]*pendingEntry
	// clientIDs assigns IDs to client names, in order of first appearance.
	clientIDs map[string]int
	bands     []Band
	// inFault is set while the last of bands has not ended.
	inFault bool
	atEOF   bool
}

// pendingEntry is an operation whose call has been read. done is set once its return has been read too.
type pendingEntry struct {
	Entry
	done bool
}

// newEventPairer returns an eventPairer that reads calls and returns from nextEvent and combines them into operations.
func newEventPairer(nextEvent func() (event, error), independent bool) eventPairer {
	return eventPairer{
		nextEvent: nextEvent, independent: independent,
		inFlight: map[string]*pendingEntry{}, clientIDs: map[string]int{},
	}
}

// nextEntry returns the next operation in the order of calls, or io.EOF.
func (p *eventPairer) nextEntry() (*Entry, error) {
	// Read until the oldest operation has returned, or the file ends.
	for len(p.queue) == 0 || !p.queue[0].done && !p.atEOF {
		if p.atEOF {
			return nil, io.EOF
		}
		e, err := p.nextEvent()
		if errors.Is(err, io.EOF) {
			p.atEOF = true // operations in flight keep their unknown outcome
			p.endFault()
			continue
		}
		if err == nil && p.independent {
			err = e.splitIndependentKey()
		}
		if err != nil {
			return nil, err
		}
		if err := p.addEvent(&e); err != nil {
			return nil, withLine(e.line, err)
		}
	}

	first := p.queue[0]
	p.queue[0] = nil
	p.queue = p.queue[1:]
	return &first.Entry, nil
}

// endFault ends the fault period in progress, if there is one.
func (p *eventPairer) endFault() {
	if p.inFault {
		p.bands[len(p.bands)-1].To = p.logicalTime
		p.inFault = false
	}
}

// addEvent processes the next line e: a call starts an operation, a return completes the client's pending operation,
// and an event of the fault injector starts or ends a fault period.
func (p *eventPairer) addEvent(e *event) error {
	p.logicalTime++
	if e.fromNemesis {
		p.addNemesisEvent(e)
		return nil
	}
	if e.kind == eventInvoke {
		return p.addCall(e)
	}

	op := p.inFlight[e.client]
	if op == nil {
		return errorAt(e.line, "client %s has an %q, but no operation in flight: "+
			"each needs an \"invoke\" line before it", e.client, e.kind)
	}
	if e.f != "" && op.F != "" && e.f != op.F {
		return errorAt(e.line, "client %s gets a response to %s, but line %d called %s", e.client, e.f, op.Line, op.F)
	}

	delete(p.inFlight, e.client)
	op.done = true
	op.Return = p.logicalTime
	return op.finish(e)
}

// addCall starts an operation for the invoke event e. It fails if the client already has one in flight.
func (p *eventPairer) addCall(e *event) error {
	if e.request == nil && e.f == "" {
		return errorAt(e.line, "client %s calls a function without a name", e.client)
	}
	if op := p.inFlight[e.client]; op != nil {
		return errorAt(e.line, "client %s calls while its operation of line %d is in flight: "+
			"a client has one operation at a time; "+
			"give concurrent ones different clients, or end one with \"info\" if it has no response", e.client, op.Line)
	}

	op := &pendingEntry{Entry: Entry{
		Line: e.line, Name: e.client, F: e.f, Key: e.key, Value: e.value,
		Operation: linearize.Operation{
			Client: p.clientID(e.client), Call: p.logicalTime, Request: e.request, Outcome: linearize.Unknown,
		},
	}}
	p.inFlight[e.client] = op
	p.queue = append(p.queue, op)
	return nil
}

// clientID returns the ID for a client name, and assigns one if necessary.
func (p *eventPairer) clientID(client string) int {
	n, ok := p.clientIDs[client]
	if !ok {
		n = len(p.clientIDs)
		p.clientIDs[client] = n
	}
	return n
}

// finish sets the operation's outcome, and its response or error, from the return event e.
func (op *pendingEntry) finish(e *event) (err error) {
	switch e.kind {
	case eventOK:
		op.Outcome, op.Result = linearize.Completed, e.result
		if op.Request == nil {
			// A Jepsen-style function, such as "read", has no etcd request, and so no response to decode.
			return nil
		}
		if e.response == nil {
			return errorAt(e.line, "an answered request needs its \"response\"")
		}
		op.Response, err = decodeResponse(e.response, op.Request)
	case eventFail:
		op.Outcome, op.Err = linearize.Refused, parseError(cmp.Or(e.errorText, "failed"))
	case eventInfo:
		op.Outcome = linearize.Unknown
		if e.errorText != "" {
			op.Err = errors.New(e.errorText)
		}
	case eventInvoke:
	}
	return err
}

// addNemesisEvent starts or ends a fault period (Band) for e, an event of Jepsen's fault injector, the nemesis.
func (p *eventPairer) addNemesisEvent(e *event) {
	switch {
	case endsFault(e.f):
		p.endFault()
	case !p.inFault || p.bands[len(p.bands)-1].Label != e.f:
		// Another kind of fault starts a new period. A repeat of the current one just continues it.
		p.endFault()
		p.bands = append(p.bands, Band{From: p.logicalTime, To: p.logicalTime, Label: e.f})
		p.inFault = true
	}
}
