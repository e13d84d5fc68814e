package ctl

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/reconfig"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Cluster is a simulated cluster, whose members are numbered from 1. It has a clock of its own.
type Cluster interface {
	// Connect returns a connection to one of members: the client's own, or else one that runs, if any does. Without
	// members, the cluster chooses. A timeout of 0 is the default.
	Connect(members []uint64, timeout time.Duration) Backend
	// Members returns the IDs of the members in ascending order, and those of the learners among them.
	Members(ctx context.Context) (all, learners []uint64)
	// Change sends a change to the member endpoint, and waits until it has taken effect. It returns the ID of the
	// changed member, which is new after an addition. An error may be a *reconfig.Refusal, which has a reason.
	Change(ctx context.Context, endpoint uint64, change Change, member uint64) (uint64, error)

	Now() time.Time
	// Sleep waits for d. renewed is the lease that the caller will renew afterwards, or 0.
	Sleep(ctx context.Context, d time.Duration, renewed kv.LeaseID) error
}

// Change is what a command does to a member of a Cluster.
type Change int

// The changes.
const (
	AddVoter Change = iota
	AddLearner
	Promote
	Remove
	MakeLeader
)

func (c *Client) now() time.Time {
	if c.Cluster != nil {
		return c.Cluster.Now()
	}
	return time.Now()
}

func (c *Client) sleep(ctx context.Context, d time.Duration) error { return c.awaitRenewal(ctx, 0, d) }

// awaitRenewal sleeps until a lease is due to be renewed.
func (c *Client) awaitRenewal(ctx context.Context, id kv.LeaseID, d time.Duration) error {
	if c.Cluster != nil {
		return c.Cluster.Sleep(ctx, d, id)
	}
	return shell.Sleep(ctx, d)
}

// Address returns the address of a member of a Cluster, for --endpoints.
func Address(member uint64) string { return fmt.Sprintf("http://s%d:2379", member) }

// memberAddress matches a member's name or Address, and the ports of the local cluster in etcd's tutorials.
var memberAddress = regexp.MustCompile(`^(?:https?://)?(?:[sS](\d\d?)(?::\d+)?|.*:(\d)2379)/?$`)

// namedEndpoints returns the members in --endpoints. "s2", "http://s2:2379" and "localhost:22379" all name S2. An
// address that memberAddress does not match stands for a member by its position: the first for S1, and so on.
func (c *call) namedEndpoints() (members []uint64) {
	const maxEndpoints = 16
	addresses := strings.FieldsFunc(c.global("endpoints"), func(r rune) bool { return r == ',' || r == ' ' })
	for i, address := range lists.First(addresses, maxEndpoints) {
		id := uint64(i + 1)
		if match := memberAddress.FindStringSubmatch(address); match != nil {
			id, _ = strconv.ParseUint(match[1]+match[2], 10, 64) // one of the two groups is empty
		} else {
			c.hint("%.40s refers to S%d here; to choose a member, use --endpoints=s3", address, id)
		}
		members = append(members, id)
	}
	return members
}

func (c *call) connect(members ...uint64) Backend {
	timeout, _ := time.ParseDuration(c.global("command-timeout"))
	return c.client.Cluster.Connect(members, timeout)
}

// clusterEndpoints returns the members in --endpoints. Without that flag, a client has all members as its endpoints.
func (c *call) clusterEndpoints(ctx context.Context) (list []endpoint) {
	c.announce(nil)
	c.hints = nil // namedEndpoints has added them already
	members := c.namedEndpoints()
	if len(members) == 0 || c.isSet("cluster") {
		members, _ = c.client.Cluster.Members(ctx)
	}

	for _, id := range members {
		one := *c
		one.backend = c.connect(id)
		list = append(list, endpoint{&one, Address(id)})
	}
	return list
}

func (c *call) runMemberList(ctx context.Context) error {
	c.announce(nil)
	node, err := c.status(ctx)
	if err != nil {
		return err
	}

	// A member list's header has no revision, and 0 omits it.
	l := listing{fields: printer{isHex: c.isHex()}}
	header := jsonHeader(node, 0)
	l.fields.header(node, 0)
	if c.isHex() {
		header = object{{"cluster_id", fmt.Sprintf("%x", node.Cluster)}, {"member_id", fmt.Sprintf("%x", node.Member)}}.
			with("raft_term", node.Term)
	}

	if cluster := c.client.Cluster; cluster == nil {
		l.addMember(node.Member, memberName, peerURL, clientURL, false)
	} else {
		all, learners := cluster.Members(ctx)
		for _, id := range all {
			peer := fmt.Sprintf("http://s%d:2380", id)
			l.addMember(id, fmt.Sprint("S", id), peer, Address(id), slices.Contains(learners, id))
		}
	}

	columns := []string{"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"}
	c.printListing(&l, columns, object{{"header", header}, {"members", l.objects}})
	return nil
}

func (l *listing) addMember(id uint64, name, peerURL, clientURL string, isLearner bool) {
	hexID := fmt.Sprintf("%x", id)
	jsonID := any(id)
	if l.fields.isHex {
		jsonID = hexID
	}
	member := object{
		{"ID", jsonID}, {"name", name}, {"peerURLs", []string{peerURL}}, {"clientURLs", []string{clientURL}},
	}
	row := []string{hexID, "started", name, peerURL, clientURL, fmt.Sprint(isLearner)}
	l.add(row, member.unlessZero("isLearner", isLearner))

	l.fields.memberField("ID", id)
	l.fields.textField("Name", name)
	l.fields.textField("PeerURL", peerURL)
	l.fields.textField("ClientURL", clientURL)
	l.fields.line("\"IsLearner\" : %v\n", isLearner)
}

func (c *call) runMemberAdd(ctx context.Context) error {
	if c.isSet("learner") {
		return c.changeMember(ctx, AddLearner, "added as learner to")
	}
	return c.changeMember(ctx, AddVoter, "added to")
}

func (c *call) runMemberRemove(ctx context.Context) error {
	return c.changeMember(ctx, Remove, "removed from")
}

func (c *call) runMemberPromote(ctx context.Context) error {
	return c.changeMember(ctx, Promote, "promoted in")
}

func (c *call) runMoveLeader(ctx context.Context) error { return c.changeMember(ctx, MakeLeader, "") }

// changeMember applies a change to the member in the argument. outcome is the middle of etcdctl's message.
func (c *call) changeMember(ctx context.Context, change Change, outcome string) error {
	const naming = "name a member by its ID, such as 2, or by its name, such as S2"
	if c.client.Cluster == nil {
		return fail(exitFailure, "%w: %s", ErrUnlikeEtcd, oneMember)
	}
	if len(c.args) != 1 {
		return fail(exitBadArguments, "%s needs 1 argument", c.command.name).explain(naming)
	}

	isNew := change == AddVoter || change == AddLearner
	id, err := strconv.ParseUint(c.args[0], 16, 64)
	if number, isName := strings.CutPrefix(strings.ToUpper(c.args[0]), "S"); isName {
		id, err = strconv.ParseUint(number, 10, 64)
	}
	if err != nil && !isNew {
		return fail(exitBadArguments, "bad member ID arg (%w), expecting ID in Hex", err).explain(naming)
	}

	c.announce(nil)
	before, err := c.status(ctx)
	if err == nil {
		id, err = c.client.Cluster.Change(ctx, before.Member, change, id)
	}
	refusal, isRefusal := errors.AsType[*reconfig.Refusal](err)
	switch {
	case isRefusal:
		return fail(exitFailure, "%w", err).explain("%s", refusal.Reason)
	case errors.Is(err, kv.ErrMemberNotFound):
		return fail(exitFailure, "%w", err).explain(naming)
	case err != nil:
		return err
	case change == MakeLeader:
		c.Printf("Leadership transferred from %x to %x\n", before.Leader, id)
		return nil
	case change == AddVoter:
		c.hint("the lab calls it S%d, starts it for you, and lets it catch up first; "+
			"etcd would make it a voter right away", id)
	case isNew:
		c.hint("the lab calls it S%d and starts it for you", id)
	}
	c.Printf("Member %x %s cluster %x\n", id, outcome, before.Cluster)
	return nil
}
