package etcdraft

import (
	"slices"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// processReadys drains RawNode's Ready structs into c.out, and then fails pending reads if the leader has changed.
func (c *Core) processReadys() {
	for c.node.HasReady() {
		ready := c.node.Ready()
		if commit := raft.Index(ready.GetCommit()); ready.HardState != nil && commit > c.commit {
			c.commit = commit
			c.committedBy = c.Members()
		}
		c.releaseReads(ready.ReadStates)
		c.dispatch(ready.Messages)
		c.submitDeferredReads()
	}
	c.abortReads()
}

// dispatch passes the messages of one Ready to the disk, the network and the state machine.
func (c *Core) dispatch(list []*pb.Message) {
	// Store first, to learn the number of the disk write that the messages must wait for. 0 means none.
	after := c.lastWrite
	for _, m := range list {
		if m.GetTo() == etcd.LocalAppendThread {
			after = c.store(m)
		}
	}
	if c.options.SendBeforeSync {
		after = 0
	}

	for _, m := range list {
		switch m.GetTo() {
		case etcd.LocalAppendThread:
			c.deferResponses(m.GetResponses())
		case etcd.LocalApplyThread:
			c.apply(m)
		default:
			c.send(m, after)
		}
	}
	c.deliverStorageResponses()
}

// deferResponses holds back the responses to a MsgStorageAppend until all writes so far are durable.
func (c *Core) deferResponses(list []*pb.Message) {
	after := c.lastWrite
	if c.options.AckBeforeSync {
		after = 0
	}

	for _, m := range list {
		if raft.ID(m.GetTo()) == c.config.ID {
			c.storageResponses = append(c.storageResponses, storageResponse{after, m})
		} else {
			c.send(m, after)
		}
	}
}

// send adds m to the output. The message is sent once the disk write with sequence number writeSeq is durable, or
// immediately if writeSeq is 0.
func (c *Core) send(m *pb.Message, writeSeq uint64) {
	to := raft.ID(m.GetTo())
	messages := []raft.Message{c.toCastaway(m)}
	if c.options.runsCastaway(to) {
		messages = c.toCastawayMember(m)
	}
	for _, x := range messages {
		c.out.Sends = append(c.out.Sends, raft.Send{To: to, After: c.pendingWrite(writeSeq), Message: x})
	}
}

// pendingWrite returns writeSeq, or 0 if that write is durable.
func (c *Core) pendingWrite(writeSeq uint64) uint64 {
	if writeSeq <= c.durableWrite {
		return 0
	}
	return writeSeq
}

// apply adds the committed entries of the MsgStorageApply m to the output, applies configuration changes, and
// acknowledges m to RawNode.
func (c *Core) apply(m *pb.Message) {
	for _, e := range m.GetEntries() {
		entry := toEntry(e)
		c.applied = entry.Index
		if entry.Kind == raft.ConfigChange {
			c.applyChange(&entry)
		}
		c.out.Committed = append(c.out.Committed, entry)
	}

	for _, response := range m.GetResponses() {
		_ = c.node.Step(response)
	}
}

// releaseReads moves the pending reads that readStates confirms to the output, each with its read index.
func (c *Core) releaseReads(readStates []etcd.ReadState) {
	for _, r := range readStates {
		request := decodeRequest(r.RequestCtx)
		if i := slices.Index(c.reads, request); i >= 0 {
			c.reads = slices.Delete(c.reads, i, i+1)
			c.out.Reads = append(c.out.Reads, raft.ReadReady{Request: request, Index: raft.Index(r.Index)})
		}
	}
}

// abortReads rejects all pending ReadIndex requests if the term or the leader has changed since the last call. It
// drops the deferred ones of other members, which reject them when they notice the same change.
func (c *Core) abortReads() {
	now := leadership{c.Term(), c.Leader()}
	if c.readLeader == now {
		return
	}

	c.readLeader = now
	// The followers' reports also count only for one leader and term.
	clear(c.followersApplied)
	for _, request := range c.reads {
		c.refuse(request, raft.LeaderChanged)
	}
	c.reads, c.deferredReads = nil, nil
}
