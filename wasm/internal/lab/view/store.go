package view

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
	"github.com/castaway-kv/castaway/wasm/internal/term/board"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// storeOf returns the drawing of member id's store. If that member is not running, it takes the leader's, or without a
// leader, the one with the highest revision. A note names the members that lag behind it across a partition.
func storeOf(r *visit.Run, id raft.ID) (s protocol.Store) {
	w := r.World()
	running := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return w.Replica(id) == nil })
	if len(running) == 0 {
		return s
	}
	if !slices.Contains(running, id) {
		byRevision := func(a, b raft.ID) int { return cmp.Compare(w.Store(a).Revision(), w.Store(b).Revision()) }
		id = cmp.Or(w.Leader(), slices.MaxFunc(running, byRevision))
	}

	var err error
	s.Member = int(id)
	if s.Figures, err = board.New(memberStore{w, id}).Figures(context.Background()); err != nil {
		s.Notes = append(s.Notes, "This store can’t be drawn: "+err.Error()+".")
	}

	var behind []string
	for _, other := range running {
		if w.Store(other).Revision() < w.Store(id).Revision() && w.Inspector().IsBlocked(id, other) {
			behind = append(behind, raft.Name(other))
		}
	}
	if len(behind) > 0 {
		s.Notes = append(s.Notes, formatSubject(behind)+" still at an older revision.")
	}
	s.Lanes = lanesOf(r, memberStore{w, id})
	return s
}

// memberStore is the client through which a [board.Board] reads the store of a running member. It reads that state
// directly, so drawing the store sends no request and does not change the run.
type memberStore struct {
	world *raftsim.World
	id    raft.ID
}

// Do serves the three requests that a board sends: a range, the time to live of a lease, and the list of leases.
func (m memberStore) Do(_ context.Context, request kv.Request) (kv.Response, error) {
	store := m.world.Store(m.id)
	header := kv.Header{Revision: store.Revision()}
	leases := m.world.Inspector().Leases(m.id)
	ttls := maps.Collect(leases.All())

	switch r := request.(type) {
	case kv.RangeRequest:
		return store.Range(r)
	case kv.LeaseTimeToLiveRequest:
		response := kv.LeaseTimeToLiveResponse{Header: header, ID: r.ID, TTL: ttls[r.ID], Granted: ttls[r.ID]}
		response.Keys = slices.Collect(leases.Keys(r.ID))
		// Only a leader counts down, so without one, left is negative and the lease shows its full TTL. Otherwise,
		// round the remaining time up to whole seconds.
		if left := unit.Time(m.world.Inspector().LeaseRemaining(r.ID)); left >= 0 {
			response.TTL = min(response.TTL, kv.TTL((left+unit.Second-1)/unit.Second))
		}
		return response, nil
	}
	return kv.LeaseListResponse{Header: header, Leases: slices.Sorted(maps.Keys(ttls))}, nil
}

// Watch passes the changes from request.Start on to receive, one revision at a time, until that returns false. Unlike a
// real watch, it covers all keys, and returns at the present revision.
func (m memberStore) Watch(_ context.Context, request watch.CreateRequest, receive func(watch.Response) bool) error {
	store := m.world.Store(m.id)
	changes, err := store.Events(request.Start)
	if err != nil {
		return err
	}
	for _, events := range changes {
		if !receive(watch.Response{Revision: store.Revision(), Events: events}) {
			break
		}
	}
	return nil
}

func (m memberStore) Status(context.Context) (ctl.Status, error) {
	store := m.world.Store(m.id)
	return ctl.Status{Revision: store.Revision(), Compacted: store.Compacted()}, nil
}

func (memberStore) Defragment(context.Context) error { return nil }
