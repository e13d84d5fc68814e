package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/place"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// Named is a built-in sequential model that can be selected by name, such as "register" or "queue".
type Named struct {
	// Name is the argument of `castaway check --model`.
	Name string
	// Functions lists the operation names that the model accepts, such as "read" and "write".
	Functions []string
	prepare   prepareFunc
}

// prepareFunc converts the entries of a history to one model's typed operations. It implements Named.Prepare.
type prepareFunc func(Named, []history.Entry, Options) (Prepared, error)

// Options say how a model reads a history. The zero value selects the defaults.
type Options struct {
	// Initial is the model's initial state.
	Initial Initial
	// Guessed is set if the model was inferred by Guess rather than named by the user. Error messages then say so.
	Guessed bool
}

// Prepared is a history whose entries have been parsed into one model's operations, ready for a linearizability check.
type Prepared interface {
	// Check decides whether the history is linearizable, with linearize.CheckModel.
	Check(linearize.Options) linearize.Verdict
	// Porcupine returns a second checker for this history, which relies only on the porcupine library.
	Porcupine() *crosscheck.Checker
	// Core reduces a violation to a small set of operations whose responses contradict each other.
	Core(linearize.Verdict, linearize.Options) linearize.Contradiction
	// Describe formats operation i of the history, with its response, for display.
	Describe(i int) string
	// Hints suggests recording mistakes, such as a wrong initial value, that would explain a violation, one sentence
	// each. Each statement was verified by checking the changed history.
	Hints(linearize.Verdict, linearize.Options) []string
	// Assumptions lists the choices that the model has made in interpreting the history and in reaching the verdict.
	Assumptions(linearize.Verdict) linearize.Assumptions
	// Unconstrained detects a history that would be linearizable even if the system were broken, which shouldn't count
	// as a pass. It returns the reason, or "" for any other history.
	Unconstrained() string

	// check is like Check, but spends no extra steps on the reason of a violation unless needsReason is set.
	check(opts linearize.Options, needsReason bool) linearize.Verdict
}

// All lists the built-in models, which the [guide] describes. Stores with revisions are checked by package kvcheck
// instead.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/histories.md#models
var All = []Named{
	{"register", []string{"read", "get", "write", "put"}, prepareWith(registerAdapter)},
	{"cas-register", []string{"read", "get", "write", "put", "cas"}, prepareWith(registerAdapter)},
	{"multi-register", []string{"txn", "read", "write"}, prepareWith(multiRegisterAdapter)},
	{"append-kv", []string{"get", "read", "put", "write", "append"}, prepareWith(appendKVAdapter)},
	{"counter", []string{"add", "increment", "decrement", "add-and-get", "read"}, prepareWith(counterAdapter)},
	{"set", []string{"add", "remove", "contains", "read"}, prepareWith(setAdapter)},
	{"queue", []string{"enqueue", "dequeue", "drain"}, prepareWith(listAdapter("enqueue"))},
	{"stack", []string{"push", "pop"}, prepareWith(listAdapter("push"))},
	{"mutex", lockFunctions, prepareWith(mutexAdapter)},
	{"lock", lockFunctions, prepareWith(lock{maxDepth: 1}.adapter)},
	{"reentrant-lock", lockFunctions, prepareWith(lock{maxDepth: 1 << 30}.adapter)},
	{"semaphore", []string{"acquire", "release"}, prepareWith(semaphoreAdapter)},
	{"bank", []string{"transfer", "read"}, prepareWith(bank{mayOverdraw: true}.adapter)},
}

// lockFunctions lists the operation names that the lock models accept.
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
	options.Initial = options.Initial.mapScalars(toScalar)
	return n.prepare(n, entries, options)
}

// validateEntry returns an error if the model does not support e's operation. If modelInferred is set, the error
// mentions that the user did not choose the model.
func (n Named) validateEntry(e *history.Entry, modelInferred bool) error {
	if e.Request != nil {
		return &history.Error{Line: e.Line, Text: "this is a request to a store with revisions: " +
			"use --model etcd or --model etcd-no-revisions"}
	}
	if !slices.Contains(n.Functions, e.F) {
		return &history.Error{Line: e.Line, Text: n.unknownFunctionText(e.F, modelInferred)}
	}
	return nil
}

// adapter bundles a model with the functions that convert untyped history entries and initial values to its types.
type adapter[S, I, O any] struct {
	// model is the sequential specification. Its Init field is filled in later, from the user's --initial flag.
	model linearize.Model[S, I, O]
	parse func(*history.Entry) (I, O, error)
	// initialState converts a key's value from --initial to a state of the model.
	initialState func(initialValue) (S, error)
	// markFirstObservers, if not nil, flags the operations that may be the first to reveal an unknown initial state,
	// and so must not be treated as read-only. If it is nil, no operation with a response is treated as read-only
	// when the initial state is unknown.
	markFirstObservers func([]linearize.Event[I, O])
	// projections, if not nil, lists the aspects of a history that can be checked on their own.
	projections func([]linearize.Event[I, O]) []projection[linearize.Event[I, O]]
	// formatMismatch, if not nil, says how the response of op is wrong about the aspect of the i-th projection.
	formatMismatch func(i int, op *linearize.Event[I, O]) string
	// assumptions collects the choices that parse has made.
	assumptions linearize.Assumptions
	// explainPass, if not nil, returns what a valid order of ops takes for granted.
	explainPass func(ops []linearize.Event[I, O], order []int) linearize.Assumptions
	// explainUnconstrained, if not nil, implements Prepared.Unconstrained.
	explainUnconstrained func([]linearize.Event[I, O]) string
}

// prepared implements Prepared for a model with state S, input I and output O. ops holds the converted entries.
type prepared[S, I, O any] struct {
	named   Named
	entries []history.Entry
	options Options
	model   linearize.Model[S, I, O]
	ops     []linearize.Event[I, O]
	*adapter[S, I, O]
}

// prepareWith returns the implementation of Named.Prepare for the model and parser that newAdapter creates. It hides
// their type parameters, so that all models fit in one list.
func prepareWith[S, I, O any](newAdapter func([]history.Entry, Initial) *adapter[S, I, O]) prepareFunc {
	return func(n Named, entries []history.Entry, options Options) (Prepared, error) {
		a := newAdapter(entries, options.Initial)
		ops := make([]linearize.Event[I, O], len(entries))
		var err error
		for i := range entries {
			e := &entries[i]
			ops[i] = linearize.Event[I, O]{Client: e.Client, Call: e.Call, Return: e.Return, Outcome: e.Outcome}
			if ops[i].Input, ops[i].Output, err = a.parse(e); err != nil {
				return nil, &history.Error{Line: a.blameLine(*e), Text: err.Error()}
			}
			n.noteAck(e, &a.assumptions)
		}

		m := a.model
		m.SequentialClients = hasTies(entries) // otherwise, every recheck would look for ties in vain
		// A read that reveals an unknown initial value changes the model's state, so it must not count as read-only.
		if options.Initial.anyObserved() {
			if a.markFirstObservers != nil {
				a.markFirstObservers(ops)
			} else {
				m.ReadOnly = readOnlyIfUnknown(m.ReadOnly)
			}
		}

		if m.Init, err = a.initialState(options.Initial.allKeys); err != nil {
			return nil, initialError(n, err)
		}
		states := map[string]S{}
		for _, key := range slices.Sorted(maps.Keys(options.Initial.keys)) {
			if states[key], err = a.initialState(options.Initial.keys[key]); err != nil {
				return nil, initialError(n, err)
			}
		}
		m.InitPartition = func(key string) S {
			if s, ok := states[key]; ok {
				return s
			}
			return m.Init
		}

		// Queues and locks can't begin in an unknown state.
		relaxed := a.model
		relaxed.Step = newAdapter(nil, observedInitial).model.Step // multi-register looks up initial values in Step
		relaxed.Solve = nil
		relaxed.ReadOnly = readOnlyIfUnknown(relaxed.ReadOnly)
		if relaxed.Init, err = a.initialState(observedInitial.allKeys); err == nil {
			m.FromAnyState = &relaxed
		}
		return &prepared[S, I, O]{n, entries, options, m, ops, a}, nil
	}
}

// blameLine returns the line that makes e invalid: that of its return if the call alone is valid.
func (a *adapter[S, I, O]) blameLine(e history.Entry) int {
	e.Outcome, e.Result = linearize.Unknown, nil
	if _, _, err := a.parse(&e); err != nil {
		return e.Line
	}
	return cmp.Or(e.ReturnLine, e.Line)
}

// hasTies reports whether a client has operations that its times alone don't put in order.
func hasTies(entries []history.Entry) bool {
	found := ties.Find(len(entries), func(i int) (ties.Op, bool) {
		e := &entries[i]
		return place.Of(&e.Operation), e.Outcome != linearize.Refused
	})
	return found != nil
}

// initialError wraps err as an error in the --initial flag for model n.
func initialError(n Named, err error) error {
	return fmt.Errorf("--initial: the model %s: %w", n.Name, err)
}

// readOnlyIfUnknown restricts the predicate readOnly (see Model.ReadOnly) to operations with an unknown outcome. It is
// used if the initial state is not given, because a read that reveals that state then changes the model's state.
func readOnlyIfUnknown[I, O any](readOnly func(I, *O) bool) func(I, *O) bool {
	return func(in I, out *O) bool { return out == nil && readOnly != nil && readOnly(in, nil) }
}

// unknownFunctionText returns the error message for an operation name f that model n lacks, with the models that
// support f. modelInferred says that the user did not choose n.
func (n Named) unknownFunctionText(f string, modelInferred bool) string {
	desc := fmt.Sprintf("unknown function %q: the model %s", f, n.Name)
	if modelInferred {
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
		return desc + "; no model has " + f + n.deleteRemedy(f)
	}
	return fmt.Sprintf("%s; for %s use --model with %s", desc, f, strings.Join(others, ", "))
}

// deleteRemedy returns the end of an error that says how to record f in model n, or "" if f isn't a deletion.
func (n Named) deleteRemedy(f string) string {
	switch {
	case !strings.EqualFold(f, "delete") && !strings.EqualFold(f, "del"):
		return ""
	case slices.Contains(n.Functions, "append"):
		return `: record it as a put with the value ""`
	case slices.Contains(n.Functions, "write"):
		return ": record it as a write with the value null"
	case slices.Contains(n.Functions, "remove"):
		return ": record it as a remove"
	}
	return ""
}

// Check implements Prepared. It decides whether p's history is linearizable with respect to p's model.
func (p *prepared[S, I, O]) Check(opts linearize.Options) linearize.Verdict {
	return p.check(opts, true)
}

// check implements Prepared.
func (p *prepared[S, I, O]) check(opts linearize.Options, needsReason bool) linearize.Verdict {
	v := linearize.CheckModel(p.model, p.ops, opts)
	switch {
	case p.projections == nil, v.Err != nil:
	case v.Result == linearize.Undecided:
		p.checkProjections(&v, opts)
	case needsReason && p.formatMismatch != nil && v.Result == linearize.Violation && v.Algorithm != linearize.Solver:
		p.addMismatch(&v, opts)
	}
	return v
}

// Assumptions implements Prepared.
func (p *prepared[S, I, O]) Assumptions(v linearize.Verdict) linearize.Assumptions {
	list := slices.Clone(p.assumptions)
	hasKey := func(e history.Entry) bool { return e.Key != "" }
	lacksKey := func(e history.Entry) bool { return e.Key == "" && e.F != "txn" }
	if i := slices.IndexFunc(p.entries, lacksKey); i >= 0 && slices.ContainsFunc(p.entries, hasKey) {
		list.Add("missing-key", p.entries[i].Line, "operations without a key are separate from those that have one")
	}

	if p.explainPass != nil && v.Result == linearize.Linearizable {
		list = append(list, p.explainPass(p.ops, v.Order)...)
	}
	return list
}

// Unconstrained implements Prepared.
func (p *prepared[S, I, O]) Unconstrained() string {
	if p.explainUnconstrained == nil {
		return ""
	}
	return p.explainUnconstrained(p.ops)
}

// Porcupine implements Prepared. It returns a checker for p's history that uses only the porcupine library.
func (p *prepared[S, I, O]) Porcupine() *crosscheck.Checker {
	return crosscheck.ForModel(p.model, p.ops)
}

// Core implements Prepared. It returns a small set of operations whose responses cause violation v.
func (p *prepared[S, I, O]) Core(v linearize.Verdict, opts linearize.Options) linearize.Contradiction {
	// FindModelCore tries the blamed response in every state along v.Order, which takes quadratic time if the response
	// lists the whole state. Without the order, it loses its first suspects: the writes that began and ended the last
	// state in which the response was valid. If it then finds no small core, it reports only the blamed operations.
	//
	// Both limits are round numbers that affect only the explanation. A short response, such as that of an ordinary
	// transaction, keeps the time linear however long the order is. For a longer one, maxComparisons allows reading
	// 4,096 elements after as many writes.
	const maxShortResponse, maxComparisons = 64, 4096 * 4096
	if len(v.Conflict) > 0 {
		n := countElements(p.entries[v.Conflict[0]].Result)
		if n > maxShortResponse && len(v.Order) > maxComparisons/n {
			v.Order = nil
		}
	}

	c := linearize.FindModelCore(p.modelForSubset(), p.ops, v, opts)
	c.Reason = p.registerReason(c.Operations, opts)
	return c
}

// modelForSubset returns a variant of p's model for checking only some of the history's operations. If the initial
// state is unknown, it treats every completed read as a state change, because any may be the first to reveal it.
func (p *prepared[S, I, O]) modelForSubset() linearize.Model[S, I, O] {
	m := p.model
	if p.options.Initial.anyObserved() {
		m.ReadOnly = readOnlyIfUnknown(m.ReadOnly)
	}
	return m
}

// Describe implements Prepared. It formats operation i of the history with its response.
func (p *prepared[S, I, O]) Describe(i int) string { return p.model.DescribeEvent(&p.ops[i]) }
