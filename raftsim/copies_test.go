package raftsim_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// scribbler is a workload that overwrites every request and response that it sees, unless it's tidy.
type scribbler struct {
	isTidy bool
	sent   kv.Request
}

func newTxn() kv.Request {
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: "absent", Target: kv.TargetMod}},
		Success: []kv.Request{kv.PutRequest{Key: "k", Value: "v", PrevKV: true}, kv.Get("k")},
	}
}

func (s *scribbler) scribble(request kv.Request, response kv.Response) string {
	if txn, ok := request.(kv.TxnRequest); ok && !s.isTidy {
		txn.Compare[0].Number = 9
		txn.Success[0] = kv.Delete("k")
	}
	if txn, ok := response.(kv.TxnResponse); ok && !s.isTidy {
		if previous := txn.Responses[0].(kv.PutResponse).PrevKV; previous != nil {
			previous.Value = "scribbled"
		}
		txn.Responses[1].(kv.RangeResponse).KVs[0].Value = "scribbled"
	}
	return ""
}

func (s *scribbler) Next(t *raftsim.Turn) (kv.Request, bool) {
	s.scribble(s.sent, nil)
	if t.Last != nil {
		s.scribble(t.Last.Request, t.Last.Response)
	}
	s.sent = newTxn()
	return s.sent, true
}

func (s *scribbler) Clone() raftsim.Workload { return &scribbler{isTidy: s.isTidy} }

func (s *scribbler) Invariant() raftsim.Invariant {
	return raftsim.Invariant{Name: "Scribbles", Observe: s.scribble}
}

func TestLaterChangesAreNotRecorded(t *testing.T) {
	run := func(s *scribbler) string {
		scheduled := newTxn()
		c := raftsim.DefaultConfig(3)
		c.Clients = []raftsim.Client{
			{Name: "ann", Manual: true, Timeout: unit.Second}, {Name: "bob", Workload: s, Timeout: unit.Second},
		}
		c.Schedule = []action.Scheduled{
			{At: unit.Second / 2, Action: action.Invoke{Client: "ann", Member: 1, Request: scheduled}},
		}
		w := simtestutil.NewWorld(t, c)
		s.scribble(scheduled, nil)
		w.Run(unit.Second)

		sent := newTxn()
		response, err := w.Send("ann", action.Leader, sent)
		side := []action.Target{1}
		if err != nil || w.Do(action.Partition{A: side}) != nil {
			t.Fatal(err)
		}
		s.scribble(sent, response)
		if !s.isTidy {
			side[0] = 2
		}
		for _, op := range w.History() {
			s.scribble(op.Request, op.Response)
		}

		check.Run(w) // calls Observe
		if err := check.Run(w).Err(); err != nil {
			t.Error(err)
		}
		return fmt.Sprint(w.Hash(), w.Config().Schedule)
	}

	if got, want := run(&scribbler{}), run(&scribbler{isTidy: true}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
