package replica

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// Raft does not notice if a member's store diverges. As in etcd, members therefore compare hashes of their stores. In
// etcd the leader polls the followers; here each follower queries the leader, as it does for leases.

// corruptionCheck is the state of the periodic comparison of this member's store with the leader's.
type corruptionCheck struct {
	// nextAt is when this member next compares its store's hash with the leader's.
	nextAt time.Duration
	// sequence is the RequestID.Sequence of the pending request for the leader's hash, or 0 if there is none.
	sequence uint64
	// deadline is when the pending request is abandoned.
	deadline time.Duration
	// hash is the local store's hash at the revision for which the leader's hash was requested.
	hash string
	// mismatch is set if the leader's store hash differed from this member's, until the Corrupt alarm is proposed.
	mismatch bool
}

// checkCorruption periodically queries the leader's hash, and proposes the Corrupt alarm after a mismatch. If that
// proposal is lost, the next check repeats it.
func (r *Replica) checkCorruption(now time.Duration) {
	if r.config.CorruptCheckTime <= 0 {
		return
	}

	c := &r.corruptionCheck
	if c.mismatch {
		c.mismatch = false
		alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: uint64(r.id), Alarm: kv.Corrupt}
		r.proposeInternal(now, alarm)
	}

	if c.nextAt <= now {
		c.nextAt = now + r.config.CorruptCheckTime
		if isWaiting := c.sequence != 0 && now < c.deadline; !isWaiting {
			r.requestHash(now)
		}
	}

	r.out.Wake = min(r.out.Wake, c.nextAt)
}

// requestHash abandons any pending comparison and starts a new one, if this member is a follower.
func (r *Replica) requestHash(now time.Duration) {
	c := &r.corruptionCheck
	c.sequence = 0
	if leader := r.node.Leader(); leader == 0 || leader == r.id || r.hasRaisedCorrupt() {
		return
	}

	revision := r.Store().Revision()
	id := r.nextID()
	c.sequence = id.Sequence
	c.deadline = now + HashTimeout(r.config.CorruptCheckTime, r.config.Raft.MinElectionTimeout)
	c.hash = r.hashAt(revision)
	r.stepRaft(now, raft.Read{Request: id, Query: hashQuery(revision), Deadline: c.deadline})
}

// HashTimeout returns how long a follower waits for the leader's hash, given Config.CorruptCheckTime. If a short
// interval were the limit, every reply would come too late and no corruption would ever be found.
//
// A reply takes up to three round trips: one to the leader, one for the round of heartbeats that is already under way,
// and one for the round that confirms the read. In a cluster that can keep a leader, each fits in an election timeout.
func HashTimeout(interval, minElectionTimeout time.Duration) time.Duration {
	return max(interval, 3*minElectionTimeout)
}

// compareHash records whether leaderHash, the hash of the leader's store, differs from the local hash at the same
// revision. An empty leaderHash counts as a match: the leader has compacted that revision.
func (c *corruptionCheck) compareHash(leaderHash string) {
	c.sequence = 0
	c.mismatch = leaderHash != "" && leaderHash != c.hash
}

// hasRaisedCorrupt reports whether the Corrupt alarm is active for this member.
func (r *Replica) hasRaisedCorrupt() bool {
	return slices.Contains(r.machine.Alarms(), kv.MemberAlarm{Member: uint64(r.id), Alarm: kv.Corrupt})
}

// hashQueryTag is the first byte of a hash query. No encoded kv.Request starts with it.
const hashQueryTag = 0

// hashQuery encodes a request for the hash of the leader's store at rev. A follower sends it in raft.Read.Query.
func hashQuery(rev kv.Revision) string {
	return string(binary.AppendUvarint([]byte{hashQueryTag}, uint64(rev)))
}

// serveHashQuery returns the store hash that a follower's corruption check requests. ok is false if query is a lease
// request instead.
func (r *Replica) serveHashQuery(query string) (hash string, ok bool) {
	if query[0] != hashQueryTag {
		return "", false
	}

	revision, _ := binary.Uvarint([]byte(query[1:]))
	if kv.Revision(revision) > r.Store().Revision() {
		// This member has applied all that the follower had, so the same entries have made more changes there.
		return "ahead", true // equals no hash
	}
	return r.hashAt(kv.Revision(revision)), true
}

// hashAt returns the hash of this member's store at a revision, "" if it can't be read any more.
func (r *Replica) hashAt(revision kv.Revision) string {
	hash, err := r.Store().HashAt(revision)
	if err != nil {
		return ""
	}
	return string(binary.BigEndian.AppendUint64(nil, hash))
}
