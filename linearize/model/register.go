package model

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// registerInput is an operation on a register.
type registerInput struct {
	f          registerFunc
	key        string
	value, old any
	// mayRevealInitial is set if this operation may be the first to reveal the register's initial value.
	mayRevealInitial bool
}

// registerFunc is the kind of a register operation: read, write or compare-and-swap.
type registerFunc uint8

const (
	read registerFunc = iota
	write
	cas
)

// registerOutput is the value read, or for a compare-and-swap whether it succeeded.
type registerOutput struct {
	value any
	ok    bool
}

// registerModel is a value with reads, writes and compare-and-swaps. With keys, each key has its own register. The
// initial value is nil, a given value, or an unknownValue.
var registerModel = linearize.Model[any, *registerInput, registerOutput]{
	Step: func(s any, in *registerInput, out *registerOutput) (any, bool) {
		if u, ok := s.(unknownValue); ok && in.f != write {
			return u.step(in, out)
		}

		switch in.f {
		case write:
			return in.value, true
		case cas:
			if s == in.old {
				return in.value, out == nil || out.ok
			}
			return s, out == nil || !out.ok
		case read:
		}
		return s, out == nil || s == out.value
	},
	Equal: func(a, b any) bool {
		if u, ok := a.(unknownValue); ok {
			v, ok := b.(unknownValue)
			return ok && u.excluded.equal(*v.excluded)
		}
		return a == b
	},
	Hash:      hashValue,
	Partition: func(in *registerInput) string { return in.key },
	ReadOnly: func(in *registerInput, out *registerOutput) bool {
		if out == nil {
			return in.f == read
		}
		failedSwap := in.f == cas && !out.ok
		// Revealing something about an unknown initial value changes the model's state.
		return (in.f == read || failedSwap) && !in.mayRevealInitial
	},
	Access: func(in *registerInput, out *registerOutput) linearize.Access {
		switch {
		case in.f == write:
			return linearize.Access{Writes: true, Written: in.value}
		case in.f == cas && out != nil && !out.ok:
			return linearize.Access{Mismatch: true, Read: in.old}
		case in.f == cas:
			return linearize.Access{Reads: true, Read: in.old, Writes: true, Written: in.value}
		case out == nil:
			return linearize.Access{}
		}
		return linearize.Access{Reads: true, Read: out.value}
	},
	Value: func(s any) (any, bool) {
		_, hidden := s.(unknownValue)
		return s, !hidden
	},
	Describe: (*registerInput).describe,
}

// step applies a read or compare-and-swap to a register whose initial value is still unknown. It returns the next
// state, which includes what output reveals about the value, and whether output is possible.
func (u unknownValue) step(input *registerInput, output *registerOutput) (any, bool) {
	switch {
	case input.f == read && output == nil:
		return u, true
	case input.f == read:
		return output.value, u.mayBe(output.value)
	case output == nil || output.ok:
		// A swap without a response is treated as successful. A failure would be the same as never running.
		return input.value, u.mayBe(input.old)
	}

	// A failed compare-and-swap shows only that the value is not the expected one.
	return u.exclude(input.old), true
}

// describe formats the operation with its result, such as "write x 3: ok" or "cas x 1 to 2: another value". out is nil
// if there was no response.
func (in *registerInput) describe(out *registerOutput) string {
	desc := withKey("read", in.key)
	switch {
	case in.f == write:
		desc = withKey("write", in.key) + " " + history.Text(in.value)
	case in.f == cas:
		desc = withKey("cas", in.key) + " " + history.Text(in.old) + " to " + history.Text(in.value)
		if out != nil && !out.ok {
			return desc + ": another value"
		}
	case out != nil:
		return desc + ": " + history.Text(out.value)
	}
	return withOutcome(desc, out != nil)
}

// registerAdapter returns a model of compare-and-swap registers, and a parser for its operations in history files.
func registerAdapter([]history.Entry, Initial) *adapter[any, *registerInput, registerOutput] {
	return &adapter[any, *registerInput, registerOutput]{
		model: registerModel,
		parse: parseRegister,
		initialState: func(s initialValue) (any, error) {
			if s.observed {
				// With --initial observed, the responses reveal the value.
				return unknownValue{new(stateMap)}, nil
			}
			return toScalar(s.value), nil
		},
		markFirstObservers: func(ops []linearize.Event[*registerInput, registerOutput]) {
			first := firstObserverFunc(ops, func(op *linearize.Event[*registerInput, registerOutput]) []string {
				if op.Input.f == cas && !op.Output.ok {
					return nil // it only rules one value out
				}
				return []string{op.Input.key}
			})

			for i := range ops {
				ops[i].Input.mayRevealInitial = first(ops[i].Call, ops[i].Input.key)
			}
		},
	}
}

// parseRegister converts e, a read, a write or a cas with the value [old new], to the model's input and output.
func parseRegister(e *history.Entry) (in *registerInput, out registerOutput, err error) {
	in = &registerInput{key: e.Key}
	switch e.F {
	case "read", "get":
		result, err := readResult(e)
		out.value = toScalar(result)
		return in, out, err
	case "write", "put":
		in.f = write
		in.value = toScalar(e.Value)
		return in, out, expectAck(e)
	}

	pair, ok := e.Value.([]any)
	if !ok || len(pair) != 2 {
		return in, out, fmt.Errorf("the value of a cas is a pair [old new], found %s", history.Text(e.Value))
	}
	in.f = cas
	in.old = toScalar(pair[0])
	in.value = toScalar(pair[1])

	// Result can have any type, and only false means that the swap failed.
	out.ok = e.Result != false
	if out.ok && expectAck(e) != nil {
		err = fmt.Errorf("a cas returned %s: it must return true, or false if it found another value",
			formatElement(e.Result))
	}
	return in, out, err
}
