package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// eventType says whether a history line is a call or one of the three kinds of return. The names are Jepsen's.
type eventType string

const (
	eventInvoke eventType = "invoke" // the operation was called
	eventOK     eventType = "ok"     // it took effect, and this is the response
	eventFail   eventType = "fail"   // it did not take effect
	eventInfo   eventType = "info"   // the outcome is unknown
)

// outcome returns the outcome of an operation that ends with this type of event, or 0 if it isn't a return.
func (t eventType) outcome() linearize.Outcome {
	switch t {
	case eventOK:
		return linearize.Completed
	case eventFail:
		return linearize.Refused
	case eventInfo:
		return linearize.Unknown
	case eventInvoke:
	}
	return 0
}

// fileBuilder turns the records of any format into a File.
type fileBuilder struct {
	File
	options Options
	// events holds, for each call or return so far, the index in Entries of its operation, or −1 for an event of the
	// nemesis. Until finish, the time of an event is its position here, counted from 1.
	events []int
	// clocks holds the timestamps that the events carry. A whole operation counts as two events of the first clock.
	clocks [len(clockFields)]clock
	// inFlight maps a client's name to the index in Entries of its current operation. If that never returns, its
	// outcome stays unknown.
	inFlight map[string]int
	// clientIDs assigns IDs to client names, in order of first appearance.
	clientIDs map[string]int
	// spellings holds the first value that had each name, for every field that contains names.
	spellings map[[2]string]any
	// opNumbers maps an index in Entries to the number by which applied entries refer to it, if that is different.
	opNumbers map[int]int64
	faults    []faultEvent
	bands     []givenBand
	// ignored lists the fields that Assumptions mentions.
	ignored []string
}

func newFileBuilder(options Options) *fileBuilder {
	return &fileBuilder{
		Format: options.Format, options: options, inFlight: map[string]int{}, clientIDs: map[string]int{},
		spellings: map[[2]string]any{}, opNumbers: map[int]int64{},
	}
}

// addEvent processes a call, a return, or an event of the nemesis.
func (b *fileBuilder) addEvent(r *record, kind eventType) error {
	if kind != eventInvoke && kind.outcome() == 0 {
		return errorAt(r.line, "unknown type %s: use invoke, ok, fail, or info", quoteExcerpt(string(kind)))
	}
	client, process := b.takeClient(r)
	if client == "" {
		return errorAt(r.line, `an event has no "client"`)
	}

	i, isInFlight := b.inFlight[client]
	switch {
	case isNemesis(process, kind == eventInfo && !isInFlight):
		b.addFault(r, kind)
		return nil
	case kind == eventInvoke && isInFlight:
		return errorAt(r.line, "client %s calls while its operation from line %d is still in flight: "+
			"a client can run only one operation at a time; "+
			"give concurrent ones different clients, or end one with \"info\" if it has no response",
			client, b.Entries[i].Line)
	case kind == eventInvoke:
		b.inFlight[client] = len(b.Entries)
		b.events = append(b.events, len(b.Entries))
		b.addCall(r, client).Call = int64(len(b.events))
		b.takeTimes(r, 0)
	case !isInFlight:
		return errorAt(r.line, "client %s has an %q, but no operation in flight: "+
			"each needs an \"invoke\" line before it", client, kind)
	default:
		delete(b.inFlight, client)
		b.events = append(b.events, i)
		b.Entries[i].Return = int64(len(b.events))
		b.addReturn(r, i, kind)
		b.takeTimes(r, b.Entries[i].Call)
	}
	return b.settle(r, string(kind))
}

// takeClient returns the name of r's client, and also its value if it comes from Jepsen's field "process".
func (b *fileBuilder) takeClient(r *record) (name string, process any) {
	if r.isJSON {
		if name = b.name(r, "client", r.take("client")); name != "" {
			if other := r.take("process"); !isEmpty(other) && Name(other) != name {
				b.noteIgnored(r.line, r.quote("process"))
			}
			return name, nil
		}
	}
	process = r.take("process")
	return b.name(r, "client", process), process
}

// name returns the name of v, which is a client or a key, or "" if v is nil. Since values of different types can have
// the same name, it records an assumption if a file uses both.
func (b *fileBuilder) name(r *record, role string, v any) string {
	if v == nil {
		return ""
	}

	name := Name(v)
	first, ok := b.spellings[[2]string{role, name}]
	if !ok {
		b.spellings[[2]string{role, name}] = v
	} else if isString(first) != isString(v) {
		b.Assumptions.Add("same-name", r.line,
			"a "+role+` is the same with and without quotes, as with "1" and 1, or "a" and :a`)
	}
	return name
}

func isString(v any) bool {
	_, ok := v.(string)
	return ok
}

// addCall appends the operation that r calls, with an unknown outcome.
func (b *fileBuilder) addCall(r *record, client string) *Entry {
	id, ok := b.clientIDs[client]
	if !ok {
		id = len(b.clientIDs)
		b.clientIDs[client] = id
	}
	e := Entry{Line: r.line, Name: client, Client: id, Outcome: linearize.Unknown}

	if r.isJSON {
		e.Request = b.takeRequest(r)
		if n, ok := r.takeNumber("op"); ok && n != int64(len(b.Entries)) {
			b.opNumbers[len(b.Entries)] = n
		}
	}
	if e.Request == nil {
		e.F = r.takeText("f")
		e.Key = b.name(r, "key", r.take("key"))
		e.Value = r.take("value")
	}
	if e.Request == nil && e.F == "" {
		r.failf(`an operation needs a "request" (of a store with revisions) or an "f" (of a simple model)`)
	}

	b.Entries = appendDoubling(b.Entries, e)
	return &b.Entries[len(b.Entries)-1]
}

// appendDoubling is like append, which grows a long slice by only a quarter and so copies each element five times.
func appendDoubling[T any](list []T, element T) []T {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list))
	}
	return append(list, element)
}

// takeRequest returns r's request, or nil. It can be a JSON object or, if Options.Command is set, an etcdctl command.
func (b *fileBuilder) takeRequest(r *record) (request kv.Request) {
	var err error
	switch raw := r.takeRaw("request"); {
	case raw == nil:
	case raw[0] != '"':
		request, err = decodeRequest(raw)
	case b.options.Command == nil:
		err = errors.New("a request can't be written as a command here: use an object")
	default:
		command := Text(decodeValue(raw))
		if request, err = b.options.Command(command); err != nil {
			err = fmt.Errorf("request %s: %w", quoteExcerpt(command), err)
		}
	}

	if err != nil {
		r.failf("%v", err)
	}
	return request
}

// addReturn completes Entries[i] with r, an event of the given kind.
func (b *fileBuilder) addReturn(r *record, i int, kind eventType) {
	e := &b.Entries[i]
	e.ReturnLine = r.line
	e.Outcome = kind.outcome()
	b.matchCall(r, e)

	// Jepsen records the argument, the result and sometimes the error in the same field.
	hasResultField := r.isJSON && r.has("result")
	b.takeResponse(r, e)
	var value any
	if e.Request == nil {
		value = r.take("value")
	}
	keyword, isKeyword := value.(Keyword)
	message := ""
	switch {
	case kind == eventOK && !hasResultField:
		e.Result = value
	case kind != eventOK && isKeyword:
		message = string(keyword) // as in ":fail :read :timed-out"
	case isEmpty(value), sameValue(value, e.Value), sameValue(value, e.Result):
	case kind == eventOK:
		r.failf(`"value" is %s, which repeats neither "result" nor the call on line %d: keep only "result"`,
			quoteExcerpt(Text(value)), e.Line)
	default:
		b.Assumptions.Add("ignored-field", r.line,
			"an operation that failed or timed out keeps its call's value, although its last line has a different one")
	}

	switch message = cmp.Or(b.takeError(r, e), message); {
	case kind == eventFail:
		e.Err = parseError(cmp.Or(message, format.ErrNoMessage.Error()))
	case kind == eventInfo && message != "":
		e.Err = errors.New(message)
	}
}

// matchCall takes the fields in which r, a return, repeats its call e, and refuses any that differ.
func (b *fileBuilder) matchCall(r *record, e *Entry) {
	if r.isJSON {
		if request := b.takeRequest(r); request != nil && !sameValue(request, e.Request) {
			r.failf("client %s gets a response to %s, but line %d called %s",
				e.Name, excerpt(request.String()), e.Line, excerpt(e.DescribeCall()))
		}
		if outcome := r.takeText("outcome"); outcome != "" && outcome != e.Outcome.String() {
			r.failf(`the outcome %s contradicts the type, which means %v`, quoteExcerpt(outcome), e.Outcome)
		}
	}
	if e.Request != nil {
		return
	}

	if f := r.takeText("f"); f != "" && f != e.F {
		r.failf("client %s gets a response to %s, but line %d called %s", e.Name, excerpt(f), e.Line, excerpt(e.F))
	}
	key := b.name(r, "key", r.take("key"))
	if key != "" && e.Key != "" && key != e.Key {
		r.failf("client %s gets a response for the key %s, but line %d has the key %s",
			e.Name, excerpt(key), e.Line, excerpt(e.Key))
	}
	e.Key = cmp.Or(e.Key, key)
}

// takeResponse sets the response or the result of e if it was answered. Otherwise, it leaves them for settle to refuse.
func (b *fileBuilder) takeResponse(r *record, e *Entry) {
	switch {
	case e.Outcome != linearize.Completed || !r.isJSON:
	case e.Request == nil:
		e.Result = r.take("result")
		e.HasResultField = e.Result != nil
	default:
		raw := r.takeRaw("response")
		if raw == nil {
			r.failf(`an answered request has no "response"`)
			return
		}

		var err error
		if e.Response, err = decodeResponse(raw, e.Request); err != nil {
			r.failf("response: %v", err)
		} else if hasUnrecordedNumber(e.Response) {
			b.Assumptions.Add("not-recorded", r.line,
				"a count, version, create_revision, or mod_revision that is missing or 0 matches any number")
		}
	}
}

// takeError returns the message of r, the last line of e, if e failed or has an unknown outcome.
func (b *fileBuilder) takeError(r *record, e *Entry) string {
	v := r.take("error")
	switch {
	case isEmpty(v):
		return ""
	case e.Response != nil:
		r.failf("a request has both a response and an error: " +
			"record it as refused if the error is definite, and otherwise as unknown")
		return ""
	case e.Outcome == linearize.Completed:
		b.Assumptions.Add("ignored-field", r.line, "an operation succeeded if its line says so, even with an error")
		return ""
	}
	return Text(v)
}

// parseError returns an error with the message text. It restores the sentinels that checkers test with errors.Is.
func parseError(text string) error {
	for _, known := range []error{kv.ErrCompacted, kv.ErrFutureRevision, format.ErrNoMessage} {
		if text == known.Error() {
			return known
		}
	}
	return errors.New(text)
}

// splitIndependentKey splits e's value and result, which are pairs [key value] in tests that use jepsen.independent.
func (b *fileBuilder) splitIndependentKey(e *Entry) error {
	split := func(field *any, line int) error {
		pair, ok := (*field).([]any)
		if !ok || len(pair) != 2 {
			return errorAt(line, "independent values are pairs [key value], found %s", quoteExcerpt(Text(*field)))
		}

		key := cmp.Or(b.name(&record{line: line}, "key", pair[0]), "nil")
		if e.Key != "" && key != e.Key {
			return errorAt(line, "this pair has the key %s, but the operation on line %d has the key %s",
				excerpt(key), e.Line, excerpt(e.Key))
		}
		e.Key, *field = key, pair[1]
		return nil
	}

	err := split(&e.Value, e.Line)
	// A failed cas returns false, without a key.
	if err == nil && e.Outcome == linearize.Completed && e.Result != false {
		err = split(&e.Result, e.ReturnLine)
	}
	return err
}
