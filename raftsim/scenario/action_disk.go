package scenario

import (
	"math"

	"github.com/castaway-kv/castaway/raftsim"
)

// diskFaults are the keywords that can follow `disk MEMBER`.
var diskFaults = []string{"slow", "full", "fail-sync", "lose-sync", "flip", "unreadable", "copy", "revert", "corrupt-value", "mend", "wipe"}

// parseDisk reads `MEMBER FAULT …`.
func parseDisk(r *reader) (raftsim.Action, error) {
	member, err := r.member()
	if err != nil {
		return nil, err
	}
	fault, err := r.choice("fault", diskFaults...)
	if err != nil {
		return nil, err
	}
	switch fault {
	case "slow":
		factor, err := value(r, "a slowdown factor", func(text string) (int64, error) { return parseNumber(text, 1, 1_000_000) })
		return raftsim.SlowDisk{Member: member, Factor: factor}, err
	case "full":
		return parseDiskFull(r, member)
	case "flip":
		part, at, err := parseDamage(r)
		return raftsim.FlipBit{Member: member, Part: part, FromEnd: at}, err
	case "unreadable":
		part, at, err := parseDamage(r)
		return raftsim.BreakSector{Member: member, Part: part, FromEnd: at}, err
	case "fail-sync":
		return raftsim.FailSync{Member: member}, nil
	case "lose-sync":
		return raftsim.LoseSync{Member: member}, nil
	case "copy":
		return raftsim.CopyDisk{Member: member}, nil
	case "revert":
		return raftsim.RevertDisk{Member: member}, nil
	case "corrupt-value":
		key, err := r.text("a key")
		return raftsim.CorruptValue{Member: member, Key: key}, err
	case "mend":
		return raftsim.MendDisk{Member: member}, nil
	default:
		return raftsim.Wipe{Member: member}, nil
	}
}

// parseDiskFull reads the free space of a disk: a size, or `unlimited`.
func parseDiskFull(r *reader, member raftsim.Target) (raftsim.Action, error) {
	if r.take(raftsim.Unlimited) {
		return raftsim.FillDisk{Member: member, Bytes: -1}, nil
	}
	bytes, err := value(r, "the free space, such as 4KiB, or "+raftsim.Unlimited, parseSize)
	return raftsim.FillDisk{Member: member, Bytes: bytes}, err
}

// parseDamage reads the damaged part of a disk, and optionally the distance from its end in
// bytes.
func parseDamage(r *reader) (part raftsim.Damaged, fromEnd int64, err error) {
	name, err := r.choice("part", raftsim.TheLog.String(), raftsim.TheSnapshot.String())
	if name == raftsim.TheSnapshot.String() {
		part = raftsim.TheSnapshot
	}
	if err != nil || r.empty() {
		return part, -1, err
	}
	fromEnd, err = value(r, "", func(text string) (int64, error) { return parseNumber(text, 0, math.MaxInt64) })
	return part, fromEnd, err
}
