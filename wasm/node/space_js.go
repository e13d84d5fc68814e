package main

import (
	"context"
	"errors"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// spaceState is what a session remembers about its space. Only the write that keeps later ones from starting uses it.
type spaceState struct {
	// requiredSize is the size of the store without its optional history, when that was last measured.
	requiredSize int64
	// exceededQuota is set if the quota, and not the disk, is known to be the reason for the alarm NoSpace.
	exceededQuota bool
	// After an attempt to free disk space at attemptRevision, the next one waits for another revision or retryAt.
	attemptRevision kv.Revision
	retryAt         time.Time
}

// write executes a request that is not a read, and makes space for it if necessary. It calls startNext once.
func (s *session) write(request kv.Request, startNext func()) (kv.Response, error) {
	if s.History > 0 {
		s.limitHistorySize()
	}

	isAdmitted := false
	admitted := func() {
		isAdmitted = true
		s.admittedWrites.Add(1)
		startNext()
	}

	// Only a write for which there is no space is not admitted. makeSpace keeps some history if it can.
	response, err := s.node.DoInOrder(context.Background(), request, admitted)
	if !isAdmitted && s.History > 0 && s.makeSpace(request) {
		response, err = s.node.DoInOrder(context.Background(), request, admitted)
		if !isAdmitted && s.freeDisk() {
			response, err = s.node.DoInOrder(context.Background(), request, admitted)
		}
	}

	if isAdmitted {
		s.admittedWrites.Done()
	} else {
		startNext()
	}
	return response, err
}

// limitHistoryLength compacts the history once it has twice as many revisions as options.History.
func (s *session) limitHistoryLength() {
	status := s.node.Status()
	if (status.Revision-status.Compacted)/2 < s.History || !s.compacting.TryLock() {
		return
	}
	defer s.compacting.Unlock()
	_ = s.compact(status.Revision - s.History) // the next write tries again
}

// limitHistorySize compacts the optional history once it takes half of the space that the quota leaves for it.
func (s *session) limitHistorySize() {
	isDue := func() bool { return s.node.Status().Size > (s.space.requiredSize+s.Quota)/2 }
	if !isDue() {
		return
	}

	// The growth since the last measurement may have been live data.
	if state, err := s.measure(); err == nil && isDue() {
		_ = s.shrinkHistory(state, 0) // the next write tries again
	}
}

// makeSpace tries to end the lack of space for which request was refused, and reports whether to repeat the request.
func (s *session) makeSpace(request kv.Request) bool {
	state, err := s.measure()
	if err != nil {
		return false
	}

	if growth, _ := state.Growth(request); growth > 0 && state.Size()+growth >= s.Quota {
		s.space.exceededQuota = true
		// A request that can't fit anyway must not cost the history.
		if s.space.requiredSize+growth >= s.Quota || s.shrinkHistory(state, growth) != nil {
			return false
		}
	}
	if s.space.exceededQuota {
		return s.disarm() == nil
	}

	// The disk is full, or the alarm is older than this session. A snapshot that fits shows that writes may continue.
	if !s.hasTriedRecently() && s.defragmentAndDisarm() == nil {
		return true
	}
	return s.freeDisk()
}

// freeDisk removes all optional history from the disk, and reports whether writes are allowed again.
func (s *session) freeDisk() bool {
	if s.hasTriedRecently() {
		return false
	}

	began, revision := time.Now(), s.node.Status().Revision
	err := s.compactAfterWatches(revision - s.MinHistory)
	if err == nil {
		err = s.defragmentAndDisarm()
	}

	// If the revision stays the same, this has not helped. A program that keeps trying must not spend most of its time
	// on snapshots.
	const pauseFactor = 20
	s.space.attemptRevision = revision
	s.space.retryAt = time.Now().Add(pauseFactor * time.Since(began))
	return err == nil
}

// hasTriedRecently reports whether freeDisk has run recently, and no key has changed since.
func (s *session) hasTriedRecently() bool {
	return s.node.Status().Revision == s.space.attemptRevision && time.Now().Before(s.space.retryAt)
}

// measure returns the state after all admitted writes, and updates requiredSize.
func (s *session) measure() (*machine.Machine, error) {
	s.admittedWrites.Wait()
	state, err := s.node.State(context.Background())
	if err != nil {
		return nil, err
	}

	store := state.Store()
	s.space.requiredSize = state.Size() - store.CompactableBytes(store.Revision()-s.MinHistory)
	return state, nil
}

// shrinkHistory compacts the optional history to a quarter of the space that the quota leaves for it after the store
// has grown by growth bytes. state is the result of measure.
func (s *session) shrinkHistory(state *machine.Machine, growth int64) error {
	maxHistoryBytes := (s.Quota - s.space.requiredSize - growth) / 4
	excess := state.Size() - s.space.requiredSize - maxHistoryBytes

	store := state.Store()
	oldest, newest := store.Compacted(), store.Revision()-s.MinHistory
	revisions := sort.Search(int(newest-oldest), func(i int) bool {
		return store.CompactableBytes(oldest+kv.Revision(i)) >= excess
	})
	return s.compactAfterWatches(oldest + kv.Revision(revisions))
}

// compactAfterWatches is like compact, but first lets the watches catch up.
func (s *session) compactAfterWatches(revision kv.Revision) error {
	// Revision 1 is the empty store, which has no history to compact.
	if revision <= max(1, s.node.Status().Compacted) {
		return nil
	}
	s.awaitWatches(revision)
	return s.compact(revision)
}

// compact compacts the history before a revision, unless that has been done.
func (s *session) compact(revision kv.Revision) error {
	s.requestProgress()
	_, err := s.node.Do(context.Background(), kv.CompactRequest{Revision: revision})
	if errors.Is(err, kv.ErrCompacted) {
		return nil
	}
	return err
}

// reclaim takes the steps of etcd's maintenance guide for a store that has run out of space.
func (s *session) reclaim() error {
	if err := s.compact(s.node.Status().Revision); err != nil {
		return err
	}
	return s.defragmentAndDisarm()
}

func (s *session) defragmentAndDisarm() error {
	if err := s.node.Defragment(context.Background()); err != nil {
		return err
	}
	return s.disarm()
}

// disarm ends the alarm NoSpace, if it is raised.
func (s *session) disarm() error {
	s.space.exceededQuota = false
	for _, a := range s.node.Status().Alarms {
		if a.Alarm == kv.NoSpace {
			disarm := kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}
			if _, err := s.node.Do(context.Background(), disarm); err != nil {
				return err
			}
		}
	}
	return nil
}
