package action

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// SlowDisk multiplies the duration of a member's disk operations by Factor, including the remainder of any in progress.
// A Factor of 1 restores the normal speed.
type SlowDisk struct {
	Member Target
	Factor int64
	// SnapshotsOnly slows down snapshot files without affecting the log. On a real disk, syncing a large snapshot can
	// take much longer than syncing the log.
	SnapshotsOnly bool
}

func (a SlowDisk) String() string {
	text := fmt.Sprintf("disk %v slow %d", a.Member, a.Factor)
	if a.SnapshotsOnly {
		text += " " + SnapshotPart.String()
	}
	return text
}

func (a SlowDisk) validate(s Scope) error {
	const maxFactor = 1_000_000
	if a.Factor < 1 || a.Factor > maxFactor {
		return fmt.Errorf("disk: a factor of %d is not between 1 and %d", a.Factor, maxFactor)
	}
	return a.Member.Validate(s)
}

func (a SlowDisk) retarget(r renamer) Action {
	return SlowDisk{r.one(a.Member), a.Factor, a.SnapshotsOnly}
}

// FillDisk limits the free space on Member's disk to Bytes. A write that needs more fails, and the member stops. A
// negative Bytes removes the limit.
type FillDisk struct {
	Member Target
	Bytes  int64
}

func (a FillDisk) String() string {
	if a.Bytes < 0 {
		return fmt.Sprintf("disk %v full %s", a.Member, Unlimited)
	}
	return fmt.Sprintf("disk %v full %s", a.Member, unit.FormatSize(a.Bytes))
}

func (a FillDisk) validate(s Scope) error { return a.Member.Validate(s) }

func (a FillDisk) retarget(r renamer) Action { return FillDisk{r.one(a.Member), a.Bytes} }

// FailSync makes a member's next fsync fail. The member stops, because it can't know which data
// is durable.
type FailSync struct{ Member Target }

func (a FailSync) String() string { return fmt.Sprintf("disk %v fail-sync", a.Member) }

func (a FailSync) validate(s Scope) error { return a.Member.Validate(s) }

func (a FailSync) retarget(r renamer) Action { return FailSync{r.one(a.Member)} }

// LoseSync makes a member's next fsync report success without making anything durable. A crash
// then loses the data, unless another fsync has succeeded since.
type LoseSync struct{ Member Target }

func (a LoseSync) String() string { return fmt.Sprintf("disk %v lose-sync", a.Member) }

func (a LoseSync) validate(s Scope) error { return a.Member.Validate(s) }

func (a LoseSync) retarget(r renamer) Action { return LoseSync{r.one(a.Member)} }

// RepairDisk makes all sectors of Member's disk readable again and ends FillDisk and SlowDisk. Corrupted data stays
// corrupted.
type RepairDisk struct{ Member Target }

func (a RepairDisk) String() string { return fmt.Sprintf("disk %v repair", a.Member) }

func (a RepairDisk) validate(s Scope) error { return a.Member.Validate(s) }

func (a RepairDisk) retarget(r renamer) Action { return RepairDisk{r.one(a.Member)} }

// Wipe erases a member's disk, first stopping the member if it is running. The member can't start again and must be
// replaced.
type Wipe struct{ Member Target }

func (a Wipe) String() string { return fmt.Sprintf("disk %v wipe", a.Member) }

func (a Wipe) validate(s Scope) error { return a.Member.Validate(s) }

func (a Wipe) retarget(r renamer) Action { return Wipe{r.one(a.Member)} }

// DiskPart selects the file that a corruption fault damages: a member's WAL or its snapshot.
type DiskPart uint8

// The parts of a disk that can be damaged.
const (
	// LogPart selects the newest WAL segment.
	LogPart DiskPart = iota
	// SnapshotPart selects the newest snapshot file.
	SnapshotPart
)

func (d DiskPart) String() string { return [...]string{"log", "snapshot"}[d] }

// FlipBit flips one bit in Member's persisted WAL or snapshot. The member detects the corruption at its next start.
type FlipBit struct {
	Member Target
	Part   DiskPart
	// FromEnd is the distance in bytes from the damaged byte to the last byte of the file. If FromEnd is negative,
	// the position is random.
	FromEnd int64
}

func (a FlipBit) String() string { return formatDamage("flip", a.Member, a.Part, a.FromEnd) }

func (a FlipBit) validate(s Scope) error { return a.Part.validate(s, a.Member) }

func (a FlipBit) retarget(r renamer) Action { return FlipBit{r.one(a.Member), a.Part, a.FromEnd} }

// UnreadableSector makes reads of one sector of Member's WAL or snapshot fail. The member detects that at its next
// start.
type UnreadableSector struct {
	Member Target
	Part   DiskPart
	// FromEnd selects the sector that holds the byte this far before the file's last byte. If FromEnd is negative,
	// the sector is random.
	FromEnd int64
}

func (a UnreadableSector) String() string {
	return formatDamage("unreadable", a.Member, a.Part, a.FromEnd)
}

func (a UnreadableSector) validate(s Scope) error { return a.Part.validate(s, a.Member) }

func (a UnreadableSector) retarget(r renamer) Action {
	return UnreadableSector{r.one(a.Member), a.Part, a.FromEnd}
}

// validate checks the target of a corruption fault: d must be a known DiskPart, and member must be in scope s.
func (d DiskPart) validate(s Scope, member Target) error {
	if d > SnapshotPart {
		return fmt.Errorf("disk: part %d does not exist", d)
	}
	return member.Validate(s)
}

// formatDamage formats a corruption fault in scenario syntax, such as "disk S1 flip log 12". It omits a negative
// fromEnd, which means a random offset.
func formatDamage(keyword string, t Target, part DiskPart, fromEnd int64) string {
	text := fmt.Sprintf("disk %v %s %v", t, keyword, part)
	if fromEnd >= 0 {
		text += fmt.Sprintf(" %d", fromEnd)
	}
	return text
}

// CopyDisk copies the files of a member, as a backup of its data directory does. Only the newest
// copy is kept.
type CopyDisk struct{ Member Target }

func (a CopyDisk) String() string { return "disk " + a.Member.String() + " copy" }

func (a CopyDisk) validate(s Scope) error { return a.Member.Validate(s) }

func (a CopyDisk) retarget(r renamer) Action { return CopyDisk{r.one(a.Member)} }

// RevertDisk stops a member and replaces its files with the copy from CopyDisk. The member loses everything it has
// written since then and can't detect the loss.
type RevertDisk struct{ Member Target }

func (a RevertDisk) String() string { return "disk " + a.Member.String() + " revert" }

func (a RevertDisk) validate(s Scope) error { return a.Member.Validate(s) }

func (a RevertDisk) retarget(r renamer) Action { return RevertDisk{r.one(a.Member)} }

// CorruptValue flips a bit of a key's value in the store of one member. The member then saves a snapshot, so the
// corruption survives a restart. This is beyond the fault model; raftsim.Config.CorruptCheckTime lets members detect
// it.
type CorruptValue struct {
	Member Target
	Key    string
}

func (a CorruptValue) String() string {
	return "disk " + a.Member.String() + " corrupt-value " + kv.Quote(a.Key)
}

func (a CorruptValue) validate(s Scope) error {
	if a.Key == "" {
		return errors.New("disk: corrupt-value needs a key")
	}
	return a.Member.Validate(s)
}

func (a CorruptValue) retarget(r renamer) Action { return CorruptValue{r.one(a.Member), a.Key} }
