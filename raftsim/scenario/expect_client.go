package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// findWorkload returns the first client workload of type W in sc that satisfies predicate, or nil if none does.
func findWorkload[W any](sc *Scenario, predicate func(*W) bool) *W {
	for i := range sc.config.Clients {
		if w, ok := any(sc.config.Clients[i].Workload).(*W); ok && predicate(w) {
			return w
		}
	}
	return nil
}

// expectIncrements is the assertion `expect increments KEY`: no increment of that counter is lost or duplicated.
type expectIncrements string

// parseExpectIncrements reads the KEY of `expect increments KEY`, a counter that some client must increment.
func parseExpectIncrements(r *parser) (expectation, error) {
	key, err := r.NonEmpty("the counter's key")
	if err == nil && findWorkload(r.sc, func(w *workload.CASCounter) bool { return w.Key == key }) == nil {
		err = fmt.Errorf("no client increments %s", syntax.Quote(key))
	}
	return expectIncrements(key), err
}

func (e expectIncrements) canonicalText() string { return "increments " + kv.Quote(string(e)) }

func (expectIncrements) applyTo(*Scenario) error { return nil }

// check compares the counter's final value with the number of increments that took effect, acknowledged or not.
func (e expectIncrements) check(r *Result) (actual string, met bool) {
	i := slices.IndexFunc(r.Counters, func(c Counter) bool { return c.Key == string(e) })
	c := r.Counters[i]
	final, err := int64(0), error(nil)
	if c.Final != "" {
		final, err = strconv.ParseInt(c.Final, 10, 64)
	}
	found := fmt.Sprintf("%d acknowledged + %d unknown that took effect, and it is %s",
		c.Acknowledged, c.TookEffect, cmp.Or(c.Final, "0"))
	return found, err == nil && final == c.Acknowledged+c.TookEffect
}

// expectBank is the assertion `expect bank PREFIX`: every read of all accounts must find the initial total.
type expectBank struct {
	alwaysValid
	bank *workload.Bank
}

// parseExpectBank reads the key prefix of the accounts whose total balance `expect bank PREFIX` checks.
func parseExpectBank(r *parser) (expectation, error) {
	prefix, err := r.NonEmpty("the prefix of the accounts")
	if err != nil {
		return nil, err
	}
	bank := findWorkload(r.sc, func(w *workload.Bank) bool { return w.Prefix == prefix })
	if bank == nil {
		return nil, fmt.Errorf("no client has a bank %s", syntax.Quote(prefix))
	}
	return expectBank{bank: bank}, nil
}

func (e expectBank) canonicalText() string { return "bank " + kv.Quote(e.bank.Prefix) }

// check reports whether every read of all bank accounts summed to the initial total.
func (e expectBank) check(r *Result) (actual string, met bool) {
	if err := e.bank.Check(r.History); err != nil {
		return err.Error(), false
	}
	return fmt.Sprintf("every read finds a total of %d", int64(e.bank.Accounts)*e.bank.Balance), true
}

// expectStaleWrites is the assertion `expect stale-writes LOCK RANGE` on successful writes by former lock holders.
type expectStaleWrites struct {
	alwaysValid
	lock *workload.Lock
	countRange
}

func parseExpectStaleWrites(r *parser) (expectation, error) {
	key, err := r.NonEmpty("the lock's key")
	if err != nil {
		return nil, err
	}
	lock := findWorkload(r.sc, func(w *workload.Lock) bool { return w.Key == key })
	if lock == nil {
		return nil, fmt.Errorf("no client takes the lock %s", syntax.Quote(key))
	}
	a, err := r.countRange()
	return expectStaleWrites{lock: lock, countRange: a}, err
}

func (e expectStaleWrites) canonicalText() string {
	return "stale-writes " + kv.Quote(e.lock.Key) + " " + e.String()
}

// check reports whether the number of writes with an outdated fencing token is in the expected range.
func (e expectStaleWrites) check(r *Result) (actual string, met bool) {
	n := len(e.lock.StaleWrites(r.World))
	return strconv.Itoa(n), e.contains(n)
}

// expectResponse is the assertion `expect response CLIENT COMMAND RESPONSE…`. It lists one expected response for each
// time that the client sent the command.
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

func (e expectResponse) canonicalText() string {
	words := "response " + e.client + " " + kv.Quote(e.command)
	for _, a := range e.responses {
		words += " " + kv.Quote(a)
	}
	return words
}

// check reports whether e.client received e.responses, in order, for its executions of e.command.
func (e expectResponse) check(r *Result) (actual string, met bool) {
	var found []string
	holds := true
	for i := range r.World.NumOps() {
		op := r.World.Op(i)
		if op.Name != e.client || kv.Command(op.Request) != e.command {
			continue
		}
		outcome := formatOutcome(&op)
		if n := len(found); n < len(e.responses) {
			want := e.responses[n]
			holds = holds && (want == outcome || want == outcomeRefused && op.Outcome == linearize.Refused)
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
	case linearize.Completed:
		return op.Response.String()
	case linearize.Refused:
		return op.Err.Error()
	default:
		return outcomeUnknown
	}
}
