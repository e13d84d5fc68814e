package history

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// jsonLine is one line of a JSON history file. Type determines which of the other fields are used.
type jsonLine struct {
	Type string `json:"type"`
	// These fields describe a client operation. They are used if Type is "operation", "invoke", "ok", "fail" or
	// "info".
	Client   json.RawMessage `json:"client"`
	Process  json.RawMessage `json:"process"` // Jepsen's name for a client
	Request  json.RawMessage `json:"request"`
	Response json.RawMessage `json:"response"`
	Error    json.RawMessage `json:"error"`
	F        string          `json:"f"`
	Key      json.RawMessage `json:"key"`
	Value    json.RawMessage `json:"value"`
	Result   json.RawMessage `json:"result"`
	// These fields are used if Type is "operation". Such a line holds both a call and its return.
	Op      *int   `json:"op"`
	Call    *int64 `json:"call"`
	Return  *int64 `json:"return"`
	Outcome string `json:"outcome"`
	// These fields are used if Type is "history" (the header), "band" (a fault period) or "applied" (a log entry).
	Model    string      `json:"model"`
	From     int64       `json:"from"`
	To       int64       `json:"to"`
	Label    string      `json:"label"`
	Index    uint64      `json:"index"`
	Revision kv.Revision `json:"revision"`
	// usesKeywords is set if the line writes names as Clojure keywords, such as ":read".
	usesKeywords bool
}

// jsonReader reads Castaway's own format, and Jepsen's operations as JSON. It skips other
// types of lines that `castaway run --json` prints.
type jsonReader struct {
	*fileBuilder
	objects jsonSplitter
	// hasOperations and hasEvents record which form the file uses: whole operations, or separate calls and returns.
	hasOperations, hasEvents bool
	// skippedOps holds the sorted indices of the file's Alarm and Auth requests. The reader skips these, and must
	// renumber the later operations to match.
	skippedOps []int
}

// readJSON reads JSON objects until an error, which is io.EOF at the end of in.
func (b *fileBuilder) readJSON(in *bufio.Reader) error {
	j := &jsonReader{fileBuilder: b, objects: jsonSplitter{in: in, checksFields: true}}
	for {
		object, err := j.objects.next()
		if err != nil {
			return err
		}
		if err := j.addObject(object); err != nil {
			return withLine(j.objects.objectLine, err)
		}
	}
}

// addObject records the operation, call, return or metadata in a JSON object.
func (j *jsonReader) addObject(object []byte) error {
	l := &jsonLine{}
	if err := json.Unmarshal(object, l); err != nil {
		return fmt.Errorf("not a JSON object with known fields: %w", simplifyJSONError(err))
	}
	if j.objects.unknownField != "" && !isIgnoredType(l.Type) {
		return unknownFieldError(j.objects.unknownField, lineFields)
	}

	// Some tools keep the colon of Jepsen's keywords, as in ":invoke".
	if l.Type, l.usesKeywords = strings.CutPrefix(l.Type, ":"); l.usesKeywords {
		l.F = strings.TrimPrefix(l.F, ":")
	}

	switch eventType(l.Type) {
	case "operation":
		j.hasOperations = true
	case eventInvoke, eventOK, eventFail, eventInfo:
		j.hasEvents = true
	default:
		return j.readMetadata(l)
	}

	switch {
	case j.hasOperations && j.hasEvents:
		return errors.New(`"operation" lines and "invoke", "ok", "fail", "info" lines can't be mixed: ` +
			`they count time differently`)
	case j.hasOperations:
		return j.addOperation(l)
	}
	e, err := j.toEvent(l)
	if err != nil {
		return err
	}
	return j.addEvent(&e)
}

// isIgnoredType reports whether kind is a line type of castaway run --json that the checkers do not need.
func isIgnoredType(kind string) bool {
	return slices.Contains([]string{"scenario", "event", "alarm", "auth", "expectation", "result"}, kind)
}

// readMetadata records the model name, fault period, alarm or applied log entry in l. An unknown type is an error.
func (j *jsonReader) readMetadata(l *jsonLine) error {
	switch l.Type {
	case "history":
		j.Model = l.Model
	case "band":
		if l.From < 0 || l.To < l.From {
			return fmt.Errorf("a band from %d to %d: it must end after it begins, and timestamps can't be negative",
				l.From, l.To)
		}
		j.Bands = append(j.Bands, Band{l.From, l.To, l.Label})
	case "alarm", "auth":
		if l.Op != nil {
			j.skippedOps = append(j.skippedOps, *l.Op)
		}
	case "applied":
		// Op stays −1 if no client operation caused the entry.
		a := AppliedEntry{Line: j.objects.objectLine, Op: -1, Index: l.Index, Revision: l.Revision}
		if l.Op != nil {
			// The file's numbering includes the alarm and auth requests, which the reader skips.
			skipped, _ := slices.BinarySearch(j.skippedOps, *l.Op)
			a.Op = *l.Op - skipped
		}
		request, err := j.parseRequest(l.Request)
		a.Request = request
		j.Applied = append(j.Applied, a)
		return err
	default:
		if isIgnoredType(l.Type) {
			return nil
		}
		return fmt.Errorf("unknown type %s: use operation, or invoke, ok, fail and info; or history, band, applied",
			quoteExcerpt(l.Type))
	}
	return nil
}

// addOperation records a line that contains both call and return.
func (j *jsonReader) addOperation(l *jsonLine) error {
	e := Entry{Line: j.objects.objectLine, Name: cmp.Or(scalarText(l.Client), scalarText(l.Process)), F: l.F}
	if e.Name == "" {
		return errors.New(`an operation has no "client"`)
	}
	e.Client = j.clientID(e.Name)

	if err := l.readTimes(&e); err != nil {
		return err
	}
	if err := j.readInput(l, &e); err != nil {
		return err
	}
	err := j.readOutcome(l, &e)
	j.Entries = append(j.Entries, e)
	return err
}

// readTimes copies l's call and return times to e, and validates them.
func (l *jsonLine) readTimes(e *Entry) error {
	if l.Call == nil {
		return errors.New(`an operation has no "call": add a timestamp from a counter or clock that all clients share`)
	}
	e.Call = *l.Call
	if l.Return != nil {
		e.Return = *l.Return
	}

	// A Return of 0 means that the line has none.
	switch {
	case e.Call < 0 || e.Return < 0:
		return fmt.Errorf("a negative timestamp (call %d, return %d): timestamps begin at 0", e.Call, e.Return)
	case e.Return < e.Call && e.Return > 0:
		return returnBeforeCallError(e.Call, e.Return)
	}
	return nil
}

// returnBeforeCallError returns the error for an operation whose return time, ret, precedes its call time.
func returnBeforeCallError(call, ret int64) error {
	return fmt.Errorf("it returns at %d, before its call at %d: take all timestamps from one counter or clock",
		ret, call)
}

// readInput copies l's etcd request, or else the key and value of its Jepsen-style function, to e.
func (j *jsonReader) readInput(l *jsonLine, e *Entry) (err error) {
	if e.Request, err = j.parseRequest(l.Request); err != nil || e.Request != nil {
		return err
	}
	if l.F == "" {
		return errors.New(`an operation needs a "request" (of a store with revisions) or an "f" (of a simple model)`)
	}
	e.Key = scalarText(l.Key)
	e.Value, err = decodeValue(l.Value)
	return err
}

// readOutcome decodes l's outcome, error and response into e, whose request and times must already be set.
func (j *jsonReader) readOutcome(l *jsonLine, e *Entry) (err error) {
	outcomes := []linearize.Outcome{linearize.Unknown, linearize.Completed, linearize.Refused}
	if l.Outcome == "" {
		return errors.New(`an operation has no "outcome": use answered, refused or unknown`)
	}
	if e.Outcome, err = parseEnum("outcome", l.Outcome, outcomes); err != nil {
		return err
	}

	if text := errorText(l.Error); text != "" {
		e.Err = parseError(text)
	}
	if e.Outcome == linearize.Refused && e.Err == nil {
		e.Err = errors.New("refused")
	}

	switch {
	case e.Outcome != linearize.Unknown && e.Return < e.Call:
		// readTimes has rejected all other returns before the call, so this one is missing.
		return fmt.Errorf(`an operation with the outcome %v has no "return"`, e.Outcome)
	case e.Outcome != linearize.Completed:
	case e.Request == nil:
		// A Jepsen-style function has a plain result instead of an etcd response.
		e.Result, err = decodeValue(l.Result)
	case l.Response == nil:
		return errors.New(`an answered request has no "response"`)
	default:
		e.Response, err = decodeResponse(l.Response, e.Request)
	}
	return err
}

// parseRequest decodes b, a JSON object or, if Options.Command is set, an etcdctl command in a string. It returns nil
// if b is empty or null.
func (j *jsonReader) parseRequest(b json.RawMessage) (kv.Request, error) {
	switch {
	case len(b) == 0 || string(b) == "null":
		return nil, nil
	case b[0] != '"':
		return decodeRequest(b)
	case j.options.Command == nil:
		return nil, errors.New("a request can't be written as a command here: use an object")
	}

	command := scalarText(b)
	r, err := j.options.Command(command)
	if err != nil {
		return nil, fmt.Errorf("request %s: %w", quoteExcerpt(command), err)
	}
	return r, nil
}

// toEvent converts a line of type invoke, ok, fail or info to a call or return event.
func (j *jsonReader) toEvent(l *jsonLine) (e event, err error) {
	e = event{
		line:      j.objects.objectLine,
		kind:      eventType(l.Type),
		client:    scalarText(l.Client),
		f:         l.F,
		key:       scalarText(l.Key),
		errorText: errorText(l.Error),
	}
	if e.client == "" {
		e.client = scalarText(l.Process)
		e.fromNemesis = strings.TrimPrefix(e.client, ":") == "nemesis"
	}

	switch {
	case e.client == "":
		return e, errors.New(`an event has no "client"`)
	case e.fromNemesis:
		// An event of Jepsen's fault injector only marks a fault period, so its value is not needed.
		return e, nil
	case e.kind == eventInvoke:
		if e.request, err = j.parseRequest(l.Request); err != nil {
			return e, err
		}
		if e.request == nil && e.f == "" {
			return e, errors.New(`an invoke needs a "request" (of a store with revisions) ` +
				`or an "f" (of a simple model)`)
		}
		e.value, err = l.decodeValue(l.Value)
		return e, err
	}

	e.response = l.Response
	result := l.Result
	if result == nil {
		result = l.Value // Jepsen records results in "value"
	}
	e.result, err = l.decodeValue(result)
	return e, err
}

// decodeValue decodes b, a field of l. If l uses Clojure keywords, strings such as ":read" become Keywords.
func (l *jsonLine) decodeValue(b json.RawMessage) (any, error) {
	v, err := decodeValue(b)
	if l.usesKeywords {
		v = restoreKeywords(v)
	}
	return v, err
}

// parseError returns an error with the message text. It restores the sentinels that checkers test with errors.Is.
func parseError(text string) error {
	for _, known := range []error{kv.ErrCompacted, kv.ErrFutureRevision} {
		if text == known.Error() {
			return known
		}
	}
	return errors.New(text)
}

// errorText formats b, a line's "error" field, which may be any JSON value. It returns "" if b is missing or null.
func errorText(b json.RawMessage) string {
	v, err := decodeValue(b)
	if err != nil || v == nil {
		return ""
	}
	return Text(v)
}

// scalarText returns a string or a number as text, and "" for anything else.
func scalarText(b json.RawMessage) string {
	v, _ := decodeValue(b) // nil after an error
	switch v := v.(type) {
	case string:
		return v
	case int64:
		return strconv.FormatInt(v, 10)
	}
	return ""
}
