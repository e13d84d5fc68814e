package board

import (
	"context"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// The size of the list of leases.
const (
	maxLeases    = 4
	maxLeaseKeys = 2
)

// Lease is a lease and the keys that its expiry deletes.
type Lease struct {
	// ID is in hexadecimal digits, as etcdctl prints it.
	ID   string       `json:"id"`
	Time figure.Lease `json:"time"`
	// Keys lists the first of the attached keys, and MoreKeys counts the others.
	Keys     []string `json:"keys,omitempty"`
	MoreKeys int      `json:"moreKeys,omitempty"`
}

type leasesFigure struct {
	listed []Lease
	more   int
	gauges map[kv.LeaseID]*figure.Lease
	// revision is the store's revision in the last response.
	revision kv.Revision
}

// readLeases lists the leases that expire next. It also reads the time that the leases in others have left.
func (b *Board) readLeases(ctx context.Context, others []kv.LeaseID) (leasesFigure, error) {
	all, err := b.call[kv.LeaseListResponse](ctx, kv.LeaseListRequest{})
	if err != nil {
		return leasesFigure{}, err
	}

	// In the order of expiry, rows would swap places at each keep-alive.
	next := slices.Sorted(slices.Values(lists.First(all.Leases, maxLeases)))
	f := leasesFigure{more: len(all.Leases) - len(next), gauges: map[kv.LeaseID]*figure.Lease{}, revision: all.Revision}
	for i, id := range slices.Concat(next, others) {
		if f.gauges[id] != nil {
			continue
		}
		listed := i < len(next)
		r, err := b.call[kv.LeaseTimeToLiveResponse](ctx, kv.LeaseTimeToLiveRequest{ID: id, Keys: listed})
		if err != nil {
			return leasesFigure{}, err
		}

		f.revision = r.Revision
		if !r.Exists() {
			continue
		}
		f.gauges[id] = &figure.Lease{TTL: int64(r.Granted), Remaining: int64(max(r.TTL, 0))}
		if listed {
			lease := Lease{ID: ctl.FormatLease(id), Time: *f.gauges[id], MoreKeys: max(0, len(r.Keys)-maxLeaseKeys)}
			for _, key := range lists.First(r.Keys, maxLeaseKeys) {
				lease.Keys = append(lease.Keys, display(key, maxText))
			}
			f.listed = append(f.listed, lease)
		}
	}
	return f, nil
}
