package replica

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
)

// ErrTooManyRequests is returned when too many requests are waiting for a majority. The request has not taken effect
// and never will.
var ErrTooManyRequests = errors.New("etcdserver: too many requests")

// ErrTransferring means that the leader accepts no requests because a leadership transfer is in progress. The text
// comes from etcd-io/raft.
var ErrTransferring = errors.New("raft proposal dropped")

// NotLeaderError refuses a request that only the leader can serve, such as one about the
// remaining time of a lease, or any request if the member does not forward (§8).
type NotLeaderError struct {
	// Leader is the member to retry on.
	Leader raft.ID
}

func (e *NotLeaderError) Error() string {
	return say.Sprintf("etcdserver: not leader; ask member %d", e.Leader)
}

// notLeader returns a NotLeaderError, or kv.ErrNoLeader if the leader is unknown.
func notLeader(leader raft.ID) error {
	if leader == 0 {
		return kv.ErrNoLeader
	}
	return &NotLeaderError{leader}
}

// proposal is a client's request that was proposed to Raft and has not been applied yet.
type proposal struct {
	sequence uint64
	ticket   uint64
	// term is the term in which the request was proposed or forwarded. No leader appends it in another term.
	term raft.Term
	// maybeApplied is set if an installed snapshot may include the proposal, or if it is a membership change whose
	// joint configuration is committed. It then can't be reported as failed.
	maybeApplied bool
}

// handleRequest processes a client's operation.
func (r *Replica) handleRequest(now time.Duration, in Request) {
	read, _ := in.Request.(kv.RangeRequest)
	_, isKeepAlive := in.Request.(kv.LeaseKeepAliveRequest)

	switch err := r.config.Machine.Limits.Validate(in.Request); {
	case err != nil:
		r.refuse(in.Ticket, err)
	case read.Serializable:
		r.serveLocally(now, in)
	case isKeepAlive && r.config.Standalone && r.serveLocally(now, in):
	// The lease is renewed without Raft.
	case r.isLearner():
		r.refuse(in.Ticket, kv.ErrNotSupportedForLearner)
	case r.config.Raft.Options.Forward && !r.knowsLeader():
		r.awaitLeader(now, in)
	default:
		r.submit(now, in)
	}
}

// submit hands a client's request to Raft: a read as a ReadIndex request, anything else as a proposal.
func (r *Replica) submit(now time.Duration, in Request) {
	if x, ok := in.Request.(kv.LeaseGrantRequest); ok {
		in.Request = r.assignLeaseID(x)
	}

	if IsRead(in.Request) {
		r.startRead(now, in)
		return
	}
	r.stepRaft(now, raft.Propose{Request: r.trackProposal(in.Ticket), Data: r.encodeEntry(in)})
}

// trackProposal records that the client request with ticket is about to be proposed, and returns the ID to use.
func (r *Replica) trackProposal(ticket uint64) raft.RequestID {
	id := r.nextID()
	r.pending = append(r.pending, proposal{sequence: id.Sequence, ticket: ticket, term: r.node.Term()})
	return id
}

// proposeInternal proposes a request of this member's own, for which no client waits.
func (r *Replica) proposeInternal(now time.Duration, request kv.Request) {
	r.stepRaft(now, raft.Propose{Request: r.nextID(), Data: r.encodeEntry(Request{Request: request})})
}

// isLearner reports whether this member is a non-voter. As in etcd, a learner serves only serializable reads.
func (r *Replica) isLearner() bool { return slices.Contains(r.node.Members().Learners, r.id) }

// refuse replies with err to the client request that ticket identifies.
func (r *Replica) refuse(ticket uint64, err error) { r.reply(Reply{Ticket: ticket, Err: err}) }

// nextID returns the ID for the next proposal or read.
func (r *Replica) nextID() raft.RequestID {
	r.sequence++
	return raft.RequestID{Member: r.id, Incarnation: r.incarnation, Sequence: r.sequence}
}

// assignLeaseID chooses a cluster-wide unique ID for a grant that has none.
func (r *Replica) assignLeaseID(x kv.LeaseGrantRequest) kv.LeaseGrantRequest {
	for x.ID == 0 {
		// A lease ID is positive: 15 bits of member, 16 of incarnation, and 32 of the number of this request.
		x.ID = kv.LeaseID(uint64(r.id)&0x7fff<<48 | uint64(uint16(r.incarnation))<<32 | uint64(uint32(r.sequence+1)))
		if r.config.NewLeaseID != nil {
			x.ID = r.config.NewLeaseID()
		}
		if r.machine.Leases().Granted(x.ID) { // a client chose the same ID, or a restored backup contains it
			x.ID = 0
			r.sequence++
		}
	}
	return x
}

// proposalDeadline returns when proposeDue next has something to propose.
func (r *Replica) proposalDeadline() time.Duration {
	if r.disk.full {
		return raft.Never
	}
	return r.machine.Wake()
}

// proposeDue proposes the revocation of expired leases, and alarms. These proposals are valid only in the leader's
// own term and are never forwarded.
func (r *Replica) proposeDue(now time.Duration) {
	if r.primaryTerm == 0 || r.proposalDeadline() > now {
		return
	}

	// Collect the requests first, because a step of Raft can change the machine.
	var due []kv.Request
	for request := range r.machine.DueProposals(now) {
		due = append(due, request)
		r.budget.Spend(EntryCost(""))
		if r.budget <= 0 {
			break
		}
	}

	for _, request := range due {
		r.proposeInternal(now, request)
	}
}

// AppendEntry appends the data of a raft.Normal entry to dst: the ticket, the caller, and the operation.
func AppendEntry(dst []byte, in Request) []byte {
	return auth.AppendRequest(binary.AppendUvarint(dst, in.Ticket), in.Caller, in.Request)
}

// encodeEntry returns the log entry data for req.
func (r *Replica) encodeEntry(req Request) string {
	r.entryBuffer = AppendEntry(r.entryBuffer[:0], req)
	data := string(r.entryBuffer)
	if len(data) > maxEntryBufferBytes {
		r.entryBuffer = nil
	}
	return data
}

// maxEntryBufferBytes limits the buffer that encodeEntry keeps for reuse, so that one huge request doesn't occupy
// memory forever. Any request within etcd's default size limit fits.
const maxEntryBufferBytes = 2 << 20

// DecodeEntry decodes the data of a raft.Normal entry. If a member proposed the request itself, the Ticket is 0 and the
// Caller is internal.
func DecodeEntry(data string) (in Request, err error) {
	ticket, n := binary.Uvarint([]byte(data[:min(len(data), binary.MaxVarintLen64)]))
	if n <= 0 {
		return in, say.Errorf("replica: a command of %d bytes has no ticket", len(data))
	}

	in.Caller, in.Request, err = auth.DecodeRequest(data[n:])
	in.Ticket = ticket
	if ticket == 0 {
		in.Caller = auth.Caller{Credential: auth.Internal}
	}
	return in, err
}

// EntryCost returns the budget that proposing or applying an entry with the given data uses up, apart from its keys.
func EntryCost(data string) int { return 2 + len(data)/256 }

// commit applies newly committed entries, or queues them for later steps.
func (r *Replica) commit(now time.Duration, entries []raft.Entry) {
	if len(r.unapplied) == 0 { // otherwise earlier entries must be applied first
		entries = r.applyWithinBudget(now, entries)
	}
	r.unapplied = append(r.unapplied, entries...)
}

// applyQueued applies entries that earlier steps have left.
func (r *Replica) applyQueued(now time.Duration) {
	queued := r.unapplied
	r.unapplied = r.applyWithinBudget(now, queued)
	if r.config.Standalone { // after a start, this array has the whole log
		clear(queued[:len(queued)-len(r.unapplied)])
	}
}

// applyWithinBudget applies entries until the step's budget is used up, and returns the rest.
func (r *Replica) applyWithinBudget(now time.Duration, entries []raft.Entry) (rest []raft.Entry) {
	for i := range entries {
		if r.budget <= 0 {
			return entries[i:]
		}
		r.apply(now, &entries[i])
		r.budget.Spend(EntryCost(entries[i].Data))
	}
	return nil
}

// Execute authorizes a request and applies it, as a member does with an entry or a read. The response and the budget
// are as in [machine.Machine.ApplyWithin].
func Execute(
	m *machine.Machine, now time.Duration, caller auth.Caller, request kv.Request, budget *mvcc.Budget,
) (kv.Response, error) {
	if err := m.Authorize(caller, request); err != nil {
		return nil, err
	}
	return m.ApplyWithin(now, request, budget)
}

// execute is Execute within the step's budget.
func (r *Replica) execute(now time.Duration, in Request) (kv.Response, error) {
	response, err := Execute(r.machine, now, in.Caller, in.Request, &r.budget)
	if err != nil || r.config.DeferReads {
		return response, err
	}
	return mvcc.Finisher{}.Finish(response)
}

// apply applies a committed entry and replies to the client that waits for it.
func (r *Replica) apply(now time.Duration, e *raft.Entry) {
	if e.Term == r.node.Term() {
		r.promoteIfLeader(now)
	}
	r.applied = e.Position()
	r.discardableBytes += int64(len(e.Data))

	a := AppliedEntry{Position: e.Position()}
	switch e.Kind {
	case raft.Normal:
		in, err := DecodeEntry(e.Data)
		a.Ticket = in.Ticket
		a.Caller = in.Caller
		a.Request = in.Request
		a.Err = err
		if err == nil {
			a.Response, a.Err = r.execute(now, in)
		}
		r.replyToProposer(e, a.Response, a.Err)
	case raft.ConfigChange:
		a.Members = r.applyConfigChange(e)
	case raft.NoOp:
	}

	a.Revision = r.machine.Store().Revision()
	r.out.Applied = append(r.out.Applied, a)
	r.refuseStaleProposals(e.Term)
}

// MachineAfter returns a copy of the state machine that has also applied entries, which must directly follow
// [Replica.Applied]. The replica does not change. The copy is for comparing members, and its leases never expire.
func (r *Replica) MachineAfter(entries []raft.Entry) *machine.Machine {
	m := r.machine.CloneState()
	for _, e := range entries {
		if e.Kind != raft.Normal {
			continue
		}
		if in, err := DecodeEntry(e.Data); err == nil {
			_, _ = Execute(m, 0, in.Caller, in.Request, nil) // a failed request is an ordinary part of the log
		}
	}
	return m
}

// replyToProposer sends the result of applying e to the waiting client, if this member proposed e.
func (r *Replica) replyToProposer(e *raft.Entry, response kv.Response, err error) {
	if e.Request.Member != r.id || e.Request.Incarnation != r.incarnation {
		return
	}
	if p, ok := r.takeProposal(e.Request.Sequence); ok {
		r.reply(Reply{p.ticket, response, err, e.Index})
	}
}

// takeProposal removes and returns the pending proposal with the given RequestID.Sequence, or false if there is none.
func (r *Replica) takeProposal(sequence uint64) (proposal, bool) {
	i, ok := slices.BinarySearchFunc(r.pending, sequence, func(p proposal, s uint64) int {
		return cmp.Compare(p.sequence, s)
	})
	if !ok {
		return proposal{}, false
	}

	p := r.pending[i]
	if i == 0 && len(r.pending) > 64 { // shifting a long queue for each reply would be quadratic
		r.pending = r.pending[1:]
	} else {
		r.pending = slices.Delete(r.pending, i, i+1)
	}
	return p, true
}

// refuseStaleProposals fails the pending proposals from terms before appliedTerm, the term of an entry that was just
// applied. Terms in the log never decrease, so these proposals can no longer commit.
func (r *Replica) refuseStaleProposals(appliedTerm raft.Term) {
	k := 0
	for ; k < len(r.pending) && r.config.Rules.IsRefused(r.pending[k].term, appliedTerm); k++ {
		if !r.pending[k].maybeApplied {
			r.refuse(r.pending[k].ticket, kv.ErrLeaderChanged)
		}
	}
	if k > 0 {
		r.pending = slices.Delete(r.pending, 0, k)
	}
}

// markMaybeApplied marks the outcome of pending proposals from terms up to snapshotTerm as unknown. The snapshot that
// was just installed may include them, so they must not be reported as failed.
func (r *Replica) markMaybeApplied(snapshotTerm raft.Term) {
	for i := 0; i < len(r.pending) && r.pending[i].term <= snapshotTerm; i++ {
		r.pending[i].maybeApplied = true
	}
}

// handleRefusal returns an error to the client whose proposal or read Raft has refused.
func (r *Replica) handleRefusal(x raft.Refusal) {
	err := refusalError(x)
	if p, ok := r.takeProposal(x.Request.Sequence); ok {
		r.refuse(p.ticket, err)
		return
	}

	if i := slices.IndexFunc(r.reads, func(q pendingRead) bool { return q.sequence == x.Request.Sequence }); i >= 0 {
		r.refuse(r.reads[i].Ticket, err)
		r.reads = slices.Delete(r.reads, i, i+1)
	}
}

// refusalError converts Raft's rejection of a proposal or read to the error that the client gets.
func refusalError(x raft.Refusal) error {
	switch x.Reason {
	case raft.NoLeader:
		return kv.ErrNoLeader
	case raft.NotLeader:
		return notLeader(x.Leader)
	case raft.LeaderChanged:
		return kv.ErrLeaderChanged
	case raft.Transferring:
		return ErrTransferring
	case raft.TooMuchUncommitted:
		return ErrTooManyRequests
	case raft.ChangePending:
		return ErrChangePending
	case raft.TimedOut:
		return kv.ErrTimeout
	case raft.BadChange:
		return kv.ErrMemberNotLearner // the requested configuration is already in force
	}
	panic(say.Sprintf("replica: unknown reason %d", x.Reason))
}

// reply queues x, the outcome of a client request, for the caller of Step to deliver.
func (r *Replica) reply(x Reply) { r.out.Replies = append(r.out.Replies, x) }
