package replica

import (
	"errors"
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// ErrWiped is returned when the disk of a member that was started before is empty. The member has lost its votes and
// its log, and must not start again. Replace it by a new member with another ID.
var ErrWiped = errors.New("replica: the disk is empty, but this member has been started before: " +
	"its votes and its log are gone, and it must be replaced under a new id")

// DiskContents gives Open access to a member's disk.
type DiskContents struct {
	// Log holds the segments of the log, oldest first.
	Log [][]byte
	// Scanned replaces Log if the host has passed the segments to wal.Scan itself.
	Scanned []wal.Segment
	// Recovered replaces both if the host has recovered the log itself.
	Recovered *wal.Recovery
	// Snapshot opens the file of a snapshot. It may be nil if there are no snapshots.
	Snapshot func(raft.Snapshot) (io.Reader, error)
}

func (c DiskContents) recoverLog(rules wal.Rules) (*wal.Recovery, error) {
	if c.Recovered != nil {
		return new(*c.Recovered), nil
	}
	if c.Scanned != nil {
		return wal.RecoverScanned(c.Scanned, rules)
	}
	return wal.Recover(c.Log, rules)
}

// OpenReport reports what Open found on the disk.
type OpenReport struct {
	// Records is the sequence number of the last WAL record that was recovered.
	Records uint64
	// CRCs holds the checksums of those records, as in wal.Recovery.
	CRCs wal.CRCs
	// Last is the index of the last entry that those records contain.
	Last raft.Index
	// Torn is set if the WAL ends in a torn write. The caller must durably truncate the WAL at End before appending.
	Torn bool
	End  wal.LogEnd
	// Loss identifies the first synced WAL record that is damaged or missing. It is nil if no loss was detected.
	Loss *wal.Loss
	// Lost is where the Raft log used to end if the disk has lost entries, and otherwise zero. The member does not
	// campaign until it has received those entries again.
	Lost raft.Position
	// SnapshotErr says why the snapshot can't be read, nil if it can.
	SnapshotErr error
}

// ReportLog returns the part of an OpenReport that depends only on the log.
func ReportLog(log *wal.Recovery) OpenReport {
	return OpenReport{
		Records: log.Writer.Number(), CRCs: log.CRCs, Last: log.Writer.Last(),
		Torn: log.Torn, End: log.End, Loss: log.Loss, Lost: log.Lost,
	}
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

	log, err := contents.recoverLog(config.Wal)
	if err != nil {
		return nil, OpenReport{}, err
	}
	if !config.Rules.MayStart(log.Base == nil, !config.FirstStart) {
		return nil, OpenReport{}, ErrWiped
	}
	if log.Base == nil {
		log.Writer = wal.NewWriter(config.LogSeed)
	}

	r := &Replica{
		config: config, id: config.Raft.ID, incarnation: log.Incarnation + 1, machine: machine.New(config.Machine),
		disk: diskState{writer: log.Writer, durable: log.Writer.Number()},
	}
	report := ReportLog(log)
	if err := r.restore(log, contents, &report); err != nil {
		return nil, OpenReport{}, fmt.Errorf("replica: %w", err)
	}

	needsBase := log.Base == nil || log.Loss != nil || report.SnapshotErr != nil
	r.writeStart(needsBase)
	return r, report, nil
}

// restore rebuilds the Raft node from the WAL, and the state machine from its snapshot. If the snapshot is unreadable,
// it notes that in report and starts without entries.
func (r *Replica) restore(log *wal.Recovery, contents DiskContents, report *OpenReport) error {
	base := log.Base
	if base == nil {
		base = &raft.Base{Snapshot: raft.Snapshot{Members: r.config.Members}} // the first start
	}
	if err := r.restoreRaft(*base, log.Tail); err != nil {
		return err
	}

	if base.Snapshot.Last.Index > 0 {
		if contents.Snapshot == nil {
			return errors.New("the log depends on a snapshot, but DiskContents.Snapshot is not set")
		}
		report.SnapshotErr = r.readSnapshot(base.Snapshot, contents)
	}
	if report.SnapshotErr != nil {
		return r.discardLog(report)
	}

	r.members = base.Snapshot.Members
	return nil
}

// readSnapshot restores the state machine from the file of snapshot s. On error, the state machine is empty.
func (r *Replica) readSnapshot(s raft.Snapshot, contents DiskContents) error {
	file, err := contents.Snapshot(s)
	if err == nil {
		r.machine, err = LoadSnapshot(r.config.Machine, s, file)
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

// discardLog restarts Raft with an empty log, because the snapshot that the log follows is unreadable. It keeps the
// term and vote, and records the log's former end in report.Lost. The empty log gets the initial configuration, as at
// the first start: the leader may send all entries again, and a later configuration would be wrong before them.
func (r *Replica) discardLog(report *OpenReport) error {
	whole := r.node.Base()
	lost := whole.Lost
	if last := r.node.Last(); raft.UpToDate(last, lost) {
		lost = last
	}
	report.Lost = lost

	empty := raft.Base{TermVote: whole.TermVote, Lost: lost, Snapshot: raft.Snapshot{Members: r.config.Members}}
	r.members = r.config.Members
	return r.restoreRaft(empty, nil)
}

// writeStart writes the WAL record that marks a restart. If withBase is set, it first writes a checkpoint (raft.Base)
// that supersedes all earlier records.
func (r *Replica) writeStart(withBase bool) {
	if withBase {
		r.write(r.node.Base())
	}
	r.out.Write = append(r.out.Write, r.disk.writer.AppendStart(r.incarnation))
	r.disk.offset = r.disk.writer.Number()
}
