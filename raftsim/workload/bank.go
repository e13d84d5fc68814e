package workload

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
)

// Bank transfers money between accounts, each of which is a key, without ever changing the total. The client reads all
// accounts, creating them if there are none, and then transfers a random amount between two of them. Its transaction
// checks that neither mod revision has changed since the read, so it fails if another client was faster.
type Bank struct {
	// Prefix is the common prefix of the account keys. Account i has the key Prefix + i, counting from 0.
	Prefix string
	// Accounts is the number of accounts, from 2 to MaxAccounts. Balance is the initial balance
	// of each.
	Accounts int
	Balance  int64
	// Transfers is the number of transfers after which the client is finished, including those
	// with an unknown outcome; 0 means unlimited.
	Transfers int

	// completed counts the transfers that succeeded or whose outcome is unknown.
	completed int
}

// MaxAccounts is the upper limit of Bank.Accounts.
const MaxAccounts = 100

// maxBalance is the upper limit of Bank.Balance.
const maxBalance = 1 << 40

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (b *Bank) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil {
		if response, isRead := t.Last.Response.(kv.RangeResponse); isRead {
			return b.afterRead(t, response)
		}
		if b.isTransfer(t.Last.Request) && mayHaveSucceeded(t.Last) {
			b.completed++
		}
	}

	if b.Transfers > 0 && b.completed >= b.Transfers {
		return nil, false
	}
	return b.readAccounts(), true
}

// readAccounts returns the range request that reads all accounts.
func (b *Bank) readAccounts() kv.RangeRequest { return kv.RangeRequest{Span: kv.Prefix(b.Prefix)} }

// afterRead returns the request that follows a read of all accounts: their creation if there are none, or else a
// transfer. It returns false if no transfer is possible, which stops the client.
func (b *Bank) afterRead(t *raftsim.Turn, allAccounts kv.RangeResponse) (kv.Request, bool) {
	if len(allAccounts.KVs) == 0 {
		return b.createAccounts(), true
	}
	request := b.transfer(t, allAccounts.KVs)
	return request, request != nil
}

// createAccounts returns a transaction that creates b.Accounts keys with the initial balance, unless the first one
// exists.
func (b *Bank) createAccounts() kv.Request {
	r := ifCreatedAt(withNumber(b.Prefix, 0), 0)
	for i := range b.Accounts {
		r.Success = append(r.Success, kv.PutRequest{
			Key: withNumber(b.Prefix, i), Value: strconv.FormatInt(b.Balance, 10),
		})
	}
	return r
}

// transfer returns a transaction that moves a random amount between two of accounts. It returns nil if there are fewer
// than two, or if all are empty.
func (b *Bank) transfer(t *raftsim.Turn, accounts []kv.KeyValue) kv.Request {
	var funded []int
	balances := make([]int64, len(accounts))
	for i := range accounts {
		balances[i], _ = strconv.ParseInt(accounts[i].Value, 10, 64)
		if balances[i] > 0 {
			funded = append(funded, i)
		}
	}
	if len(funded) == 0 || len(accounts) < 2 {
		return nil
	}

	from := funded[t.Choose(uint64(len(funded)))]
	// Choose any account except from.
	to := (from + 1 + int(t.Choose(uint64(len(accounts)-1)))) % len(accounts)
	amount := 1 + int64(t.Choose(uint64(balances[from])))

	isUnchanged := func(i int) kv.Compare {
		return kv.Compare{Key: accounts[i].Key, Target: kv.TargetMod, Number: int64(accounts[i].ModRevision)}
	}
	set := func(i int, balance int64) kv.Request {
		return kv.PutRequest{Key: accounts[i].Key, Value: strconv.FormatInt(balance, 10)}
	}
	return kv.TxnRequest{
		Compare: []kv.Compare{isUnchanged(from), isUnchanged(to)},
		Success: []kv.Request{set(from, balances[from]-amount), set(to, balances[to]+amount)},
	}
}

// isTransfer reports whether r is a transfer, as opposed to a read or the creation of the accounts.
func (b *Bank) isTransfer(r kv.Request) bool {
	txn, ok := r.(kv.TxnRequest)
	// A transfer compares both of its accounts, and the creation only the first.
	return ok && len(txn.Compare) == 2
}

// Clone implements raftsim.Workload.
func (b *Bank) Clone() raftsim.Workload { return new(*b) }

// Validate returns an error that names the first invalid field.
func (b *Bank) Validate() error {
	return cmp.Or(
		validate.Between("accounts", b.Accounts, 2, MaxAccounts),
		validate.Between("balance", b.Balance, 1, maxBalance),
		validate.NotEmpty("prefix", b.Prefix),
		validate.NotNegative("transfers", b.Transfers),
	)
}

// String reports how many transfers the client has completed.
func (b *Bank) String() string { return fmt.Sprintf("bank: %d transfers done", b.completed) }

// BankKeepsMoney is the invariant that a read of all accounts finds every one and that they sum to the initial total.
const BankKeepsMoney linearize.PropertyName = property.BankKeepsMoney

// Invariant returns the check that transfers never change the total balance. It implements raftsim.CheckedWorkload.
func (b *Bank) Invariant() raftsim.Invariant {
	return raftsim.Invariant{Name: BankKeepsMoney, Observe: b.checkTotal}
}

// accountsIn returns the response to r, and whether r has read all accounts and has found any.
func (b *Bank) accountsIn(r kv.Request, response kv.Response) (kv.RangeResponse, bool) {
	all, ok := response.(kv.RangeResponse)
	read, _ := r.(kv.RangeRequest)
	return all, ok && read.Span == b.readAccounts().Span && all.Count > 0
}

// checkTotal returns a complaint if r reads all accounts, and response has a missing account, an invalid balance or a
// wrong total. Otherwise it returns "". An empty response passes, because the accounts may not exist yet.
func (b *Bank) checkTotal(r kv.Request, response kv.Response) string {
	all, ok := b.accountsIn(r, response)
	if !ok {
		return ""
	}
	if len(all.KVs) != b.Accounts {
		return fmt.Sprintf("reads %d accounts of the bank; there are %d", len(all.KVs), b.Accounts)
	}

	sum := int64(0)
	for _, account := range all.KVs {
		balance, err := strconv.ParseInt(account.Value, 10, 64)
		if err != nil || balance < 0 {
			return fmt.Sprintf("reads %q in account %s, which is not a valid balance", account.Value, account.Key)
		}
		sum += balance
	}

	if want := int64(b.Accounts) * b.Balance; sum != want {
		return fmt.Sprintf("reads a total of %d at revision %d, but the bank has %d", sum, all.Revision, want)
	}
	return ""
}

// Check returns the number of reads in h that have found the accounts, or an error for the first that finds a missing
// account, an invalid balance or a wrong total.
func (b *Bank) Check(h linearize.History) (reads int, err error) {
	for i, op := range h {
		if why := b.checkTotal(op.Request, op.Response); why != "" {
			return 0, fmt.Errorf("operation %d %s", i, why)
		}
		if _, ok := b.accountsIn(op.Request, op.Response); ok {
			reads++
		}
	}
	return reads, nil
}
