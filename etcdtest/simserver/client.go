package simserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server/api"
)

// clientSlots maps a real client to simulated ones. A real client has many requests and watches in flight, but a
// simulated one has only one. So each uses a slot: a simulated client named c1, c1/2, c1/3 and so on.
type clientSlots struct {
	// names holds the name of each slot. Slots are numbered by their index.
	names []string
	// base is the first slot's name, unless that is taken. lastSuffix is the highest number tried after it.
	base       string
	lastSuffix int
	// free lists the numbers of the idle simulated clients, in ascending order. A simulated client is idle if it has no
	// request or watch in flight.
	free []int
}

// newClientSlots returns the slots of the real client with the given name, none at first. Anybody can choose a name in
// a request's metadata, so one that a saved run can't have is replaced.
func newClientSlots(name string) *clientSlots {
	const maxLength = 20 // leaves room for a suffix
	if len(name) > maxLength || strings.Contains(name, "/") || !isClientName(name) {
		var h mix.Hash
		h.String(name)
		name = fmt.Sprintf("client-%08x", uint32(h.Sum()))
	}
	return &clientSlots{base: name}
}

// isClientName reports whether a scenario can have a client of that name, which must not be a keyword, for example.
func isClientName(name string) bool {
	_, err := scenario.Parse("castaway 1\nclient " + name + " manual\nrun 1s")
	return err == nil && action.CheckClientName(name) == nil
}

// addSlot adds an idle simulated client for x. It skips the names that the world already has, such as a scenario's.
func (c *Cluster) addSlot(x *clientSlots) error {
	name := x.base
	for {
		// The first slot has no suffix: c1, c1/2, c1/3.
		if x.lastSuffix++; x.lastSuffix > 1 {
			name = fmt.Sprintf("%s/%d", x.base, x.lastSuffix)
		}
		if !c.simulatedNames[name] {
			break
		}
	}

	err := c.world.Driver().AddClient(raftsim.Client{Name: name, Manual: true, Timeout: c.requestTimeout})
	if err == nil {
		c.simulatedNames[name] = true
		x.free = append(x.free, len(x.names))
		x.names = append(x.names, name)
	}
	return err
}

// maxClosedNames is how many names of closed connections wait to be used again. Simulated clients can't be removed, so
// without reuse, the world would grow with every connection.
const maxClosedNames = 1000

// nameConnection returns the name for the client of a new TCP connection: the result of next or, after many
// connections, the name of one that was closed long ago.
func (c *Cluster) nameConnection(member raft.ID, next func() string) string {
	c.mu.Lock()
	for tries := len(c.closedNames); tries > maxClosedNames; tries-- {
		name := c.closedNames[0]
		c.closedNames = c.closedNames[1:]
		if !c.pausedClients[name] && !c.partitions[link{name, member}] {
			c.mu.Unlock()
			return name
		}
		c.closedNames = append(c.closedNames, name) // a fault that was aimed at its last owner has not ended yet
	}
	c.mu.Unlock()
	return next()
}

// Join adds the named client to the simulation, so that faults can target it before its first request.
func (c *Cluster) Join(client string) error {
	return c.submitAndWait(input{client: client}, func(unit.Time) error {
		if c.clients[client] != nil {
			return nil
		}
		_, err := c.withFreeSlot(client)
		return err
	})
}

// withFreeSlot returns the slots of a real client, after adding one if all are busy.
func (c *Cluster) withFreeSlot(client string) (*clientSlots, error) {
	x := c.clients[client]
	if x == nil {
		x = newClientSlots(client)
		c.clients[client] = x
	}

	if len(x.free) > 0 {
		return x, nil
	}
	return x, c.addSlot(x)
}

// expandToSlots turns a pause or disconnect of a real client into one action for each simulated client (slot) that
// acts for it. Other actions are returned unchanged.
func (c *Cluster) expandToSlots(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.PauseClient:
		for _, name := range c.slotNames(a.Client) {
			list = append(list, action.PauseClient{Client: name, For: a.For})
		}
	case action.ResumeClient:
		for _, name := range c.slotNames(a.Client) {
			list = append(list, action.ResumeClient{Client: name})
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
	x := c.clients[client]
	switch {
	case x == nil:
		// The name may be that of a simulated client, for example from a scenario.
		return []string{client}
	case len(x.names) > 0 && x.names[0] == client:
		return x.names
	}
	return append([]string{client}, x.names...) // the connections follow the events of that name
}

// startInSlot starts a request or watch of a real client on an idle simulated client (slot), and returns the slot's
// name. It schedules the action command(name) at startTime, and routes the slot's events to sub.
func (c *Cluster) startInSlot(
	client string, startTime unit.Time, sub subscriber, command func(name string) action.Action,
) (string, error) {
	x, err := c.withFreeSlot(client)
	if err != nil {
		return "", err
	}

	number := x.free[0]
	name := x.names[number]
	if err := c.world.Schedule(action.Scheduled{At: startTime, Action: command(name)}); err != nil {
		return "", err
	}
	x.free = x.free[1:]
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
	if sub := c.subscriptions[name]; sub != nil {
		delete(c.subscriptions, name)
		x := c.clients[sub.client]
		i, _ := slices.BinarySearch(x.free, sub.slot)
		x.free = slices.Insert(x.free, i, sub.slot)
	}
}

// LabelKey is the gRPC metadata key for a label that orders the requests which one client sends at the same instant.
const LabelKey = "castaway-label"

// identifyClient returns the name of the client that sent a gRPC request. label is a sort key that orders the client's
// simultaneous requests deterministically.
func identifyClient(ctx context.Context) (client, label string) {
	client = metadataValue(ctx, api.ClientKey)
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

// errRunEnded is returned to clients when the simulation has stopped at a safety violation, or can't read its records.
var errRunEnded = errors.New("castaway: the run has ended")
