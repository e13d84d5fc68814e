package hazard

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// findExpiredKeys finds keys that expired although their client was renewing them, and that it didn't replace.
func (h *history) findExpiredKeys() {
	for _, x := range h.changes {
		put := x.prev
		if x.by != nil || x.next != nil || !put.isWritten() || put.by.Recipe != "" {
			continue
		}
		owner := put.by.client
		if !owner.isProgram() || len(h.renewals[put.KV.Lease]) == 0 || h.between(x.at, owner.lastAlive()) < patience {
			continue
		}

		if slices.ContainsFunc(owner.claims, func(c *claim) bool { return c.loss == x && len(c.successors) > 0 }) {
			continue // a lost lock isn't meant to be put again
		}

		var failedAttempt *call
		isSettled := false
		for _, next := range owner.callsAfter(put.by.sent) {
			isSameLine := next.Source != "" && next.Source == put.by.Source
			isAttempt := next.sent > x.at && (next.writes(x.key()) || isSameLine)
			isReplacement := slices.ContainsFunc(next.changes, func(y *change) bool { return y.replaces(put) })
			isGivenUp := next.sent < x.at && next.releases(put)
			if isSettled = isGivenUp || isReplacement || (isAttempt && next.err == nil); isSettled {
				break
			} else if isAttempt {
				failedAttempt = next
			}
		}
		if isSettled {
			continue
		}

		h.add(finding{expiredKey, put.site(), owner, ordinary, func() (string, []citation) {
			cited := []citation{
				h.citeChange(put), h.citeChange(x), h.citeEnd(owner, "is still running; "+h.key(x)+" doesn't exist"),
			}
			if failedAttempt != nil {
				cited = append(cited, h.citeCall(failedAttempt))
			}
			const format = "%s's key %s expired with its lease and was never put again."
			return fmt.Sprintf(format, owner.name, h.key(x)), cited
		}})
	}
}

// replaces reports whether x puts a key next to that of old under another lease, as a new registration would.
func (x *change) replaces(old *change) bool {
	return x.isPut() && x.KV.Lease != 0 && x.KV.Lease != old.KV.Lease && path.Dir(x.key()) == path.Dir(old.key())
}

// findPutsWithExpiredLease finds clients that never replaced an expired lease, but kept trying to use it. If the lease
// expired before the first put, there's no deletion for findExpiredKeys to start from.
func (h *history) findPutsWithExpiredLease() {
	type attempt struct {
		client *client
		key    string
		lease  kv.LeaseID
	}
	var order []attempt
	failures := map[attempt][]*call{}
	// lastLeasedPut is when each client last put any key with a lease, which might have been a replacement.
	lastLeasedPut := map[*client]moment{}
	for _, c := range h.calls {
		for _, put := range operationsOf[kv.PutRequest](c.Body) {
			expiry, hasExpired := h.expiries[put.Lease]
			id := attempt{c.client, put.Key, put.Lease}
			switch {
			case put.Lease == 0:
			case len(c.changes) > 0:
				lastLeasedPut[c.client] = c.sent
			case hasExpired && c.sent > expiry && c.err != nil && c.Recipe == "" && c.client.isProgram():
				if failures[id] == nil {
					order = append(order, id)
				}
				failures[id] = append(failures[id], c)
			}
		}
	}

	for _, id := range order {
		first, last := failures[id][0], failures[id][len(failures[id])-1]
		if h.between(first.sent, last.sent) < patience || lastLeasedPut[id.client] > last.sent {
			continue
		}

		h.add(finding{expiredKey, cmp.Or(first.Source, id.key), id.client, ordinary, func() (string, []citation) {
			const format = "%s kept putting %s with a lease that had expired."
			return fmt.Sprintf(format, id.client.name, h.short(kv.Quote(id.key))), []citation{
				h.citeExpiry(h.expiries[id.lease], "the lease"), h.citeCall(first), h.citeCall(last),
			}
		}})
	}
}
