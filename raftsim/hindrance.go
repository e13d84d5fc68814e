package raftsim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// obstacle is one fact about why the cluster makes no progress: what it's waiting for, or a fault that's in the way.
// Because the trace reports each new obstacle, none contains anything that changes often, such as an index.
type obstacle struct {
	kind obstacleKind
	// others contains the receivers of a faulty link, or the new voters of a joint configuration.
	members, others []raft.ID
}

type obstacleKind int

const (
	noObstacle obstacleKind = iota

	// What a membership change can wait for.
	awaitsOwnEntry
	awaitsCatchUp
	awaitsTransfer
	awaitsMajority
	awaitsJointMajority

	// The states of members.
	memberDown
	memberPaused
	memberStalled
	memberIsolated
	memberOnSlowDisk
	memberRecovering
	memberLagging

	// The faults of a link.
	blockedLink
	flappingLink
	lossyLink
	slowLink

	// The states of the whole cluster.
	lossyNetwork
	noLeader
)

func (o obstacle) equal(other obstacle) bool {
	return o.kind == other.kind && slices.Equal(o.members, other.members) && slices.Equal(o.others, other.others)
}

// describeObstacles returns a clause for each obstacle, such as "S1 S2 are down; S3 can't reach S4".
func (w *World) describeObstacles(obstacles []obstacle) string {
	return strings.Join(lists.Map(obstacles, w.describeObstacle), "; ")
}

func (w *World) describeObstacle(o obstacle) string {
	members, others := raft.Names(o.members), raft.Names(o.others)
	are := members + english.Plural(len(o.members), " is ", " are ")
	return map[obstacleKind]string{
		awaitsOwnEntry:      "until " + members + " has committed an entry of its term",
		awaitsCatchUp:       "until " + members + english.Plural(len(o.members), " has", " have") + " caught up",
		awaitsTransfer:      "until the transfer to " + members + " has ended",
		awaitsMajority:      "for " + english.Plural(len(o.members), "", "a majority of ") + members,
		awaitsJointMajority: "for a majority of " + members + " and one of " + others,
		memberDown:          are + "down",
		memberPaused:        are + "paused",
		memberStalled:       are + "stalled",
		memberIsolated:      are + "isolated",
		memberOnSlowDisk:    are + "on a slow disk",
		memberRecovering:    are + "recovering lost entries",
		memberLagging:       are + "lagging behind",
		blockedLink:         members + " can't reach " + others,
		flappingLink:        members + " can only sometimes reach " + others,
		lossyLink:           members + " can lose messages to " + others,
		slowLink:            members + " can only slowly reach " + others,
		lossyNetwork:        fmt.Sprintf("the network drops %v of the messages", w.config.Network.Drop),
		noLeader:            "there is no leader",
	}[o.kind]
}

// hindrances returns everything that keeps the awaited members from working with the leader, or with each other if
// there is none.
func (w *World) hindrances(awaited []raft.ID) []obstacle {
	var leader raft.State
	if h := w.resolveTarget(action.Leader); h != nil {
		leader = h.core().State()
	}

	found := w.hindrancesWith(leader, awaited)
	if len(found) == 0 && leader.ID == 0 {
		return []obstacle{{kind: noLeader}}
	}
	return found
}

// hindrancesWith is hindrances for the given leader, which is zero for none. The result may be empty.
func (w *World) hindrancesWith(leader raft.State, awaited []raft.ID) (found []obstacle) {
	ids := lists.Filter(w.MemberIDs(), func(id raft.ID) bool { return id == leader.ID || slices.Contains(awaited, id) })

	add := func(state obstacleKind, applies func(raft.ID) bool) {
		if list := lists.Filter(ids, applies); len(list) > 0 {
			found = append(found, obstacle{kind: state, members: list})
		}
	}
	// Nothing else matters about a member in one of these states.
	exclude := func(state obstacleKind, applies func(raft.ID) bool) {
		add(state, applies)
		ids = slices.DeleteFunc(ids, applies)
	}
	exclude(memberDown, func(id raft.ID) bool { return w.host(id).replica == nil })
	exclude(memberPaused, func(id raft.ID) bool { return w.host(id).paused })
	exclude(memberStalled, func(id raft.ID) bool { return w.host(id).stalled })
	exclude(memberIsolated, w.hasNoLink)

	found = append(found, w.faultyLinks(ids, leader.ID)...)
	add(memberOnSlowDisk, func(id raft.ID) bool { return w.host(id).slowDisk.Factor > 1 })
	add(memberRecovering, func(id raft.ID) bool { return w.host(id).core().State().Lost.Index > 0 })
	add(memberLagging, func(id raft.ID) bool {
		return leader.Members.IsVoter(id) && w.host(id).core().Last().Index < leader.MembersAt
	})
	if w.config.Network.Drop > 0 {
		found = append(found, obstacle{kind: lossyNetwork})
	}
	return found
}

// hasNoLink reports whether lasting partitions separate member id from all others, in both directions.
func (w *World) hasNoLink(id raft.ID) bool {
	ids := w.MemberIDs()
	return len(ids) > 1 && !slices.ContainsFunc(ids, func(other raft.ID) bool {
		return other != id && (w.linkFault(id, other) != blockedLink || w.linkFault(other, id) != blockedLink)
	})
}

// linkFault returns the worst fault of a link, or noObstacle.
func (w *World) linkFault(from, to raft.ID) obstacleKind {
	link := w.network.Override(from, to)
	usual := &w.config.Network
	switch {
	case w.network.FlapPeriod(from, to) > 0:
		return flappingLink
	case w.network.IsBlocked(from, to):
		return blockedLink
	case link == nil:
		return noObstacle
	case link.Drop > usual.Drop:
		return lossyLink
	case link.Latency.Max > usual.Latency.Max, link.PacketLoss > usual.PacketLoss,
		link.Bandwidth > 0 && (usual.Bandwidth == 0 || link.Bandwidth < usual.Bandwidth):
		return slowLink
	}
	return noObstacle
}

// faultyLinks returns the faults of the links among ids: only those of the leader, unless that is 0. Senders with the
// same fault toward the same receivers share an obstacle.
func (w *World) faultyLinks(ids []raft.ID, leader raft.ID) (found []obstacle) {
	for _, fault := range []obstacleKind{blockedLink, flappingLink, lossyLink, slowLink} {
		receivers := func(from raft.ID) []raft.ID {
			return lists.Filter(ids, func(to raft.ID) bool {
				matters := leader == 0 || leader == from || leader == to
				return matters && from != to && w.linkFault(from, to) == fault
			})
		}

		for _, from := range ids {
			to := receivers(from)
			if len(to) == 0 {
				continue
			}
			senders := lists.Filter(ids, func(other raft.ID) bool { return slices.Equal(receivers(other), to) })
			if from == senders[0] {
				found = append(found, obstacle{fault, senders, to})
			}
		}
	}
	return found
}
