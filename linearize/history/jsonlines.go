package history

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// jsonReader reads Castaway's own format, and Jepsen's operations as JSON.
type jsonReader struct {
	*fileBuilder
	// hasOperations and hasEvents record which form the file uses: whole operations, or separate calls and returns.
	hasOperations, hasEvents bool
}

// readJSON reads JSON objects until an error, which is io.EOF at the end of in.
func (b *fileBuilder) readJSON(in *bufio.Reader) error {
	j := &jsonReader{fileBuilder: b}
	objects := jsonSplitter{in: in}
	var inspector objectInspector
	for {
		object, err := objects.next()
		if errors.Is(err, io.EOF) {
			return cmp.Or(j.resolveApplied(), err)
		}
		if err != nil {
			return err
		}

		r := record{line: objects.objectLine, isJSON: true, parseDate: b.options.Date}
		if !json.Valid(object) {
			return errorAt(r.line, "invalid JSON: %v", json.Unmarshal(object, new(struct{})))
		}
		if r.fields, err = inspector.inspect(object, false); err == nil {
			err = j.addLine(&r)
		}
		if err != nil {
			return withLine(r.line, err)
		}
	}
}

// addLine records the operation, call, return or metadata in r.
func (j *jsonReader) addLine(r *record) error {
	// Some tools keep the colon of Jepsen's keywords, as in ":invoke".
	var kind string
	kind, r.usesKeywords = strings.CutPrefix(r.takeText("type"), ":")
	if slices.Contains(runLineTypes, kind) {
		return j.skipRunLine(r, kind)
	}
	for _, f := range r.fields {
		if !slices.Contains(allLineFields, f.name) {
			return unknownFieldError(f.name, lineFields)
		}
	}
	if model := r.takeText("model"); model != "" {
		if j.Model != "" && model != j.Model {
			return fmt.Errorf("the model is %s here, but %s above: check each history separately",
				quoteExcerpt(model), quoteExcerpt(j.Model))
		}
		j.Model = model
	}

	switch eventType(kind) {
	case "history":
	case "band":
		j.addBand(r)
	case "applied":
		j.addApplied(r)
	case "operation":
		j.hasOperations = true
		j.addOperation(r)
	case eventInvoke, eventOK, eventFail, eventInfo:
		j.hasEvents = true
		if !j.hasOperations {
			return j.addEvent(r, eventType(kind))
		}
	default:
		return fmt.Errorf("unknown type %s: use operation, or invoke, ok, fail, and info; or history, band, applied",
			quoteExcerpt(kind))
	}

	if j.hasOperations && j.hasEvents {
		return errors.New(`"operation" lines and "invoke", "ok", "fail", "info" lines can't be mixed: ` +
			`they count time differently`)
	}
	return j.settle(r, kind)
}

// runLineTypes lists the types of lines that castaway run --json prints besides its history.
var runLineTypes = []string{"scenario", "event", "alarm", "auth", "expectation", "result"}

// skipRunLine skips a line with one of the runLineTypes, unless it looks like somebody's operation instead.
func (j *jsonReader) skipRunLine(r *record, kind string) error {
	isRequest := kind == "alarm" || kind == "auth"
	isOurs := r.has("kind") || (isRequest && r.has("op") && !r.has("request"))
	if !isOurs && slices.ContainsFunc([]string{"client", "process", "f", "value", "result", "response"}, r.has) {
		return fmt.Errorf("the type %q is reserved for the output of castaway run: "+
			"for an operation, use invoke, ok, fail, or info", kind)
	}

	if r.has("watch") {
		j.HasUnreadWatches = true
	}
	return nil
}

// addBand records a period during which a fault was active.
func (j *jsonReader) addBand(r *record) {
	band := givenBand{takeStamp(r, "from"), takeStamp(r, "to"), r.takeText("label")}
	if band.from.whole < 0 || band.to.compare(band.from) < 0 {
		r.failf("a band from %v to %v: it must end after it begins, and timestamps can't be negative",
			band.from, band.to)
	}
	j.bands = append(j.bands, band)
}

// addApplied records an entry of the applied log.
func (j *jsonReader) addApplied(r *record) {
	index, _ := r.takeNumber("index")
	revision, _ := r.takeNumber("revision")
	if index < 0 || revision < 0 {
		r.failf("the index and the revision of an applied entry can't be negative")
	}

	// Op stays −1 if no client operation caused the entry.
	a := AppliedEntry{Line: r.line, Op: -1, Index: uint64(index), Revision: kv.Revision(revision)}
	if op, ok := r.takeNumber("op"); ok {
		a.Op = int(op)
	}
	a.Request = j.takeRequest(r)
	j.Applied = append(j.Applied, a)
}

// resolveApplied replaces the operation numbers in the applied entries by indices into Entries. They differ if the file
// was filtered or sorted, or if it has requests about alarms or users.
func (j *jsonReader) resolveApplied() error {
	if len(j.Applied) == 0 || len(j.opNumbers) == 0 {
		return nil
	}

	indices := map[int64]int{}
	for i := range j.Entries {
		n, ok := j.opNumbers[i]
		if !ok {
			n = int64(i)
		}
		if other, ok := indices[n]; ok {
			return errorAt(j.Entries[i].Line, `this is operation %d, but so is line %d: give each its own "op"`,
				n, j.Entries[other].Line)
		}
		indices[n] = i
	}

	for k := range j.Applied {
		a := &j.Applied[k]
		if i, ok := indices[int64(a.Op)]; ok {
			a.Op = i
		} else if a.Op >= 0 {
			return errorAt(a.Line, "an applied record belongs to operation %d, which is missing: add it", a.Op)
		}
	}
	return nil
}

// addOperation records a line that contains both call and return.
func (j *jsonReader) addOperation(r *record) {
	client, _ := j.takeClient(r)
	if client == "" {
		r.failf(`an operation has no "client"`)
	}
	call, ret := takeStamp(r, "call"), takeStamp(r, "return")
	switch {
	case !call.isSet:
		r.failf(`an operation has no "call": add a timestamp from a counter or clock that all clients share`)
	case call.whole < 0 || ret.whole < 0:
		r.failf("a negative timestamp (call %v, return %v): timestamps begin at 0", call, ret)
	case ret.compare(call) < 0 && !ret.isZero(): // 0 means that the operation hasn't returned
		r.failf(returnBeforeCall, ret, call)
	}

	e := j.addCall(r, client)
	e.Outcome = takeOutcome(r)
	e.Call = int64(2*len(j.Entries) - 1)
	j.clocks[0].set(e.Call, call, r.line)
	if e.Outcome != linearize.Unknown || !ret.isZero() {
		e.Return = e.Call + 1
		j.clocks[0].set(e.Return, ret, r.line)
	}

	switch {
	case e.Outcome == linearize.Unknown:
	case ret.compare(call) < 0:
		r.failf(`an operation with the outcome %v has no "return"`, e.Outcome)
	case !ret.isSet:
		j.Assumptions.Add("missing-return", r.line, `an operation without "return" returned at time 0`)
	}

	j.takeResponse(r, e)
	if message := j.takeError(r, e); message != "" {
		e.Err = parseError(message)
	} else if e.Outcome == linearize.Refused {
		e.Err = errors.New("refused")
	}
	for _, name := range detailFields {
		r.takeField(name)
	}
}

// takeOutcome returns the outcome of a whole operation.
func takeOutcome(r *record) linearize.Outcome {
	name := r.takeText("outcome")
	if name == "" {
		r.failf(`an operation has no "outcome": use answered, refused, or unknown`)
	}

	outcomes := []linearize.Outcome{linearize.Unknown, linearize.Completed, linearize.Refused}
	outcome, err := parseEnum("outcome", name, outcomes)
	if err != nil {
		r.failf("%v", err)
	}
	return outcome
}
