package replica

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// Nothing in Raft shows that the store of a member differs from the others'. Like etcd's, members
// therefore compare hashes of their stores. In etcd the leader asks the others; here they ask the
// leader, as for leases.

// comparison is a member's comparison of its store with the leader's.
type comparison struct {
	// next is when the next one begins.
	next time.Duration
	// sequence is that of the question in progress, 0 if there is none.
	sequence uint64
	// hash of this member's store at the revision in question.
	hash string
	// differs means that the alarm must be raised.
	differs bool
}

// compareStores asks the leader for its hash when it is time, and raises the alarm if it has
// answered with another one than this member's. An alarm that is lost is raised after the next
// comparison.
func (r *Replica) compareStores(now time.Duration) {
	if r.config.CorruptCheckTime <= 0 {
		return
	}
	c := &r.comparison
	if c.differs {
		c.differs = false
		alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: uint64(r.id), Alarm: kv.Corrupt}
		r.stepCore(now, raft.Propose{Request: r.nextID(), Data: encode(Request{Request: alarm})})
	}
	if c.next <= now {
		*c = comparison{next: now + r.config.CorruptCheckTime}
		if leader := r.node.Leader(); leader != 0 && leader != r.id && !r.hasRaised(kv.Corrupt) {
			revision := r.Store().Revision()
			id := r.nextID()
			c.sequence, c.hash = id.Sequence, r.hashAt(revision)
			r.stepCore(now, raft.Read{Request: id, Query: hashQuestion(revision)})
		}
	}
	r.out.Wake = min(r.out.Wake, c.next)
}

// compared takes the leader's answer. It is "" if the leader has compacted the revision.
func (c *comparison) compared(answer string) {
	c.sequence, c.differs = 0, answer != "" && answer != c.hash
}

func (r *Replica) hasRaised(alarm kv.Alarm) bool {
	return slices.Contains(r.machine.Alarms(), kv.MemberAlarm{Member: uint64(r.id), Alarm: alarm})
}

// asksHash is the first byte of a question for a hash. No request begins with it.
const asksHash = 0

func hashQuestion(at kv.Revision) string {
	return string(binary.AppendUvarint([]byte{asksHash}, uint64(at)))
}

// answerHash answers a question for a hash. ok is false for other questions.
func (r *Replica) answerHash(question string) (answer string, ok bool) {
	if question[0] != asksHash {
		return "", false
	}
	revision, _ := binary.Uvarint([]byte(question[1:]))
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
