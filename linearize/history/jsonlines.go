package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// line is one line of JSON. Its type determines which fields are used.
type line struct {
	Type string `json:"type"`
	// For an operation, and for the events invoke, ok, fail and info.
	Client   json.RawMessage `json:"client"`
	Process  json.RawMessage `json:"process"` // Jepsen's name for a client
	Request  json.RawMessage `json:"request"`
	Response json.RawMessage `json:"response"`
	Error    json.RawMessage `json:"error"`
	F        string          `json:"f"`
	Key      json.RawMessage `json:"key"`
	Value    json.RawMessage `json:"value"`
	Result   json.RawMessage `json:"result"`
	// For an operation.
	Op      *int   `json:"op"`
	Call    *int64 `json:"call"`
	Return  *int64 `json:"return"`
	Outcome string `json:"outcome"`
	// For lines of type history, band or applied.
	Model    string      `json:"model"`
	From     int64       `json:"from"`
	To       int64       `json:"to"`
	Label    string      `json:"label"`
	Index    uint64      `json:"index"`
	Revision kv.Revision `json:"revision"`
	// keywords reports whether names are written as ":read".
	keywords bool
}

// jsonLines reads Castaway's own format, and Jepsen's operations as JSON. It skips other
// types of lines that `castaway run --json` prints.
type jsonLines struct {
	objects jsonObjects
	// read is the object that was read last, and lineNumber the line on which it begins.
	read    line
	number  int
	options *Options
	// calls and hasEvents record which form the file uses: whole operations, or separate calls and returns.
	calls, events bool
	pairs         *pairing
	model         string
	bands         []Band
	applied       []Applied
	// alarms holds the sorted indices of alarm operations. They are skipped, which shifts the indices of later
	// operations.
	alarms []int
}

func newJSONLines(in *bufio.Reader, options *Options) *jsonLines {
	j := &jsonLines{objects: jsonObjects{in: in, known: isLineField}, options: options}
	j.pairs = newPairing(j.event)
	return j
}

// entry returns the next operation in either form, or io.EOF.
func (j *jsonLines) entry() (*Entry, error) {
	if j.events {
		return j.pairs.entry()
	}
	l, err := j.next()
	switch {
	case err != nil:
		return nil, err
	case l.Type == "operation":
		j.calls = true
		e, err := j.operation(l)
		return e, at(j.number, err)
	case j.calls:
		return nil, j.mixed()
	}
	j.events = true
	e, err := j.toEvent(l)
	if err == nil {
		err = j.pairs.take(&e)
	}
	if err != nil {
		return nil, at(j.number, err)
	}
	return j.pairs.entry()
}

func (j *jsonLines) mixed() error {
	return errorAt(j.number, `"operation" lines and "invoke", "ok", "fail", "info" lines can't be mixed: they count time differently`)
}

func isEvent(kind string) bool {
	return slices.Contains([]eventType{invoke, okay, fail, info}, eventType(kind))
}

// event returns the next event, or io.EOF.
func (j *jsonLines) event() (event, error) {
	l, err := j.next()
	switch {
	case err != nil:
		return event{}, err
	case l.Type == "operation":
		return event{}, j.mixed()
	}
	e, err := j.toEvent(l)
	return e, at(j.number, err)
}

// next returns the next line that is an operation or an event, and processes the other
// lines before it.
func (j *jsonLines) next() (*line, error) {
	for {
		l, err := j.line()
		if err != nil || l.Type == "operation" || isEvent(l.Type) {
			return l, err
		}
		if err := j.other(l); err != nil {
			return nil, at(j.number, err)
		}
	}
}

// line returns the next object, which need not be on its own line. It is valid until the
// next call.
func (j *jsonLines) line() (*line, error) {
	b, number, err := j.objects.next()
	if err != nil {
		return nil, err
	}
	j.number = number
	l := &j.read
	*l = line{}
	if err := json.Unmarshal(b, l); err != nil {
		return nil, errorAt(j.number, "not a JSON object with known fields: %v", jsonProblem(err))
	}
	if j.objects.unknown != "" && !passedOver(l.Type) {
		return nil, at(j.number, unknownField(j.objects.unknown, lineFields))
	}
	if l.Type != "" && l.Type[0] == ':' {
		l.Type, l.F, l.keywords = l.Type[1:], strings.TrimPrefix(l.F, ":"), true
	}
	return l, nil
}

// passedOver reports whether a type of line from castaway run --json can be skipped,
// because it is not about what clients saw.
func passedOver(kind string) bool {
	return slices.Contains([]string{"scenario", "event", "alarm", "expectation", "result"}, kind)
}

// other processes a line that is neither an operation nor an event.
func (j *jsonLines) other(l *line) error {
	switch l.Type {
	case "history":
		j.model = l.Model
	case "band":
		if l.From < 0 || l.To < l.From {
			return fmt.Errorf("a band from %d to %d: it must end after it begins, and timestamps can't be negative", l.From, l.To)
		}
		j.bands = append(j.bands, Band{l.From, l.To, l.Label})
	case "alarm":
		if l.Op != nil {
			j.alarms = append(j.alarms, *l.Op)
		}
	case "applied":
		a := Applied{Line: j.number, Op: -1, Index: l.Index, Revision: l.Revision}
		if l.Op != nil {
			skipped, _ := slices.BinarySearch(j.alarms, *l.Op)
			a.Op = *l.Op - skipped
		}
		request, err := j.request(l.Request)
		a.Request = request
		j.applied = append(j.applied, a)
		return err
	default:
		if passedOver(l.Type) {
			return nil
		}
		return fmt.Errorf("unknown type %s: use operation, or invoke, ok, fail and info; or history, band, applied", short(l.Type))
	}
	return nil
}

// operation converts a line that contains both call and return.
func (j *jsonLines) operation(l *line) (*Entry, error) {
	e := &Entry{Line: j.number, Name: scalarText(l.Client), F: l.F}
	if e.Name == "" {
		e.Name = scalarText(l.Process)
	}
	if e.Name == "" {
		return nil, errors.New(`an operation has no "client"`)
	}
	e.Client = j.pairs.number(e.Name)
	if err := l.stamps(e); err != nil {
		return nil, err
	}
	if err := j.asked(l, e); err != nil {
		return nil, err
	}
	return e, j.outcome(l, e)
}

func (l *line) stamps(e *Entry) error {
	if l.Call == nil {
		return errors.New(`an operation has no "call": add a timestamp from a counter or clock that all clients share`)
	}
	e.Call = *l.Call
	if l.Return != nil {
		e.Return = *l.Return
	}
	switch {
	case e.Call < 0 || e.Return < 0:
		return fmt.Errorf("a negative timestamp (call %d, return %d): timestamps begin at 0", e.Call, e.Return)
	case e.Return < e.Call && e.Return > 0:
		return returnsBefore(e.Call, e.Return)
	}
	return nil
}

func returnsBefore(call, back int64) error {
	return fmt.Errorf("it returns at %d, before its call at %d: take all timestamps from one counter or clock", back, call)
}

// asked reads the request, or the function with its key and value.
func (j *jsonLines) asked(l *line, e *Entry) (err error) {
	if e.Request, err = j.request(l.Request); err != nil || e.Request != nil {
		return err
	}
	if l.F == "" {
		return errors.New(`an operation needs a "request" (of a store with revisions) or an "f" (of a simple model)`)
	}
	e.Key = scalarText(l.Key)
	e.Value, err = fromJSON(l.Value)
	return err
}

func (j *jsonLines) outcome(l *line, e *Entry) (err error) {
	outcomes := []linearize.Outcome{linearize.Unknown, linearize.Answered, linearize.Refused}
	if l.Outcome == "" {
		return errors.New(`an operation has no "outcome": use answered, refused or unknown`)
	}
	if e.Outcome, err = named("outcome", l.Outcome, outcomes); err != nil {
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
		return fmt.Errorf(`an operation with the outcome %v has no "return"`, e.Outcome)
	case e.Outcome != linearize.Answered:
	case e.Request == nil:
		e.Result, err = fromJSON(l.Result)
	case l.Response == nil:
		return errors.New(`an answered request has no "response"`)
	default:
		e.Response, err = decodeResponse(l.Response, e.Request)
	}
	return err
}

// request reads a request, which is an object, or a command if Options.Command is set. It
// returns nil if there is none.
func (j *jsonLines) request(b json.RawMessage) (kv.Request, error) {
	switch {
	case len(b) == 0 || bytes.Equal(b, []byte("null")):
		return nil, nil
	case b[0] != '"':
		return decodeRequest(b)
	case j.options.Command == nil:
		return nil, errors.New("a request can't be written as a command here: use an object")
	}
	var command string
	if err := json.Unmarshal(b, &command); err != nil {
		return nil, err
	}
	r, err := j.options.Command(command)
	if err != nil {
		return nil, fmt.Errorf("request %s: %w", short(command), err)
	}
	return r, nil
}

// toEvent converts a line to an event.
func (j *jsonLines) toEvent(l *line) (e event, err error) {
	e = event{line: j.number, kind: eventType(l.Type), client: scalarText(l.Client), f: l.F, key: scalarText(l.Key), failed: errorText(l.Error)}
	if e.client == "" {
		e.client = scalarText(l.Process)
		e.outside = strings.TrimPrefix(e.client, ":") == "nemesis"
	}
	switch {
	case e.client == "":
		return e, errors.New(`an event has no "client"`)
	case e.outside:
		return e, nil
	case e.kind == invoke:
		if e.request, err = j.request(l.Request); err != nil {
			return e, err
		}
		if e.request == nil && e.f == "" {
			return e, errors.New(`an invoke needs a "request" (of a store with revisions) or an "f" (of a simple model)`)
		}
		e.value, err = l.read(l.Value)
		return e, err
	}
	if l.Response != nil {
		response := l.Response
		e.response = func(r kv.Request) (kv.Response, error) { return decodeResponse(response, r) }
	}
	answer := l.Result
	if answer == nil {
		answer = l.Value // as in Jepsen's maps
	}
	e.result, err = l.read(answer)
	return e, err
}

// read reads a value of the line.
func (l *line) read(b json.RawMessage) (any, error) {
	v, err := fromJSON(b)
	if l.keywords {
		v = keywords(v)
	}
	return v, err
}

// parseError returns the error with that text. It keeps the identity of those that checkers look for.
func parseError(text string) error {
	for _, known := range []error{kv.ErrCompacted, kv.ErrFutureRevision} {
		if text == known.Error() {
			return known
		}
	}
	return errors.New(text)
}

// errorText returns an error as text. Tools write it as a text or as another value.
func errorText(b json.RawMessage) string {
	v, err := fromJSON(b)
	if err != nil || v == nil {
		return ""
	}
	return Text(v)
}

// scalarText returns a string or a number as text, and "" for anything else.
func scalarText(b json.RawMessage) string {
	v, err := fromJSON(b)
	if err != nil {
		return ""
	}
	switch v := v.(type) {
	case string:
		return v
	case int64:
		return strconv.FormatInt(v, 10)
	}
	return ""
}
