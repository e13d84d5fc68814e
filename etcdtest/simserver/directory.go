package simserver

import (
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/reconfig"
	"github.com/castaway-kv/castaway/server/api"
)

// memberEntry describes one member.
type memberEntry struct {
	ClientURLs, PeerURLs []string
	// Published is set once the member has joined for the first time. Until then, it has no name in member lists.
	Published bool
	// Committed is set once the member's addition is committed, and Removed once its removal is.
	Committed, Removed bool
	// joining is set if a client has asked to add the member, and joinsAsLearner if so as a learner.
	joining, joinsAsLearner bool
}

// directory has an entry for each past, present and future member.
type directory map[raft.ID]*memberEntry

// Entry returns the entry of a member, and creates it if necessary.
func (d directory) Entry(id raft.ID) *memberEntry {
	if d[id] == nil {
		host := "http://" + raft.Name(id)
		d[id] = &memberEntry{ClientURLs: []string{host + ":2379"}, PeerURLs: []string{host + ":2380"}}
	}
	return d[id]
}

// Commit notes that a configuration has been committed.
func (d directory) Commit(config raft.Configuration) {
	for id, e := range d {
		// A member that was never committed is still joining, not removed.
		e.Removed = e.Committed && !config.IsMember(id)
		e.Committed = e.Committed || config.IsMember(id)
	}
}

// isPublished reports whether a member has ever joined.
func (d directory) isPublished(id raft.ID) bool { return d.Entry(id).Published }

// Describe returns the members of a configuration as clients know them.
func (d directory) Describe(config raft.Configuration) (list []api.Member) {
	for _, id := range config.Members() {
		e := d.Entry(id)
		m := api.Member{ID: uint64(id), PeerURLs: e.PeerURLs, Learner: !config.IsVoter(id)}
		if e.Published {
			m.Name = raft.Name(id)
			m.ClientURLs = e.ClientURLs
		}
		list = append(list, m)
	}
	return list
}

// memberView is what the member that gets a request knows. Its Config is the one that the member has applied.
type memberView struct {
	directory
	reconfig.View
}

// grpcRefusals pairs the errors of package reconfig with the gRPC errors that clients get for them.
var grpcRefusals = []struct{ refusal, grpc error }{
	{reconfig.ErrUnhealthy, rpctypes.ErrGRPCUnhealthy},
	{reconfig.ErrTooManyLearners, rpctypes.ErrGRPCTooManyLearners},
	{reconfig.ErrLearnerNotReady, rpctypes.ErrGRPCLearnerNotReady},
	{reconfig.ErrBadTransferee, rpctypes.ErrGRPCBadLeaderTransferee},
	{reconfig.ErrTooManyMembers, status.Error(codes.FailedPrecondition, reconfig.ErrTooManyMembers.Error())},
}

// translateRefusal returns the gRPC error for an error of package reconfig, and any other error as it is.
func translateRefusal(err error) error {
	for _, pair := range grpcRefusals {
		if errors.Is(err, pair.refusal) {
			return pair.grpc
		}
	}
	return err
}

// Add enters a new member with an ID above lastID, and returns the action that adds it to the cluster.
func (v memberView) Add(lastID raft.ID, peerURLs []string, learner bool) (raft.ID, action.Action, error) {
	// Additions that are not yet committed count too.
	id := lastID + 1
	size := reconfig.Size{Members: len(v.Config.Members()), Learners: len(v.Config.Learners)}
	for other, e := range v.directory {
		if e.joining && !e.Committed {
			id = max(id, other+1)
			size.Members++
			if e.joinsAsLearner {
				size.Learners++
			}
		}
	}

	if v.isPeerURLTaken(id, peerURLs) {
		return 0, nil, rpctypes.ErrGRPCPeerURLExist
	}
	if err := size.HasRoom(id, learner); err != nil {
		return 0, nil, err
	}

	e := v.Entry(id)
	e.PeerURLs = peerURLs
	e.joining, e.joinsAsLearner = true, learner
	if learner {
		return id, action.Reconfigure{AddLearner: targets(id)}, nil
	}
	return id, action.Reconfigure{AddVoter: targets(id)}, nil
}

func targets(id raft.ID) []action.Target { return []action.Target{action.Target(id)} }

// isPeerURLTaken reports whether a present or joining member other than self has one of urls.
func (v memberView) isPeerURLTaken(self raft.ID, urls []string) bool {
	for id, e := range v.directory {
		isPresent := v.Config.IsMember(id) || (e.joining && !e.Committed)
		hasURL := slices.ContainsFunc(e.PeerURLs, func(url string) bool { return slices.Contains(urls, url) })
		if id != self && isPresent && hasURL {
			return true
		}
	}
	return false
}
