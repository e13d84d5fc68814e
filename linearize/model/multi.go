package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// microOp is one read or write of a transaction.
type microOp struct {
	write bool
	key   string
	value any
	// group is the key of the whole transaction. With Jepsen's independent generators, each has its own registers.
	group string
	// mayRevealInitial is set if this operation may be the first to reveal the key's initial value.
	mayRevealInitial bool
}

// fullKey identifies op's register among those of all groups.
func (op microOp) fullKey() string {
	if op.group == "" {
		return op.key
	}
	return op.group + "\x00" + op.key
}

// multiInput is a transaction on several registers: its reads and writes, in order.
type multiInput []microOp

// group returns the key of the whole transaction.
func (in multiInput) group() string {
	if len(in) == 0 {
		return ""
	}
	return in[0].group
}

// multiOutput holds the values that the reads of a transaction returned, in order.
type multiOutput []any

// multiEvent is a transaction in a history.
type multiEvent = linearize.Event[multiInput, multiOutput]

// multiRegisterModel returns a model of registers that transactions read and write. A
// transaction takes effect at one moment, and sees its own writes. The state contains the
// keys that were written or whose initial value a response has shown.
func multiRegisterModel(initial Initial) linearize.Model[stateMap, multiInput, multiOutput] {
	return linearize.Model[stateMap, multiInput, multiOutput]{
		Step: func(s stateMap, in multiInput, out *multiOutput) (stateMap, bool) {
			reads := 0
			for _, op := range in {
				if op.write {
					s = s.with(op.key, op.value)
					continue
				}
				if out == nil {
					// Without a response, there is no value to check.
					continue
				}

				value := (*out)[reads]
				reads++
				if current, known := s.get(op.key); known {
					if current != value {
						return s, false
					}
				} else if start := initial.forKey(op.key); start.observed {
					// The initial value is unknown (--initial observed). The first read may return anything, and later
					// reads must agree with it.
					s = s.with(op.key, value)
				} else if toScalar(start.value) != value {
					return s, false
				}
			}
			return s, true
		},
		Equal: stateMap.equal,
		Hash:  func(s stateMap) uint64 { return s.hash },
		Size:  stateMap.copiedBytes,
		ReadOnly: func(in multiInput, out *multiOutput) bool {
			return !slices.ContainsFunc(in, func(op microOp) bool {
				// A read that reveals an initial value adds it to the state.
				return op.write || (out != nil && op.mayRevealInitial)
			})
		},
		Describe: describeMulti,
	}
}

// describeMulti formats a transaction, such as "x = 1, y := 2" for a read and a write. out is nil without a response.
func describeMulti(in multiInput, out *multiOutput) string {
	items := make([]string, len(in))
	reads := 0
	for i, op := range in {
		switch {
		case op.write:
			items[i] = fmt.Sprintf("%s := %s", op.key, history.Text(op.value))
			continue
		case out == nil:
			items[i] = op.key + " = ?"
		default:
			items[i] = fmt.Sprintf("%s = %s", op.key, history.Text((*out)[reads]))
		}
		reads++
	}
	return strings.Join(items, ", ")
}

// multiRegisterAdapter returns a model of transactions on several registers, and a parser for its operations in
// history files.
func multiRegisterAdapter(entries []history.Entry, initial Initial) *adapter[stateMap, multiInput, multiOutput] {
	m := multiRegisterModel(initial)
	parse := parseMulti
	if slices.ContainsFunc(entries, func(e history.Entry) bool { return e.F == "txn" && e.Key != "" }) {
		m.Partition, parse = multiInput.group, parseGroupedTxn
	}

	return &adapter[stateMap, multiInput, multiOutput]{
		model: m, parse: parse, projections: keyProjections,
		initialState: func(initialValue) (stateMap, error) { return stateMap{}, nil }, // Step looks up initial values
		markFirstObservers: func(ops []multiEvent) {
			keysOf := func(txn *multiEvent) []string { return lists.Map(txn.Input, microOp.fullKey) }
			first := firstObserverFunc(ops, keysOf)
			for i := range ops {
				for k := range ops[i].Input {
					op := &ops[i].Input[k]
					op.mayRevealInitial = first(ops[i].Call, op.fullKey())
				}
			}
		},
	}
}

// keyProjections follows each key on its own.
func keyProjections(ops []multiEvent) (list []projection[multiEvent]) {
	keys := map[string]bool{}
	for i := range ops {
		for _, op := range ops[i].Input {
			keys[op.key] = true
		}
	}

	for _, key := range slices.Sorted(maps.Keys(keys)) {
		apply := func(txn *multiEvent) bool {
			in := txn.Input
			out := txn.Output
			txn.Input = nil
			txn.Output = nil
			for _, op := range in {
				// out holds the results of the remaining reads, if there was a response.
				var result multiOutput
				if !op.write && len(out) > 0 {
					result = out[:1]
					out = out[1:]
				}
				if op.key == key {
					txn.Input = append(txn.Input, op)
					txn.Output = append(txn.Output, result...)
				}
			}
			return txn.Input != nil
		}
		list = append(list, projection[multiEvent]{subject: "the key " + key, apply: apply})
	}
	return list
}

// parseMulti reads a list of micro-operations [f key value], as in Jepsen's multi-register
// and txn workloads. A single read or write counts as a list of one.
func parseMulti(e *history.Entry) (in multiInput, out multiOutput, err error) {
	if e.F != "txn" {
		return parseSingleOp(e)
	}
	requested, err := parseMicroOps(e.Value)
	if err != nil || e.Outcome != linearize.Completed {
		return requested, nil, err
	}

	// The response repeats the request, with the values read filled in. It may be omitted if there are only writes.
	returned := requested
	if e.Result != nil || slices.ContainsFunc(requested, func(op microOp) bool { return !op.write }) {
		if returned, err = parseMicroOps(e.Result); err != nil {
			return nil, nil, fmt.Errorf("the response: %w", err)
		}
	}
	if len(returned) != len(requested) {
		return nil, nil, fmt.Errorf("the request has %d micro-operations, but the response has %d",
			len(requested), len(returned))
	}

	for i, op := range requested {
		sameTarget := returned[i].key == op.key && returned[i].write == op.write
		if !sameTarget || ((op.write || op.value != nil) && returned[i].value != op.value) {
			return nil, nil, fmt.Errorf("micro-operation %d of the response differs from the one in the request", i)
		}
		if !op.write {
			out = append(out, returned[i].value)
		}
	}
	return requested, out, nil
}

// parseGroupedTxn is like parseMulti, for a history in which each transaction has a key as a whole.
func parseGroupedTxn(e *history.Entry) (in multiInput, out multiOutput, err error) {
	if e.F != "txn" || e.Key == "" {
		return nil, nil, errors.New("other operations are transactions with a key, so this one must be too")
	}
	in, out, err = parseMulti(e)
	for i := range in {
		in[i].group = e.Key
	}
	return in, out, err
}

// parseSingleOp converts e, a plain read or write of one register, to a transaction with one operation.
func parseSingleOp(e *history.Entry) (in multiInput, out multiOutput, err error) {
	if e.Key == "" {
		return nil, nil, fmt.Errorf("%s needs a key: "+
			"add one, use txn with a list of [f key value], or use the model register", e.F)
	}
	if e.F == "write" {
		return multiInput{{write: true, key: e.Key, value: toScalar(e.Value)}}, nil, expectAck(e)
	}

	value, err := readResult(e)
	return multiInput{{key: e.Key}}, multiOutput{toScalar(value)}, err
}

// parseMicroOps parses the reads and writes of a Jepsen transaction, such as [[r x nil] [w y 1]].
func parseMicroOps(v any) ([]microOp, error) {
	list, ok := v.([]any)
	if !ok {
		return nil, fmt.Errorf("expected a list of [f key value] with f read or write, found %s", history.Text(v))
	}

	var ops []microOp
	for _, item := range list {
		op, ok := item.([]any)
		if !ok || len(op) != 3 {
			return nil, fmt.Errorf("a micro-operation must be [f key value], found %s", history.Text(item))
		}

		f := history.Text(op[0])
		if !slices.Contains([]string{"r", "read", "w", "write"}, f) {
			return nil, fmt.Errorf("unknown micro-operation %q: use read or write", f)
		}
		ops = append(ops, microOp{write: f[0] == 'w', key: history.Name(op[1]), value: toScalar(op[2])})
	}
	return ops, nil
}
