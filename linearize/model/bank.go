package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// accounts contains what is known about the balances. The initial balances need not be
// given: the first read shows them. Transfers before it are remembered as differences.
type accounts struct {
	known bool
	// balances holds the balances or, until they are known, the net effect of the transfers so far.
	balances cells
}

type bankInput struct {
	transfer bool
	from, to string
	amount   int64
}

// bank models a set of accounts. A transfer moves an amount between two of them, and a read returns all balances
// atomically. Overdrafts are allowed.
var bank = linearize.Model[accounts, bankInput, cells]{
	Step: func(s accounts, in bankInput, out *cells) (accounts, bool) {
		if in.transfer {
			return accounts{s.known, s.balances.add(in.from, -in.amount).add(in.to, in.amount)}, true
		}
		if out == nil {
			return s, true
		}
		if s.known {
			return s, s.balances.sameBalances(*out)
		}
		for _, c := range s.balances {
			if _, ok := out.find(c.key); !ok && c.value != int64(0) {
				return s, false
			}
		}
		return accounts{true, *out}, true
	},
	Equal: func(a, b accounts) bool { return a.known == b.known && slices.Equal(a.balances, b.balances) },
	Hash:  func(s accounts) uint64 { return s.balances.hash() },
	// The first read shows the initial balances, so a read leaves the state unchanged only
	// if it has no answer.
	ReadOnly: func(in bankInput, out *cells) bool { return !in.transfer && out == nil },
	Describe: func(in bankInput, out *cells) string {
		words := "read"
		if in.transfer {
			words = fmt.Sprintf("transfer %d from %s to %s", in.amount, in.from, in.to)
		}
		switch {
		case out == nil:
			return words + ": no answer"
		case in.transfer:
			return words + ": ok"
		}
		return words + ": " + out.String()
	},
}

// String returns text such as `a 7, b 10`.
func (s accounts) String() string { return s.balances.String() }

func (c cells) add(key string, amount int64) cells {
	n, _ := c.get(key).(int64)
	return c.with(key, n+amount)
}

// sameBalances reports whether all balances are equal. A missing account counts as 0.
func (c cells) sameBalances(d cells) bool {
	covers := func(a, b cells) bool {
		return !slices.ContainsFunc(a, func(e cell) bool {
			n, _ := b.get(e.key).(int64)
			return n != e.value
		})
	}
	return covers(c, d) && covers(d, c)
}

// banks reads histories of a bank. The initial balances are taken from the answers.
func banks([]history.Entry, Initial) *reading[accounts, bankInput, cells] {
	return &reading[accounts, bankInput, cells]{model: bank, parse: parseBank, begin: func(s start) (accounts, error) {
		if s.given && !s.observed {
			return accounts{}, errors.New("the first read shows the initial balances: leave it out")
		}
		return accounts{}, nil
	}}
}

// parseBank reads transfers, whose value contains from, to and amount, and reads, whose
// result maps accounts to balances.
func parseBank(e *history.Entry) (in bankInput, out cells, err error) {
	if e.Key != "" {
		return in, out, fmt.Errorf("a %s of a bank must not have a key, found %s", e.F, e.Key)
	}
	if e.F == "transfer" {
		in.transfer = true
		m, ok := e.Value.(map[string]any)
		amount, isNumber := scalar(m["amount"]).(int64)
		if !ok || !isNumber || m["from"] == nil || m["to"] == nil {
			return in, out, fmt.Errorf(`the value of a transfer must have "from", "to" and a whole "amount", found %s`, history.Text(e.Value))
		}
		in.from, in.to, in.amount = history.Text(m["from"]), history.Text(m["to"]), amount
		return in, out, acknowledged(e)
	}
	if e.Outcome != linearize.Answered {
		return in, out, nil
	}
	if _, err := readValue(e); err != nil {
		return in, out, err
	}
	m, ok := e.Result.(map[string]any)
	if !ok {
		return in, out, fmt.Errorf("the answer of a read must be a map of balances, found %s", history.Text(e.Result))
	}
	//castaway:unordered the result is sorted by key
	for k, v := range m {
		n, ok := scalar(v).(int64)
		if !ok {
			return in, out, fmt.Errorf("the balance of %s is not a whole number: %s", k, history.Text(v))
		}
		out = out.with(k, n)
	}
	return in, out, nil
}
