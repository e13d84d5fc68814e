package core

import (
	"errors"
	"io"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrNotNew is documented in package server.
var ErrNotNew = errors.New("a snapshot can only be imported into a new store, and this one has been written to")

// ErrRevisionTooHigh is documented in package server.
var ErrRevisionTooHigh = errors.New("a revision above 2^52 leaves too little room for writes")

// MaxImportedRevision is half of the range in which JavaScript's numbers are exact.
const MaxImportedRevision = 1 << 52

// State returns an independent copy of the node's state, without its watchers, for a backup.
func (c *Core) State() *machine.Machine {
	state := c.machine.CloneState()
	state.HistorySetting = c.history.saved
	return state
}

// PrepareImport makes a state from elsewhere fit to be written to, after bump has been added to its revision.
func PrepareImport(state *machine.Machine, bump kv.Revision) error {
	if revision := state.Store().Revision(); revision > MaxImportedRevision-bump {
		return say.Errorf("the store would begin at revision %d: %w", uint64(revision)+uint64(bump), ErrRevisionTooHigh)
	}
	if revision := new(state.Auth()).Revision(); revision > MaxImportedRevision {
		return say.Errorf("the users and roles are at revision %d: %w", revision, ErrRevisionTooHigh)
	}

	disarmAlarms(state) // they concern the member and the disk that the state comes from
	return nil
}

func disarmAlarms(state *machine.Machine) {
	for _, a := range state.Alarms() {
		_, _ = state.Apply(0, kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}) // can't fail
	}
}

// LoadExport reads and checks a state for Import. That may take long, so it can run beside any other call.
func (c *Core) LoadExport(caller auth.Caller, r io.Reader) (*machine.Machine, error) {
	state, err := machine.LoadExport(MachineConfig(c.identity.Member, c.config.ElectionTimeout), r)
	if errors.Is(err, mvcc.ErrDamaged) { // its text would sound as if this store were damaged
		return nil, say.Errorf("nothing was imported, because the file is incomplete, damaged, or not an export "+
			"(a file from etcdctl snapshot save needs castaway restore)%.0w", err)
	}
	if err != nil {
		return nil, say.Errorf("reading the export: %w", err)
	}
	if err := new(state.Auth()).RequireRoot(caller); err != nil {
		return nil, say.Errorf("the export has authentication enabled, which would lock you out; "+
			"use castaway restore: %w", err)
	}
	return state, PrepareImport(state, 0)
}

// ImportMode says which stores an import accepts, and what becomes of the backup's revisions.
type ImportMode uint8

const (
	// FillNewStore raises the revisions above any that the lost store can have used, and needs a new store.
	FillNewStore ImportMode = iota
	// ReplaceStore raises the revisions too, and accepts any store.
	ReplaceStore
	// CopyExactly keeps the revisions, and needs a new store.
	CopyExactly
)

// Import atomically replaces the store's contents with the result of LoadExport.
func (c *Core) Import(id uint64, state *machine.Machine, mode ImportMode) {
	c.submitMaintenance(id, func(t *task) error {
		if err := t.await(c.IsIdle); err != nil {
			return err
		}
		if err := c.checkImport(state, mode); err != nil {
			return err
		}

		var delay time.Duration
		if mode != CopyExactly {
			store := state.Store()
			jump := chooseJump(max(c.machine.Store().Revision(), store.Revision()), c.clock.wall)
			store.Follow(jump.to)
			delay = jump.delayFor(store.Revision())
		}
		if err := PrepareImport(state, 0); err != nil {
			return err
		}

		// Meanwhile, writes wait and no lease expires, because a restart would apply their entries to the wrong state.
		c.snapshot.imported, c.snapshot.importIndex = state, c.log.last()+1
		defer func() { c.snapshot.imported = nil }()
		c.progressAt = c.clock.now + delay // so that no call times out
		if err := t.sleep(delay); err != nil {
			return err
		}
		return c.importWithHistory(t, state)
	})
}

// checkImport returns the reason to refuse an import, if there is one.
func (c *Core) checkImport(state *machine.Machine, mode ImportMode) error {
	isNew := c.machine.Store().Revision() == 1 && !c.hasLeases() && new(c.machine.Auth()).IsNew()

	// Deletions can take a store beyond its quota, and so can lowering that, but it must still accept its own backup.
	needed := quotaSize(state) - state.Store().CompactableBytes(state.Store().Revision())
	fits := space{quota: c.config.Limits.Quota}.fitsQuota(needed) || needed <= quotaSize(c.machine)

	switch {
	case mode != ReplaceStore && !isNew:
		return ErrNotNew
	case !fits:
		return say.Errorf("the snapshot's keys have %d bytes, which is beyond the quota: "+
			"open the store with a larger one", needed)
	}
	return nil
}

// importWithHistory is importState, and first saves the backup's history setting if the store takes that over. So a
// crash can't leave the backup's data with another one.
func (c *Core) importWithHistory(t *task, state *machine.Machine) error {
	saved := state.HistorySetting
	state.HistorySetting = "" // a directory keeps it in historyFile
	if !c.takesHistory(saved) {
		return c.importState(t, state)
	}

	setting, _ := decodeCompaction(saved)
	err := c.writeHistory(t, setting.Encode())
	if err == nil {
		err = c.importState(t, state)
	} else if files.IsShortage(err) {
		err = kv.ErrNoSpace
	}

	if err == nil {
		c.setHistory(setting.Encode())
	} else {
		c.history.saved, c.history.isUnsaved = recentByDefault, true
		c.saveHistory(t)
	}
	return err
}

// importState saves state as a snapshot, which takes effect with a single write to the log.
func (c *Core) importState(t *task, state *machine.Machine) error {
	// A snapshot needs an entry after the last one. This one deletes an empty range.
	if _, err := t.awaitCall(kv.DeleteRangeRequest{Key: "k", End: "k"}, c.appendToLog); err != nil {
		return err
	}

	switch err := c.defragment(t); {
	case errors.Is(err, kv.ErrNoSpace):
		return err
	case err != nil:
		c.stop(say.Errorf("importing a snapshot: %w", err)) // the disk may now differ from the memory
		return ErrStopped
	}

	// Clients only see the state now that it is durable.
	c.machine.Adopt(state)
	c.startLeases(0)
	c.compactor.noteChange(c.machine.Store())
	return nil
}
