package core

import (
	"errors"
	"io"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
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
	if c.history.isChosen {
		state.HistorySetting = c.history.Encode()
	}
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

	// The alarms concern the member and the disk that the state comes from.
	for _, a := range state.Alarms() {
		_, _ = state.Apply(0, kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}) // can't fail
	}
	return nil
}

// LoadExport reads and checks a state for Import. That may take long, so it can run beside any other call.
func (c *Core) LoadExport(caller auth.Caller, r io.Reader) (*machine.Machine, error) {
	state, err := machine.LoadExport(MachineConfig(c.identity.Member, c.config.ElectionTimeout), r)
	if errors.Is(err, mvcc.ErrDamaged) { // its text would sound as if this store were damaged
		return nil, say.Errorf("nothing was imported, because the file is incomplete, damaged, or not an export "+
			"(a snapshot of etcd needs castaway restore)%.0w", err)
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

// Import atomically fills a new store with the result of LoadExport.
func (c *Core) Import(id uint64, state *machine.Machine) {
	c.submitImport(id, state, func() error {
		if m := c.machine; m.Store().Revision() > 1 || m.Leases().Len() > 0 || !new(m.Auth()).IsNew() {
			return ErrNotNew
		}
		return nil
	})
}

// Replace is like Import for a store that may be in use. The state's revisions are raised above those of the store.
func (c *Core) Replace(id uint64, state *machine.Machine) {
	c.submitImport(id, state, func() error {
		state.Store().Follow(c.machine.Store().Revision())
		return PrepareImport(state, 0)
	})
}

// submitImport calls prepare once the store has stopped changing, and then imports state unless that has failed.
func (c *Core) submitImport(id uint64, state *machine.Machine, prepare func() error) {
	c.submitMaintenance(id, func(t *task) error {
		if err := t.await(c.IsIdle); err != nil {
			return err
		}
		if err := prepare(); err != nil {
			return err
		}
		return c.importState(t, state)
	})
}

// importState saves state as a snapshot, which takes effect with a single write to the log. Meanwhile, writes wait and
// no lease expires, because a restart would apply their entries to the wrong state.
func (c *Core) importState(t *task, state *machine.Machine) error {
	switch {
	case !(space{quota: c.config.Limits.Quota}).fitsQuota(state.Size()):
		return say.Errorf("the snapshot has %d bytes, which is beyond the quota: open the store with a larger one",
			state.Size())
	case c.isDiskFull():
		return kv.ErrNoSpace
	}

	setting := state.HistorySetting
	state.HistorySetting = ""                                            // a directory keeps it in historyFile
	_, _ = state.Apply(0, kv.LeaseCheckpointRequest{Time: c.wallTime()}) // as in resumeLeases; it can't fail
	c.snapshot.imported, c.snapshot.importIndex = state, c.log.last()+1
	finishHistory := c.prepareHistory(t, setting)

	// A snapshot needs an entry after the last one. This one deletes an empty range.
	_, err := t.awaitCall(kv.DeleteRangeRequest{Key: "k", End: "k"}, c.appendToLog)
	if err == nil {
		err = c.defragment(t)
	}
	if err != nil && !errors.Is(err, kv.ErrNoSpace) {
		c.stop(say.Errorf("importing a snapshot: %w", err)) // the disk may now differ from the memory
		return ErrStopped
	}

	// Clients only see the state now that it is durable.
	finishHistory(err == nil)
	if err == nil {
		c.machine.Adopt(state)
		c.startLeases(0)
		c.compactor.noteChange(c.machine.Store())
	}
	c.snapshot.imported = nil
	return err
}
