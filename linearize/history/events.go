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

// Call writes the beginning of a request as a line of its own, and Return writes its end. The order of these lines stands for time, so that
// a file is complete at any moment: a request without an end has an unknown outcome. A file contains either such lines or those of Write.
func (w *Writer) Call(client string, request kv.Request) error {
	r, err := encodeRequest(request)
	if err != nil {
		return err
	}
	return w.encoder.Encode(eventJSON{Type: string(invoke), Client: client, Request: r})
}

// Return writes the end of a client's request: its answer, or why it was refused, or why nobody knows whether it took effect.
func (w *Writer) Return(client string, response kv.Response, outcome linearize.Outcome, problem error) error {
	line := eventJSON{Client: client}
	if problem != nil {
		line.Error = problem.Error()
	}
	switch outcome {
	case linearize.Answered:
		r, err := encodeResponse(response)
		if err != nil {
			return err
		}
		line.Type, line.Response = string(okay), &r
	case linearize.Refused:
		line.Type = string(fail)
	case linearize.Unknown:
		line.Type = string(info)
	}
	return w.encoder.Encode(line)
}
