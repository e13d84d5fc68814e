package simserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// clientSlots maps a real client to simulated ones. A real client has many requests and watches in flight, but a
// simulated one has only one. So each uses a slot: a simulated client named c1, c1/2, c1/3 and so on.
type clientSlots struct {
	count int
	// free lists the numbers of the idle simulated clients, in ascending order. A simulated client is idle if it has no
	// request or watch in flight.
	free []int
}

// slotName returns the name of one of the simulated clients that act for a real client. For client "c1", slotNumber 1
// gives "c1", and slotNumber 2 gives "c1/2".
func slotName(client string, slotNumber int) string {
	if slotNumber == 1 {
		return client
	}
	return fmt.Sprintf("%s/%d", client, slotNumber)
}

// Join adds the named client to the simulation, so that faults can target it before its first request.
func (c *Cluster) Join(client string) error {
	joined := make(chan error, 1)
	c.submit(input{client: client, schedule: func(unit.Time) {
		if c.clients[client] != nil {
			joined <- nil
			return
		}
		number, err := c.acquireSlot(client)
		if err == nil {
			c.releaseSlot(client, number)
		}
		joined <- err
	}})
	select {
	case err := <-joined:
		return err
	case <-c.closing:
		return errRunEnded
	}
}

// acquireSlot reserves an idle simulated client (slot) for one request or watch of the real client clientName. It adds
// a slot if all are busy. It returns the slot's number, counted from 1.
func (c *Cluster) acquireSlot(clientName string) (int, error) {
	x := c.clients[clientName]
	if x == nil {
		x = &clientSlots{}
		c.clients[clientName] = x
	}
	if len(x.free) > 0 {
		number := x.free[0]
		x.free = x.free[1:]
		return number, nil
	}
	err := c.world.AddClient(raftsim.Client{
		Name: slotName(clientName, x.count+1), Manual: true, Timeout: c.requestTimeout,
	})
	if err != nil {
		return 0, err
	}
	x.count++
	return x.count, nil
}

// expandToSlots turns a pause or disconnect of a real client into one action for each simulated client (slot) that
// acts for it. Other actions are returned unchanged.
func (c *Cluster) expandToSlots(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.PauseClient:
		for _, name := range c.slotNames(a.Client) {
			list = append(list, action.PauseClient{Client: name, For: a.For})
		}
	case action.Disconnect:
		for _, name := range c.slotNames(a.Client) {
			list = append(list, action.Disconnect{Client: name})
		}
	default:
		list = append(list, a)
	}
	return list
}

// slotNames returns the names of all simulated clients (slots) that act for the real client.
func (c *Cluster) slotNames(client string) []string {
	list := []string{client}
	if x := c.clients[client]; x != nil {
		for number := 2; number <= x.count; number++ {
			list = append(list, slotName(client, number))
		}
	}
	return list
}

// startInSlot starts a request or watch of a real client on an idle simulated client (slot), and returns the slot's
// name. It schedules the action command(name) at startTime, and routes the slot's events to sub.
func (c *Cluster) startInSlot(
	client string, startTime unit.Time, sub subscriber, command func(name string) action.Action,
) (string, error) {
	number, err := c.acquireSlot(client)
	if err != nil {
		return "", err
	}
	name := slotName(client, number)
	if err := c.world.Schedule(action.Scheduled{At: startTime, Action: command(name)}); err != nil {
		c.releaseSlot(client, number)
		return "", err
	}
	c.subscriptions[name] = &subscription{sub, client, number}
	return name, nil
}

// subscription is a request or watch in flight, with its real client and the number of the simulated client (slot)
// that executes it.
type subscription struct {
	subscriber
	client string
	slot   int
}

// unsubscribe stops routing the events of the named simulated client, and frees that client for another request.
func (c *Cluster) unsubscribe(name string) {
	if x := c.subscriptions[name]; x != nil {
		delete(c.subscriptions, name)
		c.releaseSlot(x.client, x.slot)
	}
}

// releaseSlot marks the real client's simulated client (slot) with the given number as idle.
func (c *Cluster) releaseSlot(client string, number int) {
	x := c.clients[client]
	i, _ := slices.BinarySearch(x.free, number)
	x.free = slices.Insert(x.free, i, number)
}

// Keys of gRPC metadata that a client can send with a request.
const (
	// LabelKey is the metadata key for a label that deterministically orders requests which one client sends at the
	// same instant.
	LabelKey = "castaway-label"
	// CallKey is the metadata key for a request ID, by which Cluster.OpForCall finds the simulated operation.
	CallKey = "castaway-call"
)

// OpForCall returns the simulator's operation number for the request that carried callID in its gRPC metadata (see
// CallKey). It returns false if that request never reached the cluster.
func (c *Cluster) OpForCall(callID string) (int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	op, ok := c.opsByCallID[callID]
	return op, ok
}

// identifyClient returns the name of the client that sent a gRPC request. label is a sort key that orders the client's
// simultaneous requests deterministically.
func identifyClient(ctx context.Context) (client, label string) {
	client = metadataValue(ctx, server.ClientKey)
	if p, ok := peer.FromContext(ctx); ok && client == "" {
		client = p.Addr.String()
	}
	return cmp.Or(client, "client"), metadataValue(ctx, LabelKey)
}

// requiresLeader reports whether the client used clientv3.WithRequireLeader.
func requiresLeader(ctx context.Context) bool { return metadataValue(ctx, "hasleader") == "true" }

// metadataValue returns the first value of key in ctx's incoming gRPC metadata, or "" if there is none.
func metadataValue(ctx context.Context, key string) string {
	if list := metadata.ValueFromIncomingContext(ctx, key); len(list) > 0 {
		return list[0]
	}
	return ""
}

// errRunEnded is returned to clients when the simulation has stopped at a safety violation or has been closed.
var errRunEnded = errors.New("castaway: the run has ended")
