package core

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Writes

func (l *life) newPut(key string) (put kv.PutRequest, growth int64) {
	l.numWrites++
	padding := pick(l, "padding", 0, 0, 700, 700, 9000, 30_000, 70_000, 0, files.SegmentSize)
	put = kv.PutRequest{Key: key, Value: fmt.Sprint("w", l.numWrites) + strings.Repeat(" ", padding)}
	return put, int64(putEstimate + len(key) + len(put.Value))
}

// pickLease returns a lease, which may have ended, and the error with which the store may then refuse to use it.
func (l *life) pickLease() (kv.LeaseID, error) {
	const neverGranted = -1
	id := pick(l, "lease", append(slices.Sorted(maps.Keys(l.checked.leases)), neverGranted)...)
	if l.isPossible(func(m model) bool { return m.leases[id].ttl == 0 || m.leases[id].mayEnd }) {
		return id, kv.ErrLeaseNotFound
	}
	return id, nil
}

func (l *life) put() {
	put, growth := l.newPut(pick(l, "key", keys...))
	var expected error
	if pick(l, "with a lease", false, false, true) {
		put.Lease, expected = l.pickLease()
	}

	l.salvageable[put.Key] = false
	_, ok := l.write(put, growth, func(m model, _ moment) {
		if _, exists := m.leases[put.Lease]; exists || put.Lease == 0 {
			m.keys[put.Key] = modelKey{put.Value, put.Lease}
		}
	}, expected)
	l.salvageable[put.Key] = ok && put.Lease == 0
}

// newLease draws a grant, and returns the function that adds its lease to a model.
func (l *life) newLease(isImplicit bool) (kv.LeaseGrantRequest, func(model, moment)) {
	l.numWrites++
	grant := kv.LeaseGrantRequest{ID: kv.LeaseID(l.numWrites), TTL: pick[kv.TTL](l, "ttl", 5, 1, 3600, kv.MaxTTL)}
	minTTL := (l.config.ElectionTimeout * 3 / 2).Round(time.Second)
	lease, hasDeadline := modelLease{ttl: max(grant.TTL.Duration(), minTTL), isImplicit: isImplicit}, l.config.KeepDeadlines
	return grant, func(m model, began moment) { m.leases[grant.ID] = lease.renewed(hasDeadline, began, l.now) }
}

// putWithTTL writes some keys as the npm package does, in a transaction that may fail.
func (l *life) putWithTTL() {
	if !l.config.KeepDeadlines {
		l.rapid.Skip()
	}

	grant, addLease := l.newLease(true)
	var txn kv.TxnRequest
	var growth int64
	for _, key := range keys[pick(l, "first key", 2, 0, 1):] {
		put, bytes := l.newPut(key)
		put.Value, put.Lease = put.Value[:min(len(put.Value), 100_000)], grant.ID
		txn.Success, growth = append(txn.Success, put), growth+bytes
		l.salvageable[key] = false
	}
	fails := pick(l, "fails", false, false, false, true)
	if fails {
		txn.Compare = []kv.Compare{{Key: "missing", Number: 1}}
	}

	request := kv.TimedRequest{Leases: []kv.LeaseGrantRequest{grant}, Request: txn}
	l.write(request, growth, func(m model, began moment) {
		if fails {
			return
		}
		addLease(m, began)
		for _, op := range txn.Success {
			m.keys[op.(kv.PutRequest).Key] = modelKey{op.(kv.PutRequest).Value, grant.ID}
		}
	})
}

func (l *life) delete() {
	l.deleteSpan(pick(l, "span", kv.Span{Key: "a"}, kv.Span{Key: "c"}, kv.Span{Key: "a", End: "c"}, kv.Prefix("")))
}

func (l *life) deleteSpan(span kv.Span) {
	maps.DeleteFunc(l.salvageable, func(key string, _ bool) bool { return span.Contains(key) })
	_, ok := l.write(kv.DeleteRangeRequest{Span: span}, 0, func(m model, _ moment) { m.delete(span) })
	for _, key := range lists.Filter(keys, span.Contains) {
		l.salvageable[key] = ok
	}
}

// swap is a compare-and-swap by a client that has read the key at some point.
func (l *life) swap() {
	i := pickRecent(l, "read", l.client.pairs)
	read := l.client.pairs[i]
	put, growth := l.newPut(read.Key)
	current := l.checked.keys[read.Key]
	maySucceed := current.value == read.Value
	mustSucceed := maySucceed && i >= l.client.sinceRestore &&
		!l.isPossible(func(m model) bool { return m.leases[current.lease].mayEnd })

	stored, _ := l.machine.Store().Range(kv.Get(read.Key))
	hasSameRevision := stored.Count == 1 && stored.KVs[0].ModRevision == read.ModRevision
	hasExpired := l.isPossible(func(m model) bool { return current.lease != 0 && m.leases[current.lease].mustEnd(l.moment()) })
	txn := kv.TxnRequest{
		Compare: []kv.Compare{{Key: read.Key, Target: kv.TargetMod, Number: int64(read.ModRevision)}},
		Success: []kv.Request{put},
	}

	l.salvageable[read.Key] = false
	response, ok := l.write(txn, growth, func(m model, _ moment) {
		if hasSameRevision && !hasExpired {
			m.keys[put.Key] = modelKey{value: put.Value}
		}
	})
	if result, _ := response.(kv.TxnResponse); ok && result.Succeeded != maySucceed && result.Succeeded != mustSucceed {
		l.t.Fatalf("revisions: success is %t for a swap of %.8q at revision %d, and the key has %.8q",
			result.Succeeded, read.Value, read.ModRevision, current.value)
	}
}

func (l *life) grant() {
	grant, addLease := l.newLease(false)
	l.write(grant, leaseBytes, addLease)
}

func (l *life) renew() {
	id, notFound := l.pickLease()
	hasExpired := l.isPossible(func(m model) bool { return m.leases[id].mustEnd(l.moment()) })
	if notFound != nil && !hasExpired {
		l.rapid.Skip() // either outcome would be right
	}

	response, ok := l.write(kv.LeaseKeepAliveRequest{ID: id}, 0, func(m model, began moment) {
		lease := m.leases[id]
		if !hasExpired {
			m.leases[id] = lease.renewed(!lease.deadline.IsZero(), began, l.now)
		}
	})
	if renewal, _ := response.(kv.LeaseKeepAliveResponse); ok && (renewal.TTL == 0) != hasExpired {
		l.t.Fatalf("expiry: a renewal of lease %v returns a TTL of %d", id, renewal.TTL)
	}
}

func (l *life) revoke() { l.revokeLease(l.pickLease()) }

func (l *life) revokeLease(id kv.LeaseID, expected error) {
	l.write(kv.LeaseRevokeRequest{ID: id}, 0, func(m model, _ moment) { m.revoke(id) }, expected)
}

func (l *life) changeUser() {
	name := pick(l, "user", "ann", "bob")
	request := kv.AuthRequest{Action: kv.UserAdd, User: name, NoPassword: true}
	if l.checked.users[name] {
		request = kv.AuthRequest{Action: kv.UserDelete, User: name}
	}

	l.salvageable[name] = false
	_, l.salvageable[name] = l.write(request, 0, func(m model, _ moment) {
		m.users[name] = true
		if request.Action == kv.UserDelete {
			delete(m.users, name)
		}
	})
}

// fillQuota adds empty keys until the store is full. Deleting those frees nothing at first.
func (l *life) fillQuota() {
	for ok := l.Core.config.Limits.Quota < 50_000; ok; l.check() {
		const batch = 20
		var txn kv.TxnRequest
		for range batch {
			l.numWrites++
			txn.Success = append(txn.Success, kv.PutRequest{Key: fmt.Sprintf("n/%05d", l.numWrites)})
		}
		_, ok = l.write(txn, batch*(putEstimate+7), func(m model, _ moment) {
			for _, op := range txn.Success {
				m.keys[op.(kv.PutRequest).Key] = modelKey{}
			}
		})
	}
}

// Maintenance

// empty does what the guides advise for a full store.
func (l *life) empty() {
	l.endShortage()
	l.interruption = nil
	l.check()
	l.deleteSpan(kv.Prefix(""))
	for _, id := range slices.Sorted(maps.Keys(l.models[0].leases)) {
		l.revokeLease(id, kv.ErrLeaseNotFound)
	}
	l.check()

	if _, err := l.await(l.Reclaim); err != nil {
		l.t.Fatalf("space: an empty store can't reclaim its space: %v", err)
	}
	l.oldestPromised, l.mayHaveAlarm = l.Status().Revision, false
	l.check()
	if size := l.Status().Size; size > 0 || len(l.checked.leases) > 0 {
		l.t.Fatalf("space: an empty store has %d bytes and %d leases", size, len(l.checked.leases))
	}
	l.put()
}

func (l *life) compact() {
	revision := max(1, l.Status().Revision-pick[kv.Revision](l, "revisions to keep", 0, 2))
	l.oldestPromised = max(l.oldestPromised, revision)
	l.write(kv.CompactRequest{Revision: revision}, 0, func(model, moment) {}, kv.ErrCompacted)
}

func (l *life) defragment() {
	_, err := l.change(l.Defragment, func(model, moment) {})
	if err != nil && !MayHaveApplied(err) && (!errors.Is(err, kv.ErrNoSpace) || !l.wasShort) {
		l.t.Fatalf("errors: a defragmentation returns %v", err)
	}
}

func (l *life) toggleWatch() {
	if c := &l.client; c.stream == nil {
		l.resumeWatch()
	} else {
		c.stream.Close()
		c.stream = nil
	}
}
