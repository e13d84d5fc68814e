package standalone

import (
	"cmp"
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

// prepareImport makes a state from elsewhere fit to be written to, after bump has been added to its revision. It takes
// the history setting out of the state, because a data directory keeps that in historyFile.
func prepareImport(state *machine.Machine, bump kv.Revision) (historySetting string, err error) {
	if revision := state.Store().Revision(); revision > maxImportedRevision-bump {
		return "", fmt.Errorf("the store would begin at revision %d: %w",
			uint64(revision)+uint64(bump), ErrRevisionTooHigh)
	}
	if revision := new(state.Auth()).Revision(); revision > maxImportedRevision {
		return "", fmt.Errorf("the users and roles are at revision %d: %w", revision, ErrRevisionTooHigh)
	}

	// The alarms concern the member and the disk that the state comes from.
	for _, a := range state.Alarms() {
		_, _ = state.Apply(0, kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}) // can't fail
	}
	historySetting, state.HistorySetting = state.HistorySetting, ""
	return historySetting, nil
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
	historySetting, err := prepareImport(state, 0)
	if err != nil {
		return err
	}
	_, _ = state.Apply(0, kv.LeaseCheckpointRequest{Time: n.wallTime()}) // as in resumeLeases; it can't fail

	ctx = context.WithoutCancel(ctx) // an import that has begun can only be ended by stopping the node
	var refusal error
	var pending pendingReply
	isIdle := func() bool { return n.snapshot.isIdle() && len(n.waiting) == 0 }
	err = n.when(ctx, isIdle, func() { pending, refusal = n.beginImport(state) })
	if err := cmp.Or(err, refusal); err != nil {
		return err
	}

	finishHistory := n.prepareHistory(historySetting)
	err = n.awaitReply(ctx, pending).Err
	if err == nil {
		err = n.Defragment(ctx)
	}
	if err != nil && !errors.Is(err, kv.ErrNoSpace) {
		n.fail(fmt.Errorf("importing a snapshot: %w", err)) // the disk may now differ from the memory
		return ErrStopped
	}

	// Clients only see the state now that it is durable.
	finishHistory(err == nil)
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

// beginImport makes state the content of the next snapshot, unless it can't be imported. The caller must hold n.mu.
func (n *Node) beginImport(state *machine.Machine) (pendingReply, error) {
	m := n.replica.Machine()
	switch {
	case m.Store().Revision() > 1, m.Leases().Len() > 0, !new(m.Auth()).IsNew():
		return pendingReply{}, ErrNotNew
	case !n.space().fitsQuota(state.Size()):
		return pendingReply{}, fmt.Errorf(
			"the snapshot has %d bytes, which is beyond the quota: open the store with a larger one", state.Size())
	case n.isDiskFull():
		return pendingReply{}, kv.ErrNoSpace
	}

	// A snapshot needs an entry after the last one. The store is still empty, so this one deletes nothing.
	n.snapshot.imported = state
	n.snapshot.importIndex = n.replica.Node().Last().Index + 1
	return n.submit(replica.Request{Request: kv.DeleteRangeRequest{Span: kv.Prefix("")}}, load{}), nil
}
