package hazard_test

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// world records scripted requests against a real store. Each request takes 10 ms.
type world struct {
	*steps.Recorder
	now   time.Duration
	store *machine.Machine
}

func newWorld() *world {
	w := &world{now: time.Second, store: machine.New(machine.DefaultConfig(1))}
	w.store.Promote(0, 0)
	w.Recorder = steps.NewRecorder(func() time.Duration { return w.now })
	return w
}

// at returns a line of the program, as executed by the only goroutine of client number n.
func at(n, line int) steps.Origin {
	site := steps.Site{Source: fmt.Sprint("app.go:", line), Lines: []steps.Line{{File: "/src/app.go", Number: line}}}
	return steps.Origin{Client: fmt.Sprint("c", n), Site: site, Goroutine: n}
}

func in(recipe string, from steps.Origin) steps.Origin {
	from.Recipe = recipe
	return from
}

func (w *world) sleep(seconds int) { w.now += time.Duration(seconds) * time.Second }

func (w *world) execute(request kv.Request) (kv.Response, []kv.Event) {
	w.now += 10 * time.Millisecond
	before := w.store.Store().Revision()
	response, err := w.store.Apply(w.now, request)
	if err != nil {
		panic(err)
	}
	if w.store.Store().Revision() == before {
		return response, nil
	}
	return response, slices.Clone(w.store.Store().LatestEvents())
}

func (w *world) apply(c *steps.Call, request kv.Request) kv.Response {
	response, events := w.execute(request)
	if !kv.ReadOnly(request) {
		c.Apply(response, events)
	}
	return response
}

func (w *world) do(from steps.Origin, request kv.Request) kv.Revision {
	c := w.Begin(from, request)
	response := w.apply(c, request)
	c.End(response, nil)
	return response.At()
}

func (w *world) loseResponse(from steps.Origin, request kv.Request) {
	c := w.Begin(from, request)
	c.AddFault("the response is dropped")
	w.apply(c, request)
	c.End(nil, kv.ErrTimeout)
}

// delay returns an error to the client, and a function that lets the request arrive after all.
func (w *world) delay(from steps.Origin, request kv.Request) (arrive func()) {
	c := w.Begin(from, request)
	w.sleep(5)
	c.End(nil, kv.ErrTimeout)
	return func() { w.apply(w.Find(from, request), request) }
}

// leaseOf returns the ID of a client's lease, which is as long as a real one.
func leaseOf(client int) kv.LeaseID { return kv.LeaseID(0x694d7a0000000000 + client) }

func keyOf(client int) string { return fmt.Sprintf("lock/%x", int64(leaseOf(client))) }

func (w *world) grant(client int) {
	w.do(at(client, 1), kv.LeaseGrantRequest{ID: leaseOf(client), TTL: 5})
}

// renew keeps the lease of c1 alive.
func (w *world) renew(seconds int) {
	for range seconds {
		w.sleep(1)
		w.do(steps.Origin{Client: "c1"}, kv.LeaseKeepAliveRequest{ID: leaseOf(1)})
	}
}

// expire ends the lease of c1.
func (w *world) expire() {
	w.sleep(5)
	_, events := w.execute(kv.LeaseRevokeRequest{ID: leaseOf(1)})
	w.Expire(leaseOf(1), events, false)
}

func put(key, value string) kv.PutRequest { return kv.PutRequest{Key: key, Value: value} }

func ifMissing(write kv.PutRequest) kv.TxnRequest {
	return kv.TxnRequest{Compare: []kv.Compare{{Key: write.Key, Target: kv.TargetCreate}}, Success: []kv.Request{write}}
}

func claim(key string, client int) kv.TxnRequest {
	return ifMissing(kv.PutRequest{Key: key, Value: fmt.Sprint("node", client), Lease: leaseOf(client)})
}

var oldest = kv.RangeRequest{Span: kv.Prefix("lock/"), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1}

// enqueue returns the request with which Mutex.Lock begins.
func enqueue(client int) kv.TxnRequest {
	txn := claim(keyOf(client), client)
	txn.Success = append(txn.Success, oldest)
	return txn
}

func (w *world) lock(client int) kv.Revision {
	w.grant(client)
	return w.do(in("Mutex.Lock", at(client, 10)), enqueue(client))
}

// watch creates a watcher of the prefix "config/". A start of 0 selects the next revision.
func (w *world) watch(from steps.Origin, start kv.Revision) *steps.Stream {
	s := w.NewStream(false)
	s.Create(from, watch.CreateRequest{Span: config.Span, Start: start})
	s.Receive(watch.Response{Created: true, Revision: w.store.Store().Revision()})
	return s
}

var config = kv.RangeRequest{Span: kv.Prefix("config/")}

func (w *world) deliverLatest(s *steps.Stream) {
	s.Receive(watch.Response{Revision: w.store.Store().Revision(), Events: slices.Clone(w.store.Store().LatestEvents())})
}

func (w *world) close(client int, streams ...*steps.Stream) {
	for _, s := range streams {
		s.End(context.Canceled)
	}
	w.Note(steps.Closed{Client: at(client, 0).Client})
}

func (w *world) touch(client int, token kv.Revision, isFenced bool) {
	w.Note(steps.Touched{Origin: at(client, 20), Resource: "ledger", Token: int64(token), IsFenced: isFenced})
}

func (w *world) fault(title string, victims ...string) {
	w.Note(steps.Noted{Step: steps.Fault(title), Victims: victims})
}
