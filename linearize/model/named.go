package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Named is a built-in model.
type Named struct {
	// Name is the argument of `castaway check --model`. Doc describes the model in one
	// line.
	Name, Doc string
	// Functions are the names of its operations.
	Functions []string
	prepare   prepareFunc
}

type prepareFunc func(Named, []history.Entry, Options) (Prepared, error)

// Options say how a model reads a history. The zero value selects the defaults.
type Options struct {
	// Initial is the model's initial state.
	Initial Initial
	// Guessed reports whether Guess chose the model, so that errors can mention it.
	Guessed bool
}

// Prepared is a history that has been converted for a model, ready to be checked.
type Prepared interface {
	// Check checks the history.
	Check(linearize.Options) linearize.Verdict
	// Porcupine returns a checker that uses porcupine alone.
	Porcupine() *crosscheck.Checker
	// Core returns a small set of operations that contradict each other; see
	// linearize.FindModelCore.
	Core(linearize.Verdict, linearize.Options) linearize.Contradiction
	// Describe describes operation i and its response.
	Describe(i int) string
	// Hints returns changes of the input that would make a violation disappear, one
	// sentence each. Each change was tried.
	Hints(linearize.Verdict, linearize.Options) []string
	// Stream checks the history together with the entries that are still to be read.
	Stream(linearize.Options) (Stream, error)
}

// All lists the built-in models. Stores with revisions are checked by package kvcheck instead.
var All = []Named{
	{
		Name: "register", Doc: "a value that is read and written",
		Functions: []string{"read", "get", "write", "put"}, prepare: prepareWith(registerAdapter),
	},
	{
		Name: "cas-register", Doc: "a register with compare-and-swap: cas [old new]",
		Functions: []string{"read", "get", "write", "put", "cas"}, prepare: prepareWith(registerAdapter),
	},
	{
		Name:      "multi-register",
		Doc:       "transactions of reads and writes over many registers: [[read x nil] [write y 1]]",
		Functions: []string{"txn", "read", "write"}, prepare: prepareWith(multiRegisterAdapter),
	},
	{
		Name: "append-kv", Doc: "keys with strings: get, put, append",
		Functions: []string{"get", "read", "put", "write", "append"}, prepare: prepareWith(appendKVAdapter),
	},
	{
		Name: "counter", Doc: "a number: add, increment, decrement, read",
		Functions: []string{"add", "increment", "decrement", "add-and-get", "read"},
		prepare:   prepareWith(counterAdapter),
	},
	{
		Name: "set", Doc: "elements: add, remove, contains, read",
		Functions: []string{"add", "remove", "contains", "read"}, prepare: prepareWith(setAdapter),
	},
	{
		Name: "queue", Doc: "first in, first out: enqueue, dequeue",
		Functions: []string{"enqueue", "dequeue"}, prepare: prepareWith(queueAdapter),
	},
	{
		Name: "stack", Doc: "last in, first out: push, pop",
		Functions: []string{"push", "pop"}, prepare: prepareWith(stackAdapter),
	},
	{
		Name: "mutex", Doc: "a lock that anybody may release: acquire, release",
		Functions: lockFunctions, prepare: prepareWith(mutexAdapter),
	},
	{
		Name: "lock", Doc: "a lock that only its owner may release: acquire, release",
		Functions: lockFunctions, prepare: prepareWith(lockAdapter(1)),
	},
	{
		Name: "reentrant-lock", Doc: "a lock that its owner may acquire again",
		Functions: lockFunctions, prepare: prepareWith(lockAdapter(1 << 30)),
	},
	{
		Name: "semaphore", Doc: "permits, as many as --initial says: acquire, release",
		Functions: lockFunctions[:2], prepare: prepareWith(semaphoreAdapter),
	},
	{
		Name: "bank", Doc: "accounts: transfer {from, to, amount}, read",
		Functions: []string{"transfer", "read"}, prepare: prepareWith(bankAdapter),
	},
}

var lockFunctions = []string{"acquire", "release", "lock", "unlock"}

// Find looks up a model by name.
func Find(name string) (Named, bool) {
	for _, m := range All {
		if m.Name == name {
			return m, true
		}
	}
	return Named{}, false
}

// Prepare converts a history for the model. It returns a *history.Error for an entry that the model does not
// understand, and another error for invalid options.
func (n Named) Prepare(entries []history.Entry, options Options) (Prepared, error) {
	for i := range entries {
		if err := n.validateEntry(&entries[i], options.Guessed); err != nil {
			return nil, err
		}
	}
	if key := options.Initial.unusedKey(entries); key != "" {
		return nil, initialError(n, fmt.Errorf("no operation has the key %s", key))
	}
	return n.prepare(n, entries, options)
}

// validateEntry returns an error if the model does not have the operation's function.
func (n Named) validateEntry(e *history.Entry, guessed bool) error {
	if e.Request != nil {
		return &history.Error{Line: e.Line, Text: "this is a request to a store with revisions: " +
			"use --model etcd or --model etcd-no-revisions"}
	}
	if !slices.Contains(n.Functions, e.F) {
		return &history.Error{Line: e.Line, Text: n.unknownFunctionText(e.F, guessed)}
	}
	return nil
}

// adapter converts the entries of a history to operations of a model.
type adapter[S, I, O any] struct {
	// model has no Init yet; it comes from initialState.
	model linearize.Model[S, I, O]
	parse func(*history.Entry) (I, O, error)
	// initialState returns the initial state of a key.
	initialState func(initialValue) (S, error)
	// markFirstObservers, if not nil, marks the operations that may be the first to show the initial
	// state. The model's ReadOnly treats these as writes. If it is nil, all answered
	// operations are treated so.
	markFirstObservers func([]linearize.Event[I, O])
}

// prepared implements Prepared.
type prepared[S, I, O any] struct {
	named   Named
	entries []history.Entry
	options Options
	model   linearize.Model[S, I, O]
	ops     []linearize.Event[I, O]
	parse   func(*history.Entry) (I, O, error)
}

func prepareWith[S, I, O any](newAdapter func([]history.Entry, Initial) *adapter[S, I, O]) prepareFunc {
	return func(n Named, entries []history.Entry, options Options) (Prepared, error) {
		r := newAdapter(entries, options.Initial)
		ops, err := r.toEvents(entries)
		if err != nil {
			return nil, err
		}
		m := r.model
		if options.Initial.anyObserved() {
			if r.markFirstObservers != nil {
				r.markFirstObservers(ops)
			} else {
				m.ReadOnly = readOnlyIfUnknown(m.ReadOnly)
			}
		}
		if m.Init, err = r.initialState(options.Initial.allKeys); err != nil {
			return nil, initialError(n, err)
		}
		states := map[string]S{}
		for _, key := range slices.Sorted(maps.Keys(options.Initial.keys)) {
			if states[key], err = r.initialState(options.Initial.keys[key]); err != nil {
				return nil, initialError(n, err)
			}
		}
		m.InitPartition = func(key string) S {
			if s, ok := states[key]; ok {
				return s
			}
			return m.Init
		}
		return &prepared[S, I, O]{n, entries, options, m, ops, r.parse}, nil
	}
}

// toEvents converts all entries.
func (r *adapter[S, I, O]) toEvents(entries []history.Entry) ([]linearize.Event[I, O], error) {
	ops := make([]linearize.Event[I, O], len(entries))
	for i := range entries {
		var err error
		if ops[i], err = toEvent(&entries[i], r.parse); err != nil {
			return nil, err
		}
	}
	return ops, nil
}

// toEvent converts one entry.
func toEvent[I, O any](e *history.Entry, parse func(*history.Entry) (I, O, error)) (linearize.Event[I, O], error) {
	in, out, err := parse(e)
	if err != nil {
		err = &history.Error{Line: e.Line, Text: err.Error()}
	}
	return linearize.Event[I, O]{
		Client: e.Client, Call: e.Call, Return: e.Return, Input: in, Outcome: e.Outcome, Output: out,
	}, err
}

func initialError(n Named, err error) error {
	return fmt.Errorf("--initial: the model %s: %w", n.Name, err)
}

// readOnlyIfUnknown restricts a ReadOnly to operations with an unknown outcome.
func readOnlyIfUnknown[I, O any](readOnly func(I, *O) bool) func(I, *O) bool {
	return func(in I, out *O) bool { return out == nil && readOnly != nil && readOnly(in, nil) }
}

// unknownFunctionText returns the message for a function that the model lacks. It lists the models that have it.
func (n Named) unknownFunctionText(f string, guessed bool) string {
	desc := fmt.Sprintf("unknown function %q: the model %s", f, n.Name)
	if guessed {
		desc += ", which was guessed,"
	}
	desc += " has " + strings.Join(n.Functions, ", ")
	var others []string
	for _, m := range All {
		if slices.Contains(m.Functions, f) {
			others = append(others, m.Name)
		}
	}
	if others == nil {
		return desc + "; no model has " + f
	}
	return fmt.Sprintf("%s; for %s use --model with %s", desc, f, strings.Join(others, ", "))
}

func (p *prepared[S, I, O]) Check(opts linearize.Options) linearize.Verdict {
	return linearize.CheckModel(p.model, p.ops, opts)
}

func (p *prepared[S, I, O]) Porcupine() *crosscheck.Checker {
	return crosscheck.ForModel(p.model, p.ops)
}

// Core discards responses, so any of the remaining ones may be the first to reveal the initial state.
func (p *prepared[S, I, O]) Core(v linearize.Verdict, opts linearize.Options) linearize.Contradiction {
	return linearize.FindModelCore(p.modelForSubset(), p.ops, v, opts)
}

// modelForSubset returns the model for checking only part of the history. If the initial state is unknown, any
// response may then reveal it, and so none counts as read-only.
func (p *prepared[S, I, O]) modelForSubset() linearize.Model[S, I, O] {
	m := p.model
	if p.options.Initial.anyObserved() {
		m.ReadOnly = readOnlyIfUnknown(m.ReadOnly)
	}
	return m
}

func (p *prepared[S, I, O]) Describe(i int) string { return p.model.DescribeEvent(&p.ops[i]) }
