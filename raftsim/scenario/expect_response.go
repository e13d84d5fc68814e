package scenario

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario/etcdctl"
)

// expectResponse is `expect response CLIENT COMMAND RESPONSE…`, with one response for each time that the client sent
// the request.
type expectResponse struct {
	alwaysValid
	client, command string
	responses       []string
}

// Keywords for the outcomes of requests without a response.
const (
	outcomeRefused = "refused"
	outcomeUnknown = "unknown"
)

func parseExpectResponse(r *parser) (expectation, error) {
	client, err := parseWord(r, "a client's name", r.sc.parseClientName)
	if err != nil {
		return nil, err
	}
	request, err := parseWord(r, "a command in quotes, such as 'get k'", parseQuotedCommand)
	if err != nil {
		return nil, err
	}
	e := expectResponse{client: client, command: kv.Command(request)}
	for len(e.responses) == 0 || !r.Done() {
		response, err := r.NonEmpty("a response in quotes, or " + outcomeRefused + ", or " + outcomeUnknown)
		if err != nil {
			return nil, err
		}
		e.responses = append(e.responses, response)
	}
	return e, nil
}

// parseQuotedCommand parses a command that is given as a single quoted word. Its error points out missing quotes.
func parseQuotedCommand(text string) (kv.Request, error) {
	request, err := etcdctl.ParseRequest(text)
	if err != nil && !strings.Contains(text, " ") {
		err = fmt.Errorf("%w; put the command and its arguments in quotes, such as 'get k'", err)
	}
	return request, err
}

func (e expectResponse) format() string {
	words := "response " + e.client + " " + kv.Quote(e.command)
	for _, a := range e.responses {
		words += " " + kv.Quote(a)
	}
	return words
}

func (e expectResponse) check(r *Result) (string, bool) {
	var found []string
	holds := true
	for i := range r.World.NumOps() {
		op := r.World.Op(i)
		if op.Name != e.client || kv.Command(op.Request) != e.command {
			continue
		}
		outcome := formatOutcome(&op)
		if n := len(found); n < len(e.responses) {
			holds = holds && (e.responses[n] == outcome || e.responses[n] == outcomeRefused && op.Outcome == linearize.Refused)
		}
		found = append(found, outcome)
	}
	if len(found) == 0 {
		return fmt.Sprintf("%s never sent this request", e.client), false
	}
	return strings.Join(found, "; "), holds && len(found) == len(e.responses)
}

// formatOutcome formats the outcome of an operation as it appears in the trace.
func formatOutcome(op *record.Op) string {
	switch op.Outcome {
	case linearize.Answered:
		return op.Response.String()
	case linearize.Refused:
		return op.Err.Error()
	default:
		return outcomeUnknown
	}
}
