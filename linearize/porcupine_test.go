package linearize

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

func wantFromPorcupine(t TB, newChecker func(History) *PorcupineChecker, h History, want Result) {
	t.Helper()
	if v := newChecker(h).Check(Options{}); v.Result != want {
		t.Fatalf("porcupine: %v, want %v\n%s", v, want, Format(h))
	}
}

func GrantOp(client int, call, ret int64, id kv.LeaseID, ttl kv.TTL) Operation {
	return AnsweredOp(client, call, ret,
		kv.LeaseGrantRequest{ID: id, TTL: ttl}, kv.LeaseGrantResponse{Header: Header(1), ID: id, TTL: ttl})
}

func TestLeaseExpiry(t *testing.T) {
	grant := GrantOp(1, 1, 2, 1, 5)
	attach := AnsweredOp(1, 3, 4, kv.PutRequest{Key: "a", Lease: 1}, PutOK(2))
	gone := AnsweredOp(1, 5, 6, Get("a"), NotFound(3))
	renew := AnsweredOp(1, 7, 8, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{Header: Header(3), ID: 1, TTL: 5})
	for _, test := range []struct {
		name         string
		h            History
		want, values Result
	}{
		{"deletes keys", History{grant, attach, gone}, Linearizable, Linearizable},
		{"makes a revision", History{grant, attach, AnsweredOp(1, 5, 6, Get("a"), NotFound(2))}, Violation, Linearizable},
		{"makes only one", History{grant, attach, AnsweredOp(1, 5, 6, Get("a"), NotFound(4))}, Violation, Linearizable},
		{"spares other keys", History{grant, AnsweredOp(1, 3, 4, Put("a", ""), PutOK(2)), gone}, Violation, Violation},
		{"is final", History{grant, attach, gone, renew}, Violation, Violation},
		{"unknown grant", History{UnknownOp(2, 4, grant.Request), attach, gone}, Linearizable, Linearizable},
		{"unknown grant too late", History{UnknownOp(2, 5, grant.Request), attach, gone}, Violation, Violation},
		{"TTL is state", History{
			GrantOp(2, 0, 2, 1, 5), GrantOp(1, 1, 2, 1, 9), attach, AnsweredOp(1, 5, 6, Put("b", ""), PutOK(3)), renew,
		}, Linearizable, Linearizable},
	} {
		t.Run(test.name, func(t *testing.T) {
			wantFromPorcupine(t, NewPorcupine, test.h, test.want)
			if v := CheckValues(test.h, Options{}); v.Result != test.values {
				t.Errorf("values alone: %v, want %v", v, test.values)
			}
		})
	}
}

// However early the budget ends, the result is right or undecided.
func TestPorcupineBudgetNeverDecides(t *testing.T) {
	for seed := range uint64(100) {
		h := LeaseHistory(Seeded(seed), 20, seed%2 == 0)
		c := NewPorcupine(h)
		full := c.Check(Options{})
		for steps := int64(1); steps <= min(full.Steps, 100); steps++ {
			v := NewPorcupine(h).Check(Options{Steps: steps})
			if v.Steps > steps || v.Result != full.Result && (v.Result != Undecided || steps == full.Steps) {
				t.Fatalf("seed %d, %d of %d steps: %v, want %v", seed, steps, full.Steps, v, full)
			}
		}
	}
}

// Any subset of 30 leases may have expired. That must end within the budget, in one call of the model.
func TestPorcupineLimits(t *testing.T) {
	var h History
	for i := range int64(30) {
		id := kv.LeaseID(i + 1)
		h = append(h, GrantOp(1, 2*i, 2*i+1, id, 5),
			AnsweredOp(1, 100+2*i, 101+2*i, kv.PutRequest{Key: fmt.Sprint(i), Lease: id}, PutOK(kv.Revision(i+2))))
	}
	h = append(h, AnsweredOp(1, 200, 201, Get("a"), NotFound(46)))
	if c := NewCrossCheck(h, Linearizable); c.Agreement() != OutOfBudget || c.Porcupine.Steps != CrossCheckSteps {
		t.Errorf("steps: %v", c)
	}
	c := NewPorcupine(h)
	c.maxBytes = 1 << 20
	if v := c.Check(Options{}); v.Result != Undecided || !strings.Contains(v.Reason, "more than 1 MB") {
		t.Errorf("memory: %v", v)
	}
	v := NewPorcupine(h).Check(Options{Poll: func(int64) bool { return false }})
	if v.Result != Undecided || v.Steps != yieldSteps {
		t.Errorf("poll: %v", v)
	}
}

func TestPorcupinePanicReachesCaller(t *testing.T) {
	defer func() {
		if p := recover(); p != "step" {
			t.Errorf("recovered %v", p)
		}
	}()
	m := Model[int, int, int]{Step: func(int, int, *int) (int, bool) { panic("step") }}
	NewPorcupineModel(m, []Event[int, int]{{Outcome: Answered}, {Outcome: Answered}}).Check(Options{})
}

func TestAgreement(t *testing.T) {
	for main, row := range [...][3]Agreement{
		Undecided:    {NotCompared, NotCompared, NotCompared},
		Linearizable: {OutOfBudget, Agreed, Disagreed},
		Violation:    {OutOfBudget, Disagreed, Agreed},
	} {
		for second, want := range row {
			c := CrossCheck{Main: Result(main), Porcupine: Verdict{Result: Result(second)}}
			if c.Agreement() != want || strings.Contains(c.String(), "bug in Castaway") != (want == Disagreed) {
				t.Errorf("%v and %v: %s (%v), want %s", c.Main, c.Porcupine.Result, c.Agreement(), c, want)
			}
		}
	}
}

// The applied log can't make a history pass that is not linearizable without it.
func TestLogIsOnlyAHint(t *testing.T) {
	write, read := Put("a", "1"), AnsweredOp(2, 5, 6, Get("b"), NotFound(3))
	refused := Operation{Client: 1, Call: 1, Return: 2, Request: write, Outcome: Refused, Err: kv.ErrNoLeader}
	noEffect := UnknownOp(3, 1, kv.DeleteRangeRequest{Span: kv.Span{Key: "c"}})
	log := []Applied{{1, 2, 0, write, true}, {2, 3, 0, write, true}}
	for _, first := range []Operation{AnsweredOp(1, 1, 2, write, PutOK(3)), UnknownOp(1, 1, write), refused} {
		h := History{first, noEffect, UnknownOp(4, 1, noEffect.Request), read}
		wantFromPorcupine(t, NewPorcupine, h, Violation)
		if v := Check(h, Options{Applied: log}); v.Result != Violation {
			t.Errorf("%v put, applied twice: %v", first.Outcome, v)
		}
		anonymous := []Applied{{1, 2, -1, write, true}, {2, 3, -1, write, true}}
		if v := Check(h, Options{Applied: anonymous}); v.Result != Violation {
			t.Errorf("%v put, and one that nobody sent: %v", first.Outcome, v)
		}
	}
}

// A revoke can't have made a revision that a read saw before the revoke was called.
func TestRevokeRespectsRealTime(t *testing.T) {
	for call, want := range map[int64]Result{5: Linearizable, 7: Violation} {
		h := History{
			GrantOp(1, 1, 2, 1, 5), AnsweredOp(1, 3, 4, kv.PutRequest{Key: "a", Lease: 1}, PutOK(2)),
			AnsweredOp(1, 5, 6, Get("a"), NotFound(3)),
			AnsweredOp(2, call, 8, kv.LeaseRevokeRequest{ID: 1}, kv.LeaseRevokeResponse{Header: Header(3)}),
		}
		wantFromPorcupine(t, NewPorcupine, h, want)
		if v := Check(h, Options{}); v.Result != want {
			t.Errorf("called at %d: %v, want %v", call, v, want)
		}
	}
}

// Requests on leases that have only one order leave no doubt.
func TestSequentialLeaseRequestsAreDecided(t *testing.T) {
	revoke := AnsweredOp(1, 3, 4, kv.LeaseRevokeRequest{ID: 1}, kv.LeaseRevokeResponse{Header: Header(1)})
	h := History{GrantOp(1, 1, 2, 1, 5), revoke, AnsweredOp(1, 5, 6, Get("a"), NotFound(2))}
	if v := Check(h, Options{}); v.Result != Violation {
		t.Error(v)
	}
}

func TestPorcupineNamesTheStaleRead(t *testing.T) {
	h := History{AnsweredOp(1, 1, 2, Put("a", "1"), PutOK(2)), AnsweredOp(1, 3, 4, Get("a"), NotFound(1))}
	if v := NewPorcupine(h).Check(Options{}); v.Result != Violation || v.Conflict[0] != 1 {
		t.Error(v)
	}
}
