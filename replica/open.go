package replica

import (
	"errors"
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// ErrWiped: the disk of a member that was started before is empty. The member has lost its
// votes and its log, and must not start again. Replace it by a new member with another ID.
var ErrWiped = errors.New("replica: the disk is empty, but this member has been started before: " +
	"its votes and its log are gone, and it must be replaced under a new id")

// DiskContents gives Open access to a member's disk.
type DiskContents struct {
	// Log holds the segments of the log, oldest first.
	Log [][]byte
	// Snapshot opens the file of a snapshot. It may be nil if there are no snapshots.
	Snapshot func(raft.Snapshot) (io.Reader, error)
}

// OpenReport reports what Open found on the disk.
type OpenReport struct {
	// Records is the number of the last record that was found.
	Records uint64
	// Torn means that the driver must durably truncate the log at End before it writes anything.
	Torn bool
	End  wal.LogEnd
	// Loss is proof that synced records are missing, nil if there is none.
	Loss *wal.Loss
	// Lost is the position that the log once reached, if some entries up to it are missing.
	// Until the member has recovered them, it takes part with restrictions: see raft.Loss.
	Lost raft.Position
	// SnapshotErr says why the snapshot can't be read, nil if it can.
	SnapshotErr error
}

// Open starts a member from its disk. Every start is a new incarnation. The caller must call
// Step next, because its effects include the records that Open has written.
//
// Open returns ErrWiped, the errors of wal.Recover, and errors for an invalid configuration.
// After any of them the member must not run.
func Open(config Config, contents DiskContents) (*Replica, OpenReport, error) {
	if err := config.validate(); err != nil {
		return nil, OpenReport{}, err
	}
	log, err := wal.Recover(contents.Log, config.Wal)
	if err != nil {
		return nil, OpenReport{}, err
	}
	if !config.Rules.MayStart(log.Base == nil, !config.FirstStart) {
		return nil, OpenReport{}, ErrWiped
	}
	r := &Replica{
		config: config, id: config.Raft.ID, incarnation: log.Incarnation + 1, machine: machine.New(config.Machine),
		disk: diskState{writer: log.Writer, durable: log.Writer.Number()},
	}
	report := OpenReport{Records: log.Writer.Number(), Torn: log.Torn, End: log.End, Loss: log.Loss, Lost: log.Lost}
	if err := r.restore(log, contents, &report); err != nil {
		return nil, OpenReport{}, fmt.Errorf("replica: %w", err)
	}
	r.writeStart(log.Base == nil || log.Loss != nil || report.SnapshotErr != nil)
	return r, report, nil
}

// restore rebuilds the core from the log, and the state machine from the snapshot.
func (r *Replica) restore(log *wal.Recovery, contents DiskContents, report *OpenReport) (err error) {
	base := log.Base
	if base == nil {
		base = &raft.Base{Snapshot: raft.Snapshot{Members: r.config.Members}}
	}
	if err = r.setCore(*base, log.Tail); err != nil {
		return err
	}
	if base.Snapshot.Last.Index > 0 {
		if contents.Snapshot == nil {
			return errors.New("the log depends on a snapshot, but DiskContents.Snapshot is not set")
		}
		report.SnapshotErr = r.readSnapshot(base.Snapshot, contents)
	}
	if report.SnapshotErr == nil {
		r.members = base.Snapshot.Members
		return nil
	}
	return r.discardLog(report)
}

// readSnapshot loads the state from a snapshot file.
func (r *Replica) readSnapshot(s raft.Snapshot, contents DiskContents) error {
	file, err := contents.Snapshot(s)
	if err == nil {
		r.machine, err = r.loadSnapshot(s, file)
	}
	if err != nil {
		r.machine = machine.New(r.config.Machine)
	}
	if !r.config.Rules.HasState(err) {
		return err
	}
	r.applied = s.Last
	return nil
}

// discardLog starts without the log if the snapshot that it depends on can't be read. The member
// then knows that it has lost all entries.
func (r *Replica) discardLog(report *OpenReport) (err error) {
	whole := r.node.Base()
	lost := whole.Lost
	if last := r.node.Last(); raft.UpToDate(last, lost) {
		lost = last
	}
	report.Lost = lost
	empty := raft.Base{TermVote: whole.TermVote, Lost: lost, Snapshot: raft.Snapshot{Members: r.node.Members()}}
	return r.setCore(empty, nil)
}

// writeStart writes the record that starts a new incarnation. If withBase is set, it first writes a Base that
// replaces the log.
func (r *Replica) writeStart(withBase bool) {
	if withBase {
		r.write(r.node.Base())
	}
	r.out.Write = append(r.out.Write, r.disk.writer.AppendStart(r.incarnation))
	r.disk.offset = r.disk.writer.Number()
}
