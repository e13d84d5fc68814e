package simserver

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// Exec executes a command, and waits until it has taken effect. A command is an action of the scenario language
// (docs/reference/scenario.md), or one of these:
//
//	partition client c1         no data passes between the client and any member, until heal or end-faults
//	partition client c1 S2 S3   the same for some members only
//	partition client all        the same for all clients, including those that connect later
//	blackhole c1                no data passes on the connections that the client has now, until end-faults
//	pass-revisions              another program makes two revisions, with a key that no client can see
//	compact                     see Compact
//	expire-tokens               all tokens that have been issued so far expire
//	expire-tokens S2 S3         the same at some members only
//
// It returns an error if the command is invalid. An action that is impossible at the moment is skipped, which is no
// error.
func (c *Cluster) Exec(command string) error {
	switch words := strings.Fields(command); {
	case len(words) >= 2 && words[0] == "partition" && words[1] == "client":
		return c.partitionClient(words[2:])
	case len(words) == 2 && words[0] == "blackhole":
		return c.blackhole(words[1])
	case slices.Equal(words, []string{"pass-revisions"}):
		c.passRevisions()
		return nil
	case len(words) >= 1 && words[0] == "expire-tokens":
		return c.expireTokens(words[1:])
	case slices.Equal(words, []string{"compact"}):
		c.Compact()
		return nil
	}

	a, err := c.ParseAction(command)
	if err != nil {
		return err
	}
	return c.Do(a)
}

// ParseAction parses an action of the scenario language, such as "crash S2", as Exec does.
func (c *Cluster) ParseAction(text string) (action.Action, error) {
	return scenario.ParseAction(text, len(c.memberIDs()))
}

func (c *Cluster) memberIDs() (ids []raft.ID) {
	c.Observe(func(w *raftsim.World) { ids = w.MemberIDs() })
	return ids
}

// parseMembers returns the named members, or all if there is no name, and a description of them.
func (c *Cluster) parseMembers(names []string) (members []raft.ID, text string, err error) {
	all := c.memberIDs()
	if len(names) == 0 {
		return all, "all members", nil
	}

	for _, name := range names {
		i := slices.IndexFunc(all, func(id raft.ID) bool { return raft.Name(id) == name })
		if i < 0 {
			return nil, "", fmt.Errorf("there is no member %q: the cluster has only %s", name, raft.Names(all))
		}
		members = append(members, all[i])
	}
	return members, strings.Join(names, " "), nil
}

// allClients stands for every real client in a link.
const allClients = "all"

// link is the network between a real client and a member.
type link struct {
	client string
	member raft.ID
}

// isUnreachable reports whether the network drops the data of x, because of "partition client" or "blackhole".
func (x *serverConn) isUnreachable() bool {
	c := x.cluster
	return x.isDead || c.partitions[link{x.client, x.member}] || c.partitions[link{allClients, x.member}]
}

// partitionClient executes "partition client" with the given arguments.
func (c *Cluster) partitionClient(args []string) error {
	if len(args) == 0 {
		return errors.New("partition client: expected a client such as c1, or all")
	}
	client := args[0]
	members, from, err := c.parseMembers(args[1:])
	if err != nil {
		return fmt.Errorf("partition client: %w", err)
	}

	return c.submitAndWait(input{client: client, content: "partition"}, func(unit.Time) error {
		subject := client + " is"
		if client == allClients {
			subject = "all clients are"
		} else if !c.hasClient(client) {
			return fmt.Errorf("partition client: there is no client %q", client)
		}

		for _, id := range members {
			c.partitions[link{client, id}] = true
		}
		for x := range c.conns {
			c.updateConn(x)
		}
		c.recordFault(subject+" partitioned from "+from, client)
		return nil
	})
}

// blackhole executes "blackhole": the client's connections are dead, as if a firewall had forgotten them.
func (c *Cluster) blackhole(client string) error {
	return c.submitAndWait(input{client: client, content: "blackhole"}, func(unit.Time) error {
		if !c.hasClient(client) {
			return fmt.Errorf("blackhole: there is no client %q", client)
		}

		for x := range c.conns {
			x.isDead = x.isDead || x.client == client
			c.updateConn(x)
		}
		c.recordFault("the connections of "+client+" are dead, but stay open", client)
		return nil
	})
}

// hasClient reports whether a real client has joined or is connected.
func (c *Cluster) hasClient(name string) bool {
	for x := range c.conns {
		if x.client == name {
			return true
		}
	}
	return c.clients[name] != nil
}

// passRevisions executes "pass-revisions". It does nothing if a watch of all keys would notice the gap.
func (c *Cluster) passRevisions() {
	var isWatched bool
	c.Locked(func() { isWatched = c.activity.watchesNeighbour })
	if !isWatched {
		_ = c.Operate(outcome.PassRevision) // if it fails, fewer revisions pass
		_ = c.Operate(outcome.PassRevision)
	}
}

// Compact compacts the store up to the current revision, so that reads of older revisions fail, and watches that are
// behind are canceled when they resume, except for the reliable client's. It does nothing if the cluster stays
// unavailable for ten seconds.
func (c *Cluster) Compact() { c.CompactTo(math.MaxInt64) }

// CompactTo is like Compact, but goes no further than a revision. It returns how far it has compacted, or 0.
func (c *Cluster) CompactTo(revision kv.Revision) kv.Revision {
	c.Observe(func(w *raftsim.World) {
		c.discarded.extend(w.CommittedStore())
		revision = min(revision, c.discarded.to)
	})
	if c.Operate(kv.CompactRequest{Revision: revision}) != nil {
		return 0
	}

	c.RecordFault(fmt.Sprint("the store is compacted up to revision ", revision))
	return revision
}

// isAmbiguous reports whether a client that gets err must assume that its request may have taken effect.
func isAmbiguous(err error) bool {
	return server.MayHaveApplied(err) || errors.Is(err, kv.ErrLeaderChanged) || status.Code(err) == codes.Unavailable
}
