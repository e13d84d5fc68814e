package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// bankState holds what is known about the account balances. Until the first read reveals them, it holds only the net
// effect of the transfers on each account.
type bankState struct {
	known bool
	// mayStartOverdrawn is set if nothing at all is known about the initial balances.
	mayStartOverdrawn bool
	// balances holds the balances or, until they are known, the net effect of the transfers so far.
	balances sortedMap
}

// bankInput is a transfer of amount between two accounts or, if transfer is false, a read of all balances.
type bankInput struct {
	transfer bool
	from, to string
	amount   int64
}

// bankModel models a set of accounts. A transfer moves an amount between two of them, and a read returns all balances
// atomically. Overdrafts are allowed.
var bankModel = linearize.Model[bankState, bankInput, sortedMap]{
	Step: func(s bankState, in bankInput, out *sortedMap) (bankState, bool) {
		if in.transfer {
			s.balances = s.balances.add(in.from, -in.amount).add(in.to, in.amount)
			return s, true
		}
		if out == nil {
			return s, true
		}
		if s.known {
			return s, s.balances.sameBalances(*out)
		}

		// The first read can show any balances, but must list each account that has gained money. An account that
		// it omits is empty, so that one would have begun overdrawn.
		for _, c := range s.balances {
			if _, ok := out.find(c.key); !ok && c.value.(int64) > 0 && !s.mayStartOverdrawn {
				return s, false
			}
		}
		return bankState{known: true, balances: *out}, true
	},
	Equal: func(a, b bankState) bool { return a.known == b.known && slices.Equal(a.balances, b.balances) },
	Hash:  func(s bankState) uint64 { return s.balances.hash() },
	// A read with a response may reveal the initial balances, which changes the model's state. So only reads without
	// a response count as read-only.
	ReadOnly: func(in bankInput, out *sortedMap) bool { return !in.transfer && out == nil },
	Describe: func(in bankInput, out *sortedMap) string {
		if in.transfer {
			return withOutcome(fmt.Sprintf("transfer %d from %s to %s", in.amount, in.from, in.to), out != nil)
		}
		if out == nil {
			return "read: no response"
		}
		return "read: " + out.String()
	},
}

// String returns text such as `{a 7, b 10}`.
func (s bankState) String() string { return s.balances.String() }

// add returns a copy of c with amount added to the balance of key. A missing key counts as 0.
func (c sortedMap) add(key string, amount int64) sortedMap {
	n, _ := c.get(key).(int64)
	return c.with(key, n+amount)
}

// sameBalances reports whether all balances are equal. A missing account counts as 0.
func (c sortedMap) sameBalances(d sortedMap) bool {
	covers := func(a, b sortedMap) bool {
		return !slices.ContainsFunc(a, func(e mapEntry) bool {
			n, _ := b.get(e.key).(int64)
			return n != e.value
		})
	}
	return covers(c, d) && covers(d, c)
}

// bankAdapter returns a model of bank transfers, and a parser for its operations in history files. The first read
// reveals the initial balances.
func bankAdapter([]history.Entry, Initial) *adapter[bankState, bankInput, sortedMap] {
	return &adapter[bankState, bankInput, sortedMap]{
		model: bankModel,
		parse: parseBank,
		projections: func([]linearize.Event[bankInput, sortedMap]) []projection[bankInput, sortedMap] {
			return []projection[bankInput, sortedMap]{{subject: "the total of all balances", apply: projectTotal}}
		},
		initialState: func(s initialValue) (bankState, error) {
			if s.given && !s.observed {
				return bankState{}, errors.New("the first read shows the initial balances: leave it out")
			}
			return bankState{mayStartOverdrawn: s.observed}, nil
		},
	}
}

// projectTotal merges all accounts into one, which transfers don't change.
func projectTotal(op *linearize.Event[bankInput, sortedMap]) bool {
	var total int64
	for _, account := range op.Output {
		total += account.value.(int64)
	}
	op.Output = sortedMap{{"total", total}}
	return !op.Input.transfer
}

// parseBank converts e, a transfer {from, to, amount} or a read, to the model's input. out holds the balances read.
func parseBank(e *history.Entry) (in bankInput, out sortedMap, err error) {
	if e.Key != "" {
		return in, out, fmt.Errorf("a %s of a bank must not have a key, found %s", e.F, e.Key)
	}

	if e.F == "transfer" {
		m, ok := e.Value.(map[string]any)
		amount, isNumber := toScalar(m["amount"]).(int64)
		if !ok || !isNumber || m["from"] == nil || m["to"] == nil {
			return in, out, fmt.Errorf(`the value of a transfer must have "from", "to" and a whole "amount", found %s`,
				history.Text(e.Value))
		}
		in = bankInput{transfer: true, from: history.Text(m["from"]), to: history.Text(m["to"]), amount: amount}
		return in, out, expectAck(e)
	}

	if e.Outcome != linearize.Completed {
		return in, out, nil
	}
	if _, err := readResult(e); err != nil {
		return in, out, err
	}
	m, ok := e.Result.(map[string]any)
	if !ok {
		return in, out, fmt.Errorf("the result of a read must be a map of balances, found %s", history.Text(e.Result))
	}

	//castaway:unordered the result is sorted by key
	for k, v := range m {
		n, ok := toScalar(v).(int64)
		if !ok {
			return in, out, fmt.Errorf("the balance of %s is not a whole number: %s", k, history.Text(v))
		}
		out = out.with(k, n)
	}
	return in, out, nil
}
