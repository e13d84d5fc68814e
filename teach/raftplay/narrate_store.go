package raftplay

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/report/display"
)

// waiter is a client's key in the queue of a lock or an election.
type waiter struct {
	queue.Waiter
	client string
	// prize is what the client achieves once its key is the oldest, such as "holds the lock".
	prize string
	state waiterState
}

// waiterState is what has been said about a waiter.
//
//	queued ───► holding ───► lostLock
//	   │           │
//	   └─► left ◄──┘
type waiterState int

const (
	// queued is the state of a waiter whose key is not known to be the oldest.
	queued waiterState = iota
	// holding means that its key is the oldest, so it holds the lock or has won the election.
	holding
	// lostLock means that somebody else has deleted the key of a holder, for example because its lease has expired. The
	// client still believes that it has the lock, so the waiter is kept until a renewal fails.
	lostLock
	// left means that the holder has deleted its own key, or that the key was deleted before its turn.
	left
)

// Quote returns a key or a value as it can stand in a sentence: as it was typed, but truncated, and with escapes for
// the characters that would garble a page. Text that is empty, or has a space or an escape, gets quotation marks.
func Quote(text string) string {
	if shown := shorten(text); shown != "" && !strings.Contains(shown, " ") && escape.Line(text) == text {
		return shown
	}
	return "“" + shorten(text) + "”"
}

func shorten(text string) string {
	const maxLength = 24
	return display.Truncate(escape.Line(text), maxLength)
}

// NameSpan returns a key or a range of keys as it can stand in a sentence.
func NameSpan(s kv.Span) string {
	switch {
	case s.End == "":
		return Quote(s.Key)
	case s == kv.Prefix(""):
		return "all keys"
	case s == kv.Prefix(s.Key):
		return "the keys under " + Quote(s.Key)
	case s.End == "\x00": // etcd's notation for a range without an end
		return "the keys from " + Quote(s.Key) + " onward"
	}
	return "the keys from " + Quote(s.Key) + " up to " + Quote(s.End)
}

// namePair formats a write. A value of LunchKey stands alone, as in "sushi". Others have their key, as in "a = 1".
func namePair(key, value string) string {
	if key == LunchKey && value != "" {
		return formatPair(key, value)
	}
	return Quote(key) + " = " + Quote(value)
}

// nameWrite returns a noun for a request in the log, such as "sushi" or "the transaction".
func (r *Recorder) nameWrite(request kv.Request) string {
	switch request := request.(type) {
	case kv.PutRequest:
		if request.IgnoreValue {
			return "the write"
		}
		if r.TracksStore {
			return namePair(request.Key, request.Value)
		}
		return formatPair(request.Key, request.Value)
	case kv.DeleteRangeRequest:
		return "the deletion"
	case kv.TxnRequest:
		if joined, joins := display.WaiterOf(request); joins {
			return "the key under " + Quote(joined.Queue+"/")
		}
		return "the transaction"
	case kv.LeaseGrantRequest:
		return "the new lease"
	case kv.LeaseRevokeRequest:
		return "the lease revocation"
	case kv.CompactRequest:
		return "the compaction"
	}
	return "the request"
}

// isLockStep reports whether request is one of the two writes with which a client takes a lock: it gets a lease, and
// then puts its key into the lock's queue. Every request for a lease counts, because its purpose is not known yet.
func isLockStep(request kv.Request) bool {
	_, isGrant := request.(kv.LeaseGrantRequest)
	_, joins := display.WaiterOf(request)
	return isGrant || joins
}

// IsLockRead reports whether request is one of the reads with which a client in a lock's queue checks whether it is its
// turn: a read of the key before its own, or of its own key.
func (r *Recorder) IsLockRead(request kv.Request) bool {
	read, ok := request.(kv.RangeRequest)
	return ok && slices.ContainsFunc(r.waiters, func(x waiter) bool {
		return read == x.Predecessor() || read == kv.Get(x.Key)
	})
}

// describeResponse says what a client learns from a successful request, and counts the success. Once a turn has more
// than maxSuccesses, their number replaces all routine sentences.
func (r *Recorder) describeResponse(e *trace.Event, x *waitingRequest, op *record.Op) {
	client := DisplayName(op.Name)
	member := raft.Name(op.Member)
	r.lastSentence = e.Time
	if r.TracksRequests && !r.isUp(op.Member) {
		r.add("%s’s response was already on its way.", member)
	}

	switch response := op.Response.(type) {
	case kv.RangeResponse:
		r.describeValues(op, response)
	case kv.TxnResponse:
		r.describeTxn(op, response)
	case kv.DeleteRangeResponse:
		r.addRoutine("%s has deleted %s.", client, english.Count(int(response.Deleted), "key"))
	case kv.LeaseGrantResponse:
		r.addRoutine("%s gets a lease with a TTL of %d s.", client, response.TTL)
		r.outcome = client + "’s lease will expire unless it is renewed."
	case kv.LeaseTimeToLiveResponse:
		status := fmt.Sprintf("has %d s left", max(0, response.TTL))
		if response.Granted == 0 {
			status = "doesn’t exist"
		}
		r.addRoutine("%s tells %s that the lease %s.", member, client, status)
	case kv.CompactResponse:
		r.add("Revisions before %d can no longer be read.", op.Request.(kv.CompactRequest).Revision)
	default:
		if !x.isCommitted && !r.OmitsFallbacks { // otherwise, the sentence about the commit is enough
			r.addRoutine("%s acknowledges %s to %s.", member, r.nameWrite(op.Request), client)
		}
	}

	if op.Request == kv.Request(healthCheck) { // one sentence covers all members, so it needs no count
		return
	}
	r.successes++
	if r.successes > maxSuccesses {
		r.sentences = slices.DeleteFunc(r.sentences, func(s sentence) bool { return s.tag.kind == routine })
		r.addRoutine("%d requests have been answered.", r.successes)
		r.outcome = ""
	}
}

// healthCheck is the request of etcdctl endpoint health. Any response is a success.
var healthCheck = kv.Get("health")

// describeValues says what a read has returned. With ExplainsSafety, it also points out a stale read.
func (r *Recorder) describeValues(op *record.Op, response kv.RangeResponse) {
	client := DisplayName(op.Name)
	member := raft.Name(op.Member)
	read := op.Request.(kv.RangeRequest)
	when := ""
	if read.Revision > 0 {
		when = fmt.Sprint(", as of revision ", read.Revision)
	}

	isSingleValue := read.End == "" && !read.KeysOnly && int(response.Count) == len(response.KVs)
	switch {
	case response.More && len(response.KVs) > 0:
		text := "%s finds %d keys%s but sends %s only %d because of the limit."
		r.addRoutine(text, member, response.Count, when, client, len(response.KVs))
	case !isSingleValue:
		keys := english.Count(int(response.Count), "key")
		r.addRoutine("%s finds %s for %s%s.", member, keys, client, when)
	case read == healthCheck && len(response.KVs) == 0:
		r.addAbout(op.Member, "serves a read, so it counts as healthy", "serve a read, so they count as healthy")
	case len(response.KVs) == 0:
		r.addRoutine("%s tells %s that there is no %s%s.", member, client, Quote(read.Key), when)
	default:
		value := r.nameWrite(kv.PutRequest{Key: read.Key, Value: response.KVs[0].Value})
		r.addRoutine("%s returns %s to %s%s.", member, value, client, when)
		r.outcome = fmt.Sprintf("%s read %s.", client, value)
	}

	if r.ExplainsSafety && op.Stale {
		allowed := ""
		if read.Serializable {
			allowed = ", which --consistency=s allows"
		}
		text := "This is a stale read%s: it shows revision %d, but a newer write was already committed."
		r.add(text, allowed, cmp.Or(read.Revision, response.Revision)).Tone = ToneNo
		r.outcome = client + " read a stale value."
	}
}

// describeTxn handles the response to a transaction. If that has joined the queue of a lock, it says whether the client
// holds the lock or has to wait. describeEffect has already explained a compare that went through the log.
func (r *Recorder) describeTxn(op *record.Op, response kv.TxnResponse) {
	joined, joins := display.WaiterOf(op.Request)
	if i := slices.IndexFunc(r.waiters, func(x waiter) bool { return x.Key == joined.Key }); joins && i >= 0 {
		r.describePlace(&r.waiters[i], "")
	} else if replica.IsRead(op.Request) {
		r.describeCompare(op.Member, op.Request.(kv.TxnRequest), response)
	}
	if !joins && !response.Succeeded {
		r.outcome = DisplayName(op.Name) + "’s compare failed."
	}
}

// describeCompare says whether the compare of txn has held at a member, and which values have decided that.
func (r *Recorder) describeCompare(member raft.ID, txn kv.TxnRequest, response kv.TxnResponse) {
	var values []string
	for _, f := range trace.Findings(cmp.Or(r.world.Store(member), r.world.CommittedStore()), txn, response) {
		if f.Failed != response.Succeeded {
			values = append(values, formatFinding(&f))
		}
	}
	reason := display.Clip(strings.Join(values, "; "))

	switch {
	case len(txn.Compare) == 0: // it always succeeds
	case response.Succeeded:
		r.addRoutine("%s.", withReason("The compare succeeds", reason))
	case kv.Wrote(response):
		r.add("%s.", withReason("The compare fails, so the other branch runs", reason)).Tone = ToneVote
	default:
		r.add("%s.", withReason("The compare fails, so nothing is written", reason)).Tone = ToneVote
	}
}

// formatFinding returns what a comparison has found, as in "the version of a is 2, not 1".
func formatFinding(f *kv.Finding) string {
	key := Quote(f.Pair.Key)
	field := "the " + f.Target.FieldName() + " of " + key
	actual, operand := fmt.Sprint(f.Target.Number(f.Pair)), fmt.Sprint(f.Number)
	switch isMissing := f.Pair.Version == 0; {
	case isMissing && f.Target == kv.TargetValue:
		return key + " doesn’t exist, so it has no value to compare"
	case isMissing:
		field = key + " doesn’t exist, so its " + f.Target.FieldName()
	case f.Target == kv.TargetValue:
		actual, operand = display.Contrast(f.Pair.Value, f.Value, Quote)
	case f.Target == kv.TargetLease:
		actual, operand = f.Pair.Lease.String(), kv.LeaseID(f.Number).String()
	}

	text := field + " is " + actual
	order := map[kv.Operator]string{kv.Less: "less than ", kv.Greater: "greater than "}[f.Operator]
	if order != "" && !f.Failed {
		text += ", which is " + order + operand
	} else if order != "" || f.Failed == (f.Operator == kv.Equal) {
		text += ", not " + order + operand
	}
	return text + map[kv.Cause]string{
		kv.ByteOrder:  " (values are compared byte by byte)",
		kv.WrongField: " (that is its " + f.Meant.FieldName() + ")",
	}[f.Cause]
}

// describeRenewal reports a renewal of a lease that finds the lease gone, the first one in each turn that succeeds, and
// the first one of the lease that fails. It omits successful renewals for a lock. Once the client knows that the lease
// is gone, it is no longer a waiter.
func (r *Recorder) describeRenewal(e *trace.Event) {
	response, _ := e.Response.(kv.LeaseKeepAliveResponse)
	isGone := errors.Is(e.Err, kv.ErrLeaseNotFound) || (e.Kind == trace.OpCompleted && response.TTL <= 0)
	id := e.Request.(kv.LeaseKeepAliveRequest).ID
	isForLock := slices.ContainsFunc(r.waiters, func(x waiter) bool { return x.Lease == id })

	client := DisplayName(e.Client)
	switch {
	case isGone:
		r.add("%s tries to renew the lease but learns that it’s gone.", client)
		r.outcome = client + " now knows that the lease is gone."
		r.waiters = slices.DeleteFunc(r.waiters, func(x waiter) bool { return x.Lease == id })
	case e.Kind == trace.OpCompleted && !isForLock && r.said.isNews("renewed", id, r.turnStart):
		r.add("%s renews the lease, resetting its TTL to %d s.", client, response.TTL)
	case r.isDisconnecting(): // the client has abandoned the renewal
	case (e.Kind == trace.OpRefused || e.Kind == trace.OpUnknown) && r.said.isNews("not renewed", id):
		r.add("%s fails to renew the lease at %s.", client, raft.Name(e.Member))
	}
}

// describeEffect handles e, in which an entry is applied for the first time in the cluster. With TracksStore, it
// updates the narrator's record of the store (r.leases, r.waiters, r.key and r.revision), and reports what has changed
// for the narrated clients.
func (r *Recorder) describeEffect(e *trace.Event) {
	if e.Err != nil || e.Response == nil || !r.TracksStore {
		return
	}
	// Update r.revision only at the end, because changesOf and describeRevision compare with the previous one.
	defer func() { r.revision = e.Response.At() }()

	var op record.Op
	if i := raftsim.OpOfTicket(e.N); i >= 0 {
		op = r.world.Record().Op(i)
	}
	client := "" // stays empty unless a narrated client has sent the request
	if op.Name != "" && r.Follows(op.Name) {
		client = DisplayName(op.Name)
	}
	hasGivenUp := op.Ended && op.Outcome == linearize.Unknown
	if client != "" && hasGivenUp && r.isCommitNews(e.Member, e.Index) {
		r.add("%s commits %s after all, although %s has stopped waiting.",
			raft.Name(e.Member), r.nameWrite(e.Request), client)
	}

	joined, joins := display.WaiterOf(e.Request)
	switch response := e.Response.(type) {
	case kv.LeaseGrantResponse:
		if client != "" {
			r.leases[response.ID] = client
		}
	case kv.LeaseRevokeResponse:
		r.describeLeaseEnd(e)
	case kv.TxnResponse:
		if joins && response.Succeeded && client != "" {
			joined.Created = response.Revision
			prize := "holds the lock"
			if put := e.Request.(kv.TxnRequest).Success[0].(kv.PutRequest); put.Value != "" { // a candidate's proposal
				prize = "wins the election"
			}
			r.waiters = append(r.waiters, waiter{Waiter: joined, client: client, prize: prize})
			return
		} else if client != "" && !joins {
			r.describeCompare(e.Member, e.Request.(kv.TxnRequest), response)
		}
	}

	if client != "" && !joins {
		r.describeRevision(e)
		r.describeAttachments(e)
	}

	// The members show the value of r.key. A workload with many keys would switch that key all the time, so its writes
	// select a key only while there is none.
	mayChangeKey := client != "" || r.key == ""
	if key := writtenKey(e.Request); key != "" && !joins && mayChangeKey {
		r.key = key
	}
	r.describeQueues(e.Member, client)
}

// describeRevision says whether the put, deletion, transaction or revocation that is applied in e has raised the
// store's revision. It omits a put of LunchKey, and a failed compare that has written nothing.
func (r *Recorder) describeRevision(e *trace.Event) {
	revision := e.Response.At()
	put, _ := e.Request.(kv.PutRequest)
	txn, _ := e.Response.(kv.TxnResponse)
	_, isDeletion := e.Request.(kv.DeleteRangeRequest)
	_, isRevocation := e.Request.(kv.LeaseRevokeRequest)

	switch hasChangedKey := revision > max(1, r.revision); { // an empty store has the revision 1
	case put.Key == LunchKey || len(r.waiters) > 0: // the sentences about a lock are long enough
	case !hasChangedKey && !isDeletion && !isRevocation && !txn.Succeeded:
	case !hasChangedKey:
		r.add("No key changes, so the store stays at revision %d.", revision)
	case r.successes > 0: // the first request of this turn has shown how a commit works
		r.withdraw(tag{routine, raftsim.OpOfTicket(e.N)})
		r.addRoutine("Committing %s creates revision %d.", r.nameWrite(e.Request), revision)
	default:
		r.addRoutine("The store is now at revision %d.", revision)
	}
}

// describeAttachments says which keys the request in e has attached to a lease, or detached from one.
func (r *Recorder) describeAttachments(e *trace.Event) {
	for _, change := range r.changesOf(e) {
		key := Quote(change.KV.Key)
		switch before := cmp.Or(change.Prev, &kv.KeyValue{}).Lease; {
		case change.Kind == kv.EventDelete || change.KV.Lease == before:
		case change.KV.Lease != 0:
			text := "The key %s is now attached to lease %v and will expire with it."
			r.addRoutine(text, key, change.KV.Lease)
		default:
			r.add("The put has no lease, so the key %s is detached from lease %v and will outlive it.", key, before)
		}
	}
}

// changesOf returns the changes to keys that the entry applied in e has made.
func (r *Recorder) changesOf(e *trace.Event) []kv.Event {
	store := r.world.Store(e.Member)
	if store == nil || e.Response.At() <= max(1, r.revision) {
		return nil
	}
	if changes, err := store.Events(e.Response.At()); err == nil {
		for _, events := range changes {
			return events
		}
	}
	return nil
}

// writtenKey returns the key of a put, or that of the first put in the success branch of a transaction, or else "".
func writtenKey(request kv.Request) string {
	txn, _ := request.(kv.TxnRequest)
	for _, part := range txn.Success {
		if key := writtenKey(part); key != "" {
			return key
		}
	}
	put, _ := request.(kv.PutRequest)
	return put.Key
}

// describeExpiry says that a leader proposes to end a narrated client's lease for lack of a renewal. If a renewal is
// still waiting for its response, it says at which member.
func (r *Recorder) describeExpiry(leader raft.ID, id kv.LeaseID) {
	owner := r.leases[id]
	if owner == "" {
		return
	}
	ttl := maps.Collect(r.world.Inspector().Leases(leader).All())[id]
	r.add("%s sees no renewal of %s’s lease for %d s, so it proposes revoking it.", raft.Name(leader), owner, ttl)

	for i := range r.world.Config().Clients {
		op, _ := r.world.Inspector().LastOp(i)
		if !op.Ended && op.Member != 0 && op.Request == kv.Request(kv.LeaseKeepAliveRequest{ID: id}) {
			r.add("%s is still waiting for %s to answer a renewal.", DisplayName(op.Name), raft.Name(op.Member))
		}
	}
}

// describeLeaseEnd says that a narrated client's lease has expired or was revoked in e, and which keys were deleted
// with it. It removes the lease from r.leases.
func (r *Recorder) describeLeaseEnd(e *trace.Event) {
	id := e.Request.(kv.LeaseRevokeRequest).ID
	owner := r.leases[id]
	if owner == "" {
		return
	}
	delete(r.leases, id)

	text := owner + "’s lease is revoked"
	if e.N == 0 { // the entry has no client's ticket, so the leader has proposed it
		text = owner + "’s lease expires"
	}
	r.outcome = owner + "’s lease has ended."
	if keys := r.changesOf(e); len(keys) > 0 {
		loss := english.Plural(len(keys), "the key "+Quote(keys[0].KV.Key), fmt.Sprint(len(keys), " keys"))
		text += ", which deletes " + loss
		r.outcome = owner + "’s lease has ended, and its " + english.Plural(len(keys), "key is", "keys are") + " gone."
	}
	r.add("%s.", text).Tone = ToneNo
}

// describeQueues updates the waiters whose keys are no longer in the store of member, and says whose turn it is then.
// client has sent the request that was just applied, and is "" if no narrated client has. A holder that has deleted its
// own key has released the lock. If anybody else has deleted it, the holder has lost the lock.
func (r *Recorder) describeQueues(member raft.ID, client string) {
	store := r.world.Store(member)
	if store == nil {
		return
	}

	for i := range r.waiters {
		x := &r.waiters[i]
		_, exists := state.Value(store, x.Key)
		if hadKey := x.state == queued || x.state == holding; exists || !hadKey {
			continue
		}

		if x.state == holding && x.client != client {
			x.state = lostLock
		} else {
			x.state = left
		}
		if next := r.firstWaiter(x.Queue); next != nil {
			r.describePlace(next, "now ")
		}
	}
	r.waiters = slices.DeleteFunc(r.waiters, func(x waiter) bool { return x.state == left })
}

// firstWaiter returns the waiter with the oldest key of a queue, or nil if that key is no waiter's.
func (r *Recorder) firstWaiter(name string) *waiter {
	head, _ := r.world.CommittedStore().Range(queue.Head(name))
	isHead := func(x waiter) bool { return len(head.KVs) > 0 && x.Key == head.KVs[0].Key }
	if i := slices.IndexFunc(r.waiters, isHead); i >= 0 {
		return &r.waiters[i]
	}
	return nil
}

// describePlace says whether a queued waiter has the oldest key, or has to wait. In the first case, it marks x as
// holding. now is inserted into that sentence: "now " if x has had to wait, and otherwise "".
func (r *Recorder) describePlace(x *waiter, now string) {
	if x.state != queued {
		return
	}

	switch first := r.firstWaiter(x.Queue); {
	case first == x:
		x.state = holding
		r.add("%s’s key is %sthe oldest under %s, so %[1]s %[4]s.", x.client, now, Quote(x.Queue+"/"), x.prize)
		r.outcome = fmt.Sprintf("%s %s.", x.client, x.prize)
	case first != nil && first.client == x.client:
		r.add("%s already has a key from revision %d, so the new one waits behind it.", x.client, first.Created)
		r.outcome = x.client + "’s new key waits behind an older one."
	case first != nil:
		text := "%s’s key is older (revision %d rather than %d), so %s waits until it’s gone."
		r.add(text, first.client, first.Created, x.Created, x.client)
		r.outcome = fmt.Sprintf("%s %s, and %s waits.", first.client, first.prize, x.client)
	default:
		r.add("Another key under %s is older, so %s waits.", Quote(x.Queue+"/"), x.client)
	}
}

// IsLockWatch reports whether span is a single key in a queue in which client is a waiter. A client watches the key
// before its own to learn when it is its turn.
func (r *Recorder) IsLockWatch(client string, span kv.Span) bool {
	return span.End == "" && slices.ContainsFunc(r.waiters, func(x waiter) bool {
		return x.client == DisplayName(client) && strings.HasPrefix(span.Key, x.Queue+"/")
	})
}

// describeWatch says that a narrated client's watch is created, gets changes, or is ended by its member or by a broken
// connection. It omits the watches with which a client waits for a lock.
func (r *Recorder) describeWatch(e *trace.Event) {
	if !r.Follows(e.Client) {
		return
	}
	r.lastProgress = e.Time
	stream := r.world.Record().Stream(e.N)
	client := DisplayName(e.Client)
	member := raft.Name(e.Member)

	switch response := e.WatchResponse; {
	case r.IsLockWatch(e.Client, stream.Create.Span):
	case e.Kind == trace.WatchOpened: // the sentence comes with the member's confirmation, response.Created
	case e.Kind == trace.WatchClosed && e.Cause == trace.CauseConnection:
		r.add("%s’s watch loses its connection to %s.", client, member)
	case e.Kind == trace.WatchClosed:
	case response.CompactRevision != 0:
		r.add("%s cancels %s’s watch: revisions before %d were compacted.", member, client, response.CompactRevision)
		r.outcome = ""
	case response.Canceled && response.Reason == kv.ErrNoLeader.Error(): // etcd's protocol has only the text
		r.add("%s cancels %s’s watch, which could miss changes without a leader.", member, client)
		r.outcome = ""
	case response.Canceled:
		r.quoteTrace(e)
		r.outcome = ""
	case response.Created:
		r.add("%s will send %s every change to %s, starting at revision %d.",
			member, client, NameSpan(stream.Create.Span), cmp.Or(stream.Create.Start, response.Revision+1))
		r.outcome = fmt.Sprintf("%s is watching %s.", client, NameSpan(stream.Create.Span))
	case len(response.Events) > 0:
		last := response.Events[len(response.Events)-1]
		change := namePair(last.KV.Key, last.KV.Value)
		if last.Kind == kv.EventDelete {
			change = "the deletion of " + Quote(last.KV.Key)
		}
		if len(response.Events) > 1 {
			change = fmt.Sprint(len(response.Events), " changes up to ", change)
		}
		r.addRoutine("%s’s watch receives %s at revision %d.", client, change, last.KV.ModRevision)
	}
}
