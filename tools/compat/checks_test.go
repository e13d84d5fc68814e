package compat

import (
	"errors"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"
)

// faultyStore is our store with an injected bug, which alters a request or an outcome.
type faultyStore struct {
	*Castaway
	do  func(Step) Step
	say func(*Outcome)
}

func (w faultyStore) Do(step Step) (Outcome, error) {
	o, err := w.Castaway.Do(w.do(step))
	w.say(&o)
	return o, err
}

// TestMistakesAreFound checks that the comparison detects injected bugs.
func TestMistakesAreFound(t *testing.T) {
	program, err := Parse(`
		grant ID:1 TTL:60
		watch 0 create_request:{key:"a"}
		put key:"a" value:"1" lease:1
		put key:"b" value:"1"
		delete key:"b"
		put key:"a" value:"2"
		revoke ID:9`)
	if err != nil {
		t.Fatal(err)
	}

	const nowhere = -1
	closing := len(program)
	rightly := func(step Step) Step { return step }
	nothing := func(*Outcome) {}
	var once sync.Once
	for name, test := range map[string]struct {
		do   func(Step) Step
		say  func(*Outcome)
		step int // the first step that differs
	}{
		"nothing": {rightly, nothing, nowhere},
		"another value, never read": {func(step Step) Step {
			if put, ok := step.Request.(*pb.PutRequest); ok && string(put.Key) == "b" {
				step.Request = &pb.PutRequest{Key: put.Key, Value: []byte("2")}
			}
			return step
		}, nothing, closing},
		"a lease that is not kept": {func(step Step) Step {
			if put, ok := step.Request.(*pb.PutRequest); ok && put.Lease != 0 {
				step.Request = &pb.PutRequest{Key: put.Key, Value: put.Value}
			}
			return step
		}, nothing, 2},
		"another error": {func(step Step) Step {
			if revoke, ok := step.Request.(*pb.LeaseRevokeRequest); ok && revoke.ID == 9 {
				step.Request = &pb.PutRequest{}
			}
			return step
		}, nothing, 6},
		"an event that is not delivered": {rightly, func(o *Outcome) { o.Deliveries = nil }, 1},
		"wrong only the first time":      {rightly, func(o *Outcome) { once.Do(func() { o.Response = "" }) }, 0},
		"another text":                   {rightly, func(o *Outcome) { o.Response += " " }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ours, err := record(program, faultyStore{NewCastaway(), test.do, test.say})
			must(t, err)
			err = ours.compareWithEtcd(t)
			var d *Difference
			switch {
			case test.step == nowhere:
				if err != nil {
					t.Fatal(err)
				}
			case !errors.As(err, &d):
				t.Fatalf("it was not found: %v", err)
			case d.Step != test.step:
				t.Fatalf("found at step %d instead of %d: %v", d.Step, test.step, err)
			}
		})
	}
}

// TestText checks that programs round-trip through their text form.
func TestText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := Generate(t)
		again, err := Parse(p.String())
		if err != nil {
			t.Fatalf("%v\n%s", err, p)
		}
		if len(again) != len(p) {
			t.Fatalf("%d steps became %d", len(p), len(again))
		}

		for i := range p {
			if p[i].Stream != again[i].Stream || !proto.Equal(p[i].Request, again[i].Request) {
				t.Fatalf("%s became %s", p[i], again[i])
			}
		}
	})
}

func TestParseErrors(t *testing.T) {
	for _, text := range []string{"fetch key:\"a\"", "put kay:\"a\"", "watch one create_request:{}", "put key:\"a"} {
		if p, err := Parse(text); err == nil {
			t.Errorf("%q is taken for %s", text, p)
		}
	}
}

// TestProgramsThatCrashEtcd runs programs on our store alone, because they crash etcd.
func TestProgramsThatCrashEtcd(t *testing.T) {
	const again = `txn success:{request_delete_range:{key:"a" range_end:"\x00"}} success:{request_put:{key:"a" `
	for name, test := range map[string]struct{ program, last string }{
		"put with ignore_value what was just deleted": {
			"put key:\"a\" value:\"1\"\n" + again + "ignore_value:true}}",
			"InvalidArgument: etcdserver: key not found",
		},
		"compact where a key was deleted and put": {
			"put key:\"a\" value:\"1\"\n" + again + "value:\"2\"}}\ncompact revision:3\nrange key:\"a\"",
			`header:{revision:3} kvs:{key:"a" create_revision:3 mod_revision:3 version:1 value:"2"} count:1`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := Parse(test.program)
			if err != nil {
				t.Fatal(err)
			}

			c := NewCastaway()
			var o Outcome
			for _, step := range p {
				if o, err = c.Do(step); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.Check(); err != nil || o.Response != test.last {
				t.Fatalf("%v, response %s", err, o.Response)
			}
		})
	}
}
