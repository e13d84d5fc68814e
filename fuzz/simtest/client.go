package simtest

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ErrUnknownOutcome is matched by the error of a request that got no response, which might have taken effect or might
// still do so. Any other error means that the request was refused and had no effect.
var ErrUnknownOutcome = raftsim.ErrUnknownOutcome

// Client sends requests to a [Cluster]. Each method lets simulated time pass until the response arrives, or returns
// [ErrUnknownOutcome] if the connection breaks or a second goes by. It never retries.
type Client struct {
	cluster *Cluster
	member  action.Target
}

// Via returns a client that sends its requests to the given member instead of the leader. Members are numbered from 1.
func (c *Cluster) Via(member int) Client { return Client{c, target(member)} }

// Get returns a key's value and the revision of its last change. If the key doesn't exist, the revision is 0.
func (c Client) Get(key string) (value string, revision kv.Revision, err error) {
	c.cluster.t.Helper()
	response, err := c.Send(kv.Get(key))
	if r, _ := response.(kv.RangeResponse); len(r.KVs) > 0 {
		return r.KVs[0].Value, r.KVs[0].ModRevision, nil
	}
	return "", 0, err
}

// Put sets a key's value.
func (c Client) Put(key, value string) error {
	c.cluster.t.Helper()
	_, err := c.Send(kv.PutRequest{Key: key, Value: value})
	return err
}

// Delete removes a key if it exists.
func (c Client) Delete(key string) error {
	c.cluster.t.Helper()
	_, err := c.Send(kv.Delete(key))
	return err
}

// CompareAndSwap sets a key's value if the key hasn't changed since [Client.Get] returned the given revision. With
// revision 0, it only creates the key. If another write came first, it returns false and no error.
func (c Client) CompareAndSwap(key string, revision kv.Revision, value string) (swapped bool, err error) {
	c.cluster.t.Helper()
	response, err := c.Send(kv.TxnRequest{
		Compare: []kv.Compare{{Key: key, Target: kv.TargetMod, Number: int64(revision)}},
		Success: []kv.Request{kv.PutRequest{Key: key, Value: value}},
	})
	r, _ := response.(kv.TxnResponse)
	return r.Succeeded, err
}

// Send sends any request from package [kv], such as a transaction, a lease grant, or a state machine's command.
func (c Client) Send(request kv.Request) (kv.Response, error) {
	cluster, w := c.cluster, c.cluster.world
	cluster.t.Helper()
	defer cluster.enter()()
	if _, ok := request.(kv.CommandRequest); ok && cluster.config.Machine == nil {
		cluster.t.Fatalf("simtest: %v", errNoMachine)
	}

	cluster.awaitTurn()
	i := cluster.idleClient()
	cluster.isBusy[i] = true
	cluster.do(action.Invoke{Client: clientName(i), Member: c.member, Request: request})

	// The request is the client's latest operation, although a workload can have begun another at the same time.
	op := w.Record().NumOps() - 1
	for op >= 0 && w.Record().Op(op).Name != clientName(i) {
		op--
	}
	if op < 0 || w.Record().Op(op).Ended {
		cluster.t.Fatalf("simtest: client %s is paused or busy with a request that Do has sent", clientName(i))
	}

	cluster.await(func() bool { return w.Record().Op(op).Ended })
	cluster.isBusy[i] = false
	return w.Result(op)
}

// idleClient returns the index of a simulated client without a request in progress, adding one if necessary.
func (c *Cluster) idleClient() int {
	c.t.Helper()
	if i := slices.Index(c.isBusy, false); i >= 0 {
		return i
	}

	i := len(c.isBusy)
	client := raftsim.Client{Name: clientName(i), Manual: true, Timeout: unit.Second}
	if err := c.world.Driver().AddClient(client); err != nil {
		c.t.Fatalf("simtest: %v: the cluster needs the names c1, c2, and so on", err)
	}
	c.config.Clients = append(slices.Clip(c.config.Clients), client)
	c.isBusy = append(c.isBusy, false)
	return i
}

func clientName(i int) string { return fmt.Sprint("c", i+1) }
