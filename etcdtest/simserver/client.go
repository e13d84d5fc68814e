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

// client is somebody who talks to the cluster, perhaps about many things at once. In the world, a client does one thing
// at a time, so that this one has several names there: c1, c1/2, c1/3 and so on.
type client struct {
	names int
	// free are those names that nothing is done under, in order.
	free []int
}

func nameOf(client string, number int) string {
	if number == 1 {
		return client
	}
	return fmt.Sprintf("%s/%d", client, number)
}

// Join makes a client known to the world, so that faults can be about it before it has asked for anything.
func (c *Cluster) Join(client string) error {
	joined := make(chan error, 1)
	c.submit(arrival{client: client, take: func(unit.Time) {
		if c.clients[client] != nil {
			joined <- nil
			return
		}
		number, err := c.takeName(client)
		if err == nil {
			c.release(client, number)
		}
		joined <- err
	}})
	select {
	case err := <-joined:
		return err
	case <-c.ended:
		return errEnded
	}
}

// takeName returns the lowest free name of a client.
func (c *Cluster) takeName(name string) (int, error) {
	x := c.clients[name]
	if x == nil {
		x = &client{}
		c.clients[name] = x
	}
	if len(x.free) > 0 {
		number := x.free[0]
		x.free = x.free[1:]
		return number, nil
	}
	if err := c.world.AddClient(raftsim.Client{Name: nameOf(name, x.names+1), Manual: true, Timeout: c.patience}); err != nil {
		return 0, err
	}
	x.names++
	return x.names, nil
}

// parts returns the actions that do to each connection of a client in the world what is to be done to the client.
func (c *Cluster) parts(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.PauseClient:
		for _, name := range c.namesOf(a.Client) {
			list = append(list, action.PauseClient{Client: name, For: a.For})
		}
	case action.Disconnect:
		for _, name := range c.namesOf(a.Client) {
			list = append(list, action.Disconnect{Client: name})
		}
	default:
		list = append(list, a)
	}
	return list
}

// namesOf returns the names that a client has in the world.
func (c *Cluster) namesOf(client string) []string {
	list := []string{client}
	if x := c.clients[client]; x != nil {
		for number := 2; number <= x.names; number++ {
			list = append(list, nameOf(client, number))
		}
	}
	return list
}

// begin plans an action of a client, under a name of its own. The caller hears what happens to it.
func (c *Cluster) begin(client string, at unit.Time, who caller, command func(name string) action.Action) (string, error) {
	number, err := c.takeName(client)
	if err != nil {
		return "", err
	}
	name := nameOf(client, number)
	if err := c.world.Schedule(action.Scheduled{At: at, Action: command(name)}); err != nil {
		c.release(client, number)
		return "", err
	}
	c.callers[name] = &called{who, client, number}
	return name, nil
}

// called is a caller with the name that it uses.
type called struct {
	caller
	client string
	number int
}

// forget frees a name.
func (c *Cluster) forget(name string) {
	if x := c.callers[name]; x != nil {
		delete(c.callers, name)
		c.release(x.client, x.number)
	}
}

func (c *Cluster) release(client string, number int) {
	x := c.clients[client]
	i, _ := slices.BinarySearch(x.free, number)
	x.free = slices.Insert(x.free, i, number)
}

// Keys of metadata that a client can send with a request.
const (
	// LabelKey tells equal requests of a client at the same moment apart.
	LabelKey = "castaway-label"
	// CallKey is what the client calls the request; see Cluster.Op.
	CallKey = "castaway-call"
)

// Op returns the number that an operation of raftsim.World has, by the name that its client gave it. It returns false for
// requests that never reached the cluster.
func (c *Cluster) Op(call string) (int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	op, ok := c.ops[call]
	return op, ok
}

// caller's identity, as the context of a request has it.
func identify(ctx context.Context) (client, label string) {
	client = first(ctx, server.ClientKey)
	if p, ok := peer.FromContext(ctx); ok && client == "" {
		client = p.Addr.String()
	}
	return cmp.Or(client, "client"), first(ctx, LabelKey)
}

// requiresLeader reports whether a client wants no answer from a member without a leader: clientv3.WithRequireLeader.
func requiresLeader(ctx context.Context) bool { return first(ctx, "hasleader") == "true" }

func first(ctx context.Context, key string) string {
	if list := metadata.ValueFromIncomingContext(ctx, key); len(list) > 0 {
		return list[0]
	}
	return ""
}

var errEnded = errors.New("castaway: the run has ended")
