package history

import (
	"encoding/json"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// Writer writes a history as JSON lines, for [Read].
type Writer struct {
	encoder *json.Encoder
	count   int
}

// NewWriter returns a writer. It does not buffer, so wrap out in a bufio.Writer if it is a file.
func NewWriter(out io.Writer) *Writer {
	e := json.NewEncoder(out)
	e.SetEscapeHTML(false)
	return &Writer{encoder: e}
}

// operationJSON is a line of a JSON history that holds a whole operation, with its call and return times.
type operationJSON struct {
	Type     string        `json:"type"`
	Op       int           `json:"op"`
	Client   string        `json:"client"`
	Call     int64         `json:"call"`
	Return   int64         `json:"return,omitempty"`
	Outcome  string        `json:"outcome"`
	Request  *requestJSON  `json:"request,omitempty"`
	Response *responseJSON `json:"response,omitempty"`
	F        string        `json:"f,omitempty"`
	Key      string        `json:"key,omitempty"`
	Value    any           `json:"value,omitempty"`
	Result   any           `json:"result,omitempty"`
	Error    string        `json:"error,omitempty"`
	*Details
}

// Write writes one operation. A request about alarms, users or roles gets a line that readers skip.
func (w *Writer) Write(e *Entry) (err error) {
	j := operationJSON{
		Type: "operation", Op: w.count, Client: e.Name, Call: e.Call, Return: e.Return, Outcome: e.Outcome.String(),
		F: e.F, Key: e.Key, Value: e.Value, Result: e.Result, Details: e.Details,
	}
	w.count++
	if e.Err != nil {
		j.Error = e.Err.Error()
	}

	switch e.Request.(type) {
	case kv.AlarmRequest:
		j.Type = "alarm"
	case kv.AuthRequest:
		j.Type = "auth"
	}
	if j.Type != "operation" {
		if e.Response != nil {
			j.Result = e.Response.String()
		}
		return w.encoder.Encode(j)
	}

	if j.Request, err = encodeRequest(e.Request); err != nil {
		return err
	}
	if e.Response != nil {
		r, err := encodeResponse(e.Response)
		if err != nil {
			return err
		}
		j.Response = &r
	}
	return w.encoder.Encode(j)
}

// WriteApplied writes an entry of the applied log. Write entries in order, after the operations.
func (w *Writer) WriteApplied(a *linearize.AppliedEntry) (err error) {
	j := struct {
		Type     string       `json:"type"`
		Index    uint64       `json:"index"`
		Revision kv.Revision  `json:"revision,omitempty"`
		Op       *int         `json:"op,omitempty"`
		Request  *requestJSON `json:"request"`
	}{Type: "applied", Index: a.Index}

	if a.Changed {
		j.Revision = a.Revision
	}
	// A negative Op means that no client operation caused the entry.
	if a.Op >= 0 {
		j.Op = &a.Op
	}
	if j.Request, err = encodeRequest(a.Request); err != nil {
		return err
	}
	return w.encoder.Encode(j)
}

// eventJSON is a line of a JSON history that holds only a call or only a return.
type eventJSON struct {
	Type     string        `json:"type"`
	Client   string        `json:"client"`
	Request  *requestJSON  `json:"request,omitempty"`
	Response *responseJSON `json:"response,omitempty"`
	Error    string        `json:"error,omitempty"`
}

// Call writes an "invoke" line for client's request, which Return completes. Line order represents time, so the file
// is valid at any moment: a request without a return has an unknown outcome. Don't mix Call and Return with Write.
func (w *Writer) Call(client string, request kv.Request) error {
	r, err := encodeRequest(request)
	if err != nil {
		return err
	}
	return w.encoder.Encode(eventJSON{Type: string(eventInvoke), Client: client, Request: r})
}

// Return writes the line that completes client's pending request: response if outcome is Completed, or else opErr.
func (w *Writer) Return(client string, response kv.Response, outcome linearize.Outcome, opErr error) error {
	line := eventJSON{Client: client}
	if opErr != nil {
		line.Error = opErr.Error()
	}

	switch outcome {
	case linearize.Completed:
		r, err := encodeResponse(response)
		if err != nil {
			return err
		}
		line.Type = string(eventOK)
		line.Response = &r
	case linearize.Refused:
		line.Type = string(eventFail)
	case linearize.Unknown:
		line.Type = string(eventInfo)
	}
	return w.encoder.Encode(line)
}
