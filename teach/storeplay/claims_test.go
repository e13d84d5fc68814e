package storeplay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/move"
)

// claims is the set of sentences that are true of a move according to the model, without markup and final full stops.
// It includes the goals that the move achieves. A lesson may say nothing else about a run.
type claims map[string]bool

// add adds the sentences of a text if it is true.
func (c claims) add(isTrue bool, format string, args ...any) {
	if isTrue {
		for _, sentence := range sentences(fmt.Sprintf(format, args...)) {
			c[sentence] = true
		}
	}
}

var markup = strings.NewReplacer("{", "", " stale}", "", "}", "", "`", "", "**", "", "“", "", "”", "")

func sentences(text string) []string {
	return strings.Split(strings.TrimSuffix(markup.Replace(text), "."), ". ")
}

// lessonClaims has the claims that are particular to each lesson.
var lessonClaims = map[string]func(claims, *fact){
	"15-revisions": claims.revisions, "16-cas-counter": claims.counter, "17-aba": claims.aba,
	"18-unknown-outcome": claims.unknownOutcome, "19-leases": claims.leases, "20-leader-recipe": claims.leader,
	"21-lock": claims.lock, "22-watch": claims.watch,
}

func trueClaims(lesson string, last choice, before, after *model, facts []*fact) claims {
	c := claims{}
	c.add(after.now == before.now+2, "2 s have passed")
	c.add(after.clients[0].deadline+after.clients[1].deadline == 0, "No client has a lease")
	for i, me := range clientNames {
		was, is := before.clients[i], after.clients[i]
		c.add(is.deadline > 0, "%s’s lease has %d s left", me, is.deadline-after.now)
		c.add(is.paused, "%s is paused. %[1]s is frozen, as in a long garbage collection. "+
			"It sends nothing, not even keep-alives", me)
		c.add(was.paused && !is.paused, "%s is running again. %[1]s continues where it stopped. "+
			"Nothing tells it how long it was paused. %[1]s woke up and continued where it had stopped", me)
		c.add(was.watching && !is.watching && last.action == disconnect,
			"%s is disconnected. %[1]s’s watch has ended. Its next step opens a new one", me)
	}

	for _, f := range facts {
		c.request(f)
		c.lease(f)
		if txn, ok := f.request.(kv.TxnRequest); ok && f.kind != move.Delay && !f.rejected {
			c.compares(f, txn.Compare)
		}
		lessonClaims[lesson](c, f)
	}
	return c
}

func (c claims) request(f *fact) {
	c.add(f.kind == move.Delay,
		"%s timed out. %[1]s’s request is held up in the network, so the store has not seen it yet", f.me)
	c.add(f.kind == move.LoseResponse, "%s timed out. The response was lost, and %[1]s timed out", f.me)
	c.add(f.kind == move.Arrive, "%s’s delayed request arrived. %[1]s’s delayed request reached the store", f.me)
	c.add(f.rejected, "%s got an error. The store rejected %[1]s’s request: requested lease not found", f.me)
	_, revoked := f.request.(kv.LeaseRevokeRequest)
	writer := f.me
	if revoked || f.kind == move.Expire {
		writer = "The store"
	}

	c.add(f.changed != nil, "%s %s. %[1]s %[2]s, which created revision %d", writer, f.changes(), f.revision)
	c.add(f.changed != nil, "%s changed %d keys at once", writer, len(f.changed))
	switch r := f.request.(type) {
	case kv.CompactRequest:
		c.add(true, "%s compacted the history. %[1]s compacted the history at revision %d. "+
			"Older revisions can no longer be read or watched", f.me, f.compacted)
	case kv.RangeRequest:
		e, what := f.before[r.Key], r.Key
		if r.Revision != 0 {
			e, what = f.history[r.Revision][r.Key], fmt.Sprint(r.Key, " as of revision ", r.Revision)
		}
		c.add(!e.exists(), "%s found no key. %[1]s read %s and found no such key", f.me, what)
		c.add(e.exists(), "%s read %s. %[1]s read %[3]s and got %[2]s, with mod revision %[4]d", f.me, e.value, what, e.mod)
		c.add(true, "The response also carried the store’s revision, %d", f.revision)
	}
}

func (c claims) lease(f *fact) {
	ended := f.was.deadline > 0 && f.is.deadline == 0
	c.add(ended && f.changed == nil, "No key was attached to it")
	c.add(f.kind == move.Expire,
		"%s’s lease expired. %[1]s’s lease expired after %d s without a keep-alive", f.me, f.was.ttl)
	switch f.request.(type) {
	case kv.LeaseGrantRequest:
		c.add(true, "%s got a lease. %[1]s got a lease with a TTL of %d s", f.me, f.is.ttl)
	case kv.LeaseRevokeRequest:
		c.add(ended, "%s revoked its lease", f.me)
	case kv.LeaseKeepAliveRequest:
		c.add(f.is.deadline > 0, "%s renewed its lease. %[1]s’s keep-alive reset its lease to %d s",
			f.me, f.is.deadline-f.time)
		c.add(f.is.deadline == 0,
			"%s’s keep-alive came too late. %[1]s sent a keep-alive, but its lease no longer existed", f.me)
	}
}

func (c claims) compares(f *fact, compares []kv.Compare) {
	var found []string
	for _, compare := range compares {
		field, expected, actual := f.operands(compare)
		key, e := compare.Key, f.before[compare.Key]
		if !e.exists() {
			found, actual = append(found, key+" did not exist"), "the key did not exist"
		} else {
			found, actual = append(found, fmt.Sprintf("the %s of %s was %s", field, key, actual)), "it was "+actual
		}
		if f.isFalse(compare) {
			c.add(true, "%s’s compare failed. %[1]s expected the %s of %s to be %s, but %s", f.me, field, key, expected, actual)
			c.add(expected == "0", "%s expected %s not to exist, but its create revision was %d", f.me, key, e.create)
			c.add(e.exists(), "%s had changed the key. %s had created the key", e.writer, f.history[e.create][key].writer)
		}
	}

	c.add(f.failed && f.changed == nil, "So the transaction ran its else branch and wrote nothing. "+
		"So the transaction wrote nothing")
	c.add(!f.failed, "%s’s compare was true: %s. %[1]s’s compares were true: %[2]s", f.me, strings.Join(found, ", and "))
}

func (c claims) revisions(f *fact) {
	for _, key := range f.changed {
		was, is := f.before[key], f.after[key]
		c.add(was.exists() && is.exists(), "The mod revision of %s went from %d to %d, and its version from %d to %d. "+
			"Its create revision stayed %d. Change a key", key, was.mod, is.mod, was.version, is.version, was.create)
		c.add(!was.exists(), "%s created %s again. The new %[2]s has create revision %d and version %d. "+
			"Delete a key and create it again", f.me, key, is.create, is.version)
	}
	if get, ok := f.request.(kv.RangeRequest); ok && get.Revision != 0 {
		past := f.history[get.Revision]["color"]
		c.add(past.exists() && past.value != f.after["color"].value, "B read the past. Let B read a value that is gone. "+
			"The store was already at revision %d, where color was no longer %s", f.revision, past.value)
	}
}

func (c claims) counter(f *fact) {
	read, was, is := f.was.read["n"], f.before["n"], f.after["n"]
	_, plain := f.request.(kv.PutRequest)
	added := f.wrote("n") && is.number() == read.number()+1
	c.add(plain && added && was.value != read.value && was.mod > read.mod && is.number() != 41+f.writes,
		"%s’s update is lost. %s added 1 to the %s that it had read, but %[1]s had since set n to %[4]s. "+
			"After %d increments, n should be %d, but it is %s. Lose an update with plain puts",
		was.writer, f.me, read.value, was.value, f.writes, 41+f.writes, is.value)
	c.add(f.failed && is.number() == 41+f.writes, "%s’s update is safe, and %s has a fresh value to retry with: "+
		"%s, at mod revision %d. Try the same with a transaction", f.other, f.me, is.value, is.mod)
	c.add(added && f.was.lastFailed && is.number() == 41+f.writes, "Both updates count. Retry until both updates count. "+
		"%s retried with the value from its else branch. After %d increments, n has gone from 41 to %s",
		f.me, f.writes, is.value)
	c.add(added && read.mod == was.mod, "Nobody had changed n since %s read it", f.me)
}

func (c claims) aba(f *fact) {
	saw, door, counted, guests := f.was.read["door"], f.after["door"], f.was.read["guests"].value, f.after["guests"].value
	again := door.value == "closed" && saw.value == "closed" && door.version >= saw.version+2
	c.add(f.wrote("sign") && again && f.after["sign"].value != guests, "The compare was fooled. Fool the compare. "+
		"A had read door at mod revision %d. Since then B had opened and closed it, and its mod revision was %d. "+
		"The sign says %s, but there are %s guests", saw.mod, door.mod, f.after["sign"].value, guests)
	c.add(f.failed && again, "The door was closed again, so a compare of the value would have been true")
	c.add(f.failed && again && counted == guests, "But A’s count of %s was still right, so that would have done no harm. "+
		"For the trick, A has to count before the guest comes in", counted)
	c.add(f.failed && again && counted != guests, "The mod revision was not fooled. "+
		"Try the same trick on the mod revision. A would have written %s, although there are %s guests", counted, guests)
	c.add(f.failed && door.value == "open" && saw.value != "open", "Let the compare catch an open door. "+
		"The door was open, so a compare of the value would have failed too")
}

func (c claims) unknownOutcome(f *fact) {
	timesPaid := func(order int) int {
		return len(slices.DeleteFunc(slices.Clone(f.payments), func(o int) bool { return o != order }))
	}
	if get, ok := f.request.(kv.RangeRequest); ok && get.Key == "paid" {
		paid, isNew := f.after["paid"].number(), f.after["paid"].value != f.was.read["paid"].value && f.payments != nil
		c.add(isNew, "So A knows that order %d is paid, and moves on to order %d", paid, paid+1)
		c.add(!isNew, "So A concludes that order %d is not paid", paid+1)
	}

	txn, ok := f.request.(kv.TxnRequest)
	if !ok {
		return
	}

	order := entry{value: txn.Success[1].(kv.PutRequest).Value}.number()
	twice := f.wrote("paid") && timesPaid(order) > 1
	c.add(twice, "A paid twice. Order %d had already been paid. Make A pay twice for one order. "+
		"Make A pay twice although it checks first", order)
	c.add(twice && f.was.read["paid"].number() < order, "The delayed payment had arrived after A checked paid")
	refused := f.failed && timesPaid(order) == 1
	c.add(refused, "The second payment was refused. Order %d had already been paid, and it stays paid once", order)
	c.add(refused, "Let the request ID stop a second payment")
}

func (c claims) leases(f *fact) {
	_, isRead := f.request.(kv.RangeRequest)
	age := f.time - f.peer.granted
	c.add(len(f.changed) == 2 && f.after["host"].lease != 0, "Attach two keys to a lease")
	c.add(isRead && f.after["port"].exists() && age >= 6, "Let B find the address at least 6 s after the grant. "+
		"The keys outlived the TTL. That was %d s after the lease was granted for %d s", age, f.peer.ttl)
	c.add(f.kind == move.Expire && f.changed != nil, "Let the lease expire with its keys")
}

func (c claims) leader(f *fact) {
	leader := f.after["leader"]
	won := f.wrote("leader") && leader.value == f.me
	c.add(won, "%s is the leader", f.me)
	c.add(won && f.peer.thinksItLeads, "%s leads, but both think so. Get two clients that both think they lead. "+
		"The other client has not read leader since its own key expired, so it still thinks that it leads", f.me)
	c.add(f.failed && leader.value == f.other, "%s lost the election. The else branch told %[1]s that the leader was %s. "+
		"Elect a leader, and let the other client try too", f.me, leader.value)
	c.add(f.kind == move.Expire && f.before["leader"].value == f.me && !leader.exists(),
		"%s’s key expired. That left no leader, and nobody told %[1]s. Let the leader’s key expire", f.me)
	c.add(f.was.thinksItLeads && !f.is.thinksItLeads,
		"%s steps down. Only then did %[1]s learn that it was no longer the leader", f.me)
}

func (c claims) lock(f *fact) {
	holds, read, was := f.after["lock"].value == f.me, f.was.read["balance"].number(), f.before["balance"]
	amount := map[string]int{"A": 10, "B": 50}[f.me]
	txn, _ := f.request.(kv.TxnRequest)
	isDeposit := len(txn.Success) > 0 && txn.Success[0].(kv.PutRequest).Key == "balance"
	c.add(f.kind == move.Expire && f.before["lock"].value == f.me, "%s lost the lock. Nobody told %[1]s", f.me)
	c.add(f.failed && !isDeposit && f.after["lock"].value == f.other, "%s has to wait", f.me)
	c.add(f.wrote("lock") && holds, "%s holds the lock. %[1]s’s token is %d", f.me, f.after["lock"].create)
	c.add(!holds && f.is.created > 0, "%s no longer held the lock", f.me)

	deposited := f.wrote("balance") && f.after["balance"].number() == read+amount
	lost := deposited && was.number() != read
	c.add(lost, "A deposit is lost. Lose a deposit with a long pause. It added %[2]d to the %d that it had read, "+
		"but the balance was %s by then. %[1]s added %d to the %d that it had read, but the balance was %s by then",
		f.me, amount, read, was.value)
	c.add(lost && !holds, "%s’s late write erased a deposit", f.me)
	c.add(lost && holds && f.history[was.mod]["lock"].value != was.writer,
		"%s held the lock, but %s had written without it", f.me, was.writer)
	c.add(deposited && !lost && !holds,
		"%s wrote without the lock. It was only luck that the balance was still the %d that it had read", f.me, read)
	c.add(deposited && !lost && holds && f.is.pausedSinceCreating > 0, "The short pause did no harm. "+
		"Pause the lock holder briefly, then let it deposit. %s had been paused for %d s, but its lease had not run out, "+
		"so it still held the lock", f.me, f.is.pausedSinceCreating)

	c.add(isDeposit && f.failed, "%s’s late write was fenced off. It has to take the lock and read again", f.me)
	c.add(isDeposit && f.failed && was.mod == f.was.read["balance"].mod,
		"The other client had not deposited since %s’s read, so the token has not saved a deposit this time", f.me)
	c.add(isDeposit && f.failed && was.number() != read, "With a fencing token, let the other client deposit during a long pause. "+
		"%s would have overwritten the balance of %s with %d", f.me, was.value, read+amount)
}

func (c claims) watch(f *fact) {
	c.add(f.is.canceled, "B’s watch was canceled. B asked for the events from revision %d on, "+
		"but the history had been compacted at %d", f.watchFrom, f.compacted)
	c.add(f.was.canceled && f.is.known == f.revision && f.is.known > f.was.known+1, "B is up to date again. "+
		"Let a compaction overtake B, and recover. B continues from revision %d. "+
		"It has skipped the prices between revisions %d and %[1]d", f.is.known, f.was.known)
	if !f.is.watching || f.watchFrom != f.was.known+1 {
		return
	}

	var events []string
	for _, e := range f.events {
		events = append(events, fmt.Sprint(e.value, " at ", e.mod))
	}

	count := fmt.Sprint(len(events), " events")
	if len(events) == 1 {
		count = "an event"
	}

	c.add(!f.was.watching, "B opened a watch on price from revision %d", f.watchFrom)
	c.add(events == nil, "B is watching. B has no new event, and waits for the next change")
	c.add(events != nil, "B received %s. B received %[1]s: %s", count, strings.Join(events, ", "))
	c.add(events != nil && f.was.watching, "Let B receive a change as it happens")
	c.add(events != nil && f.was.watched && !f.was.watching,
		"B has caught up. Disconnect B, and resume without missing a change")
}
