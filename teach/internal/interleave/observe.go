package interleave

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// stepFacts are the names by which a rule refers to a step. SUCCESS and FAILURE describe what the store did, even if
// the client never finds out.
var stepFacts = map[string]func(scope) string{
	"SUCCESS":   func(s scope) string { return formatBool(s.step.outcome() == succeeded) },
	"FAILURE":   func(s scope) string { return formatBool(s.step.Failed()) },
	"ERROR":     func(s scope) string { return formatBool(s.step.Err != nil) },
	"TIMEOUT":   func(s scope) string { return formatBool(s.step.Move.Kind.TimesOut()) },
	"late":      func(s scope) string { return formatBool(s.step.Move.Kind == Arrive) },
	"expired":   func(s scope) string { return formatBool(s.step.Move.Kind == Expire) },
	"finished":  func(s scope) string { return formatBool(len(s.state.Moves()) == 0) },
	"revision":  func(s scope) string { return formatNumber(s.state.Store().Revision()) },
	"statement": func(s scope) string { return formatNumber(s.step.Statement + 1) }, // 0 for an expiry or a crash
}

// clientFacts are the fields of a client besides its variables and counters.
var clientFacts = map[string]func(s *State, client int) string{
	"done":    func(s *State, client int) string { return formatBool(s.Done(client)) },
	"crashed": func(s *State, client int) string { return formatBool(s.Clients[client].Crashed) },
}

// keyFunctions are the functions of a key or a prefix that a rule can call.
var keyFunctions = map[string]func(s scope, key string) string{
	"value":   func(s scope, key string) string { return s.state.Get(key).Value },
	"mod":     func(s scope, key string) string { return formatNumber(s.state.Get(key).ModRevision) },
	"create":  func(s scope, key string) string { return formatNumber(s.state.Get(key).CreateRevision) },
	"version": func(s scope, key string) string { return formatNumber(s.state.Get(key).Version) },
	"lease":   func(s scope, key string) string { return s.state.Get(key).Lease.String() },
	"exists":  func(s scope, key string) string { return formatBool(s.state.Get(key).Version > 0) },
	"writer":  func(s scope, key string) string { return s.state.Writer(s.state.Get(key).ModRevision) },
	"wrote": func(s scope, key string) string {
		return formatBool(slices.ContainsFunc(s.step.Events, func(e kv.Event) bool { return e.KV.Key == key }))
	},
	"read":  func(s scope, key string) string { return formatBool(s.step.reads(key)) },
	"count": func(s scope, prefix string) string { return formatNumber(len(s.state.withPrefix(prefix))) },
	"sum": func(s scope, prefix string) string {
		sum := "0"
		for _, pair := range s.state.withPrefix(prefix) {
			sum = operate(sum, "+", pair.Value)
		}
		return sum
	},
	"overlooked": func(s scope, key string) string { return s.step.overlooked(key) },
}

// overlooked returns a value that others could have put into a key just before the step without making its transaction
// fail, or "". It examines only transactions that rule something out with !=. The clients of a task make few writes, so
// a list of them passes every schedule. Other weak compares are left to the schedules, which show the actual harm.
func (s *Step) overlooked(key string) string {
	txn, _ := s.Request.(kv.TxnRequest)
	rulesOut := func(c kv.Compare) bool { return c.Operator == kv.NotEqual }
	if s.outcome() != succeeded || !slices.ContainsFunc(txn.Compare, rulesOut) {
		return ""
	}

	// Each put has a new value, revision and version, so each != can rule out only one of them.
	store := s.Before.Store().Clone()
	puts := len(txn.Compare) + 1
	if s.Before.Get(key).Version == 0 {
		puts = 1 // the question is whether the transaction notices its creation
	}
	for i := range puts {
		value := formatNumber(1000 + i)
		if _, err := store.Apply(kv.PutRequest{Key: key, Value: value}); err != nil {
			return ""
		}
		if allHold(store, txn.Compare...) {
			return value
		}
	}
	return ""
}

// allHold reports whether a transaction with these compares succeeds in store.
func allHold(store *mvcc.Store, compares ...kv.Compare) bool {
	response, _ := store.Apply(kv.TxnRequest{Compare: compares})
	txn, _ := response.(kv.TxnResponse)
	return txn.Succeeded
}

// reads reports whether the step obtained the current value of a key.
func (s *Step) reads(key string) bool {
	for request, response := range s.Operations() {
		get, isGet := request.(kv.RangeRequest)
		if isGet && !get.KeysOnly && get.Revision <= 0 &&
			slices.ContainsFunc(response.(kv.RangeResponse).KVs, func(p kv.KeyValue) bool { return p.Key == key }) {
			return true
		}
	}
	return false
}

// isReserved reports whether a name has a meaning of its own in expressions or programs.
func isReserved(name string) bool {
	return stepFacts[name] != nil || clientFacts[name] != nil ||
		slices.Contains(builtInVariables, name) || slices.Contains([]string{"and", "or", "not", "when", "stop"}, name)
}

// observation reads an operand of a rule that begins with name, and is not one of the acting client's variables.
func (p *exprParser) observation(name string) (*Expr, error) {
	switch {
	case p.Accept("("):
		return p.call(name)
	case p.Accept("."):
		client := p.task.clientIndex(name)
		if client < 0 {
			return nil, fmt.Errorf("unknown client %s", syntax.Quote(name))
		}
		field, err := p.clientField(p.Name())
		return &Expr{eval: func(s scope) string { return field(s.state, client) }}, err
	case stepFacts[name] != nil:
		return &Expr{eval: stepFacts[name]}, nil
	default:
		field, err := p.clientField(name)
		return &Expr{eval: func(s scope) string { return field(s.state, s.step.Move.Client) }}, err
	}
}

// clientField returns a function that reads a variable or a counter of any client, or one of clientFacts.
func (p *exprParser) clientField(name string) (func(s *State, client int) string, error) {
	if i := slices.Index(p.task.Variables, name); i >= 0 {
		return func(s *State, client int) string { return s.Clients[client].Vars[i] }, nil
	}
	if i := p.task.counterIndex(name); i >= 0 {
		return func(s *State, client int) string { return formatNumber(s.Clients[client].counts[i]) }, nil
	}
	if fact := clientFacts[name]; fact != nil {
		return fact, nil
	}

	names := slices.Concat(p.task.Variables, slices.Sorted(maps.Keys(stepFacts)), slices.Sorted(maps.Keys(clientFacts)))
	for _, c := range p.task.counters {
		names = append(names, c.name)
	}
	return nil, syntax.UnknownWord("name", name, names)
}

// call reads a function's argument and the closing parenthesis.
func (p *exprParser) call(function string) (*Expr, error) {
	if function == "old" {
		// old(e) is the value of e before the step, with the variables that the request was sent with.
		e, err := p.parenthesized()
		return &Expr{eval: func(s scope) string { return e.eval(scope{s.step.sentWith, s.step, s.step.Before}) }}, err
	}

	argument, rest, closed := strings.Cut(p.Rest, ")")
	if !closed {
		return nil, errors.New("a ( is never closed")
	}
	argument = strings.Trim(argument, ` "`)
	p.Rest = strings.TrimSpace(rest)

	switch function {
	case "ran":
		if p.task.blankIndex(argument) < 0 {
			return nil, fmt.Errorf(`ran: expected the name from a "blank" line, found %s`, syntax.Quote(argument))
		}
		return predicate(func(s scope) bool { return s.step.Response != nil && s.step.Blank() == argument }), nil
	case "total":
		field, err := p.clientField(argument)
		return &Expr{eval: func(s scope) string {
			sum := "0"
			for i := range s.state.Clients {
				sum = operate(sum, "+", field(s.state, i))
			}
			return sum
		}}, err
	}

	f := keyFunctions[function]
	if f == nil {
		names := append(slices.Sorted(maps.Keys(keyFunctions)), "old", "ran", "total")
		return nil, syntax.UnknownWord("function", function, names)
	}
	key, err := p.task.parseWord(argument)
	return &Expr{eval: func(s scope) string { return f(s, key.expand(s)) }}, err
}
