package history

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

type eventJSON struct {
	Type     string        `json:"type"`
	Client   string        `json:"client"`
	Request  *requestJSON  `json:"request,omitempty"`
	Response *responseJSON `json:"response,omitempty"`
	Error    string        `json:"error,omitempty"`
}

// Call writes an "invoke" line for a request, and Return writes the matching end. Line order represents time, so the
// file is valid at any moment: a request without an end has an unknown outcome. Don't mix these methods with Write.
func (w *Writer) Call(client string, request kv.Request) error {
	r, err := encodeRequest(request)
	if err != nil {
		return err
	}
	return w.encoder.Encode(eventJSON{Type: string(eventInvoke), Client: client, Request: r})
}

// Return writes the end of a client's request: its response, or the error that made it refused or unknown.
func (w *Writer) Return(client string, response kv.Response, outcome linearize.Outcome, opErr error) error {
	line := eventJSON{Client: client}
	if opErr != nil {
		line.Error = opErr.Error()
	}
	switch outcome {
	case linearize.Answered:
		r, err := encodeResponse(response)
		if err != nil {
			return err
		}
		line.Type, line.Response = string(eventOK), &r
	case linearize.Refused:
		line.Type = string(eventFail)
	case linearize.Unknown:
		line.Type = string(eventInfo)
	}
	return w.encoder.Encode(line)
}
