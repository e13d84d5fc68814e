package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// bankState holds what is known about the account balances. Until the first read reveals them, it holds only the net
// effect of the transfers on each account.
type bankState struct {
	known bool
	// balances holds the balances or, until they are known, the net effect of the transfers so far.
	balances stateMap
	// minimums holds, until the balances are known, how much each account must have now if none was ever overdrawn. It
	// stays empty in a bank that allows overdrafts.
	minimums stateMap
}

// bankInput is a transfer of amount between two accounts or, if transfer is false, a read of all balances.
type bankInput struct {
	transfer bool
	from, to string
	amount   int64
	// isTotal is set for a read that shows only the sum of all balances.
	isTotal bool
}

// bank holds the rules of a bank.
type bank struct {
	// initial has the initial balances, as far as the user has given them.
	initial     Initial
	mayOverdraw bool
	// accounts is the set of the accounts that were given a balance or occur in a completed operation.
	accounts map[string]bool
}

// knowsAnyBalance reports whether any initial balance was given.
func (b bank) knowsAnyBalance() bool {
	return b.isKnown("") || slices.ContainsFunc(slices.Sorted(maps.Keys(b.initial.keys)), b.isKnown)
}

// isKnown reports whether account has an initial balance. If only other accounts were given one, it starts at 0.
func (b bank) isKnown(account string) bool {
	start := b.initial.forKey(account)
	return !start.observed && (start.given || (len(b.initial.keys) > 0 && !b.initial.anyObserved()))
}

// balance returns the balance of account in state s, or 0 if that isn't known yet.
func (b bank) balance(s bankState, account string) int64 {
	switch {
	case s.known:
		return s.balances.number(account)
	case b.isKnown(account):
		start, _ := b.initial.forKey(account).value.(int64)
		return start + s.balances.number(account)
	}
	return 0
}

// step moves an amount between two accounts, or reads all balances atomically.
func (b bank) step(s bankState, in bankInput, out *sortedMap) (bankState, bool) {
	switch {
	case in.transfer:
		s.balances = s.balances.transfer(in.from, in.to, in.amount)
		if !s.known && !b.mayOverdraw {
			s.minimums = s.minimums.transfer(in.from, in.to, in.amount)
			for _, account := range []string{in.from, in.to} {
				s.minimums = s.minimums.with(account, max(0, s.minimums.number(account)))
			}
		}
		return s, b.mayOverdraw || min(b.balance(s, in.from), b.balance(s, in.to)) >= 0
	case out == nil:
		return s, true
	case s.known: // no need to look for an overdraft: the first read and each transfer since have been checked
		return s, s.balances.sameBalances(*out)
	case !b.mayOverdraw && slices.ContainsFunc(*out, func(account mapEntry) bool { return account.value.(int64) < 0 }):
		return s, false
	}
	return bankState{known: true, balances: newStateMap(*out)}, in.isTotal || b.allowsFirstRead(s, *out)
}

// allowsFirstRead reports whether the first read can show balances in state s. An account that it omits is empty.
func (b bank) allowsFirstRead(s bankState, balances sortedMap) bool {
	fits := func(account string) bool {
		balance, _ := balances.get(account).(int64)
		if b.isKnown(account) {
			return balance == b.balance(s, account)
		}
		return b.mayOverdraw || balance >= s.minimums.number(account)
	}

	for account := range s.balances.all() {
		if !fits(account.key) {
			return false
		}
	}
	//castaway:unordered the loop only tests whether all accounts fit
	for account := range b.accounts {
		if !fits(account) {
			return false
		}
	}
	return true
}

// bankModel models a set of accounts. Its Step depends on their initial balances.
var bankModel = linearize.Model[bankState, bankInput, sortedMap]{
	Equal: func(a, b bankState) bool {
		return a.known == b.known && a.balances.equal(b.balances) && a.minimums.equal(b.minimums)
	},
	Hash: func(s bankState) uint64 { return s.balances.hash },
	Size: func(s bankState) int { return s.balances.copiedBytes() + s.minimums.copiedBytes() },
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
func (s bankState) String() string {
	switch {
	case s.known:
		return s.balances.String()
	case s.balances.length == 0:
		return "the initial balances"
	}
	return "the initial balances plus " + s.balances.String()
}

// transfer returns a map like m in which amount has moved between two keys.
func (m stateMap) transfer(from, to string, amount int64) stateMap {
	return m.add(from, -amount).add(to, amount)
}

// sameBalances reports whether m has the balances that a read has shown. A missing account counts as 0.
func (m stateMap) sameBalances(shown sortedMap) bool {
	omitted := m.length
	for _, account := range shown {
		balance, ok := m.get(account.key)
		if ok {
			omitted--
		}
		if n, _ := balance.(int64); n != account.value {
			return false
		}
	}
	if omitted == 0 { // the usual case, which saves a second search for each account
		return true
	}

	for account := range m.all() {
		if account.value != int64(0) && shown.get(account.key) == nil {
			return false
		}
	}
	return true
}

// adapter returns a model of bank transfers, and a parser for its operations in history files. The first read reveals
// the initial balances that weren't given.
func (b bank) adapter(_ []history.Entry, initial Initial) *adapter[bankState, bankInput, sortedMap] {
	b.initial = initial
	b.accounts = map[string]bool{} // parse adds those of the history
	for _, account := range slices.Sorted(maps.Keys(initial.keys)) {
		b.accounts[account] = true
	}

	a := &adapter[bankState, bankInput, sortedMap]{
		model: bankModel, explainPass: b.explainPass, explainUnconstrained: b.explainUnconstrained,
		projections: func([]bankEvent) []projection[bankEvent] {
			return []projection[bankEvent]{{subject: "the total of all balances", apply: projectTotal}}
		},
		initialState: func(s initialValue) (bankState, error) {
			if _, isNumber := s.value.(int64); s.given && !s.observed && !isNumber {
				return bankState{}, errors.New("a balance must be a whole number, as in --initial a=100")
			}
			return bankState{}, nil
		},
	}
	a.model.Step = b.step
	if !b.mayOverdraw {
		a.assumptions.Add("overdraft", 0, "no balance may be negative, so a transfer needs enough money")
	}

	var overflow overflowDetector
	accounts := -1 // the number in the previous read
	a.parse = func(e *history.Entry) (bankInput, sortedMap, error) {
		in, out, err := parseBank(e)
		overflow.observe(e, in.amount, 0, &a.assumptions)
		for _, account := range out {
			overflow.observe(e, 0, account.value.(int64), &a.assumptions)
			b.accounts[account.key] = true
		}
		if in.transfer && e.Outcome == linearize.Completed {
			b.accounts[in.from], b.accounts[in.to] = true, true
		}

		if transfer, ok := e.Value.(map[string]any); ok && in.transfer {
			noteUnusedFields(transfer, "a transfer", e.Line, &a.assumptions, "from", "to", "amount")
		} else if e.Outcome == linearize.Completed {
			if accounts >= 0 && accounts != len(out) {
				a.assumptions.Add("missing-account", e.ReturnLine, "an account that a read omits has the balance 0")
			}
			accounts = len(out)
		}
		return in, out, err
	}
	return a
}

// accountsOf returns the accounts that e mentions, if it's an operation of a bank.
func accountsOf(e *history.Entry) []string {
	if transfer, ok := e.Value.(map[string]any); ok && e.F == "transfer" {
		return []string{history.Name(transfer["from"]), history.Name(transfer["to"])}
	}
	balances, _ := e.Result.(map[string]any)
	return slices.Sorted(maps.Keys(balances))
}

// projectTotal merges all accounts into one, which transfers don't change.
func projectTotal(op *bankEvent) bool {
	var total int64
	for _, account := range op.Output {
		total += account.value.(int64)
	}
	op.Input.isTotal = true
	op.Output = sortedMap{{"total", total}}
	return !op.Input.transfer
}

// parseBank converts e, a transfer {from, to, amount} or a read, to the model's input. out holds the balances read.
func parseBank(e *history.Entry) (in bankInput, out sortedMap, err error) {
	if e.Key != "" {
		return in, out, fmt.Errorf("a %s of a bank must not have a key, found %s", e.F, e.Key)
	}

	if e.F == "transfer" {
		m, _ := e.Value.(map[string]any)
		amount, isNumber := toScalar(m["amount"]).(int64)
		if !isNumber || m["from"] == nil || m["to"] == nil {
			return in, out, fmt.Errorf(`the value of a transfer must have "from", "to" and a whole "amount", found %s`,
				history.Text(e.Value))
		}
		in = bankInput{transfer: true, from: history.Name(m["from"]), to: history.Name(m["to"]), amount: amount}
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

	for _, k := range slices.Sorted(maps.Keys(m)) {
		n, ok := toScalar(m[k]).(int64)
		if !ok {
			return in, out, fmt.Errorf("the balance of %s is not a whole number: %s", k, history.Text(m[k]))
		}
		out = append(out, mapEntry{k, n})
	}
	return in, out, nil
}
