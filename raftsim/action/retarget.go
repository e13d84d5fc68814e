package action

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// Targets returns the members that a names, which are those that Retarget would replace.
func Targets(a Action) (list []Target) {
	Retarget(a, func(t Target) Target {
		list = append(list, t)
		return t
	})
	return list
}

// Retarget returns a copy of a in which each member t is replaced by rename(t). The wildcards AllMembers and
// AnyMember, and members that a adds to the cluster, stay unchanged.
func Retarget(a Action, rename func(Target) Target) Action {
	one := func(t Target) Target {
		if t == AllMembers { // which equals AnyMember
			return t
		}
		return rename(t)
	}
	all := func(list []Target) (renamed []Target) {
		for _, t := range list {
			renamed = append(renamed, rename(t))
		}
		return renamed
	}

	switch a := a.(type) {
	case Crash:
		return Crash{one(a.Member), a.Torn}
	case Kill:
		return Kill{one(a.Member)}
	case Restart:
		return Restart{one(a.Member)}
	case Pause:
		return Pause{one(a.Member)}
	case Resume:
		return Resume{one(a.Member)}
	case Timeout:
		return Timeout{one(a.Member)}
	case ClockRate:
		return ClockRate{one(a.Member), a.Rate}
	case ClockJump:
		return ClockJump{one(a.Member), a.By}
	case SetWallClock:
		return SetWallClock{one(a.Member), a.By}
	case Bridge:
		return Bridge{one(a.Member)}
	case SlowDisk:
		return SlowDisk{one(a.Member), a.Factor}
	case FillDisk:
		return FillDisk{one(a.Member), a.Bytes}
	case FailSync:
		return FailSync{one(a.Member)}
	case LoseSync:
		return LoseSync{one(a.Member)}
	case RepairDisk:
		return RepairDisk{one(a.Member)}
	case Wipe:
		return Wipe{one(a.Member)}
	case FlipBit:
		return FlipBit{one(a.Member), a.Part, a.FromEnd}
	case UnreadableSector:
		return UnreadableSector{one(a.Member), a.Part, a.FromEnd}
	case CopyDisk:
		return CopyDisk{one(a.Member)}
	case RevertDisk:
		return RevertDisk{one(a.Member)}
	case CorruptValue:
		return CorruptValue{one(a.Member), a.Key}
	case ForceNewCluster:
		return ForceNewCluster{one(a.Member)}
	case SaveSnapshot:
		a.Member = one(a.Member)
		return a
	case Invoke:
		a.Member = one(a.Member)
		return a
	case StartWatch:
		a.Member = one(a.Member)
		return a
	case Partition:
		return Partition{all(a.A), all(a.B), a.OneWay}
	case Heal:
		return Heal{all(a.A), all(a.B), a.OneWay}
	case Flap:
		return Flap{all(a.A), all(a.B), a.OneWay, a.Period}
	case SetLink:
		return SetLink{all(a.A), all(a.B), a.OneWay, a.Link}
	case MultiPartition:
		parts := slices.Clone(a.Parts)
		for i := range parts {
			parts[i] = all(parts[i])
		}
		return MultiPartition{parts}
	case Transfer:
		return Transfer{one(a.To)}
	case MessageFault:
		a.Message.From = raft.ID(one(Target(a.Message.From)))
		a.Message.To = raft.ID(one(Target(a.Message.To)))
		return a
	case Reconfigure:
		a.Promote, a.Remove = all(a.Promote), all(a.Remove)
		return a
	case RestoreSnapshot:
		return RestoreSnapshot{a.Name, all(a.Members), a.Bump}
	case When:
		if a.Member != 0 {
			a.Member = raft.ID(max(1, rename(Target(a.Member)))) // a Pattern needs a member ID, not Leader
		}
		a.Action = Retarget(a.Action, rename)
		return a
	case Each:
		return Each{Retarget(a.Action, rename), all(a.Members)}
	case Ring, Settle, EndFaults, PauseClient, RequestFault, Disconnect, StopWatch, RequestProgress: // name no member
	}
	return a
}
