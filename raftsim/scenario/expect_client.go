package scenario

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// findWorkload returns the first client workload of type W that satisfies predicate, or nil if none does.
func (s *Scenario) findWorkload[W any](predicate func(*W) bool) *W {
	for i := range s.config.Clients {
		if w, ok := any(s.config.Clients[i].Workload).(*W); ok && predicate(w) {
			return w
		}
	}
	return nil
}

// parseExpectIncrements reads the rest of `expect increments KEY`: no increment of that counter is lost or duplicated.
func parseExpectIncrements(r *parser) expectation {
	key := r.nonEmpty("the counter's key")
	if r.sc.findWorkload(func(w *workload.CASCounter) bool { return w.Key == key }) == nil {
		r.failf("no client increments %s", syntax.Quote(key))
	}
	return expectation{kv.Quote(key), func(run *Result) finding {
		if !run.World.Inspector().IsStoreCurrent() {
			return notChecked(storeIsNotCurrent)
		}
		counter := run.tallyIncrements(key)
		if counter.addsUp() && counter.Acknowledged+counter.TookEffect == 0 {
			return notChecked("no increment succeeded")
		}
		return found(counter.formatSum(), counter.addsUp())
	}}
}

// addsUp reports whether the counter's final value is the number of increments that took effect, acknowledged or not.
func (c Counter) addsUp() bool {
	final, err := strconv.ParseInt(cmp.Or(c.Final, "0"), 10, 64)
	return err == nil && final == c.Acknowledged+c.TookEffect
}

// parseExpectBank reads the rest of `expect bank PREFIX`: every read of all accounts must find the initial total.
func parseExpectBank(r *parser) expectation {
	prefix := r.nonEmpty("the prefix of the accounts")
	bank := r.sc.findWorkload(func(w *workload.Bank) bool { return w.Prefix == prefix })
	if bank == nil {
		r.failf("no bank client uses the prefix %s", syntax.Quote(prefix))
	}

	return expectation{kv.Quote(prefix), func(run *Result) finding {
		reads, err := bank.Check(run.History)
		if err != nil {
			return found(err.Error(), false)
		}
		if reads == 0 {
			return notChecked("no read found the accounts")
		}
		return found(fmt.Sprintf("every read finds a total of %d", int64(bank.Accounts)*bank.Balance), true)
	}}
}

// parseExpectStaleWrites reads the rest of `expect stale-writes LOCK RANGE`: how many writes by former holders succeed.
func parseExpectStaleWrites(r *parser) expectation {
	key := r.nonEmpty("the lock's key")
	lock := r.sc.findWorkload(func(w *workload.Lock) bool { return w.Key == key })
	if lock == nil {
		r.failf("no client takes the lock %s", syntax.Quote(key))
	}

	want := r.countRange()
	return expectation{kv.Quote(key) + " " + want.String(), func(run *Result) finding {
		if !lock.HasFormerHolder(run.World) {
			return notChecked("the lock was acquired at most once")
		}
		n := len(run.staleWrites(key))
		return found(strconv.Itoa(n), want.contains(n))
	}}
}

// expectResponse is the assertion `expect response CLIENT COMMAND RESPONSE…`. It lists one expected response for each
// time that the client sent the command.
type expectResponse struct {
	client, command string
	responses       []string
}

// Keywords for the outcomes of requests without a response.
const (
	outcomeRefused = "refused"
	outcomeUnknown = "unknown"
)

func parseExpectResponse(r *parser) expectation {
	e := expectResponse{client: r.clientName()}
	e.command = r.parseWord("a command in quotes, such as 'get k'", parseQuotedCommand)
	for len(e.responses) == 0 || !r.Done() {
		response := r.nonEmpty("a response in quotes, or " + outcomeRefused + ", or " + outcomeUnknown)
		e.responses = append(e.responses, response)
	}
	return expectation{joinWords(e.client, kv.Quote(e.command), quoteWords(e.responses...)), e.check}
}

// parseQuotedCommand returns the canonical form of a command that is given as a single quoted word. Its error points
// out missing quotes.
func parseQuotedCommand(text string) (string, error) {
	request, err := etcdctl.ParseRequest(text)
	if err == nil {
		return kv.Command(request), nil
	}

	if !strings.Contains(text, " ") {
		err = fmt.Errorf("%w; put the command and its arguments in quotes, such as 'get k'", err)
	}
	return "", err
}

// check reports whether e.client received e.responses, in order, for its executions of e.command.
func (e expectResponse) check(r *Result) finding {
	var outcomes []string
	holds := true
	for i := range r.World.Record().NumOps() {
		op := r.World.Record().Op(i)
		if op.Name != e.client || kv.Command(op.Request) != e.command {
			continue
		}

		outcome := formatOutcome(&op)
		if n := len(outcomes); n < len(e.responses) {
			want := e.responses[n]
			// A refusal matches either its exact error message or the word "refused".
			holds = holds && (want == outcome || (want == outcomeRefused && op.Outcome == linearize.Refused))
		}
		outcomes = append(outcomes, outcome)
	}

	if len(outcomes) == 0 {
		return found(fmt.Sprintf("%s never sent this request", e.client), false)
	}

	_, unsent := r.World.Inspector().UnfinishedRequests()
	for _, a := range unsent {
		if a.Client == e.client && kv.Command(a.Request) == e.command {
			outcomes = append(outcomes, "not sent")
			holds = false
		}
	}
	return found(strings.Join(outcomes, "; "), holds && len(outcomes) == len(e.responses))
}

// formatOutcome formats the outcome of an operation as it appears in the trace.
func formatOutcome(op *record.Op) string {
	switch op.Outcome {
	case linearize.Completed:
		return op.Response.String()
	case linearize.Refused:
		return op.Err.Error()
	default:
		return outcomeUnknown
	}
}
