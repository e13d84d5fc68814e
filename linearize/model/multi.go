package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// cell is a key with its value.
type cell struct {
	key   string
	value any
}

// cells is a small immutable map, sorted by key.
type cells []cell

func (c cells) find(key string) (int, bool) {
	return slices.BinarySearchFunc(c, key, func(c cell, key string) int { return strings.Compare(c.key, key) })
}

func (c cells) get(key string) any {
	if i, ok := c.find(key); ok {
		return c[i].value
	}
	return nil
}

func (c cells) with(key string, value any) cells {
	i, ok := c.find(key)
	next := slices.Clone(c)
	if ok {
		next[i].value = value
		return next
	}
	return slices.Insert(next, i, cell{key, value})
}

// String returns text such as `a 7, b 10`.
func (c cells) String() string {
	words := make([]string, len(c))
	for i, e := range c {
		words[i] = e.key + " " + history.Text(e.value)
	}
	return strings.Join(words, ", ")
}

func (c cells) hash() uint64 {
	var h uint64
	for _, e := range c {
		h = scatter(h ^ hashText(e.key) + 3*hashValue(e.value))
	}
	return h
}

// microOp is one read or write of a transaction.
type microOp struct {
	write bool
	key   string
	value any
	// early is set if this operation may be the first to reveal the key's initial value.
	early bool
}

type multiInput []microOp

// multiOutput has a value for each read, in order.
type multiOutput []any

// multiRegister returns a model of registers that transactions read and write. A
// transaction takes effect at one moment, and sees its own writes. The state contains the
// keys that were written or whose initial value an answer has shown.
func multiRegister(initial Initial) linearize.Model[cells, multiInput, multiOutput] {
	return linearize.Model[cells, multiInput, multiOutput]{
		Step: func(s cells, in multiInput, out *multiOutput) (cells, bool) {
			reads := 0
			for _, op := range in {
				if op.write {
					s = s.with(op.key, op.value)
					continue
				}
				if out != nil {
					value := (*out)[reads]
					if i, ok := s.find(op.key); ok {
						if s[i].value != value {
							return s, false
						}
					} else if began := initial.of(op.key); began.observed {
						s = s.with(op.key, value)
					} else if scalar(began.value) != value {
						return s, false
					}
				}
				reads++
			}
			return s, true
		},
		Equal: slices.Equal[cells],
		Hash:  cells.hash,
		ReadOnly: func(in multiInput, out *multiOutput) bool {
			return !slices.ContainsFunc(in, func(op microOp) bool { return op.write || out != nil && op.early })
		},
		Describe: describeMulti,
	}
}

func describeMulti(in multiInput, out *multiOutput) string {
	words := make([]string, len(in))
	reads := 0
	for i, op := range in {
		switch {
		case op.write:
			words[i] = fmt.Sprintf("%s := %s", op.key, history.Text(op.value))
			continue
		case out == nil:
			words[i] = op.key + " = ?"
		default:
			words[i] = fmt.Sprintf("%s = %s", op.key, history.Text((*out)[reads]))
		}
		reads++
	}
	return strings.Join(words, ", ")
}

// multiRegisters reads histories of transactions.
func multiRegisters(_ []history.Entry, initial Initial) *reading[cells, multiInput, multiOutput] {
	return &reading[cells, multiInput, multiOutput]{
		model: multiRegister(initial), parse: parseMulti,
		begin: func(start) (cells, error) { return nil, nil }, // Step knows the initial values
		observe: func(ops []linearize.Event[multiInput, multiOutput]) {
			first := early(ops, func(op *linearize.Event[multiInput, multiOutput]) []string {
				keys := make([]string, len(op.Input))
				for i := range op.Input {
					keys[i] = op.Input[i].key
				}
				return keys
			})
			for i := range ops {
				for k := range ops[i].Input {
					op := &ops[i].Input[k]
					op.early = first(ops[i].Call, op.key)
				}
			}
		},
	}
}

// parseMulti reads a list of micro-operations [f key value], as in Jepsen's multi-register
// and txn workloads. A single read or write counts as a list of one.
func parseMulti(e *history.Entry) (in multiInput, out multiOutput, err error) {
	if e.F != "txn" {
		return parseLone(e)
	}
	asked, err := microOps(e.Value)
	if err != nil || e.Outcome != linearize.Answered {
		return asked, nil, err
	}
	answered := asked
	if e.Result != nil || slices.ContainsFunc(asked, func(op microOp) bool { return !op.write }) {
		if answered, err = microOps(e.Result); err != nil {
			return nil, nil, fmt.Errorf("the answer: %w", err)
		}
	}
	if len(answered) != len(asked) {
		return nil, nil, fmt.Errorf("the request has %d micro-operations, but the answer has %d", len(asked), len(answered))
	}
	for i, op := range asked {
		if answered[i].key != op.key || answered[i].write != op.write || op.write && answered[i].value != op.value {
			return nil, nil, fmt.Errorf("micro-operation %d of the answer differs from the one in the request", i)
		}
		if !op.write {
			out = append(out, answered[i].value)
		}
	}
	return asked, out, nil
}

// parseLone reads a read or write of one register.
func parseLone(e *history.Entry) (in multiInput, out multiOutput, err error) {
	if e.Key == "" {
		return nil, nil, fmt.Errorf("%s needs a key: add one, use txn with a list of [f key value], or use the model register", e.F)
	}
	if e.F == "write" {
		return multiInput{{write: true, key: e.Key, value: scalar(e.Value)}}, nil, acknowledged(e)
	}
	value, err := readValue(e)
	return multiInput{{key: e.Key}}, multiOutput{scalar(value)}, err
}

func microOps(v any) ([]microOp, error) {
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
		switch f {
		case "r", "read":
			ops = append(ops, microOp{key: history.Text(op[1]), value: scalar(op[2])})
		case "w", "write":
			ops = append(ops, microOp{write: true, key: history.Text(op[1]), value: scalar(op[2])})
		default:
			return nil, fmt.Errorf("unknown micro-operation %q: use read or write", f)
		}
	}
	return ops, nil
}
