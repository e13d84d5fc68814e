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
func parseDisk(r *parser) action.Action {
	member := r.member()
	switch r.choice("fault", diskFaults...) {
	case "slow":
		factor := r.number("a slowdown factor", 1, 1_000_000)
		return action.SlowDisk{Member: member, Factor: factor, SnapshotsOnly: r.Accept(action.SnapshotPart.String())}
	case "full":
		return action.FillDisk{Member: member, Bytes: parseFreeSpace(r)}
	case "flip":
		part, at := parseDamage(r)
		return action.FlipBit{Member: member, Part: part, FromEnd: at}
	case "unreadable":
		part, at := parseDamage(r)
		return action.UnreadableSector{Member: member, Part: part, FromEnd: at}
	case "fail-sync":
		return action.FailSync{Member: member}
	case "lose-sync":
		return action.LoseSync{Member: member}
	case "copy":
		return action.CopyDisk{Member: member}
	case "revert":
		return action.RevertDisk{Member: member}
	case "corrupt-value":
		return action.CorruptValue{Member: member, Key: r.nonEmpty("a key")}
	case "repair":
		return action.RepairDisk{Member: member}
	default:
		return action.Wipe{Member: member}
	}
}

// parseFreeSpace reads the argument of the fault `disk MEMBER full`: a size, or `unlimited`, for which it returns -1.
func parseFreeSpace(r *parser) int64 {
	if r.Accept(action.Unlimited) {
		return -1
	}
	return r.parseWord("the free space, such as 4KiB, or "+action.Unlimited, unit.ParseSize)
}

// parseDamage reads `log|snapshot [OFFSET]`: the file to corrupt, and the byte offset from its end (-1 if omitted).
func parseDamage(r *parser) (part action.DiskPart, fromEnd int64) {
	part = r.parseEnum("part", []action.DiskPart{action.LogPart, action.SnapshotPart})
	if r.Done() {
		return part, -1
	}
	return part, r.number("", 0, math.MaxInt64)
}
