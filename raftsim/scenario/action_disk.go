package scenario

import (
	"math"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// diskFaults are the keywords that can follow `disk MEMBER`.
var diskFaults = []string{
	"slow", "full", "fail-sync", "lose-sync", "flip", "unreadable", "copy", "revert", "corrupt-value", "repair", "wipe",
}

// parseDisk reads the rest of the action `disk MEMBER FAULT …`, which injects a disk fault.
func parseDisk(r *parser) (action.Action, error) {
	member, err := r.member()
	if err != nil {
		return nil, err
	}
	fault, err := r.Choice("fault", diskFaults...)
	if err != nil {
		return nil, err
	}

	switch fault {
	case "slow":
		factor, err := r.Int("a slowdown factor", 1, 1_000_000)
		snapshotsOnly := err == nil && r.Accept(action.SnapshotPart.String())
		return action.SlowDisk{Member: member, Factor: factor, SnapshotsOnly: snapshotsOnly}, err
	case "full":
		return parseDiskFull(r, member)
	case "flip":
		part, at, err := parseDamage(r)
		return action.FlipBit{Member: member, Part: part, FromEnd: at}, err
	case "unreadable":
		part, at, err := parseDamage(r)
		return action.UnreadableSector{Member: member, Part: part, FromEnd: at}, err
	case "fail-sync":
		return action.FailSync{Member: member}, nil
	case "lose-sync":
		return action.LoseSync{Member: member}, nil
	case "copy":
		return action.CopyDisk{Member: member}, nil
	case "revert":
		return action.RevertDisk{Member: member}, nil
	case "corrupt-value":
		key, err := r.NonEmpty("a key")
		return action.CorruptValue{Member: member, Key: key}, err
	case "repair":
		return action.RepairDisk{Member: member}, nil
	default:
		return action.Wipe{Member: member}, nil
	}
}

// parseDiskFull reads the argument of the fault `disk MEMBER full`: the remaining free space, or `unlimited`.
func parseDiskFull(r *parser, member action.Target) (action.Action, error) {
	if r.Accept(action.Unlimited) {
		return action.FillDisk{Member: member, Bytes: -1}, nil
	}
	bytes, err := r.parseWord("the free space, such as 4KiB, or "+action.Unlimited, unit.ParseSize)
	return action.FillDisk{Member: member, Bytes: bytes}, err
}

// parseDamage reads `log|snapshot [OFFSET]`: the file to corrupt, and the byte offset from its end (-1 if omitted).
func parseDamage(r *parser) (part action.DiskPart, fromEnd int64, err error) {
	name, err := r.Choice("part", action.LogPart.String(), action.SnapshotPart.String())
	if name == action.SnapshotPart.String() {
		part = action.SnapshotPart
	}
	if err != nil || r.Done() {
		return part, -1, err
	}
	fromEnd, err = r.Int("", 0, math.MaxInt64)
	return part, fromEnd, err
}
