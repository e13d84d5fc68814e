package simserver

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// Command is something that can be done to the cluster or to its clients' connections.
type Command struct {
	// Action is nil unless the command is an action of the scenario language.
	Action action.Action
	text   string
	apply  func(*Cluster) error
}

// String returns the text that ParseCommand reads.
func (c Command) String() string { return c.text }

// Act returns the command that performs a.
func Act(a action.Action) Command {
	return Command{a, a.String(), func(c *Cluster) error { return c.Do(a) }}
}

// The commands without arguments.
var (
	Heal    = Act(action.Heal{})
	Restart = Act(action.Restart{})
	// PassRevisions makes two revisions with a key that no client can see.
	PassRevisions = Command{text: "pass-revisions", apply: (*Cluster).passRevisions}
	// Compact compacts the store up to the current revision; see CompactTo.
	Compact = Command{text: "compact", apply: func(c *Cluster) error { c.CompactTo(math.MaxInt64); return nil }}
)

// Crash returns the command that crashes one or more members at once.
func Crash(members ...action.Target) Command {
	first := action.Crash{Member: members[0]}
	if len(members) == 1 {
		return Act(first)
	}
	return Act(action.Each{Action: first, Members: members})
}

// Apply executes commands in order, and waits until each has taken effect. It returns the error of the last that has
// failed. An action that is impossible at the moment is skipped, which is no error.
func (c *Cluster) Apply(commands ...Command) (err error) {
	for _, command := range commands {
		err = cmp.Or(command.apply(c), err)
	}
	return err
}

// Exec applies the command that a user has written.
func (c *Cluster) Exec(text string) error {
	command, err := c.ParseCommand(text)
	if err != nil {
		return err
	}
	return c.Apply(command)
}

// ParseCommand parses an action of the scenario language (docs/reference/scenario.md), or one of these:
//
//	partition client c1 S2 S3   see PartitionClient; the members are optional
//	expire-tokens S2 S3         see ExpireTokens; likewise
//	blackhole c1                see Blackhole
//	pass-revisions, compact     see PassRevisions and Compact
func (c *Cluster) ParseCommand(text string) (Command, error) {
	switch words := strings.Fields(text); {
	case slices.Equal(words, []string{"partition", "client"}):
		return Command{}, errors.New("partition client: expected a client such as c1, or all")
	case len(words) > 2 && words[0] == "partition" && words[1] == "client":
		members, err := c.parseMembers(words[3:])
		return PartitionClient(words[2], members...), err
	case len(words) > 0 && words[0] == "expire-tokens":
		members, err := c.parseMembers(words[1:])
		return ExpireTokens(members...), err
	case len(words) == 2 && words[0] == "blackhole":
		return Blackhole(words[1]), nil
	case strings.TrimSpace(text) == PassRevisions.text:
		return PassRevisions, nil
	case strings.TrimSpace(text) == Compact.text:
		return Compact, nil
	}

	a, err := scenario.ParseAction(text, len(c.memberIDs()))
	if err != nil {
		return Command{}, err
	}
	return Act(a), nil
}

func (c *Cluster) memberIDs() (ids []raft.ID) {
	c.Observe(func(w *raftsim.World) { ids = w.MemberIDs() })
	return ids
}

func (c *Cluster) parseMembers(names []string) (members []action.Target, err error) {
	all := c.memberIDs()
	for _, name := range names {
		i := slices.IndexFunc(all, func(id raft.ID) bool { return raft.Name(id) == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no member %q: the cluster has only %s", name, raft.Names(all))
		}
		members = append(members, action.Target(all[i]))
	}
	return members, nil
}

// onMembers returns a command that calls apply for some members, or for all if none is listed. apply runs with the
// lock, and gets a description of the members. client is the one that the command concerns, or "".
func onMembers(verb, client string, members []action.Target, apply func(*Cluster, []raft.ID, string) error) Command {
	names := action.FormatTargets(members)
	return Command{text: strings.TrimSpace(verb + " " + names), apply: func(c *Cluster) error {
		ids := lists.Without(c.memberIDs(), func(id raft.ID) bool {
			return len(members) > 0 && !slices.Contains(members, action.Target(id))
		})
		return c.submitAndWait(input{client: client, content: verb}, func(unit.Time) error {
			return apply(c, ids, cmp.Or(names, "all members"))
		})
	}}
}

// AllClients stands for every real client in PartitionClient, including those that connect later.
const AllClients = "all"

// link is the network between a real client and a member.
type link struct {
	client string
	member raft.ID
}

// isUnreachable reports whether the network drops the data of x, because of "partition client" or "blackhole".
func (x *serverConn) isUnreachable() bool {
	c := x.cluster
	return x.isDead || c.partitions[link{x.client, x.member}] || c.partitions[link{AllClients, x.member}]
}

// PartitionClient lets no data pass between a client and some members, or all, until Heal or the end of the faults.
func PartitionClient(client string, members ...action.Target) Command {
	return onMembers("partition client "+client, client, members, func(c *Cluster, ids []raft.ID, from string) error {
		subject := client + " is"
		if client == AllClients {
			subject = "all clients are"
		} else if !c.hasClient(client) {
			return fmt.Errorf("partition client: there is no client %q", client)
		}

		for _, id := range ids {
			c.partitions[link{client, id}] = true
		}
		for x := range c.conns {
			c.updateConn(x)
		}
		c.recordFault(subject+" partitioned from "+from, client)
		return nil
	})
}

// Blackhole makes the client's present connections dead until the end of the faults, as if a firewall had forgotten
// them.
func Blackhole(client string) Command {
	return onMembers("blackhole "+client, client, nil, func(c *Cluster, _ []raft.ID, _ string) error {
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

// passRevisions does nothing if a watch of all keys would notice the gap.
func (c *Cluster) passRevisions() error {
	var isWatched bool
	c.Locked(func() { isWatched = c.activity.watchesNeighbour })
	if !isWatched {
		_ = c.Operate(outcome.PassRevision) // if it fails, fewer revisions pass
		_ = c.Operate(outcome.PassRevision)
	}
	return nil
}

// CompactTo compacts the store up to a revision, or up to the current one if that is lower. Reads of older revisions
// then fail, and watches that are behind are canceled when they resume, except for the reliable client's. It returns
// how far it has compacted, or 0 if the cluster stays unavailable for ten seconds.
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
