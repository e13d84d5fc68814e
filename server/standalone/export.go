package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/frontend"
)

// ErrNotNew is documented in package server.
var ErrNotNew = errors.New("a snapshot can only be imported into a new store, and this one has been written to")

// ErrRevisionTooHigh is documented in package server.
var ErrRevisionTooHigh = errors.New("a revision above 2^52 leaves too little room for writes")

// maxImportedRevision is half of the range in which JavaScript's numbers are exact.
const maxImportedRevision = 1 << 52

// Export implements server.Node.Export.
func (n *Node) Export(ctx context.Context, w io.Writer) error {
	state, err := n.State(ctx)
	if err != nil {
		return err
	}
	if err := new(state.Auth()).RequireRoot(frontend.Caller(ctx)); err != nil {
		return err
	}
	return state.Save(w)
}

// prepareImport makes a state from elsewhere fit to be written to, after bump has been added to its revision.
func prepareImport(state *machine.Machine, bump kv.Revision) error {
	if revision := state.Store().Revision(); revision > maxImportedRevision-bump {
		return fmt.Errorf("the store would begin at revision %d: %w", uint64(revision)+uint64(bump), ErrRevisionTooHigh)
	}
	if revision := new(state.Auth()).Revision(); revision > maxImportedRevision {
		return fmt.Errorf("the users and roles are at revision %d: %w", revision, ErrRevisionTooHigh)
	}

	// The alarms concern the member and the disk that the state comes from.
	for _, a := range state.Alarms() {
		_, _ = state.Apply(0, kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}) // can't fail
	}
	return nil
}

// Import implements server.Node.Import.
func (n *Node) Import(ctx context.Context, r io.Reader) error {
	state, err := machine.LoadExport(n.replicaConfig().Machine, r)
	if errors.Is(err, ErrUnknownVersion) {
		return fmt.Errorf("reading the export: %w", err)
	}
	if err != nil {
		return fmt.Errorf("this is not a valid export (a snapshot of etcd needs castaway restore): %w", err)
	}
	if err := new(state.Auth()).RequireRoot(frontend.Caller(ctx)); err != nil {
		return fmt.Errorf("the export has authentication enabled, which would lock you out; "+
			"use castaway restore: %w", err)
	}
	if err := prepareImport(state, 0); err != nil {
		return err
	}
	_, _ = state.Apply(0, kv.LeaseCheckpointRequest{Time: n.wallTime()}) // as in resumeLeases; it can't fail

	ctx = context.WithoutCancel(ctx) // an import that has begun can only be ended by stopping the node
	if err := n.lockWhen(ctx, func() bool { return n.snapshot.isIdle() && len(n.waiting) == 0 }); err != nil {
		return err
	}
	if err := n.checkImport(state); err != nil {
		n.mu.Unlock()
		return err
	}

	// The state goes to the disk as the next snapshot, which needs an entry after the last one. The store is
	// still empty, so this one deletes nothing.
	n.snapshot.imported = state
	n.snapshot.importIndex = n.replica.Node().Last().Index + 1
	err = n.stepAndUnlock(ctx, replica.Request{Request: kv.DeleteRangeRequest{Span: kv.Prefix("")}}, load{}).Err
	if err == nil {
		err = n.Defragment(ctx)
	}
	if err != nil && !errors.Is(err, kv.ErrNoSpace) {
		n.fail(fmt.Errorf("importing a snapshot: %w", err)) // the disk may now differ from the memory
		return ErrStopped
	}

	// Clients only see the state now that it is durable.
	n.locked(func() {
		if err == nil {
			n.replica.Machine().Adopt(state)
			n.replica.Machine().Promote(n.advanceClock(), 0)
			n.restoreDeadlines()
			n.step(replica.Wake{})
		}
		n.snapshot.imported = nil
		n.reportProgress()
	})
	return err
}

// checkImport returns why state can't be imported, or nil. The caller must hold n.mu.
func (n *Node) checkImport(state *machine.Machine) error {
	m := n.replica.Machine()
	switch {
	case m.Store().Revision() > 1, m.Leases().Len() > 0, !new(m.Auth()).IsNew():
		return ErrNotNew
	case !n.fitsQuota(state.Size()):
		return fmt.Errorf("the snapshot has %d bytes, which is beyond the quota: open the store with a larger one",
			state.Size())
	case n.isDiskFull():
		return kv.ErrNoSpace
	}
	return nil
}
