package replica

import (
	"errors"

	"github.com/castaway-kv/castaway/raft"
)

// ErrRemoved: the member was removed from the cluster, and must not start again.
var ErrRemoved = errors.New("it was removed from the cluster")

// setAppliedMembers records the configuration as of the last applied entry. A member that was removed has its driver
// stop it, as in etcd. Without raft.Options.Forward it keeps running, as in the paper (§6).
func (r *Replica) setAppliedMembers(members raft.Configuration) {
	if r.config.Raft.Options.Forward && r.members.IsMember(r.id) && !members.IsMember(r.id) {
		r.out.Removed = true
	}
	r.members = members
}
