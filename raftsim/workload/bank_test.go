package workload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func accounts(balances ...int64) kv.Response {
	r := kv.RangeResponse{Count: int64(len(balances))}
	for i, b := range balances {
		r.KVs = append(r.KVs, kv.KeyValue{Key: fmt.Sprint("b/", i), Value: fmt.Sprint(b), ModRevision: kv.Revision(i + 3)})
	}
	return r
}

func TestBankRequests(t *testing.T) {
	b := &Bank{Prefix: "b/", Accounts: 2, Balance: 10, Transfers: 3}
	k := newDriver(t, b).expectRequest("get --prefix b/")
	k.respond(0, accounts(), nil).expectRequest("txn create(b/0)=0 → put b/0 10; put b/1 10")
	k.respond(0, nil, nil).expectRequest("get --prefix b/") // it checks whether the accounts exist
	k.respond(0, accounts(0, 20), nil)
	r, _ := b.Next(k.turn)
	txn := r.(kv.TxnRequest)
	from, to := txn.Success[0].(kv.PutRequest), txn.Success[1].(kv.PutRequest)
	if from.Key != "b/1" || to.Key != "b/0" || from.Value == "20" || fmt.Sprint(txn.Compare) != "[mod(b/1)=4 mod(b/0)=3]" {
		t.Errorf("the transfer %v", txn)
	}

	k.last = txn
	k.respond(0, txnSucceeded(5), nil).expectRequest("get --prefix b/").respond(0, accounts(4, 16), nil)
	k.last, _ = b.Next(k.turn)
	k.respond(0, txnFailed(5), nil).expectRequest("get --prefix b/").respond(0, accounts(5, 15), nil)
	k.last, _ = b.Next(k.turn)
	k.respond(0, nil, nil).expectRequest("get --prefix b/").respond(0, accounts(5, 15), nil)
	if b.completed != 2 {
		t.Errorf("%d transfers count: one that is acknowledged, one that is unknown", b.completed)
	}
	k.last, _ = b.Next(k.turn)
	k.respond(0, txnSucceeded(5), nil).expectRequest("done")
}

func TestCheckBank(t *testing.T) {
	bank := &Bank{Prefix: "b/", Accounts: 2, Balance: 10}
	read := bank.readAccounts()
	spoiled := accounts(5, 15).(kv.RangeResponse)
	spoiled.KVs[1].Value = "x"
	for _, test := range []struct {
		r    kv.Request
		all  kv.Response
		want string
	}{
		{read, accounts(5, 15), ""},
		{read, accounts(), ""},
		{read, nil, ""},
		{kv.RangeRequest{Key: "b/0"}, accounts(5), ""},
		{read, accounts(5, 16), "a total of 21"},
		{read, accounts(20), "reads 1 accounts"},
		{read, accounts(-5, 25), "not a valid balance"},
		{read, spoiled, "not a valid balance"},
	} {
		h := linearize.History{{Request: test.r, Response: test.all}}
		if _, err := bank.Check(h); (err == nil) != (test.want == "") || (err != nil && !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%v → %v: %v, want %q", test.r, test.all, err, test.want)
		}
	}
}

// A bank that does not compare revisions loses or creates money. The run's verdict says so,
// although the history is linearizable.
func TestBankKeepsMoneyViolation(t *testing.T) {
	w := newContendedWorld(t, 1, func() raftsim.Workload { return &carelessBank{Bank{Prefix: "b/", Accounts: 3, Balance: 100}} })
	w.RunUntil(10 * unit.Second)
	v := check.Run(w)
	if p := linearize.FirstViolated(v.Guarantees); p == nil || p.Name != BankKeepsMoney || v.Store.Result != linearize.Linearizable {
		t.Error(v)
	}
}

type carelessBank struct{ Bank }

func (b *carelessBank) Next(t *raftsim.Turn) (kv.Request, bool) {
	r, ok := b.Bank.Next(t)
	if txn, isTxn := r.(kv.TxnRequest); isTxn && b.isTransfer(r) {
		txn.Compare = nil
		r = txn
	}
	return r, ok
}

func (b *carelessBank) Clone() raftsim.Workload {
	clone := *b
	return &clone
}

// newContendedWorld returns a world in which three clients run a workload on the same keys, during a partition and a
// crash.
func newContendedWorld(t *testing.T, seed uint64, workload func() raftsim.Workload) *raftsim.World {
	t.Helper()
	c := raftsim.DefaultConfig(3)
	c.Seed = seed
	for _, name := range []string{"a", "b", "c"} {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: name, Timeout: 300 * unit.Millisecond, Think: unit.Range{Max: 30 * unit.Millisecond}, Workload: workload(),
		})
	}

	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Partition{A: []action.Target{action.Leader}}},
		{At: 2 * unit.Second, Action: action.Heal{}},
		{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}},
		{At: 3 * unit.Second, Action: action.Restart{Member: 1}},
	}

	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}
